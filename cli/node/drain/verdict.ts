import { counted, joined } from "../../../core/counted.ts"
import type { Progress } from "./progress.ts"

/**
 * The exit code for a node that is empty while replicas wait for its return. A script may reboot the node after it, so
 * it is a code that no deploy, shell or crash of Node produces.
 */
const awaitedExitCode = 8

/** The last line of a drain, and its exit code. */
export interface Verdict {
  readonly line: string
  readonly exitCode: number
}

/** The verdict of a drain that `replicas` had to leave. Only that of an empty node says "is drained". */
export function verdictOf(node: string, { outcome }: Progress, replicas: number): Verdict {
  const moved = `${counted(replicas, "task")} moved`
  const failure = (line: string): Verdict => ({ line, exitCode: 1 })
  switch (outcome?.type) {
    case "drained":
      return { line: `${node} is drained: ${moved}`, exitCode: 0 }
    case "awaited":
      return {
        line: `${node} is drained, but ${subject(outcome.names, "waits", "wait")} for its return`,
        exitCode: awaitedExitCode,
      }
    case "occupied":
      return failure(`The drain of ${node} has failed: ${subject(outcome.names, "still runs", "still run")} there`)
    case "failed":
      return failure(`The drain of ${node} has failed: ${subject(outcome.names, "is", "are")} down`)
    case "unreachable":
      return outcome.names.length === 0
        ? { line: `${moved}. ${node} is down, so whether its containers have stopped is unknown`, exitCode: 0 }
        : failure(`The drain of ${node} has failed: it is down, and ${subject(outcome.names, "has", "have")} not moved`)
    case "cancelled":
      return failure(`The drain was cancelled: the availability of ${node} was changed`)
    case undefined:
      return failure(`The drain of ${node} timed out, and continues. Run the command again to follow it`)
  }
}

/** Names with the verb that agrees with them, as in "db.1 and set.2 wait". */
const subject = (names: ReadonlyArray<string>, singular: string, plural: string): string =>
  `${joined(names, "and")} ${names.length === 1 ? singular : plural}`
