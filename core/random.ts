/**
 * A seeded random number generator (sfc32). Equal seeds give equal sequences on every machine. Not for secrets.
 *
 * @example new Random(1).int(6) + 1
 */
export class Random {
  #a: number
  #b: number
  #c: number
  #d: number

  constructor(seed: number | string) {
    const words = seedWords(String(seed))
    this.#a = words[0]
    this.#b = words[1]
    this.#c = words[2]
    this.#d = 1
    for (let i = 0; i < 12; i++) this.uint32()
  }

  /** The next 32 bits, as an integer in [0, 2^32). */
  uint32(): number {
    const sum = (this.#a + this.#b + this.#d) | 0
    this.#d = (this.#d + 1) | 0
    this.#a = this.#b ^ (this.#b >>> 9)
    this.#b = (this.#c + (this.#c << 3)) | 0
    // The state is truncated to 32 bits, because a larger number in a field would be allocated on the heap.
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + sum) | 0
    return sum >>> 0
  }

  /** A number in [0, 1). */
  next(): number {
    return this.uint32() / 4_294_967_296
  }

  /** An integer in [0, n). */
  int(n: number): number {
    return Math.floor(this.next() * n)
  }

  /** An integer in [low, high]. */
  range(low: number, high: number): number {
    return low + this.int(high - low + 1)
  }

  /** True with this probability. Draws no number if it is 0, so that a disabled fault does not change the sequence. */
  chance(probability: number): boolean {
    return probability > 0 && this.next() < probability
  }

  pick<T>(items: ReadonlyArray<T>): T | undefined {
    return items[this.int(items.length)]
  }

  /** The same items in a random order. */
  shuffled<T>(items: Iterable<T>): Array<T> {
    const keyed = Array.from(items, (item) => ({ item, key: this.uint32() }))
    return keyed.sort((a, b) => a.key - b.key).map(({ item }) => item)
  }

  /** A new generator that depends on this one's state and on the label. */
  fork(label: string): Random {
    return new Random(`${this.uint32()}/${label}`)
  }
}

/** Three words from a text, by FNV-1a with three offsets and a final mix. */
function seedWords(text: string): [number, number, number] {
  const word = (offset: number): number => {
    let hash = offset
    for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 16_777_619)
    hash ^= hash >>> 16
    hash = Math.imul(hash, 0x85ebca6b)
    return hash ^ (hash >>> 13)
  }
  return [word(0x811c9dc5), word(0x01000193), word(0x9e3779b9)]
}
