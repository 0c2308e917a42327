import type { Millis } from "../../../core/instant.ts"
import { integer } from "../../actions/fields.ts"
import { checkOptionNames } from "../../cluster/arguments.ts"
import { SafetyViolation } from "../../raft/observation.ts"
import { EventLimitError } from "../../time/event-queue.ts"
import { OrchestrationViolation } from "../cluster/observation.ts"
import type { WorldOptions } from "../raft/world.ts"
import type { Failure } from "../suite.ts"
import { type Check, CheckMisuse, checkList } from "./check.ts"
import { checkSchedule } from "./check-schedule.ts"
import { ClusterTarget, type ClusterTargetOptions } from "./cluster-target.ts"
import { RaftTarget } from "./raft-target.ts"
import type { ClusterSchedule, WrittenSchedule } from "./schedule.ts"
import { withDefaults } from "./short-schedule.ts"
import type { ChaosRun, ClusterRun, RunUntil, Target } from "./target.ts"

/** What the checks of a schedule can read. */
export type RunOf<S extends WrittenSchedule> = S extends ClusterSchedule ? ClusterRun : ChaosRun

export interface RunOptions extends ClusterTargetOptions {
  /** More events in one second of virtual time fail the run. Default: 100,000, and 2,000 for each worker or client. */
  readonly maxEvents?: number | undefined
  /** Replacements for the parts of a Raft group's world, with which tests plant bugs. */
  readonly raft?: Pick<WorldOptions, "trace" | "server" | "client">
}

export interface RunResult<S extends WrittenSchedule> {
  /** The first check that did not hold. */
  readonly failure: Failure | undefined
  /** The names of the `sometimes` checks whose case was reached. */
  readonly reached: ReadonlyArray<string>
  /** What was done, in words. */
  readonly steps: ReadonlyArray<string>
  /** The run as it stood at its end, or at its failure. */
  readonly run: S extends ClusterSchedule ? ClusterTarget : RaftTarget
}

/** A bug that causes a storm of messages must fail its run, not hang it. */
const defaultMaxEvents = 100_000

/** A check returned a problem. It ends the run wherever time is passing. */
class CheckFailed extends Error {
  readonly check: string
  constructor(check: string, what: string) {
    super(what)
    this.check = check
  }
}

/** Runs one schedule with these checks. The same schedule always gives the same result. */
export function runSchedule<S extends WrittenSchedule>(
  schedule: S,
  checks: ReadonlyArray<Check<RunOf<S>>>,
  options: RunOptions = {},
): RunResult<S> {
  checkSchedule(schedule, options?.operations)
  checkList("runSchedule", checks)
  checkOptionNames("runSchedule", options, ["setup", "log", "raft", "operations", "maxEvents", "strict"])
  const size = schedule.target === "cluster" ? schedule.workers : schedule.clients.length
  const { maxEvents = defaultMaxEvents + 2_000 * size } = options
  integer(1).check(maxEvents, "maxEvents", {})
  const target = targetOf(schedule, checks, options)
  const { failure, reached } = runChecks(target, target as ChaosRun as RunOf<S>, checks, maxEvents)
  return {
    failure,
    reached,
    get steps() {
      return target.steps
    },
    run: target as RunResult<S>["run"],
  }
}

export type Verdict = Pick<RunResult<WrittenSchedule>, "failure" | "reached">

