import { type Attributes, type Entry, type Folder, file, folder, partsOf, symlink } from "../../../core/files/entry.ts"
import { wholeData, withAttributes } from "../../../core/files/large-file.ts"
import type { Instant } from "../../../core/instant.ts"
import { isCapable } from "../engine/containers/capabilities.ts"
import { type ErrorCode, SystemError } from "./error.ts"
import type { FileTree } from "./file-tree.ts"

/** A tree, or a part of it, that is seen at a path: a volume, a tmpfs, a folder of the host. */
export interface Mount {
  /** The mount point: absolute and without links. "/" for the root. */
  readonly path: string
  readonly tree: FileTree
  /** The part of the tree that is mounted; all of it by default. */
  readonly source?: string
  readonly readOnly?: boolean
  /** The mount's options, if it is a tmpfs. */
  readonly tmpfs?: string
  /** Is told of each file that is read, folder that is listed, and name that is not found, by its path in the tree. */
  readonly observe?: ((action: "read" | "list" | "miss", path: string) => void) | undefined
}

export interface User {
  readonly uid: number
  readonly gid: number
  /** Supplementary groups. */
  readonly groups?: ReadonlyArray<number>
  /** The user's capabilities as root. Default: those of an ordinary container. */
  readonly capabilities?: ReadonlySet<string>
}

const root: User = { uid: 0, gid: 0 }

/** Where a path leads: an entry of one mounted tree, or a place in it where there is none yet. */
interface Location {
  /** The absolute path, without links. */
  readonly path: string
  readonly mount: Mount
  readonly inner: string
  readonly entry: Entry | undefined
}

/** Linux's limit on the links that are followed in one path. */
const links_max = 40
const path_max = 4_096

/**
 * The files of a container as its processes see them: mounts, symbolic links and permissions. All paths are absolute. A
 * method that fails throws SystemError.
 *
 * @example new FileSystem([{ path: "/", tree: new FileTree() }], () => 0).write("/motd", "hello\n")
 */
export class FileSystem {
  readonly #mounts: ReadonlyArray<Mount>
  readonly #now: () => Instant
  readonly #user: User

  /** A mount at "/" is required. Deeper mounts hide what is below them. */
  constructor(mounts: ReadonlyArray<Mount>, now: () => Instant, user = root) {
    this.#mounts = [...mounts].sort((a, b) => b.path.length - a.path.length)
    this.#now = now
    this.#user = user
  }

