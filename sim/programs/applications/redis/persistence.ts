import { type Instant, seconds } from "../../../../core/instant.ts"
import { type AppHost, keep, recall, type ServerRun } from "../../../docker/engine/containers/application.ts"
import { SystemError } from "../../../docker/files/error.ts"
import { FileSystem } from "../../../docker/files/file-system.ts"
import { FileTree } from "../../../docker/files/file-tree.ts"
import { type SavePoint, savePointsOf, settingOf } from "./settings.ts"

export const databases = 16

/** The files of one database. */
export const pathsOf = (index: number): readonly [values: string, expiries: string] => [
  `/data/dump${index || ""}.json`,
  `/data/expiries${index || ""}.json`,
]

const allPaths = Array.from({ length: databases }, (_, index) => pathsOf(index)).flat()

function copyKeys(from: FileSystem, to: FileSystem): void {
  for (const path of allPaths) if (from.find(path) || to.find(path)) keep(to, path, recall(from, path) ?? {})
}

/** How often Redis checks its save points. */
const cron_ms = 100

/**
 * The keys of a Redis without an append-only file. They are in memory, and reach /data only in a snapshot: at a save
 * point, at a clean shutdown if there are save points, or on request.
 */
export class Snapshots {
  readonly memory = new FileSystem([{ path: "/", tree: new FileTree() }], () => 0)
  readonly #run: ServerRun
  readonly #points: ReadonlyArray<SavePoint>
  #changes = 0
  #savedAt: Instant
  #dueAt: Instant | undefined

  constructor(run: ServerRun) {
    this.#run = run
    this.#points = savePointsOf(run)
    this.#savedAt = run.since
    copyKeys(run.host().files, this.memory)
    run.onShutdown(() => this.saveIfConfigured())
  }

  /** Takes a snapshot. Throws a SystemError if /data cannot be written. */
  save(): void {
    copyKeys(this.memory, this.#run.host().files)
    this.#changes = 0
    this.#savedAt = this.#now
    this.#dueAt = undefined
  }

  /** Takes a snapshot if there are save points. A failure reaches no client. */
  saveIfConfigured(): void {
    try {
      if (this.#points.length > 0) this.save()
    } catch (error) {
      if (!(error instanceof SystemError)) throw error
      this.#run.host().log?.(`Failed saving the DB: ${error.message}`)
    }
  }

  /** Counts changed keys, and schedules the snapshot of the first save point that they reach. */
  noteChanges(count: number): void {
    this.#changes += count
    const waits = this.#points.flatMap(({ after_s, changes }) => (changes <= this.#changes ? seconds(after_s) : []))
    if (count === 0 || waits.length === 0) return

    const dueAt = Math.max(this.#savedAt + Math.min(...waits), this.#now + cron_ms)
    if (this.#dueAt !== undefined && this.#dueAt <= dueAt) return
    this.#dueAt = dueAt
    this.#run.after(dueAt - this.#now, () => {
      if (this.#dueAt === dueAt) this.saveIfConfigured()
    })
  }

  get #now(): Instant {
    const { now, monotonic = now } = this.#run.host()
    return monotonic
  }
}

const byRun = new WeakMap<object, Snapshots | undefined>()

/** Undefined if every change is written to /data at once: with `appendonly`, and in the store of an election. */
export function snapshotsOf({ run, server }: AppHost): Snapshots | undefined {
  if (run === undefined || server === undefined) return undefined
  if (!byRun.has(run)) {
    const isLogged = settingOf(server, "appendonly")?.toLowerCase() === "yes"
    byRun.set(run, isLogged ? undefined : new Snapshots(server))
  }
  return byRun.get(run)
}
