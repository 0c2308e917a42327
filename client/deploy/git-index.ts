// Reads which files a repository tracks, without running git. The format is that of gitformat-index(5).
import { existsSync, readFileSync, statSync } from "node:fs"
import { join, resolve } from "node:path"

const bytesOf = (file: string): Buffer =>
  existsSync(file) && statSync(file).isFile() ? readFileSync(file) : Buffer.alloc(0)

/** The bytes of an entry before its hash: times, device, inode, mode, owner and size. */
const stat_bytes = 40
const hasMoreFlags = 0x4000

/** The names in an index, with slashes, and where its extensions begin. A damaged one gives the names before the damage. */
function entriesOf(index: Buffer, hash_bytes: number): { readonly names: ReadonlyArray<string>; readonly end: number } {
  if (index.length < 12 || index.toString("latin1", 0, 4) !== "DIRC") return { names: [], end: index.length }
  const isCompressed = index.readUInt32BE(4) === 4
  const count = index.readUInt32BE(8)
  const names: Array<string> = []
  let name: Buffer = Buffer.alloc(0)
  let at = 12

  while (names.length < count && at + stat_bytes + hash_bytes + 2 < index.length) {
    const entry = at
    at += stat_bytes + hash_bytes
    at += index.readUInt16BE(at) & hasMoreFlags ? 4 : 2

    // Version 4 first says how many bytes to take off the previous name.
    let dropped = isCompressed ? -1 : name.length
    for (let more = isCompressed; more; at++) {
      const byte = index[at] ?? 0
      dropped = (dropped + 1) * 128 + (byte & 0x7f)
      more = byte >= 0x80
    }
    const end = index.indexOf(0, at)
    if (end < 0 || dropped > name.length || name.length - dropped + end - at > name_bytes_max) break

    name = Buffer.concat([name.subarray(0, name.length - dropped), index.subarray(at, end)])
    names.push(name.toString())
    at = isCompressed ? end + 1 : entry + Math.ceil((end + 1 - entry) / 8) * 8
  }
  return { names, end: at }
}

/** The longest path. Without a limit, compressed names could make a small index take gigabytes. */
const name_bytes_max = 4_096

/** The data of the extension that links a split index to its shared one. */
function linkOf(index: Buffer, extensionsAt: number, hash_bytes: number): Buffer | undefined {
  for (let at = extensionsAt; at + 8 + hash_bytes < index.length; at += 8 + index.readUInt32BE(at + 4))
    if (index.toString("latin1", at, at + 4) === "link")
      return index.subarray(at + 8, at + 8 + index.readUInt32BE(at + 4))
  return undefined
}

/**
 * The positions below `count` that are set in an EWAH bitmap. After two counts, it has groups of 64-bit words: a marker
 * with a run of equal words and a number of literal words, and then those.
 */
function bitsOf(bitmap: Buffer, count: number): ReadonlySet<number> {
  const bits = new Set<number>()
  const end = bitmap.length < 8 ? 0 : Math.min(bitmap.length, 8 + 8 * bitmap.readUInt32BE(4))
  let position = 0
  let literals = 0
  for (let at = 8; at + 8 <= end && position < count; at += 8) {
    const word = bitmap.readBigUInt64BE(at)
    const isMarker = literals === 0
    const length = isMarker ? 64 * Number((word >> 1n) & 0xffffffffn) : 64
    for (let bit = 0; bit < length && position + bit < count; bit++)
      if ((isMarker ? word : word >> BigInt(bit)) & 1n) bits.add(position + bit)
    position += length
    literals = isMarker ? Number(word >> 33n) : literals - 1
  }
  return bits
}

/**
 * The folders with git's data for the checkout at `root`: its own, and the one that all worktrees share. In a worktree or a
 * submodule, `.git` is a file that names the first.
 */
export function gitFoldersOf(root: string): { readonly own: string; readonly common: string } {
  const link = /^gitdir: (.+)/.exec(bytesOf(join(root, ".git")).toString())?.[1]
  const own = resolve(root, link ?? ".git")
  return { own, common: resolve(own, bytesOf(join(own, "commondir")).toString().trim()) }
}

/** The paths that the repository at `root` tracks, relative to that. */
export function trackedPaths(root: string): ReadonlyArray<string> {
  const { own, common } = gitFoldersOf(root)
  const hash_bytes = /^\s*objectformat\s*=\s*sha256/im.test(bytesOf(join(common, "config")).toString()) ? 32 : 20

  const index = bytesOf(join(own, "index"))
  const { names, end } = entriesOf(index, hash_bytes)
  const link = linkOf(index, end, hash_bytes)
  if (link === undefined) return names.filter((name) => name !== "")

  const shared = entriesOf(bytesOf(join(own, `sharedindex.${link.toString("hex", 0, hash_bytes)}`)), hash_bytes).names
  const deleted = bitsOf(link.subarray(hash_bytes), shared.length)
  return [...shared.filter((_, at) => !deleted.has(at)), ...names].filter((name) => name !== "")
}
