// Set-aside files are written files that another version has replaced. They are stored beside their copy's files, and
// move with them.
import { file, folder, symlink } from "../../../core/files/entry.ts"
import { type ArchiveEntry, pack, placeOf, unpack } from "../../../core/tar/tar.ts"
import { digestOf, type ShippedEntry } from "./manifest.ts"
import { parentOf, type VolumeFiles, within } from "./volume-files.ts"

export const asideRoot = (volume: string): string => `${volume}/set-aside`

/**
 * A digest of what a release has under a name. A container's version of that file belongs to all releases with the same
 * digest.
 */
export const versionOf = (entry: ShippedEntry | undefined): string =>
  entry === undefined ? "none" : digestOf(`${entry.type} ${entry.digest}`).slice(0, 12)

/**
 * The folder for files that are set aside. `origin` is the image or the second copy in which they were in use. Release
 * 0.6.0 recorded no `base`.
 */
export const asideFolder = (volume: string, origin: string, base?: string): string =>
  `${asideRoot(volume)}/${digestOf(origin).slice(0, 12)}${base ? `-${base}` : ""}`

/** Frees a path and creates its folders. What was set aside there earlier is kept under a number. */
export function makeRoom(files: VolumeFiles, path: string): void {
  const parent = parentOf(path)
  if (parent.includes("/") && files.stat(parent)?.type !== "folder") {
    makeRoom(files, parent)
    files.write(parent, "folder", new Uint8Array())
  }

  if (files.stat(path) === undefined) return
  let number = 1
  while (files.stat(`${path}.~${number}~`)) number++
  files.rename(path, `${path}.~${number}~`)
}

/**
 * The most bytes of set-aside files that move with a volume. The archive is made in memory, while the volume's tasks
 * are stopped. What does not fit stays on its node.
 */
const moved_bytes_max = 64 * 2 ** 20

/**
 * An archive of what is set aside, for the volume's next node. Special files, and files beyond `moved_bytes_max`, are
 * left out.
 */
export function packAside(files: VolumeFiles, volume: string): Buffer {
  const entries: Array<ArchiveEntry> = []
  let room = moved_bytes_max

  const add = (name: string): void => {
    const path = within(asideRoot(volume), name)
    const facts = files.stat(path)
    if (facts === undefined || facts.type === "special" || facts.size > room) return
    room -= facts.size
    const { mode, uid, gid, time } = facts
    const attributes = { mode, uid, gid, time }
    if (facts.type === "folder") {
      if (name !== "") entries.push([name, folder(attributes)])
      for (const inner of files.list(path)) add(within(name, inner))
      return
    }
    const content = Buffer.from(files.read(path)).toString("latin1")
    entries.push([name, facts.type === "file" ? file(content, attributes) : symlink(content, attributes)])
  }

  add("")
  return pack(entries)
}

/**
 * Unpacks the set-aside files of a volume that has moved here. What this node has from an earlier stay of the volume is
 * outdated, so it is kept where no rollback looks. The caller flushes the files.
 */
export function unpackAside(files: VolumeFiles, volume: string, archive: Uint8Array): void {
  makeRoom(files, asideRoot(volume))
  for (const [name, entry] of unpack(archive)) {
    const place = placeOf(name)
    if (place === undefined || place === "/" || entry.type === "device") continue
    const path = asideRoot(volume) + place
    const content = entry.type === "file" ? entry.data : entry.type === "symlink" ? entry.target : ""
    makeRoom(files, path)
    files.write(path, entry.type, Buffer.from(content, "latin1"))
    files.setAttributes(path, entry)
  }
}
