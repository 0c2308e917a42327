// Why a path cannot be deployed, and what the user can answer.
import type { ComposeError } from "../../compose/errors.ts"
import { shellWord } from "../../core/shell-word.ts"

/** The values of --path. */
const meanings = {
  ship: "a copy that each deploy renews, without the files that git ignores",
  all: "a copy that each deploy renews, with the files that git ignores",
  empty: "a volume that starts empty",
  seed: "a volume that starts as a copy",
  detach: "stop mounting the volume. Its data stays on its node",
} as const
export type Answer = keyof typeof meanings

export const isAnswer = (word: string): word is Answer => Object.hasOwn(meanings, word)

export const pathFlag = (name: string, answer: Answer): string => `--path ${shellWord(`${name}=${answer}`)}`

export interface Question {
  readonly path: string
  readonly answers: ReadonlyArray<Answer>
  /** Whether `ship` would leave nothing out, because the path is a single file, or git ignores all of it. */
  readonly shipsWhole?: boolean
}

export const meaningOf = (answer: Answer, { shipsWhole }: Question): string =>
  answer === "ship" && shipsWhole ? "a copy that each deploy renews, even if git ignores it" : meanings[answer]

export interface PathRefusal extends ComposeError {
  /** The absolute path that the refusal is about. */
  readonly source?: string
  /** A question whose answer lifts the refusal. */
  readonly question?: Question | undefined
}

/** The error for a path that cannot be deployed. The message is shown after the path's name. */
export class PathError extends Error {
  readonly hint: string
  readonly question: Question | undefined

  constructor(message: string, hint: string, question?: Question) {
    super(message)
    this.hint = hint
    this.question = question
  }
}

/** The error for a path about which only the user can decide. */
export function undecided(
  path: string,
  message: string,
  answers: ReadonlyArray<Answer>,
  { shipsWhole = false } = {},
): PathError {
  const question = { path, answers, shipsWhole }
  const choices = answers.map(
    (answer) => `${pathFlag(path, answer)}${" ".repeat(7 - answer.length)}${meaningOf(answer, question)}`,
  )
  return new PathError(
    message,
    ["pass one of these once; the cluster remembers it", ...choices].join("\n    "),
    question,
  )
}

/** Lists the first few names, and counts the rest. */
export const some = (names: ReadonlyArray<string>): string =>
  names.slice(0, 8).join(", ") + (names.length > 8 ? ` and ${names.length - 8} more` : "")
