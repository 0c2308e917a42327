import { InvariantViolation } from "../invariant.ts"

/** The size of the buffers that frames share. An allocation for each frame would cost more than the encoding. */
const chunk_bytes = 64 * 1024

/** Extra room in a new chunk, so that the checksum still fits after a large frame. */
const checksum_bytes = 4

/** Longest encoding of a number. */
export const number_bytes_max = 8

/**
 * Writes values into a frame. Integers are varints: seven bits per byte, lowest first, with the high bit set on all but the last.
 */
export class Writer {
  #chunk = new Uint8Array(chunk_bytes)
  /** Start of the present frame, and position of its next byte. */
  #start = 0
  #at = 0

  begin(): void {
    this.#start = this.#at
  }

  /** Returns the complete frame. */
  end(): Uint8Array {
    return new Uint8Array(this.#chunk.buffer, this.#start, this.#at - this.#start)
  }

  /** Makes room for this many bytes at once, to avoid repeated copies. */
  reserve(bytes: number): void {
    if (this.#at + bytes > this.#chunk.length) this.#grow(bytes)
  }

  byte(value: number): void {
    this.reserve(1)
    this.#chunk[this.#at++] = value
  }

  bool(value: boolean): void {
    this.byte(value ? 1 : 0)
  }

  /** Writes an integer in [0, 2^53) as a varint. */
  uint(value: number): void {
    this.reserve(number_bytes_max)
    const chunk = this.#chunk
    let at = this.#at
    let rest = value
    if (value >>> 0 !== value) {
      if (!Number.isSafeInteger(value) || value < 0) throw new InvariantViolation("not an unsigned integer", { value })
      // JavaScript's bit operations work on only 32 bits.
      for (; rest > 0xffff_ffff; rest = Math.floor(rest / 128)) chunk[at++] = (rest % 128) | 128
    }
    for (; rest > 127; rest >>>= 7) chunk[at++] = (rest & 127) | 128
    chunk[at++] = rest
    this.#at = at
  }

  /** Writes four bytes, little-endian. */
  uint32(value: number): void {
    this.reserve(4)
    const chunk = this.#chunk
    const at = this.#at
    chunk[at] = value
    chunk[at + 1] = value >>> 8
    chunk[at + 2] = value >>> 16
    chunk[at + 3] = value >>> 24
    this.#at = at + 4
  }

  /** Writes the length, then the bytes. */
  bytes(value: Uint8Array): void {
    const { length } = value
    this.uint(length)
    this.reserve(length)
    // For a few bytes, a loop is faster than set().
    if (length > 48) this.#chunk.set(value, this.#at)
    else for (let i = 0, at = this.#at; i < length; i++) this.#chunk[at++] = value[i] ?? 0
    this.#at += length
  }

  /** Computes the checksum of the frame so far with the hash function `sum`. */
  checksum(sum: (bytes: Uint8Array, start: number, end: number) => number): number {
    return sum(this.#chunk, this.#start, this.#at)
  }

  /** Moves the present frame to a new chunk. */
  #grow(bytes: number): void {
    const frame = this.end()
    const chunk = new Uint8Array(Math.max(chunk_bytes, frame.length + bytes + checksum_bytes))
    chunk.set(frame)
    this.#chunk = chunk
    this.#start = 0
    this.#at = frame.length
  }
}
