import { type Attributes, type Entry, file, folder, symlink } from "../../../../core/files/entry.ts"
import type { Work } from "../../../../core/work.ts"
import type { FileFacts, VolumeFiles } from "../../../../nodes/engine/project-files/volume-files.ts"
import type { Disks } from "../../files/disks.ts"
import { SystemError } from "../../files/error.ts"
import type { FileTree } from "../../files/file-tree.ts"
import type { ContainerLifecycle } from "../containers/container-lifecycle.ts"

type Volumes = Pick<ContainerLifecycle, "volumes" | "volumeMarks">

/** A simulated engine's folder of volumes. */
export class SimulatedFiles implements VolumeFiles {
  readonly #disks: Disks
  readonly #engine: Volumes
  readonly now: () => number

  constructor(disks: Disks, engine: Volumes, now: () => number) {
    this.now = now
    this.#disks = disks
    this.#engine = engine
  }

  stat(path: string): FileFacts | undefined {
    const entry = this.#find(path)
    if (entry === undefined) return undefined
    const { type, mode, uid, gid, time } = entry
    const size = entry.type === "file" ? entry.data.length : 0
    return { type: type === "device" ? "special" : type, size, mode, uid, gid, time }
  }

  list(path: string): ReadonlyArray<string> {
    if (path === "") return [...this.#engine.volumes.keys()]
    const entry = this.#find(path)
    return entry?.type === "folder" ? [...entry.entries.keys()] : []
  }

  read(path: string): Uint8Array {
    const entry = this.#find(path)
    if (entry?.type === "file") return Buffer.from(entry.data, "latin1")
    if (entry?.type === "symlink") return Buffer.from(entry.target, "latin1")
    throw new SystemError("ENOENT")
  }

  write(path: string, type: FileFacts["type"], content: Uint8Array): void {
    const text = Buffer.from(content).toString("latin1")
    if (type === "folder") this.#put(path, folder())
    else this.#put(path, type === "symlink" ? symlink(text) : file(text))
  }

  setAttributes(path: string, { mode, uid, gid, time }: Attributes): void {
    const entry = this.#find(path)
    if (entry) this.#put(path, { ...entry, mode, uid, gid, time })
  }

  rename(from: string, to: string): void {
    const entry = this.#find(from)
    if (entry === undefined) throw new SystemError("ENOENT")
    this.#put(to, entry)
    this.remove(from)
  }

  remove(path: string): void {
    const [tree, inner] = this.#place(path)
    tree.delete(inner)
  }

  *flush(): Work<void> {}

  hasLeft(volume: string): boolean {
    return this.#engine.volumeMarks.get(volume)?.left !== undefined
  }

  #find(path: string): Entry | undefined {
    const [tree, inner] = this.#place(path)
    return tree.get(inner)
  }

  #put(path: string, entry: Entry): void {
    const [tree, inner] = this.#place(path)
    tree.set(inner, entry)
  }

  #place(path: string): readonly [FileTree, string] {
    const [volume = "", ...names] = path.split("/")
    return names[0] === "_data"
      ? [this.#disks.volume(volume), names.slice(1).join("/")]
      : [this.#disks.besideVolume(volume), names.join("/")]
  }
}
