// Each node's `folder`: a real one, whose asynchronous calls wait for the node's simulated disk.
import fs from "node:fs"
import { tmpdir } from "node:os"
import { basename, join, sep } from "node:path"
import { type FileWrite, outside, type ZoneFiles } from "../../async/zone.ts"
import type { Disk } from "../../disk/disk.ts"
import { describeLine, stackFrames, type Warnings } from "./warnings.ts"

/**
 * The folders of one run. Each process finds its node's files under a new path, because modules outlive a crash:
 * write-file-atomic keeps a queue for each path, in which every later write would wait for one that never ends.
 */
export class Folders {
  /** Where a node has first saved without waiting for its disk, as " (at FILE:LINE)". */
  synchronousSave: string | undefined
  #root: string | undefined
  /** By node: the real folder, which is renamed for each process. */
  readonly #latest = new Map<string, string>()

  /** The folder that contains all paths of a node's folder. Undefined until the node has asked for it. */
  find(id: string): string | undefined {
    return this.#root && this.#latest.has(id) ? join(this.#root, id) : undefined
  }

  /** Creates a node's folder, or gives it a new path, and returns the path. Call it once for each process. */
  open(id: string, pid: number): string {
    // A library may resolve links itself, and the temporary folder of macOS is behind one.
    this.#root ??= fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "drydock-election-")))
    const path = join(this.#root, id, String(pid))
    const earlier = this.#latest.get(id)
    if (earlier) {
      // The files may name earlier paths. Those all lead through one link, since a chain of links has a limit.
      const link = join(this.#root, id, "latest")
      fs.renameSync(earlier, path)
      fs.rmSync(link, { force: true })
      fs.symlinkSync(path, link, "junction")
      fs.symlinkSync(link, earlier, "junction")
    } else fs.mkdirSync(join(path, id), { recursive: true })
    this.#latest.set(id, path)
    return join(path, id)
  }

  remove(): void {
    try {
      if (this.#root) fs.rmSync(this.#root, { recursive: true, force: true, maxRetries: 3 })
    } catch {
      // A native addon may still be writing there. That must not replace the run's own result.
    }
  }
}

/** A node's process. */
interface Process {
  readonly id: string
  readonly pid: number
  readonly isAlive: boolean
  readonly world: { readonly folders: Folders; readonly warnings: Warnings; noteDiskUse(id: string): void }
  keepAlive(): () => void
  enter(act: () => void): void
}

/** The files of one process. */
export class ProcessFiles implements ZoneFiles {
  readonly descriptors = new Map<number, string>()
  readonly #writes = new Set<FileWrite>()
  readonly #process: Process
  readonly #disk: Disk<() => void>
  #path: string | undefined

  constructor(process: Process, disk: Disk<() => void>) {
    this.#process = process
    this.#disk = disk
  }

  /** The path that the process sees as `node.folder`. */
  get path(): string {
    const { world, id, pid } = this.#process
    this.#path ??= outside(() => world.folders.open(id, pid))
    return this.#path
  }

  get #folder(): string | undefined {
    return this.#process.world.folders.find(this.#process.id)
  }

  owns(target: string | number): boolean {
    if (typeof target === "number") return this.descriptors.has(target)
    const folder = this.#folder
    return folder !== undefined && (target === folder || target.startsWith(folder + sep))
  }

  later(perform: () => unknown, done: (error: unknown, result?: unknown) => void, write?: FileWrite): void {
    const process = this.#process
    if (!process.isAlive) return
    if (write) this.#checkOverlap(write)
    if (write) this.#writes.add(write)
    process.world.noteDiskUse(process.id)
    const release = process.keepAlive()
    let outcome: Parameters<typeof done> = [undefined]
    const call = (): void => {
      try {
        outcome = [undefined, outside(perform)]
      } catch (error) {
        outcome = [error]
      }
    }
    this.#disk.write(call, () =>
      process.enter(() => {
        release()
        if (write) this.#writes.delete(write)
        done(...outcome)
      }),
    )
  }

  noteSynchronousSave(write?: FileWrite): void {
    this.#process.world.folders.synchronousSave ??= describeLine()
    if (write && this.#process.isAlive) this.#checkOverlap(write)
  }

  #checkOverlap({ path, position }: FileWrite): void {
    const { world, id } = this.#process
    const overlaps = (other: FileWrite): boolean =>
      other.path === path && (position === undefined || (other.position ?? position) === position)
    if (world.warnings.has("overlap") || ![...this.#writes].some(overlaps)) return
    const advice =
      "Here they take effect in order, but Node may leave the older content, or a mixture. Await each write before the next"
    world.warnings.add("overlap", `${id} made overlapping writes to ${basename(path)}`, advice)
  }

  /** Closes all descriptors, as the kernel does when a process dies. */
  closeAll(): void {
    for (const fd of this.descriptors.keys()) {
      try {
        outside(() => fs.closeSync(fd))
      } catch {
        // The node has closed it through a function that it kept from before the simulation began.
      }
    }
    this.descriptors.clear()
  }

  noteWriteElsewhere(path: string): void {
    const { world, id } = this.#process
    const advice =
      "All nodes and runs share such files, and no crash interrupts a write to them. Save them in node.folder"
    world.warnings.add("files", `${id} wrote to ${path}, outside its folder`, advice)
  }

  noteBypass(): void {
    const { world, id } = this.#process
    if (world.warnings.has("bypass")) return
    const { inner, callers } = stackFrames()
    // The module loader reads files too, and one call of `fs/promises` makes several requests.
    const calls = inner.join("\n")
    if (
      callers.length === 0 ||
      !/node:(fs|internal\/fs\/promises)/.test(calls) ||
      /modules|FileHandle|fs\/dir/.test(calls)
    )
      return
    if (this.#folder === undefined && !/write|append|rename/i.test(calls)) return
    const advice =
      "Such calls take no virtual time, so no crash interrupts them. Import drydock/sim/async before that module, and use node.folder"
    world.warnings.add("bypass", `${id} called a function of node:fs that a module had kept from its import`, advice)
  }
}
