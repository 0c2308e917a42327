import { type Entry, folder, partsOf } from "../files/entry.ts"
import { dataParts } from "../files/large-file.ts"
import { lengthOf, piece_bytes } from "../files/pieces.ts"
import { complete, each } from "../work.ts"
import { block, TarReader } from "./tar-reader.ts"

/** An entry of an archive, by its path as it stands there. */
export type ArchiveEntry = readonly [path: string, entry: Entry]

/** Packs entries into a tar archive. Folders must come before their contents. */
export const pack = (entries: Iterable<ArchiveEntry>): Buffer => Buffer.concat([...blocksOf(entries)])

/** Like `pack`, but yields the archive in pieces, for callers that must not block for long. */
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

/** The header, data and padding of one file, to put before the pieces of an archive. Its name must be short. */
export function filePieces(name: string, data: ReadonlyArray<Buffer>): ReadonlyArray<Buffer> {
  const length = lengthOf(data)
  return [fileHeader(name, length), ...data, padding(length)]
}

/** The header of a file with a short name. The file's data follows it, and then `padding`. */
export const fileHeader = (name: string, length: number): Buffer => header(name, "0", length, {})
export const padding = (length: number): Buffer => Buffer.alloc(-length & (block - 1))

/** The header of pax records that apply to the whole archive. */
export const globalHeader = (length: number): Buffer => header("pax_global_header", "g", length, {})

/** The header of a folder. */
export const folderPiece = (name: string): Buffer => header(`${name}/`, "5", 0, folder())

function* blocksOf(entries: Iterable<ArchiveEntry>): Generator<Buffer> {
  for (const [path, entry] of entries) {
    if (entry.type === "device") continue
    const name = `${path}${entry.type === "folder" && !path.endsWith("/") ? "/" : ""}`
    const target = entry.type === "symlink" ? entry.target : ""
    // A name that does not fit into the header goes into an entry of its own before it.
    for (const [kind, text] of [
      ["L", name],
      ["K", target],
    ] as const)
      if (Buffer.byteLength(text, "latin1") > 99)
        yield* [header("././@LongLink", kind, text.length + 1, {}), content(`${text}\0`)]
    const kind = entry.type === "folder" ? "5" : entry.type === "symlink" ? "2" : "0"
    yield header(name, kind, entry.type === "file" ? entry.data.length : 0, { ...entry, target })
    if (entry.type === "file") for (const part of dataParts(entry)) yield content(part)
  }
  yield Buffer.alloc(2 * block)
}

function content(data: string): Buffer {
  const buffer = Buffer.allocUnsafe(Math.ceil(data.length / block) * block)
  return buffer.fill(0, buffer.write(data, "latin1"))
}

function header(
  name: string,
  kind: string,
  size: number,
  { mode = 0o644, uid = 0, gid = 0, time = 0, target = "" }: Partial<Entry> & { readonly target?: string },
): Buffer {
  const buffer = Buffer.allocUnsafe(block).fill(0)
  const number = (value: number, at: number, length: number) =>
    buffer.write(`${value.toString(8).padStart(length - 1, "0")}\0`, at, "latin1")
  buffer.write(name.slice(0, 99), 0, "latin1")
  number(mode, 100, 8)
  number(uid, 108, 8)
  number(gid, 116, 8)
  number(size, 124, 12)
  number(Math.max(0, Math.floor(time / 1_000)), 136, 12)
  buffer.write("        ", 148, "latin1")
  buffer.write(kind, 156, "latin1")
  buffer.write(target.slice(0, 99), 157, "latin1")
  buffer.write("ustar\x0000", 257, "latin1")
  let sum = 0
  for (let at = 0; at < block; at++) sum += buffer[at] ?? 0
  number(sum, 148, 7)
  return buffer
}

/**
 * The path of an entry within the folder that it is unpacked to; undefined if its name leads out of it, which engines
 * refuse.
 */
export function placeOf(name: string): string | undefined {
  const places: Array<string> = []
  for (const part of partsOf(name))
    if (part !== "..") places.push(part)
    else if (places.pop() === undefined) return undefined
  return `/${places.join("/")}`
}

/** What is wrong with an archive; undefined if it is whole. */
export function archiveError(archive: Uint8Array): string | undefined {
  const reader = new TarReader(archive)
  complete(each(reader.read(), () => {}))
  return reader.error
}

/** The entries of a tar archive up to its first damage, hard links as copies. */
export function unpack(archive: Uint8Array): ReadonlyArray<ArchiveEntry> {
  const entries = new Map<string, Entry>()
  for (const { path, entry } of new TarReader(archive).read()) entries.set(path, entry())
  return [...entries]
}
