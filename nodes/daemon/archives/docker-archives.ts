import fs from "node:fs"
import { join } from "node:path"
import { replacedName } from "../../../core/model/data/volume-import.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import { type ExportRequest, type ExportSink, exportError, type VolumeArchives } from "../../engine/archives.ts"
import { type EngineVolumes, plainFolder } from "../copier/engine-volumes.ts"
import { IncomingFolder } from "../copier/incoming.ts"
import { moveFolder } from "../copier/install.ts"
import { flush } from "../copier/programs.ts"
import { digestOfStamps, type Entry, isUnchanged, walkTree } from "../copier/tree.ts"
import type { Pauses } from "./pauses.ts"
import { takeSnapshot } from "./snapshot.ts"
import { packFolder, unpackInto } from "./tar.ts"

/** Calls `act` with an empty folder on the volumes' disk, and deletes it afterwards. */
export type WithScratch = (act: (folder: string) => Promise<void>) => Promise<void>

/** The delay before a failed attempt to unpause containers is repeated. */
const unpause_ms = 5_000

/** The space that an upload leaves free for the node's containers, and after how many bytes it checks again. */
const reserve_bytes = 64 * 2 ** 20
const spaceCheck_bytes = 8 * 2 ** 20

/** Exports the volumes of a Docker engine on this host, and unpacks archives for imports. */
export class DockerArchives implements VolumeArchives {
  readonly #engine: EngineVolumes
  readonly #pauses: Pauses
  readonly #withScratch: WithScratch
  readonly #closed = new AbortController()
  /** The queue of snapshots. They are taken one at a time, because two volumes may have the same writer. */
  #queue: Promise<unknown> = Promise.resolve()

  constructor(engine: EngineVolumes, pauses: Pauses, withScratch: WithScratch) {
    this.#engine = engine
    this.#pauses = pauses
    this.#withScratch = withScratch
    this.#ensureUnpaused()
  }

  /** Aborts the snapshots in progress, and resolves after the attempt to unpause their containers. */
  async close(): Promise<void> {
    this.#closed.abort()
    await this.#queue
  }

  async export(request: ExportRequest, sink: ExportSink, gone: AbortSignal): Promise<void> {
    const from = await this.#findData(request)
    if ((await this.#pauses.writers(request.name)).length === 0) return this.#exportIdle(request, from, sink)

    await this.#withScratch(async (to) => {
      const signal = AbortSignal.any([gone, this.#closed.signal])
      const snapshot = this.#inTurn(() => takeSnapshot({ ...request, from, to, signal, pauses: this.#pauses }))
      this.#ensureUnpaused()
      const facts = await snapshot
      // The volume may have moved away meanwhile.
      await this.#findData(request)
      sink.begin(facts)
      await packFolder(new IncomingFolder(to).data, sink.write)
    })
  }

  stage(volume: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#withScratch(async (folder) => {
      const data = join(folder, "data")
      await this.#makeRoot(data, replacedName(volume))
      await unpackInto(data, whileThereIsRoom(folder, archive))
      await flush(data)
      await moveFolder(data, await this.#engine.create(volume, {}))
    })
  }

  /**
   * Creates the root folder with the owner and mode of the replaced volume's. An archive from `tar -c *` has no entry
   * for the root, and the service must still be able to write to it.
   */
  async #makeRoot(root: string, replaced: string): Promise<void> {
    const present = plainFolder(await this.#engine.find(replaced))
    const stats = present === undefined ? undefined : fs.statSync(present, { throwIfNoEntry: false })
    fs.mkdirSync(root)
    if (stats) fs.chownSync(root, stats.uid, stats.gid)
    fs.chmodSync(root, stats?.mode ?? 0o755)
  }

  /** Exports a volume without writers. It needs no copy, provided that nothing has changed by the end. */
  async #exportIdle(request: ExportRequest, data: string, sink: ExportSink): Promise<void> {
    let size = 0
    function* measured(): Generator<Entry> {
      for (const entry of walkTree(data)) {
        size += entry.isFile ? entry.size : 0
        yield entry
      }
    }
    const stamps = await digestOfStamps(measured())
    await this.#findData(request)

    sink.begin({ size, paused_ms: 0 })
    await packFolder(data, sink.write)
    if (!(await isUnchanged(data, stamps)))
      throw new Error(`something wrote to volume ${request.name} during the export`)
  }

  async #findData(request: ExportRequest): Promise<string> {
    const { name } = request
    const error = exportError(request, await this.#engine.inspect({ name, id: "" }))
    const data = plainFolder(await this.#engine.find(name))
    if (error !== undefined || data === undefined) throw new Error(error ?? `volume ${name} was removed`)
    return data
  }

  #ensureUnpaused(): void {
    this.#inTurn(() => this.#pauses.unpauseAll()).catch((error: unknown) => {
      reportUnless("cannot unpause a container after an export", error)
      if (!this.#closed.signal.aborted) setTimeout(() => this.#ensureUnpaused(), unpause_ms).unref()
    })
  }

  #inTurn<A>(act: () => Promise<A>): Promise<A> {
    const done = this.#queue.then(act)
    this.#queue = Promise.allSettled([done])
    return done
  }
}

async function* whileThereIsRoom(folder: string, archive: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let unchecked = 0
  for await (const bytes of archive) {
    unchecked += bytes.length
    if (unchecked > spaceCheck_bytes) {
      unchecked = 0
      const { bavail, bsize } = await fs.promises.statfs(folder)
      if (bavail * bsize < reserve_bytes) throw new Error("no space left on its disk")
    }
    yield bytes
  }
}
