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
 * Runs `attempt`. Each time it throws Unanswered, this asks the user the first question and tries again. A question has
 * no default: without an answer, the error is thrown.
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
