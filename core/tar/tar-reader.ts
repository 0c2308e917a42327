import { type Entry, file, folder, symlink } from "../files/entry.ts"
import { copied_min, joinedFile } from "../files/large-file.ts"
import { lengthOf } from "../files/pieces.ts"
import { hasRightChecksum, headerNumber, headerPath, headerText } from "./tar-header.ts"

export const block = 512

/** The most bytes that one archive may unpack to. */
const unpacked_max = 256 * 2 ** 20

/** Linux's PATH_MAX. It also bounds how deep folders can nest. */
export const path_max = 4_096

const cutShort = "unexpected EOF"

/** What an archive has at a path. */
export interface Member {
  readonly path: string
  /** The entry without a file's data. */
  readonly head: Entry
  /** The data of a file, as a view of the archive. */
  readonly bytes: Buffer
  /** Returns the entry with its data, which is copied once for all hard links. */
  readonly entry: () => Entry
}

/** Makes a member. `begun` holds the start of its bytes, as far as they are already copied. */
function memberOf(path: string, head: Entry, bytes: Buffer, begun: ReadonlyArray<string> = []): Member {
  let whole: Entry | undefined
  const entry = (): Entry =>
    (whole ??= head.type === "file" ? joinedFile([...begun, bytes.toString("latin1", lengthOf(begun))], head) : head)
  return { path, head, bytes, entry }
}

/** Reads a tar archive, also one that is still arriving. It stops at damage, and sets `error`. */
export class TarReader {
  readonly #archive: Buffer
  readonly #members = new Map<string, Member>()
  #long: { path?: string | undefined; linkpath?: string | undefined } = {}
  /** What has arrived of a large file. It is copied as it comes, and not all at once. */
  #begun: Array<string> = []
  #header: Buffer = Buffer.alloc(0)
  #at = 0
  #total = 0
  /** Why reading stopped before the end of the archive, in the words of Go's archive/tar. */
  error: string | undefined

  constructor(archive: Uint8Array) {
    this.#archive = Buffer.from(archive.buffer, archive.byteOffset, archive.byteLength)
  }

  /** The next members, as far as they are within the first `filled` bytes. Hard links are copies. */
  *read(filled: number = this.#archive.length): Generator<Member> {
    if (this.error !== undefined) return
    while (this.#at + block <= filled) {
      this.#header = this.#archive.subarray(this.#at, this.#at + block)
      const size = this.#number(124, 12)
      if (this.#header.every((byte) => byte === 0)) return
      this.error = this.#headerError(size)
      if (this.error !== undefined) return
      const from = this.#at + block
      if (from + size > filled) {
        const next = from + lengthOf(this.#begun)
        if (filled - next >= copied_min) this.#begun.push(this.#archive.toString("latin1", next, filled))
        return
      }
      const member = this.#member(this.#archive.subarray(from, from + size))
      this.#begun = []
      this.#total += size
      this.#at = from + Math.ceil(size / block) * block
      if (member === undefined) continue
      if (member.path.length > path_max) {
        this.error = "file name too long"
        return
      }
      this.#members.set(member.path, member)
      yield member
    }
    if (filled === this.#archive.length && this.#at < filled) this.error = cutShort
  }

  #headerError(size: number): string | undefined {
    const numbers = [size, this.#number(100, 8), this.#number(108, 8), this.#number(116, 8), this.#number(136, 12)]
    if (!numbers.every(Number.isInteger) || !hasRightChecksum(this.#header)) return "archive/tar: invalid tar header"
    if (this.#at + block + size > this.#archive.length) return cutShort
    return this.#total + size > unpacked_max
      ? `archive too large: the limit is ${unpacked_max / 2 ** 20} MiB`
      : undefined
  }

  #member(bytes: Buffer): Member | undefined {
    const kind = this.#text(156, 1) || "0"
    const long = this.#long
    if (kind === "L" || kind === "K")
      long[kind === "L" ? "path" : "linkpath"] = bytes.toString("latin1").replace(/\0.*$/s, "")
    else if (kind === "x")
      for (const [, key, value] of bytes.toString("latin1").matchAll(/\d+ (path|linkpath)=([^\n]*)\n/g))
        long[key === "path" ? "path" : "linkpath"] = value
    if ("LKx".includes(kind)) return undefined

    this.#long = {}
    const path = long.path ?? headerPath(this.#header)
    const target = long.linkpath ?? this.#text(157, 100)
    const given = {
      mode: this.#number(100, 8) & 0o7777,
      uid: this.#number(108, 8),
      gid: this.#number(116, 8),
      time: this.#number(136, 12) * 1_000,
    }

    if (kind === "0") return memberOf(path, file("", given), bytes, this.#begun)
    if (kind === "5") return memberOf(path, folder(given), bytes)
    if (kind === "2") return memberOf(path, symlink(target, given), bytes)
    const linked = kind === "1" ? this.#members.get(target) : undefined
    return linked && { ...linked, path }
  }

  #text(offset: number, length: number): string {
    return headerText(this.#header, offset, length)
  }

  #number(offset: number, length: number): number {
    return headerNumber(this.#header, offset, length)
  }
}
