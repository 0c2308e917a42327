import type { ErrorCode, YAMLError } from "yaml"
import type { Position } from "../errors.ts"

/** Thrown for invalid YAML and caught by the parser's caller. */
export class YamlFailure extends Error {
  override readonly name = "YamlFailure"
  readonly at: Position
  readonly hint: string | undefined
  constructor(message: string, at: Position, hint?: string) {
    super(message)
    this.at = at
    this.hint = hint
  }
}

/** A mistake at an offset of the text. `problem` has Docker's words where it has some, because people search for them. */
export interface Mistake {
  readonly offset: number
  readonly problem: string
  readonly hint: string
}

const badStart = "found character that cannot start any token"
const noKey = "did not find expected key"
const misaligned = "this line is not indented like the others of its mapping, or a string has quotes in the middle"
const inBrackets = "a bracket is not closed, or a comma is missing; a string that starts with a bracket needs quotes"

/** The errors of the yaml package by their code and the start of their message, each with its problem and hint. */
const wordings: ReadonlyArray<readonly [ErrorCode, RegExp, string, string]> = [
  ["TAB_AS_INDENT", /^/, badStart, "this line has a tab: indent YAML with spaces only"],
  ["BAD_SCALAR_START", /^/, badStart, "a string that starts with this character needs quotes"],
  ["BAD_DQ_ESCAPE", /^/, "found unknown escape character", "write a backslash twice, or use single quotes"],
  ["BLOCK_AS_IMPLICIT_KEY", /^A block sequence/, noKey, "this item is not indented like the others of its list"],
  [
    "BLOCK_AS_IMPLICIT_KEY",
    /^/,
    "mapping values are not allowed in this context",
    'a string that contains ": " needs quotes, or a key is indented too far',
  ],
  ["MULTILINE_IMPLICIT_KEY", /^/, "could not find expected ':'", "a key needs a colon and a space after it"],
  ["MISSING_CHAR", /^Implicit map keys/, "could not find expected ':'", "a key needs a colon and a space after it"],
  ["MISSING_CHAR", /^Sequence item/, "did not find expected '-' indicator", misaligned],
  ["MISSING_CHAR", /flow sequence/i, "did not find expected ',' or ']'", inBrackets],
  ["MISSING_CHAR", /flow map/i, "did not find expected ',' or '}'", inBrackets],
  ["BAD_INDENT", /^Flow sequence/, "did not find expected ',' or ']'", inBrackets],
  ["BAD_INDENT", /^Flow map/, "did not find expected ',' or '}'", inBrackets],
  ["BAD_INDENT", /^All/, noKey, misaligned],
  ["UNEXPECTED_TOKEN", /at node end/, noKey, misaligned],
  [
    "UNEXPECTED_TOKEN",
    /^Unexpected flow-\w+-end/,
    noKey,
    "this bracket closes nothing: remove it, or quote the string",
  ],
  [
    "UNEXPECTED_TOKEN",
    /^Unexpected block-seq-ind/,
    "block sequence entries are not allowed in this context",
    "start the list on a line of its own, or quote the string",
  ],
]

export const missingKey = (offset: number): Mistake => ({
  offset,
  problem: noKey,
  hint: "a colon needs a key before it; a string that starts with one needs quotes",
})

export const unclosedBracket = (offset: number, bracket: string): Mistake => ({
  offset,
  problem: `did not find expected ',' or '${bracket === "[" ? "]" : "}"}'`,
  hint: "this bracket, or a quote after it, is never closed; a string that starts with a bracket needs quotes",
})

/** Where a mistake is. For two kinds, the yaml package points to the correct text before it. */
function offsetOf({ message, pos: [offset] }: YAMLError, text: string): number {
  const rest = text.slice(offset)
  if (message.startsWith("Nested mappings")) return offset + Math.max(0, rest.search(/^\?|:(\s|$)/))
  if (!/^(All |A block sequence|Sequence item)/.test(message)) return offset
  // The first word that is no comment
  const found = /^[ \t]*[^\s#]/m.exec(rest)
  return found ? offset + found.index + found[0].length - 1 : offset
}

/** Words an error of the yaml package. A rare one keeps the package's message. */
export function mistakeOf(error: YAMLError, text: string): Mistake {
  const { code, message } = error
  const [, , problem = message, hint = "check the indentation, and quote a string that has special characters"] =
    wordings.find(([own, start]) => own === code && start.test(message)) ?? []
  return { offset: offsetOf(error, text), problem, hint }
}
