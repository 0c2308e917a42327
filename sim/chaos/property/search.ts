import type * as FastCheckModule from "fast-check"
import { counted } from "../../../core/counted.ts"
import type { Millis } from "../../../core/instant.ts"
import { integer } from "../../actions/fields.ts"
import type { Failure } from "../suite.ts"
import { type Check, CheckMisuse } from "./check.ts"
import type { FastCheck } from "./fast-check.ts"
import type { RunVerdict } from "./run-schedule.ts"
import type { Schedule } from "./schedule.ts"
import { describeSpan, StatusLine } from "./status-line.ts"

/** A search that would take longer has a `numRuns` that it is not meant to reach, because a time limit ends it. */
const estimate_ms_max: Millis = 24 * 3_600_000

/**
 * A check failed, or the runs did not test what they should. For a failed check, the message says what is wrong,
 * describes the shrunk schedule, and says how to run it again.
 */
export class ChaosError<S = Schedule> extends Error {
  override readonly name = "ChaosError"
  /**
   * The smallest schedule that fails; undefined if no run failed, as when a `sometimes` was never reached. Give it to
   * `assertSchedule`.
   */
  readonly schedule: S | undefined

  constructor(message: string, schedule?: S) {
    super(message)
    // The schedule is not enumerable, or test runners would print it again below the message.
    Object.defineProperty(this, "schedule", { value: schedule, enumerable: false })
  }
}

/** The number of runs that the user has asked for, in the options or in fast-check's global settings. */
export function askedRuns(fc: FastCheck, { numRuns }: { readonly numRuns?: number }): number | undefined {
  if (numRuns !== undefined) integer(1).check(numRuns, "numRuns", {})
  return numRuns ?? (fc as typeof FastCheckModule).readConfigureGlobal?.()?.numRuns
}

/** fast-check's default number of runs. */
const defaultRuns = 100

/** What the runs of one property have found so far. */
export class Search<Outcome extends RunVerdict> {
  /** The last run that failed, which is the smallest. */
  failed: (Outcome & { readonly failure: Failure }) | undefined
  readonly #reached: Map<string, number>
  #misuse: unknown
  /** How many runs the search will probably make. */
  #expectedRuns: number
  readonly #status: StatusLine
  #runs = 0
  #passed = 0

  constructor(
    checks: ReadonlyArray<Pick<Check, "name" | "spansRuns">>,
    numRuns = defaultRuns,
    status = new StatusLine(),
  ) {
    this.#expectedRuns = numRuns
    this.#status = status
    const cases = checks.filter((check) => check.spansRuns).map(({ name }) => name)
    const twice = cases.find((name, i) => cases.indexOf(name) !== i)
    if (twice !== undefined) throw new TypeError(`two sometimes checks have the name "${twice}"`)
    this.#reached = new Map(cases.map((name) => [name, 0]))
  }

  /** Whether a mistake in the test itself has ended the search. The remaining runs are then skipped. */
  get isAborted(): boolean {
    return this.#misuse !== undefined
  }

  /**
   * Whether `enough` runs have passed, none has failed, and every `sometimes` was reached. From now on, the status line
   * counts towards `enough`.
   */
  mayStopAfter(enough: number): boolean {
    this.#expectedRuns = enough
    return this.#passed >= enough && this.failed === undefined && [...this.#reached.values()].every((runs) => runs > 0)
  }

  /** Counts a run, and returns whether fast-check is to take it as passed. */
  record(outcome: Outcome): boolean {
    const { failure, reached } = outcome
    this.#runs++
    if (failure === undefined && this.failed === undefined) this.#passed++
    for (const name of reached) this.#reached.set(name, (this.#reached.get(name) ?? 0) + 1)
    // Shrinking keeps to the check that failed first.
    if (failure === undefined || failure.kind !== (this.failed?.failure ?? failure).kind) return true
    this.failed = { ...outcome, failure }
    return false
  }

  abort(error: unknown): true {
    this.#misuse = error
    return true
  }

  /** Updates the status line. Call it before or during each run. */
  readonly showProgress = (): void => this.#status.update((elapsed_ms) => `drydock: ${this.#describe(elapsed_ms)}`)

  #describe(elapsed_ms: Millis): string {
    const run = this.#passed + 1
    const elapsed = describeSpan(elapsed_ms)
    if (this.failed)
      return `run ${run} fails "${this.failed.failure.kind}"; shrinking, attempt ${this.#runs - this.#passed} (${elapsed})`

    const left_ms = (elapsed_ms / this.#passed) * (this.#expectedRuns - this.#passed)
    const isOpenEnded = this.#passed > 0 && left_ms > estimate_ms_max
    if (run > this.#expectedRuns || isOpenEnded) return `run ${run}, no failure so far (${elapsed})`
    const left = Number.isFinite(left_ms) ? `, about ${describeSpan(left_ms)} left` : ""
    return `run ${run} of ${this.#expectedRuns}, no failure so far (${elapsed}${left})`
  }

  /** Clears the status line, and throws if the search was aborted. Call it after the last run. */
  end(): void {
    this.#status.clear()
    if (this.#misuse instanceof CheckMisuse) throw new TypeError(this.#misuse.message)
    if (this.isAborted) throw this.#misuse
  }

  /** For a search without a failure: how many runs reached each `sometimes`. Throws if one was never reached. */
  conclude({ failed, numRuns }: { readonly failed: boolean; readonly numRuns: number }): Record<string, number> {
    if (failed || numRuns === 0) throw new ChaosError("fast-check stopped before it had run the property")
    const missed = [...this.#reached].filter(([, runs]) => runs === 0).map(([name]) => `"${name}"`)
    if (missed.length === 0) return Object.fromEntries(this.#reached)
    const advice = "draw more runs, more steps or other faults"
    throw new ChaosError(
      `none of ${numRuns} runs reached ${missed.join(", ")}, so the property does not test it: ${advice}`,
    )
  }
}

/** A summary such as 'Passed "term" and "recovery" in 100 runs, with 642 faults and 436 elections.' */
export function describePass(
  checks: ReadonlyArray<string | Pick<Check, "name">>,
  runs: number,
  counts: Readonly<Record<string, number>>,
): string {
  const list = new Intl.ListFormat("en-GB")
  const names = checks.map((check) => `"${typeof check === "string" ? check : check.name}"`)
  const reached = Object.entries(counts).map(([noun, count]) => counted(count, noun))
  return `Passed ${list.format(names) || "without checks"} in ${counted(runs, "run")}, with ${list.format(reached)}.`
}

/** A heading such as "shrunk to 1 step (run 4 of fast-check's seed 1)". */
export function describeShrinking(steps: number, found: { readonly numRuns: number; readonly seed: number }): string {
  const meaning = steps === 0 ? ", so it fails even if no fault is injected" : ""
  return `shrunk to ${counted(steps, "step")}${meaning} (run ${found.numRuns} of fast-check's seed ${found.seed})`
}
