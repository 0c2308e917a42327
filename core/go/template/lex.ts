import * as Result from "effect/Result"
import { parseNumber, unquote } from "./literals.ts"

/** A piece of a template: text, or an action with its tokens. */
export type Piece = { readonly text: string } | { readonly action: ReadonlyArray<Token> }

/** `left` is how many characters of the template are left where the token begins: it tells the token's place. */
export type Token = TokenKind & { readonly left: number }

type TokenKind =
  | { readonly kind: "variable" | "word" | "string" | "punctuation"; readonly text: string }
  /** `attached`: with no blank before it, so that it is a field of what stands there. */
  | { readonly kind: "field"; readonly text: string; readonly attached: boolean }
  | { readonly kind: "number"; readonly value: number }

/** An error of syntax as Go reports it. `left` is its place, as in a token. */
export function syntaxError(source: string, name: string, left: number, message: string): string {
  const line = source.slice(0, source.length - left).split("\n").length
  return `template: ${name}:${line}: ${message}`
}

/** Cuts a Go template into texts and actions. `{{-` and `-}}` take the blanks beside them away, comments vanish. */
export function lex(source: string, name = ""): Result.Result<ReadonlyArray<Piece>, string> {
  const pieces: Piece[] = []
  let rest = source
  let trimNext = false
  while (rest !== "") {
    const open = rest.indexOf("{{")
    let text = open < 0 ? rest : rest.slice(0, open)
    if (trimNext) text = text.trimStart()
    if (open < 0) {
      if (text !== "") pieces.push({ text })
      return Result.succeed(pieces)
    }
    const trimBefore = /^\{\{-\s/.test(rest.slice(open))
    if (trimBefore) text = text.trimEnd()
    if (text !== "") pieces.push({ text })
    const body = rest.slice(open + (trimBefore ? 3 : 2))
    const fail = (left: number, message: string) => Result.fail(syntaxError(source, name, left, message))
    if (/^\s*\/\*/.test(body)) {
      const end = body.indexOf("*/", body.indexOf("/*") + 2)
      if (end < 0) return fail(body.length, "unclosed comment")
      const close = closing.exec(body.slice(end + 2))
      if (close === null) return fail(body.length, "comment ends before closing delimiter")
      trimNext = close[1] !== undefined
      rest = body.slice(end + 2 + close[0].length)
      continue
    }
    const action = lexAction(body)
    if (Result.isFailure(action)) return fail(action.failure.left, action.failure.message)
    pieces.push({ action: action.success.tokens })
    trimNext = action.success.trimAfter
    rest = action.success.rest
  }
  return Result.succeed(pieces)
}

/** The end of an action; the group is there if it trims the text after it. */
const closing = /^(?:\s*(\s-)|\s*)\}\}/

interface LexError {
  readonly left: number
  readonly message: string
}

interface Action {
  readonly tokens: ReadonlyArray<Token>
  readonly trimAfter: boolean
  readonly rest: string
}

type Maker = (text: string, attached: boolean) => TokenKind | undefined | "bad"

const rules: ReadonlyArray<readonly [RegExp, Maker]> = [
  [/^\s+/, () => undefined],
  [/^"[^"\\\n]*(?:\\.[^"\\\n]*)*"/, (text) => stringToken(unquote(text))],
  [/^`[^`]*`/, (text) => stringToken(text.slice(1, -1))],
  [/^'(?:[^'\\\n]|\\.\w{0,8})'/u, (text) => numberToken(unquote(text)?.codePointAt(0))],
  [/^[+-]?(?:0[xXoObB]\w+|(?:\d[\d_]*(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?\w*)/, (text) => numberToken(parseNumber(text))],
  [/^\.[\p{L}_][\p{L}\p{N}_]*/u, (text, attached) => ({ kind: "field", text: text.slice(1), attached })],
  [/^\$[\p{L}\p{N}_]*/u, (text) => ({ kind: "variable", text })],
  [/^:=/, () => ({ kind: "punctuation", text: ":=" })],
  [/^[()|,=.]/, (text) => ({ kind: "punctuation", text })],
  [/^[\p{L}_][\p{L}\p{N}_]*/u, (text) => ({ kind: "word", text })],
]

function lexAction(body: string): Result.Result<Action, LexError> {
  const tokens: Token[] = []
  let rest = body
  let attached = false
  for (;;) {
    const close = closing.exec(rest)
    if (close !== null)
      return Result.succeed({ tokens, trimAfter: close[1] !== undefined, rest: rest.slice(close[0].length) })
    const left = rest.length
    if (rest === "") return Result.fail({ left, message: "unclosed action" })
    const found = rules
      .map(([pattern, make]) => ({ match: pattern.exec(rest), make }))
      .find(({ match }) => match !== null)
    const word = found?.match?.[0]
    if (found === undefined || word === undefined) {
      const message = rest.startsWith('"')
        ? "unterminated quoted string"
        : `unexpected ${JSON.stringify(rest[0])} in command`
      return Result.fail({ left, message })
    }
    const token = found.make(word, attached)
    if (token === "bad") return Result.fail({ left, message: "invalid syntax" })
    if (token !== undefined) tokens.push({ ...token, left })
    attached = token !== undefined && !(token.kind === "punctuation" && token.text !== ")")
    rest = rest.slice(word.length)
  }
}

const stringToken = (text: string | undefined): TokenKind | "bad" =>
  text === undefined ? "bad" : { kind: "string", text }

const numberToken = (value: number | undefined): TokenKind | "bad" =>
  value === undefined ? "bad" : { kind: "number", value }
