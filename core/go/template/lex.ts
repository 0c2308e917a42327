import * as Result from "effect/Result"
import { parseNumber, unquote } from "./literals.ts"

/** A piece of a template: text, or an action with its tokens. */
export type Piece = { readonly text: string } | { readonly action: ReadonlyArray<Token> }

/** A token with its position. `left` counts the template's characters from the token's start to the end. */
export type Token = TokenKind & { readonly left: number }

type TokenKind =
  | { readonly kind: "variable" | "word" | "string" | "punctuation"; readonly text: string }
  /** `attached` means that no space precedes the field, so it belongs to the expression before it. */
  | { readonly kind: "field"; readonly text: string; readonly attached: boolean }
  | { readonly kind: "number"; readonly value: number }

/** Formats a syntax error as Go does. `left` is its position, as in a token. */
export function syntaxError(source: string, name: string, left: number, message: string): string {
  const line = source.slice(0, source.length - left).split("\n").length
  return `template: ${name}:${line}: ${message}`
}

/**
 * Splits a Go template into texts and actions. `{{-` and `-}}` trim the white space beside them, and comments are
 * dropped.
 */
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
      if (!matchesAt(closing, body, end + 2)) return fail(body.length, "comment ends before closing delimiter")
      trimNext = body.endsWith("-}}", closing.lastIndex)
      rest = body.slice(closing.lastIndex)
      continue
    }
    const action = lexAction(body)
    if ("message" in action) return fail(action.left, action.message)
    pieces.push({ action: action.tokens })
    trimNext = action.trimAfter
    rest = action.rest
  }
  return Result.succeed(pieces)
}

/** Matches the end of an action. With a dash, it trims the white space after it. */
const closing = /(?:\s+-|\s*)\}\}/y

interface LexError {
  readonly left: number
  readonly message: string
}

interface Action {
  readonly tokens: ReadonlyArray<Token>
  readonly trimAfter: boolean
  readonly rest: string
}

type Maker = (text: string, left: number, attached: boolean) => Token | undefined | "bad"

/**
 * The pattern of each kind of token. The first match wins. A config may have thousands of actions, so the most frequent
 * come first.
 */
const rules: ReadonlyArray<readonly [RegExp, Maker]> = [
  [/\s+/y, () => undefined],
  [/\.[\p{L}_][\p{L}\p{N}_]*/uy, (text, left, attached) => ({ kind: "field", text: text.slice(1), attached, left })],
  [/[\p{L}_][\p{L}\p{N}_]*/uy, (text, left) => ({ kind: "word", text, left })],
  [/"[^"\\\n]*(?:\\.[^"\\\n]*)*"/y, (text, left) => stringToken(unquote(text), left)],
  [/\$[\p{L}\p{N}_]*/uy, (text, left) => ({ kind: "variable", text, left })],
  [/`[^`]*`/y, (text, left) => stringToken(text.slice(1, -1), left)],
  [/'(?:[^'\\\n]|\\.\w{0,8})'/uy, (text, left) => numberToken(unquote(text)?.codePointAt(0), left)],
  [
    /[+-]?(?:0[xXoObB]\w+|(?:\d[\d_]*(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?\w*)/y,
    (text, left) => numberToken(parseNumber(text), left),
  ],
  [/:=|[()|,=.]/y, (text, left) => ({ kind: "punctuation", text, left })],
]

/** Whether a sticky pattern matches at this index. The end of the match is left in its `lastIndex`. */
function matchesAt(pattern: RegExp, text: string, at: number): boolean {
  pattern.lastIndex = at
  return pattern.test(text)
}

function lexAction(body: string): Action | LexError {
  const tokens: Token[] = []
  let at = 0
  let attached = false
  while (!matchesAt(closing, body, at)) {
    const left = body.length - at
    if (left === 0) return { left, message: "unclosed action" }
    const rule = rules.find((candidate) => matchesAt(candidate[0], body, at))
    if (rule === undefined) {
      const message =
        body[at] === '"' ? "unterminated quoted string" : `unexpected ${JSON.stringify(body[at])} in command`
      return { left, message }
    }
    const end = rule[0].lastIndex
    const token = rule[1](body.slice(at, end), left, attached)
    if (token === "bad") return { left, message: "invalid syntax" }
    if (token !== undefined) tokens.push(token)
    attached = token !== undefined && !(token.kind === "punctuation" && token.text !== ")")
    at = end
  }
  return { tokens, trimAfter: body.endsWith("-}}", closing.lastIndex), rest: body.slice(closing.lastIndex) }
}

const stringToken = (text: string | undefined, left: number): Token | "bad" =>
  text === undefined ? "bad" : { kind: "string", text, left }

const numberToken = (value: number | undefined, left: number): Token | "bad" =>
  value === undefined ? "bad" : { kind: "number", value, left }
