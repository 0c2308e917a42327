import type { Instant } from "../instant.ts"

/** What every entry of a file system has. */
export interface Attributes {
  /** The permission bits, such as 0o644. */
  readonly mode: number
  readonly uid: number
  readonly gid: number
  /** The time of the last modification. */
  readonly time: Instant
}

export interface File extends Attributes {
  readonly type: "file"
  /** The file's bytes, as latin1. */
  readonly data: string
}

export interface Folder extends Attributes {
  readonly type: "folder"
  readonly entries: ReadonlyMap<string, Entry>
}

export interface Symlink extends Attributes {
  readonly type: "symlink"
  readonly target: string
}

export interface Device extends Attributes {
  readonly type: "device"
  /** Which of the kernel's devices this is, such as "null", "zero" or "tty". */
  readonly device: string
}

/** An immutable entry of a file system. A folder is the whole tree below it. */
export type Entry = File | Folder | Symlink | Device

/** Optional attributes of a new entry. By default, it belongs to root and dates from 1970. */
type Given = Partial<Attributes>

const attributes = { uid: 0, gid: 0, time: 0 }

export const file = (data: string, given: Given = {}): File => ({
  type: "file",
  mode: 0o644,
  ...attributes,
  ...given,
  data,
})

export const folder = (given: Given = {}, entries: ReadonlyMap<string, Entry> = new Map()): Folder => ({
  type: "folder",
  mode: 0o755,
  ...attributes,
  ...given,
  entries,
})

export const symlink = (target: string, given: Given = {}): Symlink => ({
  type: "symlink",
  mode: 0o777,
  ...attributes,
  ...given,
  target,
})

export const device = (name: string): Device => ({ type: "device", mode: 0o666, ...attributes, device: name })

/** The components of a path, without empty ones and ".". */
export function partsOf(path: string): ReadonlyArray<string> {
  // `split` leaves compiled code, and copies a path that was joined from parts.
  const parts: Array<string> = []
  for (let start = 0; start < path.length; ) {
    const slash = path.indexOf("/", start)
    const end = slash < 0 ? path.length : slash
    const part = path.slice(start, end)
    if (part !== "" && part !== ".") parts.push(part)
    start = end + 1
  }
  return parts
}

/** A path and all its parent folders, outermost first: "/a/b" gives "/a" and "/a/b". */
export function pathsTo(path: string): ReadonlyArray<string> {
  const parts = partsOf(path)
  return parts.map((_, at) => `/${parts.slice(0, at + 1).join("/")}`)
}
