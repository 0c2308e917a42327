import type { Attributes } from "../../../core/files/entry.ts"
import type { Work } from "../../../core/work.ts"

export type Owner = Pick<Attributes, "uid" | "gid">

export interface FileFacts extends Attributes {
  readonly type: "file" | "folder" | "symlink" | "special"
  /** The size in bytes, or 0 if the entry is not a regular file. */
  readonly size: number
}

/**
 * An engine's folder of volumes, real or simulated. A volume's files are in NAME/_data, and what is beside them is
 * hidden from containers. Paths are bytes, as latin1. No function follows a link, not even in the middle of a path,
 * except `replace`, which is only for the hidden files.
 */
export interface VolumeFiles {
  stat(path: string): FileFacts | undefined
  /** The names in a folder, or none if the path is not a folder. "" lists the volumes. */
  list(path: string): ReadonlyArray<string>
  /** The content of a file, or the target of a link. */
  read(path: string): Uint8Array
  /** Writes an entry. An existing file is overwritten in place, and any other entry is created. */
  write(path: string, type: FileFacts["type"], content: Uint8Array): void
  setAttributes(path: string, attributes: Attributes): void
  rename(from: string, to: string): void
  /** Removes a file, a link or an empty folder. */
  remove(path: string): void
  /** Writes a file to disk. Containers may write meanwhile. */
  flush(path: string): Work<void>
  /**
   * Renames a new version over a file without waiting for the disk. Until it is durable, `former` has the last durable
   * version, and is empty if there was none. Absent where a flush takes no time.
   */
  replace?(draft: string, path: string, former: string): void
  /** Whether a move has taken the volume's data to another node. */
  hasLeft(volume: string): boolean
  /** The time that a container's write would get. */
  now(): number
}

export const within = (folder: string, name: string): string => (folder && name ? `${folder}/${name}` : folder + name)

export const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf("/")))

export const dataOf = (volume: string, name = ""): string => within(`${volume}/_data`, name)

/** A volume's entries, each folder before what it contains. The first is the root, whose name is "". */
export function* entriesOf(files: VolumeFiles, volume: string, name = ""): Generator<readonly [string, FileFacts]> {
  const facts = files.stat(dataOf(volume, name))
  if (facts === undefined) return
  yield [name, facts]
  if (facts.type !== "folder") return
  for (const inner of files.list(dataOf(volume, name))) yield* entriesOf(files, volume, within(name, inner))
}

/** Makes a user the owner of the entries that have one of the owners `from`. */
export function* changeOwner(
  files: VolumeFiles,
  volume: string,
  from: ReadonlyArray<number>,
  to: Owner,
  isChosen: (name: string) => boolean = () => true,
): Work<void> {
  for (const [name, facts] of entriesOf(files, volume)) {
    if (from.includes(facts.uid) && isChosen(name)) files.setAttributes(dataOf(volume, name), { ...facts, ...to })
    yield
  }
}
