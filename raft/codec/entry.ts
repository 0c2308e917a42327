import { InvariantViolation } from "../invariant.ts"
import type { Entry, EntryKind, Index } from "../types.ts"
import { type DecodeResult, decodeFrame, encodeFrame } from "./frame.ts"
import type { Reader } from "./reader.ts"
import { number_bytes_max, type Writer } from "./writer.ts"

/** Encodes one entry, for a log on disk. */
export const encodeEntry = (entry: Entry): Uint8Array => encodeFrame(entry, writeIndexed)

/** Inverse of encodeEntry(). Never throws. The entry's data is a view of `bytes`, which must not change afterwards. */
export const decodeEntry = (bytes: Uint8Array): DecodeResult<Entry> => decodeFrame(bytes, readIndexed)

/** Encodes one or more consecutive entries as one frame. */
export const encodeEntries = (entries: ReadonlyArray<Entry>): Uint8Array => encodeFrame(entries, writeRun)

/** Inverse of encodeEntries(), like decodeEntry(). */
export const decodeEntries = (bytes: Uint8Array): DecodeResult<ReadonlyArray<Entry>> => decodeFrame(bytes, readRun)

function writeRun(w: Writer, entries: ReadonlyArray<Entry>): void {
  const first = entries[0]?.index ?? 0
  w.uint(first)
  writeEntries(w, first - 1, entries)
}

function readRun(r: Reader): ReadonlyArray<Entry> {
  const first = r.uint()
  const entries = readEntries(r, first - 1)
  // A valid frame has at least one entry, and indexes start at 1.
  if (first === 0 || entries.length === 0) r.fail()
  return entries
}

function writeIndexed(w: Writer, entry: Entry): void {
  w.uint(entry.index)
  writeEntry(w, entry)
}

const readIndexed = (r: Reader): Entry => readEntry(r, r.uint())

/** Writes the consecutive entries after `prev`: their count, then each entry without its index. */
export function writeEntries(w: Writer, prev: Index, entries: ReadonlyArray<Entry>): void {
  let bytes = number_bytes_max
  for (const { data } of entries) bytes += data.length + entry_overhead_max
  w.reserve(bytes)
  w.uint(entries.length)
  let expected = prev
  for (const entry of entries) {
    if (entry.index !== ++expected) throw new InvariantViolation("entries to send are not in order", { prev, expected })
    writeEntry(w, entry)
  }
}

export function readEntries(r: Reader, prev: Index): ReadonlyArray<Entry> {
  const count = r.count(entry_bytes_min)
  if (count === 0) return nothing
  const entries: Entry[] = []
  for (let i = 1; i <= count && !r.failed; i++) entries.push(readEntry(r, prev + i))
  return entries
}

// A frame stores a kind as its position in this list, so add new kinds only at the end.
const kinds: ReadonlyArray<EntryKind> = ["command", "configuration"]

/** The most bytes that an entry takes besides its data: its kind, its term and the length of the data. */
const entry_overhead_max = 1 + 2 * number_bytes_max

/** The fewest bytes that an entry takes: one each for its kind, its term and the length of its data. */
const entry_bytes_min = 3

function writeEntry(w: Writer, entry: Entry): void {
  w.byte(kinds.indexOf(entry.kind))
  w.uint(entry.term)
  w.bytes(entry.data)
}

function readEntry(r: Reader, index: Index): Entry {
  const kind = kinds[r.byte()]
  const term = r.uint()
  const data = r.bytes()
  if (kind !== undefined) return { index, term, kind, data }
  r.fail()
  return { index, term, kind: "command", data }
}

const nothing: ReadonlyArray<Entry> = []
