import { type Entry, file, folder, partsOf, pathsTo, symlink } from "./entry.ts"
import { SystemError } from "./error.ts"
import type { FileSystem } from "./file-system.ts"

const block = 512

/** Bytes that one archive may unpack to. */
const unpacked_max = 256 * 2 ** 20

/** An entry of an archive, by its path as it stands there. */
export type ArchiveEntry = readonly [path: string, entry: Entry]

/** A tar archive of entries; folders stand before what is in them. */
export const pack = (entries: Iterable<ArchiveEntry>): Buffer => Buffer.concat([...blocksOf(entries)])

/** Bytes that are packed between two turns of the event loop. */
const piece_bytes = 2 ** 19

/** The same archive in pieces, for whoever must not be busy with it for long. */
export function* packPieces(entries: Iterable<ArchiveEntry>): Generator<Buffer> {
  const parts: Array<Buffer> = []
  let length = 0
  for (const part of blocksOf(entries)) {
    parts.push(part)
    length += part.length
    if (length < piece_bytes) continue
    yield Buffer.concat(parts.splice(0))
    length = 0
  }
  yield Buffer.concat(parts)
}

function* blocksOf(entries: Iterable<ArchiveEntry>): Generator<Buffer> {
  for (const [path, entry] of entries) {
    if (entry.type === "device") continue
    const name = `${path}${entry.type === "folder" && !path.endsWith("/") ? "/" : ""}`
    const target = entry.type === "symlink" ? entry.target : ""
    // Names that a header has no room for stand in an entry of their own before it.
    for (const [kind, text] of [
      ["L", name],
      ["K", target],
    ] as const)
      if (Buffer.byteLength(text, "latin1") > 99)
        yield* [header("././@LongLink", kind, `${text}\0`, {}), content(`${text}\0`)]
    const data = entry.type === "file" ? entry.data : ""
    const kind = entry.type === "folder" ? "5" : entry.type === "symlink" ? "2" : "0"
    yield header(name, kind, data, { ...entry, target })
    for (let at = 0; at < data.length; at += piece_bytes) yield content(data.slice(at, at + piece_bytes))
  }
  yield Buffer.alloc(2 * block)
}

function content(data: string): Buffer {
  const buffer = Buffer.alloc(Math.ceil(data.length / block) * block)
  buffer.write(data, "latin1")
  return buffer
}

function header(
  name: string,
  kind: string,
  data: string,
  { mode = 0o644, uid = 0, gid = 0, time = 0, target = "" }: Partial<Entry> & { readonly target?: string },
): Buffer {
  const buffer = Buffer.alloc(block)
  const number = (value: number, at: number, length: number) =>
    buffer.write(`${value.toString(8).padStart(length - 1, "0")}\0`, at, "latin1")
  buffer.write(name.slice(0, 99), 0, "latin1")
  number(mode, 100, 8)
  number(uid, 108, 8)
  number(gid, 116, 8)
  number(data.length, 124, 12)
  number(Math.max(0, Math.floor(time / 1_000)), 136, 12)
  buffer.write("        ", 148, "latin1")
  buffer.write(kind, 156, "latin1")
  buffer.write(target.slice(0, 99), 157, "latin1")
  buffer.write("ustar\x0000", 257, "latin1")
  number(
    buffer.reduce((sum, byte) => sum + byte, 0),
    148,
    7,
  )
  return buffer
}

/** Unpacks an archive in base64 into a folder, as far as its files can be written, and never to anywhere else. */
export function extract(files: FileSystem, path: string, archive: string): void {
  attempt(() => {
    const target = files.below(path)
    for (const [name, entry] of unpack(Buffer.from(archive, "base64"))) attempt(() => add(target, placeOf(name), entry))
  })
}

function add(files: FileSystem, path: string | undefined, entry: Entry): void {
  if (path === undefined) return
  for (const above of pathsTo(path).slice(0, -1)) if (files.find(above) === undefined) files.put(above, folder())
  const before = files.find(path, false)
  if (entry.type === "folder" && before?.type === "folder") files.change(path, { mode: entry.mode })
  else files.put(path, entry)
}

function attempt(act: () => void): void {
  try {
    act()
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
  }
}

/** The path of an entry from the folder that it is unpacked to; undefined if its name leads out of it, which engines refuse. */
export function placeOf(name: string): string | undefined {
  const places: Array<string> = []
  for (const part of partsOf(name))
    if (part !== "..") places.push(part)
    else if (places.pop() === undefined) return undefined
  return `/${places.join("/")}`
}

/** The entries of a tar archive, hard links as copies. What is no archive has none. */
export function unpack(archive: Uint8Array): ReadonlyArray<ArchiveEntry> {
  const buffer = Buffer.from(archive.buffer, archive.byteOffset, archive.byteLength)
  const entries = new Map<string, Entry>()
  let long: { path?: string | undefined; linkpath?: string | undefined } = {}
  let total = 0
  for (let at = 0; at + block <= buffer.length; ) {
    const text = (from: number, length: number): string =>
      buffer.toString("latin1", at + from, at + from + length).replace(/\0.*$/s, "")
    const number = (from: number, length: number): number => Number.parseInt(text(from, length).trim() || "0", 8)
    const size = number(124, 12)
    if (text(0, 1) === "" || !Number.isInteger(size) || size < 0) break
    total += size
    if (total > unpacked_max) break
    const data = buffer.toString("latin1", at + block, at + block + size)
    const kind = text(156, 1) || "0"
    const before = text(257, 5) === "ustar" && text(345, 155) ? `${text(345, 155)}/` : ""
    const path = long.path ?? `${before}${text(0, 100)}`
    const target = long.linkpath ?? text(157, 100)
    const given = {
      mode: number(100, 8) & 0o7777,
      uid: number(108, 8),
      gid: number(116, 8),
      time: number(136, 12) * 1_000,
    }
    at += block + Math.ceil(size / block) * block
    if (kind === "L") long = { ...long, path: data.replace(/\0.*$/s, "") }
    else if (kind === "K") long = { ...long, linkpath: data.replace(/\0.*$/s, "") }
    else if (kind === "x") {
      for (const [, key, value] of data.matchAll(/\d+ (path|linkpath)=([^\n]*)\n/g))
        long = { ...long, [key ?? ""]: value }
    } else {
      const linked = kind === "1" ? entries.get(target) : undefined
      if (kind === "5") entries.set(path, folder(given))
      else if (kind === "2") entries.set(path, symlink(target, given))
      else if (kind === "0" || linked) entries.set(path, linked ?? file(data, given))
      long = {}
    }
  }
  return [...entries]
}
