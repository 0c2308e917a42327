import { constants, deflateRawSync, inflateRawSync } from "node:zlib"
import { reportUnless } from "../../../core/unexpected.ts"
import { wireLimits } from "../limits.ts"

/**
 * Deflates bytes, unless their size and entropy, or the result, show that this is not worthwhile. Level 1 has most of
 * the gain in a fifth of the time.
 */
export function compress(bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length < wireLimits.deflate_bytes_min || entropy(bytes) > wireLimits.deflate_entropy_max) return undefined
  const smaller = deflateRawSync(bytes, { level: 1 })
  return smaller.length <= bytes.length * wireLimits.deflate_ratio_max ? smaller : undefined
}

/**
 * Deflates a text so that pieces can be put one after the other: each ends on a byte, refers to no other, and does not
 * end the stream. `endOfPieces` ends it.
 */
export function compressPiece(text: string): Uint8Array {
  const bytes = Buffer.from(text)
  if (bytes.length >= wireLimits.deflate_bytes_min)
    return deflateRawSync(bytes, { level: 1, finishFlush: constants.Z_SYNC_FLUSH })
  // A stored block (RFC 1951, section 3.2.4) needs no compressor.
  const head = Buffer.alloc(5)
  head.writeUInt16LE(bytes.length, 1)
  head.writeUInt16LE(0xffff - bytes.length, 3)
  return Buffer.concat([head, bytes])
}

/** An empty stored block that is marked as the last. */
export const endOfPieces: Uint8Array = Uint8Array.of(1, 0, 0, 0xff, 0xff)

const samples = 256
const counts = new Uint16Array(256)

/** Entropy in bits per byte, from a sample. JSON has about 4.6, random data in base 64 5.8, random bytes 7.2. */
function entropy(bytes: Uint8Array): number {
  counts.fill(0)
  const step = bytes.length / samples
  for (let i = 0; i < samples; i++) {
    const byte = bytes[Math.floor(i * step)] ?? 0
    counts[byte] = (counts[byte] ?? 0) + 1
  }
  let bits = 0
  for (const count of counts) if (count > 0) bits -= (count / samples) * Math.log2(count / samples)
  return bits
}

/**
 * Inflates bytes. Returns undefined for invalid data, or if the result exceeds `bytes_max`, in which case it stops
 * early.
 */
export function decompress(bytes: Uint8Array, bytes_max: number): Uint8Array | undefined {
  try {
    return inflateRawSync(bytes, { maxOutputLength: bytes_max })
  } catch (error) {
    reportUnless("cannot decompress a message", error, "Z_", "ERR_BUFFER_TOO_LARGE", "ERR_OUT_OF_RANGE")
    return undefined
  }
}
