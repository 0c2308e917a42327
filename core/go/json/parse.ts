import * as Result from "effect/Result"

/**
 * A JSON number kept as text, unless it is an integer that JavaScript holds exactly. Go does not accept 3.0 as an
 * integer.
 */
export class Numeral {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
}

export interface ParseOptions {
  /** Converts the text of a number. */
  readonly number: (text: string) => unknown
  /** Whether more may follow the value, as in a stream. */
  readonly stream?: boolean
}

export interface Parsed {
  readonly value: unknown
  /** The first character after the value and the white space behind it; "" at the end. */
  readonly next: string
}

/**
 * Reads the first JSON value of a text. Errors have the wording of Go's encoding/json, which Docker's clients are used
 * to.
 */
export const parseValue = (text: string, options: ParseOptions): Result.Result<Parsed, string> =>
  Result.try({
    try: () => new Parser(text, options).document(),
    catch: (error) => (error instanceof Problem ? error.words : String(error)),
  })

/** The deepest nesting that is accepted. No real spec comes near it. */
const depth_max = 1_000

class Problem {
  readonly words: string
  constructor(words: string) {
    this.words = words
  }
}

/** Matches a run of characters other than quotes, backslashes and control characters. */
const plainString = /[ !#-[\]-\uffff]*/y
const escaped = /\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y
const numeral = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y

class Parser {
  readonly #text: string
  readonly #options: ParseOptions
  #at = 0
  #depth = 0

  constructor(text: string, options: ParseOptions) {
    this.#text = text
    this.#options = options
  }

  document(): Parsed {
    const value = this.#value()
    this.#space()
    const next = this.#text[this.#at] ?? ""
    if (next !== "" && !this.#options.stream) this.#unexpected("after top-level value")
    return { value, next }
  }

  #value(): unknown {
    this.#space()
    const first = this.#text[this.#at]
    switch (first) {
      case "{":
        return this.#object()
      case "[":
        return this.#list()
      case '"':
        return this.#string()
      case "t":
        return this.#word("true", true)
      case "f":
        return this.#word("false", false)
      case "n":
        return this.#word("null", null)
      default:
        return first !== undefined && /[-\d]/.test(first) ? this.#number() : this.#unexpected(beginning)
    }
  }

  #object(): object {
    const members: Record<string, unknown> = {}
    this.#each("}", "after object key:value pair", () => {
      this.#space()
      if (this.#text[this.#at] !== '"') this.#unexpected("looking for beginning of object key string")
      const key = this.#string()
      this.#space()
      if (this.#text[this.#at] !== ":") this.#unexpected("after object key")
      this.#at += 1
      const value = this.#value()
      if (key === "__proto__") Object.defineProperty(members, key, { value, enumerable: true, configurable: true })
      else members[key] = value
    })
    return members
  }

  #list(): ReadonlyArray<unknown> {
    const items: Array<unknown> = []
    this.#each("]", "after array element", () => items.push(this.#value()))
    return items
  }

  #each(end: string, where: string, item: () => void): void {
    this.#depth += 1
    if (this.#depth > depth_max) throw new Problem("exceeded max depth")
    this.#at += 1
    this.#space()
    if (this.#text[this.#at] !== end) {
      for (;;) {
        item()
        this.#space()
        if (this.#text[this.#at] === end) break
        if (this.#text[this.#at] !== ",") this.#unexpected(where)
        this.#at += 1
      }
    }
    this.#at += 1
    this.#depth -= 1
  }

  #string(): string {
    const start = this.#at
    this.#at += 1
    for (let plain = true; ; plain = false) {
      this.#skip(plainString)
      const end = this.#text[this.#at]
      if (end === '"') {
        this.#at += 1
        return plain ? this.#text.slice(start + 1, this.#at - 1) : String(JSON.parse(this.#text.slice(start, this.#at)))
      }
      if (end !== "\\") this.#unexpected("in string")
      if (!this.#skip(escaped)) this.#wrongEscape()
    }
  }

  #wrongEscape(): never {
    const [sequence] = /^\\(?:u[0-9a-fA-F]{0,3}.|.)/s.exec(this.#text.slice(this.#at, this.#at + 6)) ?? []
    throw new Problem(sequence === undefined ? ended : `invalid escape sequence \`${sequence}\` in string`)
  }

  #number(): unknown {
    const start = this.#at
    if (!this.#skip(numeral)) {
      this.#at += 1
      this.#unexpected("in numeric literal")
    }
    const next = this.#text[this.#at]
    if (next === "." || next === "e" || next === "E") {
      const sign = /^[eE][+-]/.test(this.#text.slice(this.#at, this.#at + 2)) ? 2 : 1
      this.#at += sign
      this.#unexpected("in numeric literal")
    }
    return this.#options.number(this.#text.slice(start, this.#at))
  }

  #word<V>(word: string, value: V): V {
    for (const char of word) {
      if (this.#text[this.#at] !== char) this.#unexpected(`in literal ${word} (expecting '${char}')`)
      this.#at += 1
    }
    return value
  }

  /** Consumes a match of the sticky pattern at the current position. Returns whether there was one. */
  #skip(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at
    if (!pattern.test(this.#text)) return false
    this.#at = pattern.lastIndex
    return true
  }

  #space(): void {
    for (;;) {
      const code = this.#text.charCodeAt(this.#at)
      if (code !== 0x20 && code !== 0x0a && code !== 0x0d && code !== 0x09) return
      this.#at += 1
    }
  }

  #unexpected(where: string): never {
    const code = this.#text.codePointAt(this.#at)
    throw new Problem(code === undefined ? ended : `invalid character ${quoted(String.fromCodePoint(code))} ${where}`)
  }
}

const beginning = "looking for beginning of value"
const ended = "unexpected EOF"

const quoted = (char: string): string => {
  if (char === "'") return `'\\''`
  if (char === '"') return `'"'`
  return char < " " && !/[\b\f\n\r\t]/.test(char)
    ? `'\\x${char.charCodeAt(0).toString(16).padStart(2, "0")}'`
    : `'${JSON.stringify(char).slice(1, -1)}'`
}
