import fs from "node:fs"
import { join } from "node:path"
import { setImmediate as nextTurn } from "node:timers/promises"
import type { Work } from "../../../core/work.ts"
import { readManifest, type Writes } from "../../engine/project-files/manifest.ts"
import type { VolumeDisk } from "../../engine/project-files/volume-disk.ts"
import { dataOf, within } from "../../engine/project-files/volume-files.ts"
import { checkCopy, mayLearnMore, WriteFinder } from "../../engine/project-files/writes.ts"
import { DiskFiles } from "./disk-files.ts"
import { readMark } from "./marks.ts"
import { flush } from "./programs.ts"

/** How long work on the disk may run before it yields to the daemon's event loop. */
const turn_ms = 5

/**
 * How often whole copies are compared, because the kernel reports no writes to mapped memory, and limits its watches.
 */
const check_ms = 60_000

interface Watch {
  onWritten: (writes: Writes) => void
  /** The number of written places in the last report. */
  reported?: number
  readonly timer: NodeJS.Timeout
  readonly watchers: Array<fs.FSWatcher>
}

/** Works on the copies of projects' paths in a Docker engine's folder, and notices where each is written. */
export class HostDisk implements VolumeDisk {
  readonly files: DiskFiles
  readonly #warn: (message: string) => void
  readonly #watches = new Map<string, Watch>()
  #queue: Promise<unknown> = Promise.resolve()

  constructor(volumes: string, warn: (message: string) => void) {
    this.files = new DiskFiles(volumes)
    this.#warn = warn
  }

  run<A>(work: Work<A>): Promise<A> {
    const done = this.#queue.then(() => inTurns(work, this.files))
    this.#queue = Promise.allSettled([done])
    return done
  }

  flush(): Promise<void> {
    return flush(this.files.root)
  }

  isMarked(volume: string): boolean {
    return typeof readMark(join(this.files.root, dataOf(volume))) === "object"
  }

  async watch(volume: string, onWritten: (writes: Writes) => void): Promise<void> {
    const known = this.#watches.get(volume)
    if (known) {
      known.onWritten = onWritten
      return
    }

    const check = (): Promise<void> =>
      this.run(this.#check(volume)).catch((error: unknown) => this.#complain(volume, error))
    const watch: Watch = { onWritten, timer: setInterval(check, check_ms).unref(), watchers: [] }
    this.#watches.set(volume, watch)
    await this.run(this.#watchFolders(volume, watch)).catch((error: unknown) => this.#complain(volume, error))
    await check()
  }

  unwatch(volume: string): void {
    const { timer, watchers = [] } = this.#watches.get(volume) ?? {}
    this.#watches.delete(volume)
    clearInterval(timer)
    for (const watcher of watchers) watcher.close()
  }

  close(): void {
    for (const volume of this.#watches.keys()) this.unwatch(volume)
  }

  *#check(volume: string): Work<void> {
    const written = yield* checkCopy(this.files, volume)
    if (written !== undefined) this.#report(volume, written)
    else if (this.files.stat(volume) === undefined) this.unwatch(volume)
  }

  /**
   * Watches the folders of a copy. A change is evaluated at once, so that it is reported before the exit of the
   * container that made it.
   */
  *#watchFolders(volume: string, watch: Watch): Work<void> {
    const { files } = this
    let finder = new WriteFinder(files, volume)
    if (!mayLearnMore(finder.writes)) return

    const judge = (name: string): void => {
      try {
        if (!finder.isNews(name)) return
        // The manifest is read again, because the daemon itself may have changed the file's owner.
        finder = new WriteFinder(files, volume)
        if (!finder.isNews(name)) return
        finder.mark(name)
        finder = new WriteFinder(files, volume)
        if (finder.writes) this.#report(volume, finder.writes)
      } catch (error) {
        this.#complain(volume, error)
      }
    }

    for (const [folder, { type }] of readManifest(files, volume).entries) {
      yield
      if (this.#watches.get(volume) !== watch) return
      if (type !== "folder") continue
      const watcher = files.inFolder(dataOf(volume, folder), (handle) =>
        fs.watch(handle, { persistent: false, encoding: "latin1" }, (_, name) => {
          if (name) judge(within(folder, name))
          judge(folder)
        }),
      )
      if (watcher) watch.watchers.push(watcher.on("error", (error) => this.#complain(volume, error)))
    }
  }

  #report(volume: string, writes: Writes): void {
    const watch = this.#watches.get(volume)
    const places = writes.Places?.length ?? 0
    if (!mayLearnMore(writes)) this.unwatch(volume)
    if (watch === undefined || watch.reported === places) return
    watch.reported = places
    watch.onWritten(writes)
  }

  #complain(volume: string, error: unknown): void {
    this.#warn(`cannot check volume ${volume} for writes: ${String(error)}`)
  }
}

async function inTurns<A>(work: Work<A>, files: DiskFiles): Promise<A> {
  for (;;) {
    for (const end = performance.now() + turn_ms; performance.now() < end; ) {
      const step = work.next()
      if (step.done) return step.value
      if (files.flushing) await files.flushing
    }
    await nextTurn()
  }
}
