import type { Mistake } from "./failure.ts"

/** What the checker needs to know of a word of the text. */
interface Word {
  readonly source: string
  readonly isBare: boolean
  readonly isInBrackets: boolean
  readonly indentNext: number
}

/** Matches the rest of a line without content. */
const voidLine = /[#\r\n]|$/y
/** Matches the space before a further comment. Docker's parser looks no further ahead. */
const nextComment = /\s{0,512}#/y

/**
 * Finds the tabs that `docker stack` refuses in blank lines and before comments, where YAML 1.2 and Compose allow all.
 * It allows them only in brackets, between two comments, and where a string without quotes could continue.
 */
export class TabChecker {
  readonly #text: string
  /** The last word that is no space. */
  #last: Word | undefined
  /** Whether the present line has a word, other than a list's dash. */
  #hasContent = false
  /** Whether the last word is a comment that a further one would continue. */
  #isInComments = false

  constructor(text: string) {
    this.#text = text
  }

  /** Takes the next word, and returns its mistake. */
  check(word: Word, offset: number): Mistake | undefined {
    const { source, isBare } = word
    if (!isBare && /^[ \t]+$/.test(source)) return source.includes("\t") ? this.#checkSpace(word, offset) : undefined
    if (!isBare && /^\r?\n$/.test(source)) this.#hasContent = false
    else if (isBare || source > "\u001f") {
      this.#isInComments = !isBare && source.startsWith("#") && !this.#hasContent
      this.#hasContent = isBare ? !source.endsWith("\n") : this.#hasContent || !/^(-|---)$/.test(source)
      this.#last = word
    }
    return undefined
  }

  #checkSpace({ source, isInBrackets }: Word, offset: number): Mistake | undefined {
    let start = offset
    while (this.#text.charAt(start - 1) === " ") start--
    const end = offset + source.length
    if (!/^[\r\n]?$/.test(this.#text.charAt(start - 1)) || !this.#matches(voidLine, end)) return undefined

    const tab = offset + source.indexOf("\t")
    const isAllowed = this.#last?.isBare
      ? tab - start >= this.#last.indentNext
      : isInBrackets || (this.#isInComments && this.#matches(nextComment, end))
    const hint = "this line has a tab: indent YAML with spaces only"
    return isAllowed ? undefined : { offset: tab, problem: "found character that cannot start any token", hint }
  }

  #matches(sticky: RegExp, offset: number): boolean {
    sticky.lastIndex = offset
    return sticky.test(this.#text)
  }
}
