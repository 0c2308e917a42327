import { xxh32 } from "./checksum.ts"
import { Reader, uint32At } from "./reader.ts"
import { Writer } from "./writer.ts"

/** Version of the format. A frame is this byte, the content, and the XXH32 of both, little-endian. */
export const formatVersion = 1

/**
 * Reasons why a frame cannot be decoded.
 * - truncated: it is too short.
 * - unknown version: a newer or older program wrote it.
 * - corrupt: the checksum is wrong.
 * - malformed: the checksum is right, but the content is invalid.
 */
export type DecodeError = "truncated" | "unknown version" | "corrupt" | "malformed"

/** A decoded value, or the reason why there is none. */
export type DecodeResult<Value> =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly error: DecodeError }

const checksum_bytes = 4
const frame_bytes_min = 1 + checksum_bytes

// Encoding and decoding are synchronous, so all calls can share one writer and one reader.
const writer = new Writer()
const reader = new Reader()

export function encodeFrame<Value>(value: Value, write: (writer: Writer, value: Value) => void): Uint8Array {
  writer.begin()
  writer.byte(formatVersion)
  write(writer, value)
  writer.uint32(writer.checksum(xxh32))
  return writer.end()
}

/**
 * Checks a frame and decodes its content with `read`, which returns undefined for unknown content. The result may be a
 * view of `bytes`.
 */
export function decodeFrame<Value>(
  bytes: Uint8Array,
  read: (reader: Reader) => Value | undefined,
): DecodeResult<Value> {
  const end = bytes.length - checksum_bytes
  if (bytes.length < frame_bytes_min) return truncated
  if (bytes[0] !== formatVersion) return unknownVersion
  if (xxh32(bytes, 0, end) !== uint32At(bytes, end)) return corrupt
  reader.begin(bytes, 1, end)
  const value = read(reader)
  return reader.end() && value !== undefined ? { ok: true, value } : malformed
}

const truncated = { ok: false, error: "truncated" } as const
const unknownVersion = { ok: false, error: "unknown version" } as const
const corrupt = { ok: false, error: "corrupt" } as const
const malformed = { ok: false, error: "malformed" } as const
