// Picks the one line that explains a failure best, and the service to restart first.

import { descope } from "../../../core/model/stack.ts"
import { shapeOf } from "../../../nodes/diagnosis/line-shapes.ts"
import type { Quote } from "../../../nodes/diagnosis/log-lines.ts"
import { type Problem, quotedLines } from "../../../nodes/protocol/problem.ts"

/** What a running task has logged. */
export interface Testimony {
  readonly service: string
  /** Whether the task ran before the scenario, and so may hold an old connection or address. */
  readonly isSurvivor: boolean
  /** The task's log since the scenario began. */
  readonly whole: Quote | undefined
  /** The task's log during the last runs of the checks. */
  readonly recent: Quote | undefined
}

export interface Cause {
  readonly cause?: string
  readonly blamed?: string
}

export interface Clues {
  readonly stack: string
  readonly problems: ReadonlyArray<Problem>
  /**
   * A service that ran before the scenario, and has exited with 0 for good. The managers take it for a finished script.
   */
  readonly exited?: string | undefined
  /** What the running tasks have logged. Services come before those that depend on them. */
  readonly testimonies: ReadonlyArray<Testimony>
  /**
   * The patterns (`shapeOf`) of the errors that were logged while the project worked, apart from its stuck services.
   */
  readonly usualErrors?: ReadonlySet<string>
  /** What a failing script has printed. The managers know only its run in the release. */
  readonly script: string | undefined
}

const describe = (problem: Problem): string => [problem.Cause, ...quotedLines(problem).slice(0, 1)].join("; ")

export const recentErrorOf = ({ recent }: Testimony): string | undefined =>
  recent?.IsError ? recent.Line : recent?.RepeatedError

/**
 * The kinds of log lines that may explain a failure, the strongest first. An error that has ceased may only have been
 * part of the restart.
 */
const errorKinds: ReadonlyArray<(testimony: Testimony) => string | false | undefined> = [
  ({ whole, recent }) => whole?.IsNew && whole.IsError && recent?.IsError && recent.Line,
  recentErrorOf,
  ({ whole, isSurvivor }) => isSurvivor && whole?.IsNew && whole.IsError && whole.Line,
  ({ whole, isSurvivor }) => isSurvivor && whole?.IsNew && whole.Line,
]

export function causeOf({ stack, problems, exited, testimonies, usualErrors, script }: Clues): Cause {
  const failures = problems.filter(({ Level }) => Level === "failure")
  const root = failures.find(({ Kind }) => Kind !== "check" && Kind !== "release")
  if (root) {
    const { Kind, Name } = root.Subject
    return { cause: describe(root), ...(Kind === "service" && { blamed: descope(stack, Name) }) }
  }
  if (exited) return { cause: `${exited} has exited with code 0, and lacks "restart: always"`, blamed: exited }

  for (const lineOf of errorKinds) {
    const witness = testimonies.find((testimony) => {
      const line = lineOf(testimony)
      return line && !usualErrors?.has(shapeOf(line))
    })
    if (witness) return { cause: `${witness.service} logs: ${lineOf(witness)}`, blamed: witness.service }
  }
  const cause = script ?? (failures[0] && describe({ ...failures[0], LoggedErrors: [] }))
  return cause ? { cause } : {}
}