/** Runs the target's schedule, and the checks after every event. */
export function runChecks<Run extends ChaosRun>(
  target: Target,
  run: Run,
  checks: ReadonlyArray<Check<Run>>,
  maxEvents = defaultMaxEvents,
): Verdict {
  target.queue.maxEvents = maxEvents
  const watchers = checks.map((check) => ({ name: check.name, watcher: check.watch(run, target) }))
  const judge = (name: string, look: () => string | undefined): void => {
    let what: string | undefined
    try {
      what = look()
    } catch (error) {
      // An assertion in a user's condition fails that check.
      throw isOwnKind(error) ? error : new CheckFailed(name, error instanceof Error ? error.message : String(error))
    }
    if (what !== undefined) throw new CheckFailed(name, what)
  }
  const hooks = (kind: "early" | "event") =>
    watchers.flatMap(({ name, watcher }) => {
      const look = watcher[kind]?.bind(watcher)
      return look ? [() => judge(name, look)] : []
    })
  const afterEvent = hooks("early")
  const runUntil: RunUntil = (condition, within) => advance(target, afterEvent, condition, within)
  const conclude = (kind: "finish" | "last"): void => {
    for (const { name, watcher } of watchers) {
      const what = watcher[kind]?.(runUntil)
      if (what !== undefined) throw new CheckFailed(name, what)
    }
  }
  const failOver = (): void => {
    const what = target.failOver?.(
      runUntil,
      checks.some(({ failover }) => failover),
    )
    if (what !== undefined) throw new CheckFailed("failover", what)
  }

  // A user's condition may count on hosts coming back when the steps end, so they are lost again only after it.
  const hasOwnConditions = checks.some(({ fitsAnyMembers }) => !fitsAnyMembers)
  let failure: Failure | undefined
  try {
    target.prepare(runUntil)
    for (const { watcher } of watchers) watcher.begin?.(runUntil)
    const earlyHooks = afterEvent.length
    afterEvent.push(...hooks("event"))
    target.play(runUntil)
    if (!hasOwnConditions) failOver()
    conclude("finish")

    afterEvent.length = earlyHooks
    target.endCoverage?.()
    if (hasOwnConditions) failOver()
    conclude("last")
  } catch (error) {
    if (error instanceof CheckMisuse) throw error
    failure = failureOf(error, target.now)
  }
  return {
    failure,
    reached: watchers.filter(({ watcher }) => watcher.wasReached?.()).map(({ name }) => name),
  }
}

function targetOf(schedule: WrittenSchedule, checks: ReadonlyArray<Pick<Check, "raftCheckers">>, options: RunOptions) {
  // Two checks may ask for the same checker.
  const createCheckers = () =>
    checks
      .flatMap((check) => check.raftCheckers?.() ?? [])
      .filter((checker, i, all) => all.findIndex(({ name }) => name === checker.name) === i)
  if (schedule.target === "cluster") return new ClusterTarget(schedule, options, createCheckers)
  if (options.setup) throw new TypeError("setup is for schedules of whole clusters")
  return new RaftTarget(withDefaults(schedule), {
    ...options.raft,
    checkers: createCheckers(),
    ...(options.log && { log: options.log }),
  })
}

function advance(
  target: Target,
  afterEvent: ReadonlyArray<() => void>,
  condition: () => boolean,
  within: Millis,
): boolean {
  const { queue } = target
  const end = queue.now + within
  while (!condition()) {
    const next = queue.nextAt
    if (next === undefined || next > end) {
      queue.runUntil(end)
      return false
    }
    queue.runNext()
    target.afterEvent()
    for (const check of afterEvent) check()
  }
  return true
}

const isOwnKind = (error: unknown): boolean =>
  [CheckMisuse, SafetyViolation, OrchestrationViolation].some((kind) => error instanceof kind)

function failureOf(error: unknown, at_ms: Millis): Failure {
  if (error instanceof CheckFailed) return { kind: error.check, at_ms, what: error.message }
  if (error instanceof SafetyViolation || error instanceof OrchestrationViolation) {
    return { kind: error.checker, at_ms, what: error.message }
  }
  if (error instanceof EventLimitError) return { kind: "event limit", at_ms, what: error.message }
  if (!(error instanceof Error)) return { kind: "error", at_ms, what: String(error) }
  const isAssertion = error.name === "InvariantViolation"
  return { kind: isAssertion ? "assertion" : "error", at_ms, what: (!isAssertion && error.stack) || error.message }
}
