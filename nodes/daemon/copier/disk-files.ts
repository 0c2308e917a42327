import fs from "node:fs"
import { basename, dirname, join } from "node:path"
import type { Attributes } from "../../../core/files/entry.ts"
import type { Work } from "../../../core/work.ts"
import { remappedRoot } from "../../engine/docker/remapped-root.ts"
import { dataOf, type FileFacts, type Owner, type VolumeFiles } from "../../engine/project-files/volume-files.ts"
import { flushFile } from "../files/flush.ts"
import { readMark } from "./marks.ts"
import { replaceFile } from "./replace-file.ts"
import { atPath, hasVanished, O_PATH, shown } from "./tree.ts"

function typeOf(stats: fs.Stats): FileFacts["type"] {
  if (stats.isFile()) return "file"
  if (stats.isDirectory()) return "folder"
  return stats.isSymbolicLink() ? "symlink" : "special"
}

function unlessVanished<A>(act: () => A): A | undefined {
  try {
    return act()
  } catch (error) {
    if (hasVanished(error)) return undefined
    throw error
  }
}

/** The files in a Docker engine's folder `volumes`. Owners are given as containers see them. */
export class DiskFiles implements VolumeFiles {
  readonly root: string
  /** The host's user and group ID for root in a container. */
  readonly #shift: Owner
  #flushing: Promise<void> | undefined

  constructor(root: string) {
    this.root = root
    this.#shift = remappedRoot(dirname(root))
  }

  stat(path: string): FileFacts | undefined {
    const stats = unlessVanished(() => atPath(this.root, path, (place) => fs.lstatSync(place)))
    if (stats === undefined) return undefined
    return {
      type: typeOf(stats),
      size: stats.isFile() ? stats.size : 0,
      mode: stats.mode & 0o7777,
      uid: stats.uid - this.#shift.uid,
      gid: stats.gid - this.#shift.gid,
      time: Math.round(stats.mtimeMs),
    }
  }

  list(path: string): ReadonlyArray<string> {
    if (path === "") return fs.readdirSync(this.root, "latin1")
    return this.inFolder(path, (folder) => fs.readdirSync(folder, "latin1")) ?? []
  }

  /** Calls `act` with a handle on a folder. Returns undefined if the path is not a folder. */
  inFolder<A>(path: string, act: (folder: string) => A): A | undefined {
    return unlessVanished(() => this.#opened(path, (handle, type) => (type === "folder" ? act(handle) : undefined)))
  }

  read(path: string): Uint8Array {
    return this.#opened(path, (handle, type, place) =>
      type === "file" ? fs.readFileSync(handle) : fs.readlinkSync(place, "buffer"),
    )
  }

  write(path: string, type: FileFacts["type"], content: Uint8Array): void {
    if (type === "file" && this.stat(path) !== undefined) {
      this.#opened(path, (handle, found) => {
        if (found !== "file") throw new Error(`${shown(path)} is no file`)
        fs.writeFileSync(handle, content)
      })
      return
    }
    atPath(this.root, path, (place) => {
      if (type === "folder") fs.mkdirSync(place, 0o700)
      else if (type === "symlink") fs.symlinkSync(Buffer.from(content), place)
      else fs.writeFileSync(place, content, { flag: "wx", mode: 0o600 })
    })
  }

  setAttributes(path: string, { uid, gid, mode, time }: Attributes): void {
    unlessVanished(() =>
      this.#opened(path, (handle, type, place) => {
        fs.lchownSync(place, uid + this.#shift.uid, gid + this.#shift.gid)
        fs.lutimesSync(place, time / 1_000, time / 1_000)
        if (type !== "symlink") fs.chmodSync(handle, mode)
      }),
    )
  }

  rename(from: string, to: string): void {
    atPath(this.root, from, (source) => atPath(this.root, to, (target) => fs.renameSync(source, target)))
  }

  remove(path: string): void {
    this.#opened(path, (_, type, place) => (type === "folder" ? fs.rmdirSync(place) : fs.unlinkSync(place)))
  }

  /** Flushes a file to disk. It yields once, and its runner must wait for `flushing` before resuming it. */
  *flush(path: string): Work<void> {
    const file = this.#opened(path, (handle, type) => (type === "file" ? fs.openSync(handle, "r") : undefined))
    if (file === undefined) return

    let isDurable = false
    this.#flushing = flushFile({ fd: file })
      .then(() => {
        isDurable = true
      })
      .finally(() => {
        this.#flushing = undefined
        fs.closeSync(file)
      })
    yield
    if (!isDurable) throw new Error(`${shown(path)} is not on disk yet`)
  }

  /** The flush that the current work is waiting for. */
  get flushing(): Promise<void> | undefined {
    return this.#flushing
  }

  /** Replaces a file. Only use it for files beside a volume's data, which no container can reach. */
  replace(draft: string, path: string, former: string): void {
    replaceFile(join(this.root, draft), join(this.root, path), join(this.root, former))
  }

  hasLeft(volume: string): boolean {
    const mark = readMark(join(this.root, dataOf(volume)))
    return typeof mark === "object" && mark.left !== undefined
  }

  now(): number {
    return Date.now()
  }

  /**
   * Opens an entry and calls `act`. `handle` keeps referring to that entry, even if a container replaces it with a link
   * meanwhile.
   */
  #opened<A>(path: string, act: (handle: string, type: FileFacts["type"], place: Buffer) => A): A {
    return atPath(this.root, path, (place) => {
      const entry = fs.openSync(place, O_PATH | fs.constants.O_NOFOLLOW)
      try {
        return act(`/proc/self/fd/${entry}`, typeOf(fs.fstatSync(entry)), place)
      } finally {
        fs.closeSync(entry)
      }
    })
  }
}

/** The engine's folder and the name of the volume that has its files at this path. */
export const volumeAt = (data: string): readonly [files: DiskFiles, volume: string] => [
  new DiskFiles(dirname(dirname(data))),
  basename(dirname(data)),
]
