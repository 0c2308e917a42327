import { type Entry, file, folder, symlink } from "../files/entry.ts"
import { copied_min, joinedFile } from "../files/large-file.ts"
import { lengthOf } from "../files/work.ts"

export const block = 512

/** Bytes that one archive may unpack to. */
const unpacked_max = 256 * 2 ** 20

/** What an archive has at a path. */
export interface Member {
  readonly path: string
  /** Without the data of a file. */
  readonly head: Entry
  /** The data of a file, as a part of the archive. */
  readonly bytes: Buffer
  /** With its data, which are copied once for all hard links. */
  readonly entry: () => Entry
}

/** `begun`: the first of its bytes, as far as they are copied already. */
function memberOf(path: string, head: Entry, bytes: Buffer, begun: ReadonlyArray<string> = []): Member {
  let whole: Entry | undefined
  const entry = (): Entry =>
    (whole ??= head.type === "file" ? joinedFile([...begun, bytes.toString("latin1", lengthOf(begun))], head) : head)
  return { path, head, bytes, entry }
}

/** Reads a tar archive, also one that is still arriving. What is no archive has no members. */
export class TarReader {
  readonly #archive: Buffer
  readonly #members = new Map<string, Member>()
  #long: { path?: string | undefined; linkpath?: string | undefined } = {}
  /** What has arrived of a large file. It is copied as it comes, and not all at once. */
  #begun: Array<string> = []
  #at = 0
  #total = 0
  /** The archive has ended within a member. */
  isCutShort = false

  constructor(archive: Uint8Array) {
    this.#archive = Buffer.from(archive.buffer, archive.byteOffset, archive.byteLength)
  }

  /** The next members, as far as they are within the first `filled` bytes. Hard links are copies. */
  *read(filled: number = this.#archive.length): Generator<Member> {
    while (this.#at + block <= filled) {
      const size = this.#number(124, 12)
      if (this.#text(0, 1) === "" || !Number.isInteger(size) || size < 0 || this.#total + size > unpacked_max) return
      const from = this.#at + block
      if (Math.min(from + size, this.#archive.length) > filled) {
        const next = from + lengthOf(this.#begun)
        if (filled - next >= copied_min) this.#begun.push(this.#archive.toString("latin1", next, filled))
        return
      }
      const member = this.#member(this.#archive.subarray(from, from + size))
      this.#begun = []
      this.#total += size
      this.isCutShort = from + size > this.#archive.length
      this.#at = from + Math.ceil(size / block) * block
      if (member === undefined) continue
      this.#members.set(member.path, member)
      yield member
    }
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
    const above = this.#text(257, 5) === "ustar" ? this.#text(345, 155) : ""
    const path = long.path ?? `${above && `${above}/`}${this.#text(0, 100)}`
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

  /** A field of the present header. */
  #text(offset: number, length: number): string {
    const from = this.#at + offset
    let end = from
    while (end < from + length && this.#archive[end] !== 0) end++
    return this.#archive.toString("latin1", from, end)
  }

  #number(offset: number, length: number): number {
    return Number.parseInt(this.#text(offset, length).trim() || "0", 8)
  }
}
