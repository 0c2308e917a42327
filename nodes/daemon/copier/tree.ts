import { createHash } from "node:crypto"
import fs, { type BigIntStats } from "node:fs"
import { setImmediate as nextTurn } from "node:timers/promises"
import { reportUnless } from "../../../core/unexpected.ts"
import { PermanentError } from "./permanent-error.ts"

/*
 * Reads and changes a folder without ever following a symbolic link. A running container may replace any folder of its
 * volume by a link at any moment, and the target has the same links. So each name is opened relative to an open folder.
 * Paths are relative to the root, and are bytes, as latin1.
 */

const { O_RDONLY, O_DIRECTORY, O_NOFOLLOW } = fs.constants
/**
 * The flag that opens a name without opening the file itself, which might be a FIFO or a device. Node has no constant
 * for it.
 */
export const O_PATH = 0o10000000

export interface Entry {
  readonly path: string
  readonly isFile: boolean
  /** Whether it is a socket or a FIFO. */
  readonly isSpecial: boolean
  readonly size: number
  /** The bytes on disk. For a sparse file they are fewer than its size. */
  readonly allocated: number
  readonly inode: string
  readonly mtime_ns: bigint
  readonly ctime_ns: bigint
  /** Everything that must be equal in a copy, except for the content, extended attributes and hard links. */
  readonly shape: string
}

/** A name in an open folder, as a path for any function of fs. */
const within = (folder: number, name = ""): Buffer => Buffer.from(`/proc/self/fd/${folder}/${name}`, "latin1")

