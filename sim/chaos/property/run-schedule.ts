import type { Millis } from "../../../core/instant.ts"
import { checkFields, integer, optional } from "../../actions/fields.ts"
import { checkOptionNames } from "../../cluster/arguments.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { SafetyViolation } from "../../raft/observation.ts"
import { EventLimitError } from "../../time/event-queue.ts"
import { OrchestrationViolation } from "../cluster/observation.ts"
import type { WorldOptions } from "../raft/world.ts"
import type { Failure } from "../suite.ts"
import { workloadFailure } from "../workload/last-reads.ts"
import { afterRunCheck } from "./after-run.ts"
import { type Check, CheckMisuse, callback, checkList, requireJudge } from "./check.ts"
import { checkSchedule } from "./check-schedule.ts"
import { ClusterTarget, type ClusterTargetOptions, clusterOptionNames } from "./cluster-target.ts"
import type { Placement } from "./host-tour.ts"
import { CheckFailed, Judge } from "./judge.ts"
import { RaftTarget } from "./raft-target.ts"
import type { ClusterSchedule, ClusterSettings, WrittenSchedule } from "./schedule.ts"
import { withDefaults } from "./short-schedule.ts"
import { hostsByService } from "./stayed-down.ts"
import type { ChaosRun, ClusterRun, RunUntil, Target } from "./target.ts"

/** What the checks of a schedule can read. */
export type RunOf<S extends WrittenSchedule> = S extends ClusterSchedule ? ClusterRun : ChaosRun

export interface RunOptions extends ClusterTargetOptions {
  /** Runs once the faults have ended and the cluster has settled. It may use `exec` and `fetch`. If it throws or returns false, the run fails. */
  readonly afterRun?: ((cluster: Cluster) => unknown) | undefined
  /**
   * The most events in one second of virtual time, beyond which the run fails. Default: 100,000, plus 2,000 for each
   * worker or client.
   */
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

/** The default of `maxEvents`. A bug that causes a storm of messages must fail its run, not hang it. */
const defaultMaxEvents = 100_000

/** The options that a property passes on to each of its runs. */
export const runOptionNames = ["setup", "workload", "afterRun", "maxEvents", ...clusterOptionNames] as const

/** All checks of a run. Throws if there is none, or they do not fit the workload. */
export function withAfterRun<Run extends ChaosRun>(
  method: string,
  checks: ReadonlyArray<Check<Run>>,
  { afterRun, workload, setup }: Pick<RunOptions, "afterRun" | "workload" | "setup">,
): ReadonlyArray<Check<Run>> {
  const all = afterRun === undefined || !Array.isArray(checks) ? checks : [...checks, afterRunCheck(afterRun)]
  checkList(method, all)
  if (workload === undefined) return all

  const fields = { add: callback, list: callback, outcomeOf: optional(callback), valuesOf: optional(callback) }
  checkFields(workload, fields, "the workload", {})
  requireJudge(all)
  if (setup === undefined) throw new TypeError("a workload needs a setup that deploys its stack")
  return all
}

/**
 * Runs one schedule with these checks. The same schedule gives the same result, if the checks and the setup are
 * deterministic.
 */
export function runSchedule<S extends WrittenSchedule>(
  schedule: S,
  checks: ReadonlyArray<Check<RunOf<S>>>,
  options: RunOptions = {},
): RunResult<S> {
  checkSchedule(schedule, options?.operations)
  checkOptionNames("runSchedule", options, [...runOptionNames, "log", "raft", "operations"])
  const all = withAfterRun("runSchedule", checks, options)
  const size = schedule.target === "cluster" ? schedule.workers : schedule.clients.length
  const { maxEvents = defaultMaxEvents + 2_000 * size } = options
  integer(1).check(maxEvents, "maxEvents", {})
  const target = targetOf(schedule, all, options)
  const { failure, reached } = runChecks(target, target as ChaosRun as RunOf<S>, all, maxEvents)
  return {
    failure,
    reached,
    get steps() {
      return target.steps
    },
    run: target as RunResult<S>["run"],
  }
}

/** Sets up a cluster as a run with these settings would, and returns what runs where. */
export function surveyPlacement(settings: ClusterSettings, options: RunOptions): Placement {
  const { trace: _, observeInput: __, observeRaft: ___, ...unobserved } = options
  const target = new ClusterTarget({ ...settings, steps: [] }, unobserved)
  const judge = new Judge(target)
  target.queue.maxEvents = options.maxEvents ?? defaultMaxEvents + 2_000 * settings.workers
  try {
    target.prepare((condition, within) => judge.runUntil(condition, within))
  } catch {
    // The first run fails in the same way, and reports it.
  }
  return { leader: target.cluster.leader(), services: [...hostsByService(target.cluster.world).values()] }
}

export type RunVerdict = Pick<RunResult<WrittenSchedule>, "failure" | "reached">

/** Runs the target's schedule, and the checks after every event. */
export function runChecks<Run extends ChaosRun>(
  target: Target,
  run: Run,
  checks: ReadonlyArray<Check<Run>>,
  maxEvents = defaultMaxEvents,
): RunVerdict {
  target.queue.maxEvents = maxEvents
  const watchers = checks.map((check) => ({ name: check.name, watcher: check.watch(run, target) }))
  const judge = new Judge(target)
  const hooks = (kind: "early" | "event") =>
    watchers.flatMap(({ name, watcher }) => {
      const look = watcher[kind]?.bind(watcher)
      return look ? [{ name, look, isLooking: false }] : []
    })
  const earlyHooks = hooks("early")
  judge.hooks = earlyHooks
  const runUntil: RunUntil = (condition, within) => judge.runUntil(condition, within)
  const conclude = (kind: "finish" | "last"): void => {
    for (const { name, watcher } of watchers) judge.conclude(name, watcher[kind]?.(runUntil))
  }
  const failOver = (): void => {
    const what = target.failOver?.(
      runUntil,
      checks.some(({ failover }) => failover),
    )
    judge.conclude("failover", what)
  }

  // A user's condition may count on hosts coming back when the steps end, so they are lost again only after it.
  const hasOwnConditions = checks.some(({ fitsAnyMembers }) => !fitsAnyMembers)
  let failure: Failure | undefined
  try {
    target.prepare(runUntil)
    judge.conclude(workloadFailure, target.startWorkload?.(runUntil))
    for (const { watcher } of watchers) watcher.begin?.(runUntil)
    judge.hooks = [...earlyHooks, ...hooks("event")]
    judge.watchAllEvents()
    target.play(runUntil, () => watchers.some(({ watcher }) => watcher.isTiming?.()))
    if (!hasOwnConditions) failOver()
    conclude("finish")

    judge.hooks = earlyHooks
    target.endCoverage?.()
    if (hasOwnConditions) failOver()
    judge.conclude(workloadFailure, target.finishWorkload?.(runUntil))
    conclude("last")
  } catch (thrown) {
    const { error, at_ms } = judge.first ?? { error: thrown, at_ms: target.now }
    if (error instanceof CheckMisuse) throw error
    failure = failureOf(error, at_ms)
  } finally {
    judge.stopWatching()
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
  // `strict` is harmless for Raft groups, so one set of options serves both targets.
  const misplaced = runOptionNames.find((name) => name !== "maxEvents" && name !== "strict" && options[name])
  if (misplaced) throw new TypeError(`${misplaced} is for schedules of whole clusters`)
  return new RaftTarget(withDefaults(schedule), {
    ...options.raft,
    checkers: createCheckers(),
    ...(options.log && { log: options.log }),
  })
}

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
