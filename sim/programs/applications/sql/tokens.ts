import { type Dialect, SqlError } from "./catalog.ts"

export interface Token {
  /** `name`: in quotes. */
  readonly kind: "word" | "name" | "text" | "symbol"
  /** Without quotes; of a word in lower case. */
  readonly value: string
  readonly source: string
  /** Where it begins in its statement. */
  readonly index: number
}

const common = String.raw`\/\*[^]*?(?:\*\/|$)|\d+\.\d+|(?<=[\s(,=-])\.\d+|\$?[\w\x80-\xff]+|<[>=]|[>!]=|\|\||::|\S`
const patterns: Readonly<Record<Dialect, RegExp>> = {
  postgres: new RegExp(String.raw`(?:'[^']*')+|"[^"]*"|(\$(?:[a-zA-Z_]\w*)?\$)[^]*?\1|--.*|${common}`, "g"),
  // Drivers write `n-?` with a negative value as `n--1`, which is no comment there.
  mysql: new RegExp(
    String.raw`(?:'(?:[^'\\]|\\.)*')+|"(?:[^"\\]|\\.)*"|\x60[^\x60]*\x60|#.*|--(?!\d).*|${common}`,
    "g",
  ),
}

const escapes: Readonly<Record<string, string>> = { n: "\n", t: "\t", r: "\r", 0: "\0", Z: "\x1a" }

function tokenOf(source: string, dialect: Dialect): Omit<Token, "index"> {
  if (/^[a-z_\x80-\xff]/i.test(source))
    return { kind: "word", value: source.replace(/[A-Z]/g, (letter) => letter.toLowerCase()), source }
  if (!/^['"`]./s.test(source)) return { kind: "symbol", value: source, source }
  const value = source.slice(1, -1).replaceAll("''", "'")
  if (source.startsWith(dialect === "mysql" ? "`" : '"')) return { kind: "name", value, source }
  return {
    kind: "text",
    value:
      dialect === "mysql"
        ? value.replace(/\\(.)/g, (all, one) => escapes[one] ?? (/[%_]/.test(one) ? all : one))
        : value,
    source,
  }
}

/** The statements of a text that end with a semicolon, and what is left of it. */
export function splitStatements(
  sql: string,
  dialect: Dialect,
): { readonly whole: ReadonlyArray<string>; readonly rest: string } {
  const whole: Array<string> = []
  let start = 0
  for (const { 0: source, index } of sql.matchAll(patterns[dialect])) {
    // A quote that is still open.
    if (/^['"$]$/.test(source)) break
    if (source !== ";") continue
    whole.push(sql.slice(start, index))
    start = index + 1
  }
  return { whole, rest: sql.slice(start) }
}

/** Words that go on with a statement, and so are no alias. */
const reserved = /^(from|where|group|having|order|limit|offset|join|inner|left|cross|on|set|returning|for|select)$/
/** Words of SQL that are no alias either. */
const beyond =
  /^(union|intersect|except|with|over|right|full|natural|using|filter|interval|array|nulls|at|select|div|mod|collate|regexp|rlike|similar|isnull|notnull|xor|into|fetch)$/

/** Reads the tokens of one statement. */
export class Tokens {
  readonly #tokens: ReadonlyArray<Token>
  readonly #lowered: ReadonlyArray<string>
  readonly #sql: string
  readonly #dialect: Dialect
  at = 0

  constructor(sql: string, dialect: Dialect) {
    const comment = dialect === "mysql" ? /^(--|\/\*|#)/ : /^(--|\/\*)/
    const found = [...sql.matchAll(patterns[dialect])].filter(([source]) => !comment.test(source))
    this.#tokens = found.map(({ 0: source, index }) => Object.assign(tokenOf(source, dialect), { index }))
    this.#lowered = found.map(([source]) => source.toLowerCase())
    this.#sql = sql
    this.#dialect = dialect
  }

  get next(): Token | undefined {
    return this.#tokens[this.at]
  }

  /** Whether these words or symbols come next: "order by". */
  sees(words: string): boolean {
    // The parser tries dozens of choices at each token, and nearly all differ in their first letter.
    if (this.#lowered[this.at]?.[0] !== words[0]) return false
    return words.split(" ").every((word, at) => this.#lowered[this.at + at] === word)
  }

  /** Takes the first of the choices that comes next. */
  take(...choices: ReadonlyArray<string>): string | undefined {
    const found = choices.find((words) => this.sees(words))
    this.at += found?.split(" ").length ?? 0
    return found
  }

  expect(words: string): void {
    if (!this.take(words)) throw this.error()
  }

  /** Only a part of SQL is parsed, so what the parser does not expect may well be right. */
  error(): SqlError {
    if (this.next === undefined) return new SqlError("syntax", ";")
    return new SqlError("unsupported", `the SQL at or near "${this.next.source}" (or it is a syntax error)`)
  }

  /** Takes the parentheses that come next, if any. */
  parenthesized(): string {
    const start = this.at
    if (this.sees("(")) this.skip()
    return this.since(start)
  }

  get seesName(): boolean {
    const { kind, value = "" } = this.next ?? {}
    return kind === "name" || (kind === "word" && !reserved.test(value) && !beyond.test(value))
  }

  /** MySQL keeps the case of names, and takes those of users as texts. */
  name(): string {
    const token = this.next
    if (token === undefined || token.kind === "symbol") throw this.error()
    this.at++
    return token.kind === "word" && this.#dialect === "mysql" ? token.source : token.value
  }

  list<A>(read: () => A): Array<A> {
    const items = [read()]
    while (this.take(",")) items.push(read())
    return items
  }

  /** A list in parentheses. */
  group<A>(read: () => A): Array<A> {
    this.expect("(")
    const items = this.sees(")") ? [] : this.list(read)
    this.expect(")")
    return items
  }

  /** Passes over a token, or over all that is in parentheses. */
  skip(): void {
    let depth = 0
    do {
      depth += this.sees("(") ? 1 : this.sees(")") ? -1 : 0
      this.at++
    } while (depth > 0 && this.next)
  }

  skipTo(...ends: ReadonlyArray<string>): void {
    while (this.next && !ends.some((end) => this.sees(end))) this.skip()
  }

  /** What was read since a position, with one blank between tokens. */
  since(start: number): string {
    const tokens = this.#tokens.slice(start, this.at)
    return tokens.map(({ source }) => source).join(" ")
  }

  /** The same as it was written. */
  written(start: number): string {
    return this.#sql.slice(this.#tokens[start]?.index, this.next?.index).trim()
  }
}