  /** The same files, with the permissions of another user. */
  as(user: User): FileSystem {
    return new FileSystem(this.#mounts, this.#now, user)
  }

  /** A file system with this folder as its root, as with chroot: neither links nor ".." lead out of it. */
  below(path: string): FileSystem {
    const { path: root, mount, inner, entry } = this.#existing(path, true)
    if (entry.type !== "folder") throw new SystemError("ENOTDIR")
    const before = root === "/" ? "" : root
    const within = this.#mounts.filter((one) => one.path !== root && one.path.startsWith(`${before}/`))
    const mounts = within.map((one) => ({ ...one, path: one.path.slice(before.length) }))
    return new FileSystem([{ ...mount, path: "/", source: inner }, ...mounts], this.#now, this.#user)
  }

  /** What is mounted, the root first. */
  mounts(): ReadonlyArray<Mount> {
    return this.#mounts.toSorted((a, b) => (a.path < b.path ? -1 : 1))
  }

  /** The entry at a path, or undefined. With `follow`, a link is resolved to its target. */
  find(path: string, follow = true): Entry | undefined {
    const found = this.#walk(path, follow)
    if (typeof found === "string") return undefined
    if (found.entry === undefined) found.mount.observe?.("miss", found.inner)
    return found.entry
  }

  /** The entry at a path. Unlike `find`, it throws if there is none. */
  get(path: string, follow = true): Entry {
    return this.#existing(path, follow).entry
  }

  /** The path with its links resolved. Only its last name may be missing. */
  realPath(path: string): string {
    return this.#locate(path, true).path
  }

  read(path: string): string {
    const { entry, mount, inner } = this.#existing(path, true)
    if (entry.type === "folder") throw new SystemError("EISDIR")
    this.#check(entry, 4)
    mount.observe?.("read", inner)
    return entry.type === "file" ? wholeData(entry) : ""
  }

  /** Names and entries of a folder, by name. */
  list(path: string): ReadonlyArray<readonly [name: string, entry: Entry]> {
    const { entry, path: real, mount, inner } = this.#existing(path, true)
    if (entry.type !== "folder") throw new SystemError("ENOTDIR")
    this.#check(entry, 4)
    mount.observe?.("list", inner)

    // What is mounted hides the empty file or folder that is its mount point.
    const entries = new Map(entry.entries)
    const before = real === "/" ? real : `${real}/`
    for (const mount of this.#mounts) {
      const name = mount.path.slice(before.length)
      const mounted = mount.path.startsWith(before) && entries.has(name) && this.#at(mount.path).entry
      if (mounted) entries.set(name, mounted)
    }
    return [...entries].sort(([a], [b]) => (a < b ? -1 : 1))
  }

  /** Writes a file, and creates it if it is missing. With `append`, the data is added to its end. */
  write(path: string, data: string, { append = false, mode = 0o644 } = {}): void {
    const location = this.#locate(path, true)
    const { entry } = location
    if (entry === undefined) this.#create(location, file(data, { ...this.#own(), mode }))
    else if (entry.type === "folder") throw new SystemError("EISDIR")
    else {
      this.#check(entry, 2)
      if (entry.type !== "file") return
      this.#put(location, { ...entry, data: append ? entry.data + data : data, time: this.#now() })
    }
  }

  makeFolder(path: string, mode = 0o755): void {
    this.#createNew(path, folder({ ...this.#own(), mode }))
  }

  link(path: string, target: string): void {
    this.#createNew(path, symlink(target, this.#own()))
  }

  /** Puts an existing entry at a path. It may replace anything but a folder. */
  put(path: string, entry: Entry): void {
    const location = this.#locate(path, false)
    if (location.entry === undefined) this.#create(location, entry)
    else if (location.entry.type === "folder") throw new SystemError("EISDIR")
    else this.#put(location, entry)
  }

  /** Changes the attributes of an entry. That needs its owner or CAP_FOWNER, and changing the owner needs CAP_CHOWN. */
  change(path: string, attributes: Partial<Attributes>, follow = true): void {
    const location = this.#existing(path, follow)
    const { uid, gid } = location.entry
    const changesOwner = attributes.uid !== undefined || attributes.gid !== undefined
    const isGiven = (attributes.uid ?? uid) !== uid || ![gid, this.#user.gid].includes(attributes.gid ?? gid)
    const isAllowed =
      (uid === this.#user.uid && !isGiven) || isCapable(this.#user, changesOwner ? "CAP_CHOWN" : "CAP_FOWNER")
    if (!isAllowed) throw new SystemError("EPERM")
    this.#put(location, withAttributes(location.entry, attributes))
  }

  /** Removes a file, a link, or a folder that is empty. */
  remove(path: string): void {
    const location = this.#existing(path, false)
    if (this.#mounts.some((mount) => mount.path === location.path)) throw new SystemError("EBUSY")
    if (location.entry.type === "folder" && location.entry.entries.size > 0) throw new SystemError("ENOTEMPTY")
    this.#change(location, () => location.mount.tree.delete(location.inner, this.#now()))
  }

  /**
   * Moves an entry with everything below it, and replaces what is at the target. Returns false if the target is in
   * another mount.
   */
  rename(from: string, to: string): boolean {
    const source = this.#existing(from, false)
    const target = this.#locate(to, false)
    if (source.path === target.path) return true
    if (`${target.path}/`.startsWith(`${source.path}/`)) throw new SystemError("EINVAL")
    if (source.mount !== target.mount) return false
    if (this.#mounts.some(({ path }) => path === source.path)) throw new SystemError("EBUSY")
    if (target.entry?.type === "folder") {
      if (source.entry.type !== "folder") throw new SystemError("EISDIR")
      if (target.entry.entries.size > 0) throw new SystemError("ENOTEMPTY")
    } else if (target.entry !== undefined && source.entry.type === "folder") throw new SystemError("ENOTDIR")
    this.#change(source, () => source.mount.tree.delete(source.inner, this.#now()))
    this.#change(target, () => target.mount.tree.set(target.inner, source.entry, this.#now()))
    return true
  }

  /** Whether the user may read (4), write (2) or execute (1) what is at a path. */
  may(path: string, bits: number): boolean {
    const location = this.#locate(path, true)
    if (location.entry === undefined) {
      location.mount.observe?.("miss", location.inner)
      return false
    }
    if (bits & 1 && location.entry.type === "file" && location.mount.tmpfs?.includes("noexec")) return false
    return !(bits & 2 && location.mount.readOnly) && this.#allows(location.entry, bits)
  }

  #own(): Attributes {
    const { uid, gid } = this.#user
    return { uid, gid, mode: 0o644, time: this.#now() }
  }

  #createNew(path: string, entry: Entry): void {
    const location = this.#locate(path, false)
    if (location.entry !== undefined) throw new SystemError("EEXIST")
    this.#create(location, entry)
  }

  #create(location: Location, entry: Entry): void {
    this.#change(location, () => location.mount.tree.set(location.inner, entry, this.#now()))
  }

  /** Changes an entry itself, and not the folder that it is in. */
  #put({ mount, inner }: Location, entry: Entry): void {
    if (mount.readOnly) throw new SystemError("EROFS")
    mount.tree.set(inner, entry)
  }

  /** Changes the folder above an entry, if the user may. */
  #change({ path, mount, inner }: Location, act: () => void): void {
    if (mount.readOnly) throw new SystemError("EROFS")
    if (inner === "") throw new SystemError("EBUSY")
    const above = path.slice(0, path.lastIndexOf("/"))
    this.#check(this.get(above === "" ? "/" : above), 3)
    act()
  }

  #check(entry: Entry, bits: number): void {
    if (!this.#allows(entry, bits)) throw new SystemError("EACCES")
  }

  #allows({ mode, uid, gid, type }: Entry, bits: number): boolean {
    if (isCapable(this.#user, "CAP_DAC_OVERRIDE")) return !(bits & 1) || type === "folder" || (mode & 0o111) !== 0
    const shift = this.#user.uid === uid ? 6 : this.#user.gid === gid || this.#user.groups?.includes(gid) ? 3 : 0
    return ((mode >> shift) & bits) === bits
  }

  #existing(path: string, follow: boolean): Location & { readonly entry: Entry } {
    const location = this.#locate(path, follow)
    if (location.entry !== undefined) return { ...location, entry: location.entry }
    location.mount.observe?.("miss", location.inner)
    throw new SystemError("ENOENT")
  }

  #locate(path: string, follow: boolean): Location {
    const found = this.#walk(path, follow)
    if (typeof found === "string") throw new SystemError(found)
    return found
  }

  /** Returns its error, because every search of PATH has several, and an exception costs more than the search. */
  #walk(path: string, follow: boolean): Location | ErrorCode {
    if (path === "" || path.length > path_max) return "ENOENT"
    const left = partsOf(path).toReversed()
    const mustBeFolder = path.endsWith("/") || path.endsWith("/.")
    let location = this.#at("/")
    let links = 0
    for (let part = left.pop(); part !== undefined; part = left.pop()) {
      const { path, mount, inner, entry } = location
      if (entry === undefined) return "ENOENT"
      if (entry.type !== "folder") return "ENOTDIR"
      const to =
        part === ".." ? path.slice(0, path.lastIndexOf("/")) || "/" : path === "/" ? `/${part}` : `${path}/${part}`
      const next =
        part === ".." || this.#mounts.some((one) => one.path === to)
          ? this.#at(to)
          : { path: to, mount, inner: `${inner}/${part}`, entry: entry.entries.get(part) }
      if (next.entry?.type === "symlink" && (follow || left.length > 0 || mustBeFolder)) {
        if (++links > links_max) return "ELOOP"
        left.push(...partsOf(next.entry.target).toReversed())
        if (next.entry.target.startsWith("/")) location = this.#at("/")
      } else location = next
    }
    return mustBeFolder && location.entry !== undefined && location.entry.type !== "folder" ? "ENOTDIR" : location
  }

  /** What is at a path without links. */
  #at(path: string): Location {
    const mount = this.#mounts.find((one) => one.path === "/" || path === one.path || path.startsWith(`${one.path}/`))
    if (mount === undefined) throw new SystemError("ENOENT")
    const below = mount.path === "/" ? path : path.slice(mount.path.length)
    const inner = `${mount.source ?? ""}${below === "/" ? "" : below}`
    return { path, mount, inner, entry: mount.tree.get(inner) }
  }
}

/** The tree below a folder, for an archive: paths from it, folders before what is in them. */
export function* walk(from: Folder, path = ""): Generator<readonly [path: string, entry: Entry]> {
  for (const [name, entry] of from.entries) {
    yield [`${path}/${name}`, entry]
    if (entry.type === "folder") yield* walk(entry, `${path}/${name}`)
  }
}
