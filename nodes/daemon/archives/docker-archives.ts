import fs from "node:fs"
import { join } from "node:path"
import { type CopyState, describeCopy } from "../../../core/model/data/backup.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import { replacedName } from "../../../core/model/data/volume-import.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import {
  type ExportedCopy,
  type ExportRequest,
  type ExportSink,
  exportError,
  type StagedCopy,
  type VolumeArchives,
} from "../../engine/archives.ts"
import { type EngineVolumes, plainFolder } from "../copier/engine-volumes.ts"
import { moveFolder } from "../copier/install.ts"
import { flush } from "../copier/programs.ts"
import { digestOfStamps, type Entry, isUnchanged, walkTree } from "../copier/tree.ts"
import { inspectCopies } from "./inspect-copies.ts"
import { installCopies } from "./install-copies.ts"
import type { Pauses } from "./pauses.ts"
import { takeSnapshot } from "./snapshot.ts"
import { namesOf, realPathWithoutMounts, type Source } from "./sources.ts"
import { packFolder, unpackInto } from "./tar.ts"

/** Calls `act` with an empty folder on the volumes' disk, and deletes it afterwards. */
export type WithScratch = (act: (folder: string) => Promise<void>) => Promise<void>

/** The delay before a failed attempt to unpause containers is repeated. */
const unpause_ms = 5_000

/** The space that an upload leaves free for the node's containers, and after how many bytes it checks again. */
const reserve_bytes = 64 * 2 ** 20
const spaceCheck_bytes = 8 * 2 ** 20

/** Exports the volumes and host folders of a Docker engine on this host, and unpacks archives for imports and restores. */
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

  inspect(names: ReadonlyArray<string>, withSizes: boolean): Promise<ReadonlyArray<CopyState>> {
    return inspectCopies(this.#engine, names, withSizes)
  }

  async export({ copies, pause_ms_max }: ExportRequest, sink: ExportSink, gone: AbortSignal): Promise<void> {
    const find = () => Promise.all(copies.map((copy) => this.#findSource(copy)))
    const sources = await find()
    const writers = await this.#pauses.writers(sources.flatMap(namesOf))
    if (writers.length === 0 && !sources.some(({ isFile }) => isFile)) return exportIdle(sources, find, sink)

    await this.#withScratch(async (scratch) => {
      const signal = AbortSignal.any([gone, this.#closed.signal])
      const options = { sources, scratch, pause_ms_max, signal, pauses: this.#pauses }
      const snapshot = this.#inTurn(() => takeSnapshot(options))
      this.#ensureUnpaused()
      const taken = await snapshot
      // A volume may have moved away meanwhile.
      await find()
      for (const { folder, facts } of taken) {
        sink.begin(facts)
        await packFolder(folder, sink.write)
      }
    })
  }

  install(copies: ReadonlyArray<StagedCopy>): Promise<ReadonlyArray<string>> {
    const installed = this.#inTurn(() => installCopies(this.#engine, this.#pauses, copies))
    this.#ensureUnpaused()
    return installed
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

  async #findSource(copy: ExportedCopy): Promise<Source> {
    const { name } = copy
    if (isFolderName(name)) {
      const path = await realPathWithoutMounts(name)
      return { name, path, isFile: !(await fs.promises.stat(path)).isDirectory() }
    }
    const error = exportError(copy, await this.#engine.inspect({ name, id: "" }))
    const path = plainFolder(await this.#engine.find(name))
    if (error !== undefined || path === undefined) throw new Error(error ?? `volume ${name} was removed`)
    return { name, path, isFile: false }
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

/**
 * Exports copies without writers. They need no snapshot, provided that nothing has changed by the end. `confirm` throws
 * if one of them is no longer the data.
 */
async function exportIdle(
  sources: ReadonlyArray<Source>,
  confirm: () => Promise<unknown>,
  sink: ExportSink,
): Promise<void> {
  const measured: Array<Source & { readonly stamps: string; readonly size: number }> = []
  for (const source of sources) {
    let size = 0
    function* entries(): Generator<Entry> {
      for (const entry of walkTree(source.path)) {
        size += entry.isFile ? entry.size : 0
        yield entry
      }
    }
    const stamps = await digestOfStamps(entries())
    measured.push({ ...source, stamps, size })
  }
  await confirm()

  for (const { name, path, stamps, size } of measured) {
    sink.begin({ size, paused_ms: 0 })
    await packFolder(path, sink.write)
    if (!(await isUnchanged(path, stamps)))
      throw new Error(`something wrote to ${describeCopy(name)} during the export`)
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
