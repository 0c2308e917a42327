import { type Entry, type Folder, folder, partsOf } from "../../../core/files/entry.ts"
import type { Instant } from "../../../core/instant.ts"
import { SystemError } from "./error.ts"
import type { Quota } from "./quota.ts"

export interface TreeLimits {
  /** The most bytes that writes may add to the files. */
  readonly bytes: number
  /** The most entries that may be created. */
  readonly entries: number
  /** The quota that the tree shares with other trees. */
  readonly quota?: Quota
}

/** The bytes of a quota that an entry takes in addition to its data. */
const entry_bytes = 256

export const defaultLimits: TreeLimits = { bytes: 64 * 2 ** 20, entries: 50_000 }

/** A folder that is not shared, so it may be changed in place. */
interface OwnFolder extends Folder {
  time: Instant
  readonly entries: Map<string, Entry>
}

/**
 * A writable tree of files above an immutable one. Nothing is copied before it is written: folders on the way to a
 * change are copied once, and `snapshot` costs nothing. Links in paths are not resolved: FileSystem does that.
 */
export class FileTree {
  #root: Folder
  #owned = new WeakMap<Folder, OwnFolder>()
  readonly #limits: TreeLimits
  #bytes = 0
  #entries = 0
  /** Functions that are each called once, at the next change. */
  readonly watchers = new Set<() => void>()

  constructor(root: Folder = folder(), limits: TreeLimits = defaultLimits) {
    this.#root = root
    this.#limits = limits
  }

  /** The tree as it is now. Later writes do not change the result. */
  snapshot(): Folder {
    this.#owned = new WeakMap()
    return this.#root
  }

  /** The entry at a path; the root's is "" or "/". A folder may change until the next snapshot. */
  get(path: string): Entry | undefined {
    let entry: Entry | undefined = this.#root
    for (const part of partsOf(path)) entry = entry?.type === "folder" ? entry.entries.get(part) : undefined
    return entry
  }

  /**
   * Puts an entry into an existing folder, or in the place of another entry. Errors: ENOENT, ENOTDIR, EISDIR, ENOSPC.
   */
  set(path: string, entry: Entry, now?: Instant): void {
    const parts = partsOf(path)
    const name = parts.at(-1)
    if (name === undefined) {
      if (entry.type !== "folder") throw new SystemError("EISDIR")
      this.#root = entry
      return
    }
    const before = this.get(path)
    const bytes = this.#bytes + sizeOf(entry) - sizeOf(before)
    const entries = this.#entries + (before === undefined ? 1 : 0)
    const grows = bytes > this.#bytes || entries > this.#entries
    if (grows && (bytes > this.#limits.bytes || entries > this.#limits.entries)) throw new SystemError("ENOSPC")
    const { entries: siblings } = this.#writable(parts.slice(0, -1), now)
    if (!this.#count(bytes, entries)) throw new SystemError("ENOSPC")
    siblings.set(name, entry)
  }

  /** Creates the folders above a path, and replaces entries on the way that are not folders. */
  makeFolders(path: string): void {
    const above = path.slice(0, path.lastIndexOf("/"))
    if (this.get(above)?.type === "folder") return
    this.makeFolders(above)
    this.set(above, folder())
  }

  /** Removes an entry with all below it, if there is one. */
  delete(path: string, now?: Instant): void {
    const before = this.get(path)
    const parts = partsOf(path)
    const name = parts.at(-1)
    if (name === undefined || before === undefined) return
    this.#writable(parts.slice(0, -1), now).entries.delete(name)
    this.#count(this.#bytes - sizeOf(before), this.#entries - 1)
  }

  /** Sets the tree's usage. Returns false if its quota has no room for that. */
  #count(bytes: number, entries: number): boolean {
    if (this.#limits.quota?.hold(this, Math.max(0, bytes + entries * entry_bytes)) === false) return false
    this.#bytes = bytes
    this.#entries = entries
    return true
  }

  /** The folder at a path, after copying it and all above it so that they can be changed in place. */
  #writable(parts: ReadonlyArray<string>, now: Instant | undefined): OwnFolder {
    for (const watcher of this.watchers) if (this.watchers.delete(watcher)) watcher()
    let own = this.#own(this.#root)
    this.#root = own
    for (const part of parts) {
      const next = own.entries.get(part)
      if (next === undefined) throw new SystemError("ENOENT")
      if (next.type !== "folder") throw new SystemError("ENOTDIR")
      const below = this.#own(next)
      own.entries.set(part, below)
      own = below
    }
    if (now !== undefined) own.time = now
    return own
  }

  #own(given: Folder): OwnFolder {
    const owned = this.#owned.get(given)
    if (owned) return owned
    const own = { ...given, entries: new Map(given.entries) }
    this.#owned.set(own, own)
    return own
  }
}

const sizeOf = (entry: Entry | undefined): number => (entry?.type === "file" ? entry.data.length : 0)
