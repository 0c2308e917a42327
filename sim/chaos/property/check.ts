import { escapeSequence } from "../../../core/escape-sequence.ts"
import type { Millis } from "../../../core/instant.ts"
import { shownText } from "../../../core/shown-text.ts"
import { type Field, field } from "../../actions/fields.ts"
import { checkOptionNames, type Duration, shown, toMillis } from "../../cluster/arguments.ts"
import { type Checker, SafetyViolation } from "../../raft/observation.ts"
import { EventLimitError } from "../../time/event-queue.ts"
import { OrchestrationViolation } from "../cluster/observation.ts"
import type { WorkloadHistory } from "../workload/history.ts"
import type { ChaosRun, RunUntil, Target } from "./target.ts"

/** One check during one run. Its methods return what is wrong, or undefined. */
export interface Watcher {
  /** Called after every event, also while the cluster forms. */
  early?(): string | undefined
  /** Called after the setup, before the first step. */
  begin?(runUntil: RunUntil): void
  /** Called after every event from the first step on. */
  event?(): string | undefined
  /** Called after the last step. It may heal the cluster and let time pass. */
  finish?(runUntil: RunUntil): string | undefined
  /** Called after all checks have finished. It may disturb the cluster, because `event` is no longer called. */
  last?(runUntil: RunUntil): string | undefined
  /** Whether the check is timing a problem against its `limit_ms` now. A lost host stays away meanwhile. */
  isTiming?(): boolean
  /** For `sometimes`: whether this run reached the case. */
  wasReached?(): boolean
}

export type TimedRun = Pick<ChaosRun, "now">

/** A user's check as data, for runs in which time passes asynchronously. */
export type Rule<Run> =
  | { readonly kind: "always" | "sometimes"; readonly condition: Condition<Run> }
  | { readonly kind: "eventually"; readonly condition: Condition<Run>; readonly within: Millis }
  | { readonly kind: "workload"; readonly findProblem: (history: WorkloadHistory) => string | undefined }

/** Something that must hold in a run. `always`, `eventually`, `sometimes` and the ready-made checks create them. */
export interface Check<Run extends TimedRun = ChaosRun> {
  readonly name: string
  /** Whether the check judges all runs of a property together. */
  readonly spansRuns?: true
  /**
   * Whether the check counts on no particular members, so that runs may draw their size and change their membership.
   */
  readonly fitsAnyMembers?: true
  /** Whether the check asks for `ClusterSchedule.failover`. */
  readonly failover?: true
  /** The longest time that the check lets a problem last while faults go on. */
  readonly limit_ms?: Millis
  /** Checkers that see every step of every member of a Raft group. */
  readonly raftCheckers?: () => ReadonlyArray<Checker>
  readonly rule?: Rule<Run>
  readonly watch: (run: Run, target: Target) => Watcher
}

export type Condition<Run> = (run: Run) => boolean

/**
 * Evaluates a user's condition. Throws for anything but a boolean, which is a mistake such as a forgotten `return` or
 * an `async`.
 */
export function holds<Run>(name: string, condition: Condition<Run>, run: Run): boolean {
  const result: unknown = condition(run)
  if (typeof result === "boolean") return result
  throw new CheckMisuse(`the condition of "${name}" must return true or false, not ${shown(result)}`)
}

/**
 * The test was written wrongly: a check, a setup or a step, or a node uses what is not simulated. It is thrown at once,
 * and is no failure of the run.
 */
export class CheckMisuse extends TypeError {}

/** The condition of an `eventually` in one run. If it throws, as `fetch` does while a port refuses, it does not hold yet. */
export class AwaitedCondition<Run> {
  readonly #name: string
  readonly #condition: Condition<Run>
  #lastError: string | undefined

  constructor(name: string, condition: Condition<Run>) {
    this.#name = name
    this.#condition = condition
  }

