import { shownLine } from "../../core/shown-text.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { ifAnswered } from "../errors.ts"
import { bodyOf } from "./problem-report.ts"

/** How long a command waits before it first asks why. Most have ended by then. */
export const explainAfter_ms = 10_000
const askEvery_ms = 5_000

/** Asks `why` while a command waits, so that the command can print each cause once. */
export class WaitCauses {
  readonly #caller: Pick<Caller, "engine" | "now">
  readonly #subject: string
  /** The IDs of the problems that have been returned. */
  readonly #reported = new Set<string>()
  #nextAt: number

  /** `subject`: the name of a stack or service, or the ID of a service. */
  constructor(caller: Pick<Caller, "engine" | "now">, subject: string) {
    this.#caller = caller
    this.#subject = subject
    this.#nextAt = caller.now() + explainAfter_ms
  }

  /** Lines with the new problems that `isAwaited` selects, their evidence and what to do. "" if there are none, or it is too early to ask. */
  async read(isAwaited: (problem: Problem) => boolean = () => true): Promise<string> {
    const { engine } = this.#caller
    if (this.#caller.now() < this.#nextAt) return ""
    this.#nextAt = this.#caller.now() + askEvery_ms

    const { Problems = [] } = (await ifAnswered(api.explainState(engine, this.#subject))) ?? {}
    // A failed release is reported as the verdict, and a closed port holds nothing up, so neither is a cause.
    const causes = Problems.filter(({ Kind, ClosedPort }) => Kind !== "release" && ClosedPort === undefined)
    let text = ""
    for (const problem of causes.filter(isAwaited)) {
      if (this.#reported.has(problem.ID)) continue
      this.#reported.add(problem.ID)
      text += `Waiting: ${shownLine(problem.Cause)}\n${await bodyOf(this.#caller, problem)}`
    }
    return text
  }
}
