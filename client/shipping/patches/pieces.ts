import { createHash } from "../../../core/platform/crypto.ts"
import { headerPath } from "../../../core/tar/tar-header.ts"
import { block } from "../../../core/tar/tar-reader.ts"
import type { TarEntry } from "../tar-stream.ts"

/** The content of a file in a layer, or a part of a large one. */
export interface Piece {
  /**
   * A hash of the file's path, the offset in the file, and the bytes. It can be short, because the diff ID is checked
   * in the end.
   */
  readonly key: string
  /** The piece's offset in the plain archive. */
  readonly position: number
  readonly length: number
}

export type OnPiece = (piece: Piece) => void

/** For each key, the positions of its pieces in a base, in order. A header truncates long names, so keys can repeat. */
export type PieceIndex = Map<string, Array<number>>

/** The most pieces of an image, which bounds memory. Further files count as changed. */
export const pieces_max = 250_000

const piece_bytes = 256 * 1024
/** The smallest file that gets pieces. A smaller one costs less to send than to list and copy. */
const file_bytes_min = 64
const key_bytes = 8
/** The size of an index record: a key, and the position in blocks. */
const record_bytes = key_bytes + 4

export const hasPieces = ({ type, size }: TarEntry): boolean => type === "0" && size >= file_bytes_min

/** Reads all of an entry's content, and reports its pieces. */
export async function readPieces(
  { header, size, position, read }: TarEntry,
  onPiece: OnPiece,
  onBytes?: (bytes: Uint8Array) => void,
): Promise<void> {
  for (let at = 0; at < size; at += piece_bytes) {
    const hash = createHash("sha256").update(`${headerPath(header)}\0${at}\0`)
    for await (const bytes of read(piece_bytes)) {
      hash.update(bytes)
      onBytes?.(bytes)
    }
    const key = hash.digest("hex").slice(0, 2 * key_bytes)
    onPiece({ key, position: position + at, length: Math.min(piece_bytes, size - at) })
  }
}

export function encodeIndex(pieces: ReadonlyArray<Piece>): string {
  const records = Buffer.alloc(pieces.length * record_bytes)
  for (const [at, { key, position }] of pieces.entries()) {
    records.write(key, at * record_bytes, "hex")
    records.writeUInt32BE(position / block, at * record_bytes + key_bytes)
  }
  return records.toString("base64")
}

export function decodeIndex(encoded: string): PieceIndex {
  const records = Buffer.from(encoded, "base64")
  const index: PieceIndex = new Map()
  for (let at = 0; at + record_bytes <= records.length; at += record_bytes) {
    const key = records.toString("hex", at, at + key_bytes)
    const position = records.readUInt32BE(at + key_bytes) * block
    const earlier = index.get(key)
    if (earlier) earlier.push(position)
    else index.set(key, [position])
  }
  return index
}
