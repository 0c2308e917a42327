import { type Attributes, type Entry, type File, file } from "./entry.ts"
import { piece_bytes } from "./pieces.ts"

/*
 * The pieces of each file that arrived in several. V8 joins strings without copying, but copies them all at once when
 * the result is first read. So such a file is hashed and sent from its pieces.
 */
const known = new WeakMap<File, ReadonlyArray<string>>()

/**
 * The smallest piece of a large file that is worth copying on its own: Node keeps strings of this length outside the
 * heap.
 */
export const copied_min = 2 ** 20

/** Makes a file from pieces, without copying them. */
export function joinedFile(pieces: ReadonlyArray<string>, given: Partial<Attributes>): File {
  const data = pieces.reduce((begun, piece) => begun + piece, "")
  const joined = file(data, given)
  if (pieces.length > 1) known.set(joined, pieces)
  return joined
}

/** A file with the data of `before` followed by that of `more`, and the attributes of `more`. */
export const appended = (before: File, more: File): File =>
  joinedFile([...(known.get(before) ?? [before.data]), more.data], more)

export function withAttributes(entry: Entry, given: Partial<Attributes>): Entry {
  const changed = { ...entry, ...given }
  const pieces = entry.type === "file" ? known.get(entry) : undefined
  if (pieces && changed.type === "file") known.set(changed, pieces)
  return changed
}

/** A file's data as one string. This forgets its pieces, which would otherwise double its memory. */
export function wholeData(entry: File): string {
  known.delete(entry)
  return entry.data
}

/** Splits a file's data into parts of this length. The last may be shorter. */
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
