import { type Attributes, type Entry, type File, file } from "./entry.ts"
import { piece_bytes } from "./pieces.ts"

/*
 * V8 joins strings without copying them, but copies them all at once at the first look into the whole. So a file that has arrived in pieces is
 * remembered with them, and is hashed and sent from them.
 */
const known = new WeakMap<File, ReadonlyArray<string>>()

/** Node keeps strings from this length on outside the heap. */
export const copied_min = 2 ** 20

/** A file of pieces, none of which is copied. */
export function joinedFile(pieces: ReadonlyArray<string>, given: Partial<Attributes>): File {
  const data = pieces.reduce((begun, piece) => begun + piece, "")
  const joined = file(data, given)
  if (pieces.length > 1) known.set(joined, pieces)
  return joined
}

/** The data of a file that goes on from another one, with its own attributes. */
export const appended = (before: File, more: File): File =>
  joinedFile([...(known.get(before) ?? [before.data]), more.data], more)

export function withAttributes(entry: Entry, given: Partial<Attributes>): Entry {
  const changed = { ...entry, ...given }
  const pieces = entry.type === "file" ? known.get(entry) : undefined
  if (pieces && changed.type === "file") known.set(changed, pieces)
  return changed
}

/** The data for somebody who looks into the whole. The pieces would take as much memory again from then on. */
export function wholeData(entry: File): string {
  known.delete(entry)
  return entry.data
}

/** The data in parts of one length, but for the last. */
export function* dataParts(entry: File, length: number = piece_bytes): Generator<string> {
  let part = ""
  for (const piece of known.get(entry) ?? [entry.data])
    for (let at = 0; at < piece.length; ) {
      const end = at + length - part.length
      part += piece.slice(at, end)
      at = end
      if (part.length < length) break
      yield part
      part = ""
    }
  if (part !== "") yield part
}