function inFolder<A>(path: Buffer | string, act: (folder: number) => A): A {
  const folder = fs.openSync(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
  try {
    return act(folder)
  } finally {
    fs.closeSync(folder)
  }
}

export const errorCode = (error: unknown): unknown =>
  error instanceof Error && "code" in error ? error.code : undefined

/** Whether an error says that a path is no longer what it was. */
export const hasVanished = (error: unknown): boolean =>
  ["ENOENT", "ENOTDIR", "ELOOP", "EINVAL"].some((code) => code === errorCode(error))

/** Everything in the tree, sorted by path. What vanishes meanwhile is left out. */
export const listTree = (root: string): ReadonlyArray<Entry> =>
  [...walkTree(root)].sort((a, b) => (a.path < b.path ? -1 : 1))

export function* walkTree(root: string): Generator<Entry> {
  yield entryOf("", fs.statSync(root, { bigint: true }), "")
  yield* walkFolder(`${root}/.`, "")
}

function* walkFolder(where: Buffer | string, prefix: string): Generator<Entry> {
  const folder = fs.openSync(where, O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
  try {
    for (const name of fs.readdirSync(within(folder), "latin1")) {
      const path = `${prefix}${name}`
      const place = within(folder, name)
      try {
        const stats = fs.lstatSync(place, { bigint: true })
        if (stats.isBlockDevice() || stats.isCharacterDevice()) throw new PermanentError(`${shown(path)} is a device`)
        yield entryOf(path, stats, stats.isSymbolicLink() ? fs.readlinkSync(place, "latin1") : "")
        if (stats.isDirectory()) yield* walkFolder(place, `${path}/`)
      } catch (error) {
        if (!hasVanished(error)) throw error
      }
    }
  } finally {
    fs.closeSync(folder)
  }
}

/** Whether a folder is empty or does not exist. */
export function isEmptyFolder(path: string): boolean {
  if (!fs.existsSync(path)) return true
  const folder = fs.opendirSync(path)
  try {
    return folder.readSync() === null
  } finally {
    folder.closeSync()
  }
}

export const shown = (path: string): string => JSON.stringify(Buffer.from(path, "latin1").toString())

function entryOf(path: string, stats: BigIntStats, linkTarget: string): Entry {
  const { mode, uid, gid, size, blocks, ino, mtimeNs, ctimeNs } = stats
  const isFile = stats.isFile()
  return {
    path,
    isFile,
    isSpecial: stats.isSocket() || stats.isFIFO(),
    size: Number(size),
    allocated: Number(blocks) * 512,
    inode: String(ino),
    mtime_ns: mtimeNs,
    ctime_ns: ctimeNs,
    shape: `${mode} ${uid} ${gid} ${mtimeNs} ${isFile ? size : linkTarget}`,
  }
}

/** A file's stamp: its inode and ctime. It changes whenever the file does, because no program can set a ctime. */
export const stampOf = ({ inode, ctime_ns }: Entry): string => `${inode} ${ctime_ns}`

/** This many entries are read before the daemon's other work gets its turn. */
const entriesPerTurn = 500

/** A digest that changes whenever anything in a tree does. The order of the entries does not matter. */
export async function digestOfStamps(entries: Iterable<Entry>): Promise<string> {
  let digest = 0n
  let count = 0
  for (const entry of entries) {
    const hash = createHash("sha256").update(`${entry.path}\0${entry.shape}\0${stampOf(entry)}`, "latin1")
    digest ^= BigInt(`0x${hash.digest("hex")}`)
    if (++count % entriesPerTurn === 0) await nextTurn()
  }
  return digest.toString(16)
}

/** Whether a tree still has this digest of its stamps. False if it cannot be read. */
export const isUnchanged = (root: string, digest: string): Promise<boolean> =>
  digestOfStamps(walkTree(root)).then(
    (present) => present === digest,
    (error: unknown) => reportUnless("cannot check a volume for changes", error, "ENOENT") ?? false,
  )

/** A digest that is equal for a tree and its copy. A hard link counts as the first path of its file. */
export function digestOfShapes(entries: ReadonlyArray<Entry>): string {
  const hash = createHash("sha256")
  const firstPaths = new Map<string, string>()
  for (const { path, shape, inode, isFile } of entries) {
    hash.update(`${path}\0${shape}\0${firstPaths.get(inode) ?? ""}\0`, "latin1")
    if (isFile && !firstPaths.has(inode)) firstPaths.set(inode, path)
  }
  return hash.digest("hex")
}

/** The disk space that the files take. */
export function allocatedBytes(entries: ReadonlyArray<Entry>): number {
  const byInode = new Map(entries.map(({ inode, allocated }) => [inode, allocated]))
  return [...byInode.values()].reduce((sum, bytes) => sum + bytes, 0)
}

/**
 * Calls `act` with a path for fs that reaches `path` without following any link. `act` must not follow a link in the
 * last name either. With `makesFolders`, anything on the way that is not a folder is replaced by one.
 */
export function atPath<A>(root: string, path: string, act: (place: Buffer) => A, makesFolders = false): A {
  const names = path.split("/")
  if (names.some((name) => ["", ".", ".."].includes(name) || !isBytes(name)))
    throw new Error(`${shown(path)} is no path within the volume`)
  const descend = (folder: number, depth: number): A => {
    const place = within(folder, names[depth])
    if (depth === names.length - 1) return act(place)
    if (makesFolders && !fs.lstatSync(place, { throwIfNoEntry: false })?.isDirectory()) {
      remove(place)
      fs.mkdirSync(place, 0o700)
    }
    return inFolder(place, (inner) => descend(inner, depth + 1))
  }
  return inFolder(`${root}/.`, (folder) => descend(folder, 0))
}

/** Removes a file, a link, or a folder with all its content. A missing entry is no error. */
export function remove(place: Buffer): void {
  const stats = fs.lstatSync(place, { throwIfNoEntry: false })
  if (stats === undefined) return
  if (!stats.isDirectory()) {
    fs.unlinkSync(place)
    return
  }
  inFolder(place, (folder) => {
    for (const name of fs.readdirSync(within(folder), "latin1")) remove(within(folder, name))
  })
  fs.rmdirSync(place)
}

/** Opens a listed file for reading. Undefined if its path leads to something else by now. */
export function openListed(root: string, { path, inode }: Entry): number | undefined {
  try {
    const handle = atPath(root, path, (place) => fs.openSync(place, O_PATH | O_NOFOLLOW))
    try {
      const stats = fs.fstatSync(handle, { bigint: true })
      return stats.isFile() && String(stats.ino) === inode
        ? fs.openSync(`/proc/self/fd/${handle}`, O_RDONLY)
        : undefined
    } finally {
      fs.closeSync(handle)
    }
  } catch (error) {
    if (hasVanished(error)) return undefined
    throw error
  }
}

/**
 * Whether a name consists only of bytes. Other characters would lose their high bits, and could become a slash or a
 * dot.
 */
const isBytes = (name: string): boolean => Buffer.from(name, "latin1").toString("latin1") === name

/** The entry at a path; undefined if there is none. */
export function findEntry(root: string, path: string): Entry | undefined {
  const read = (place: Buffer): Entry => {
    const stats = fs.lstatSync(place, { bigint: true })
    return entryOf(path, stats, stats.isSymbolicLink() ? fs.readlinkSync(place, "latin1") : "")
  }
  try {
    return path === "" ? read(Buffer.from(`${root}/.`)) : atPath(root, path, read)
  } catch (error) {
    if (hasVanished(error)) return undefined
    throw error
  }
}
