/** The fields of a message, one after the other. */
export class Fields {
  #left: string

  constructor(data: string) {
    this.#left = data
  }

  get isEmpty(): boolean {
    return this.#left === ""
  }

  bytes(length: number): string {
    const taken = this.#left.slice(0, length)
    this.#left = this.#left.slice(length)
    return taken
  }

  /** Without a sign, the lowest byte first. */
  littleEndian(length: number): number {
    return [...this.bytes(length)].reduceRight((value, byte) => value * 256 + byte.charCodeAt(0), 0)
  }

  /** With a sign, the highest byte first. */
  integer(length: 2 | 4): number {
    return [...this.bytes(length)].reduce((value, byte) => (value << 8) | byte.charCodeAt(0), 0)
  }

  text(): string {
    return this.bytes(this.#left.indexOf("\0") + 1).slice(0, -1)
  }
}
