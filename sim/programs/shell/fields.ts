import { quotePattern } from "./pattern.ts"

/** One word of a command, while it comes about. */
export interface Field {
  readonly text: string
  /** The same as a pattern, in which what was quoted means nothing. */
  readonly pattern: string
}

/** Puts the words of a command together from their parts: quoted ones stay whole, others are split at the characters of IFS. */
export class Fields {
  readonly #done: Array<Field> = []
  readonly #separators: string
  #current: Field | undefined

  constructor(separators: string) {
    this.#separators = separators
  }

  /** Text that stands for itself; "" makes a word, too. */
  quoted(text: string): void {
    this.#append(text, quotePattern(text))
  }

  /** Part of a pattern. */
  pattern(text: string): void {
    this.#append(text, text)
  }

  /** What came of an expansion outside of quotes. */
  split(text: string): void {
    const separates = (at: number): boolean => at < text.length && this.#separators.includes(text.charAt(at))
    const isBlank = (at: number): boolean => separates(at) && " \t\n".includes(text.charAt(at))
    let at = 0
    while (at < text.length) {
      const from = at
      while (at < text.length && !separates(at)) at++
      if (at > from) this.pattern(text.slice(from, at))
      if (at === text.length) break
      while (isBlank(at)) at++
      if (separates(at)) {
        if (this.#current === undefined) this.quoted("")
        at++
        while (isBlank(at)) at++
      }
      this.end()
    }
  }

  /** The next part begins another word. */
  end(): void {
    if (this.#current) this.#done.push(this.#current)
    this.#current = undefined
  }

  take(): ReadonlyArray<Field> {
    this.end()
    return this.#done
  }

  #append(text: string, pattern: string): void {
    const { text: before = "", pattern: patternBefore = "" } = this.#current ?? {}
    this.#current = { text: before + text, pattern: patternBefore + pattern }
  }
}
