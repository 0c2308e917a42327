import { type Instant, seconds } from "../../../../core/instant.ts"
import {
  type AppHost,
  keep,
  recall,
  type ServerProcess,
  type ServerRun,
} from "../../../docker/engine/containers/application.ts"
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
  #run: ServerRun
  readonly #points: ReadonlyArray<SavePoint>
  #changes = 0
  #savedAt: Instant
  #dueAt: Instant | undefined

  constructor(run: ServerRun) {
    this.#run = run
    this.#points = savePointsOf(run)
    this.#savedAt = run.since
    copyKeys(run.host().files, this.memory)
    run.process.onShutdown = () => this.saveIfConfigured()
    run.process.onResume = (resumed) => {
      this.#run = resumed
      if (this.#dueAt !== undefined) this.#schedule(this.#dueAt)
    }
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
    if (this.#dueAt === undefined || dueAt < this.#dueAt) this.#schedule(dueAt)
  }

  #schedule(dueAt: Instant): void {
    this.#dueAt = dueAt
    this.#run.after(Math.max(0, dueAt - this.#now), () => {
      if (this.#dueAt === dueAt) this.saveIfConfigured()
    })
  }

  get #now(): Instant {
    const { now, monotonic = now } = this.#run.host()
    return monotonic
  }
}

const byProcess = new WeakMap<ServerProcess, Snapshots | undefined>()

/** Undefined if every change is written to /data at once: with `appendonly`, and in the store of an election. */
export function snapshotsOf({ server }: AppHost): Snapshots | undefined {
  if (server === undefined) return undefined
  if (!byProcess.has(server.process)) {
    const isLogged = settingOf(server, "appendonly")?.toLowerCase() === "yes"
    byProcess.set(server.process, isLogged ? undefined : new Snapshots(server))
  }
  return byProcess.get(server.process)
}
