import type { Work } from "../work.ts"

/** How many bytes are copied, hashed or sent at once. */
export const piece_bytes = 2 ** 18

export function* piecesOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += piece_bytes) yield bytes.subarray(at, at + piece_bytes)
}

export const lengthOf = (pieces: ReadonlyArray<Uint8Array | string>): number =>
  pieces.reduce((sum, { length }) => sum + length, 0)

export function* concat(pieces: ReadonlyArray<Uint8Array>): Work<Buffer> {
  const whole = Buffer.allocUnsafe(lengthOf(pieces))
  let at = 0
  for (const piece of pieces) {
    whole.set(piece, at)
    at += piece.length
    yield
  }
  return whole
}
