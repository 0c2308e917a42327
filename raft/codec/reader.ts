/** Reads values from a frame. After invalid input, `failed` is set and all further values are 0, so that callers check only once, at the end. */
export class Reader {
  failed = false
  #bytes: Uint8Array = empty
  #at = 0
  #end = 0

  begin(bytes: Uint8Array, start: number, end: number): void {
    this.failed = false
    this.#bytes = bytes
    this.#at = start
    this.#end = end
  }

  /** Releases the frame. Returns whether it was valid and read completely. */
  end(): boolean {
    const whole = !this.failed && this.#at === this.#end
    this.#bytes = empty
    return whole
  }

  /** Reads the length of a list whose items take at least `each` bytes. */
  count(each: number): number {
    const count = this.uint()
    return count * each > this.#end - this.#at ? this.fail() : count
  }

  byte(): number {
    if (this.#at >= this.#end) return this.fail()
    return this.#bytes[this.#at++] ?? 0
  }

  bool(): boolean {
    const value = this.byte()
    if (value > 1) this.fail()
    return value === 1
  }

  uint(): number {
    if (this.#at >= this.#end) return this.fail()
    const first = this.#bytes[this.#at++] ?? 0
    return first < 128 ? first : this.#longUint(first & 127)
  }

  uint32(): number {
    if (this.#at + 4 > this.#end) return this.fail()
    const value = uint32At(this.#bytes, this.#at)
    this.#at += 4
    return value
  }

  /** Returns a view of the frame, not a copy. */
  bytes(): Uint8Array {
    const length = this.uint()
    if (length > this.#end - this.#at) {
      this.fail()
      return empty
    }
    const { buffer, byteOffset } = this.#bytes
    const at = this.#at
    this.#at += length
    return new Uint8Array(buffer, byteOffset + at, length)
  }

  /** Reads the rest of a varint that has more than one byte. */
  #longUint(low: number): number {
    let value = low
    // Eight bytes hold 56 bits, and no more than 53 may be used.
    for (let scale = 2 ** 7; scale <= 2 ** 49; scale *= 128) {
      const byte = this.byte()
      value += (byte & 127) * scale
      if (byte >= 128) continue
      // Numbers have only one valid encoding: the last of several bytes is not 0.
      return byte === 0 || value > Number.MAX_SAFE_INTEGER ? this.fail() : value
    }
    return this.fail()
  }

  /** Marks the frame as invalid. */
  fail(): 0 {
    this.failed = true
    this.#at = this.#end
    return 0
  }
}

export const uint32At = (bytes: Uint8Array, at: number): number =>
  ((bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24)) >>> 0

const empty = new Uint8Array(0)