  holds(run: Run): boolean {
    // An error from before the condition could answer would send the reader to the wrong cause.
    this.#lastError = undefined
    try {
      return holds(this.#name, this.#condition, run)
    } catch (error) {
      if (endsRun(error)) throw error
      this.#lastError = error instanceof Error ? error.message : String(error)
      return false
    }
  }

  /** The failure, once the time is up. */
  describeMiss(within: Millis): string {
    const missed = `it did not hold within ${within} ms after all faults had ended`
    if (this.#lastError === undefined) return missed
    return `${missed}. Its last error: ${shownText(this.#lastError.replace(new RegExp(escapeSequence, "g"), ""))}`
  }
}

/** Whether an error is a mistake in the test, or a finding of the simulation that has passed through a condition. */
const endsRun = (error: unknown): boolean =>
  [CheckMisuse, SafetyViolation, OrchestrationViolation, EventLimitError].some((kind) => error instanceof kind) ||
  (error instanceof Error && error.name === "InvariantViolation")

/** A field of the options that takes a function of the user's. */
export const callback: Field = field("a function", (value) => typeof value === "function")

export function checkArguments(name: string, condition: unknown): void {
  if (typeof name !== "string" || typeof condition !== "function") {
    throw new TypeError("a check takes a name and a function that returns true or false")
  }
}

export function checkList(method: string, checks: ReadonlyArray<Pick<Check, "name">>): void {
  const isCheck = (check: unknown): boolean => typeof check === "object" && check !== null && "watch" in check
  if (!Array.isArray(checks) || checks.length === 0 || !checks.every(isCheck)) {
    throw new TypeError(`${method} takes a list of checks, such as [oneLeaderPerTerm(), noLostWrites()]`)
  }
}

/** Throws if a workload has no check that judges it. Such a test would pass whatever its clients saw. */
export function requireJudge(checks: ReadonlyArray<string | Pick<Check<never>, "rule">>): void {
  if (!checks.some((check) => typeof check !== "string" && check.rule?.kind === "workload"))
    throw new TypeError("a workload needs the check noLostWrites() or noStaleReads(), which judge its calls")
}

/** The least time for which `always` and `sometimes` go on looking after all faults have ended. */
const recovery_ms = 5_000

/** Ends all faults, and lets time pass until the target has settled, or `isDecided`. */
export function watchRecovery(target: Target, runUntil: RunUntil, isDecided: () => boolean): void {
  target.heal(runUntil)
  runUntil(isDecided, Math.max(0, (target.healedAt ?? target.now) + recovery_ms - target.now))
  target.settle?.(runUntil, isDecided)
}

/**
 * Checks that the condition holds after every event from the first step (see `fromStart`) until all faults have
 * ended and the cluster has settled, and for at least 5 s after the faults.
 */
export function always<Run extends TimedRun = ChaosRun>(name: string, condition: Condition<Run>): Check<Run> {
  checkArguments(name, condition)
  return {
    name,
    rule: { kind: "always", condition },
    watch(run, target) {
      const event = () => (holds(name, condition, run) ? undefined : "it does not hold")
      const finish = (runUntil: RunUntil): string | undefined => {
        const before = event()
        if (before === undefined) watchRecovery(target, runUntil, () => false)
        return before ?? event()
      }
      return { event, finish }
    },
  }
}

/**
 * Ends all faults after the last step, and checks that the condition then holds at some moment `within` the time.
 * Default: a minute. A condition that throws does not hold yet.
 */
export function eventually<Run extends TimedRun = ChaosRun>(
  name: string,
  condition: Condition<Run>,
  options: { readonly within?: Duration } = {},
): Check<Run> {
  checkArguments(name, condition)
  checkOptionNames("eventually", options, ["within"])
  const within = toMillis("within", options.within ?? 60_000)
  return {
    name,
    rule: { kind: "eventually", condition, within },
    watch(run, target) {
      let healedAt: Millis | undefined
      let isMet = false
      const awaited = new AwaitedCondition(name, condition)
      // Other checks may let time pass after the healing, so this one looks at every event itself.
      const event = (): undefined => {
        healedAt ??= target.healedAt
        const isDue = healedAt !== undefined && !isMet && run.now <= healedAt + within
        if (isDue && awaited.holds(run)) isMet = true
      }
      const finish = (runUntil: RunUntil): string | undefined => {
        target.heal(runUntil)
        event()
        runUntil(() => isMet, Math.max(0, (healedAt ?? run.now) + within - run.now))
        return isMet ? undefined : awaited.describeMiss(within)
      }
      return { event, finish }
    },
  }
}

/**
 * Checks that at least one run of the property reaches this case. Without that, the property may pass only because it
 * tests nothing.
 */
export function sometimes<Run extends TimedRun = ChaosRun>(name: string, condition: Condition<Run>): Check<Run> {
  checkArguments(name, condition)
  return {
    name,
    spansRuns: true,
    fitsAnyMembers: true,
    rule: { kind: "sometimes", condition },
    watch(run, target) {
      let isReached = false
      const event = (): undefined => {
        isReached ||= holds(name, condition, run)
      }
      const finish = (runUntil: RunUntil): undefined => {
        event()
        watchRecovery(target, runUntil, () => isReached)
        event()
      }
      return { event, finish, wasReached: () => isReached }
    },
  }
}
