import type { Position } from "../errors.ts"

/** Thrown for invalid YAML and caught by the parser's caller. `message` is Docker's. */
export class YamlFailure extends Error {
  override readonly name = "YamlFailure"
  readonly at: Position
  constructor(message: string, at: Position) {
    super(message)
    this.at = at
  }
}

/** Position in the text, counted from 0. */
export interface Mark {
  readonly index: number
  readonly line: number
  readonly column: number
}

export const positionOf = (mark: Mark): Position => ({ line: mark.line + 1, column: mark.column + 1 })

/**
 * Words an error with the line number that Docker's YAML library gives: the line of `context`, or that of the problem
 * if there is no context or it is on the first line. Scanner errors count lines from 1, but grammar errors from 0.
 */
const sentence = (problem: string, at: Mark, context: Mark | undefined, extra: 0 | 1): string => {
  const line = context !== undefined && context.line !== 0 ? context.line : at.line
  return line === 0 ? `yaml: ${problem}` : `yaml: line ${line + extra}: ${problem}`
}

export const scannerFailure = (problem: string, at: Mark, context?: Mark): YamlFailure =>
  new YamlFailure(sentence(problem, at, context, 1), positionOf(at))

export const grammarFailure = (problem: string, at: Mark, context?: Mark): YamlFailure =>
  new YamlFailure(sentence(problem, at, context, 0), positionOf(at))
