import { CliError } from "../errors.ts"
import type { Deployer } from "./events.ts"
import type { PathRefusal } from "./path-error.ts"
import type { Answers } from "./paths.ts"

/** A refusal that the user could lift by answering questions. */
export class Unanswered extends CliError {
  readonly first: PathRefusal

  constructor(message: string, first: PathRefusal) {
    super(message)
    this.first = first
  }
}

/**
 * Repeats an attempt, each time with one more answer from the user. There is no default: without an answer, the refusal
 * stands.
 */
export async function withAnswers<A>(
  { ask, emit }: Deployer,
  given: Answers,
  attempt: (answers: Answers) => Promise<A>,
): Promise<A> {
  const answers = new Map(given)
  let hasAsked = false
  try {
    for (;;) {
      try {
        return await attempt(answers)
      } catch (error) {
        if (!(error instanceof Unanswered) || ask === undefined) throw error
        const { message, question } = error.first
        if (question === undefined || answers.has(question.path)) throw error

        hasAsked = true
        const answer = await ask(question, message)
        if (answer === undefined || !question.answers.includes(answer)) throw error
        answers.set(question.path, answer)
      }
    }
  } finally {
    if (hasAsked) emit({ type: "questions-ended" })
  }
}
