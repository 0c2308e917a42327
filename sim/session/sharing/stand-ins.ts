/** What a link has in the place of words. A word always gets the same stand-in, so that a server and its client still agree. */
export class StandIns {
  readonly #putBack: ReadonlySet<string>
  readonly #byWord = new Map<string, string>()
  /** How many words of each length have one. */
  readonly #counts = new Map<number, number>()
  /** The replaced words that the sender may put back, and their stand-ins. */
  readonly listed = new Map<string, string>()

  /** `putBack`: the words that the sender has decided to share. */
  constructor(putBack: Iterable<string> = []) {
    this.#putBack = new Set(putBack)
  }

  /** The stand-in of a word, or the word itself if the sender has put it back. */
  offer(word: string): string {
    const standIn = this.of(word)
    this.listed.set(word, standIn)
    return this.#putBack.has(word) ? word : standIn
  }

  /** The stand-in of a word. It is as long, and a number if the word is one. */
  of(word: string): string {
    let standIn = this.#byWord.get(word) ?? this.#next(word)
    if (standIn === word) standIn = this.#next(word)
    this.#byWord.set(word, standIn)
    return standIn
  }

  #next(word: string): string {
    const { length } = word
    const count = this.#counts.get(length) ?? 0
    this.#counts.set(length, count + 1)
    if (length === 1) return "x"
    // Base 33 has no x, so the padding cannot be taken for a digit.
    return /^\d+$/.test(word)
      ? `1${String(count)
          .padStart(length, "0")
          .slice(1 - length)}`
      : `x${count.toString(33).slice(1 - length)}`.padEnd(length, "x")
  }
}
