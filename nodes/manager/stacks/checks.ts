/*
 * Judges the checks of a release. It only reads: check-runs.ts makes the writes.
 *
 * - The comment of `Examiner.examine` says when a check starts.
 * - Only a run that the release has started in this way counts.
 * - A run that goes badly while a node fails or is drained counts for nothing, and is repeated.
 * - The leader learns of a lost node late. So a failure counts only once the stack's nodes have confirmed their
 *   tasks since.
 */

import { formatDuration } from "../../../core/go/duration.ts"
import type { Instant } from "../../../core/instant.ts"
import { checkTimeoutOf, notRunMessage } from "../../../core/model/check.ts"
import type { Cause } from "../../../core/model/history.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import type { CheckRun, ReleaseRecord, ServiceFailure } from "../../../core/model/stack.ts"
import { isTerminal, stateRank, type Task } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { createdAt, updatedAt } from "../../../core/store/steady-time.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import { endOf } from "../../../scheduler/causes.ts"
import { type CheckState, checkStateOf } from "../../../scheduler/condition/check.ts"
import type { ServiceCondition } from "../../../scheduler/condition/condition.ts"
import { conditionIn, isNodeDown } from "../../../scheduler/condition/in-store.ts"
import type { HasConfirmed } from "../../../scheduler/confirmations.ts"
import { withAllDependencies } from "../../../scheduler/dependencies/needed.ts"
import { isDesiredRunning } from "../../../scheduler/tasks.ts"
import type { ServiceVerdict } from "../../protocol/release.ts"
import { describeReason } from "../history/condition-words.ts"
import { describeIncident } from "../history/words.ts"
import { type CheckStep, isRunnableCheck } from "./check-runs.ts"
import { lacksNode, missingServices } from "./lost-nodes.ts"

export type CheckFinding =
  | { readonly type: "passed" }
  | { readonly type: "failed"; readonly failure: ServiceFailure }
  | {
      readonly type: "undecided"
      readonly Reason: string
      readonly step?: CheckStep
      /** When time alone may change this finding. */
      readonly until?: Instant | undefined
    }

/** The state of a release's services that are not checks. */
export interface OtherServices {
  readonly failures: ReadonlyArray<ServiceFailure>
  /** Whether the checks have to wait for one of those services before they start. */
  readonly isAwaited: boolean
}

const waiting = (Reason: string, step?: CheckStep): CheckFinding => ({
  type: "undecided",
  Reason,
  ...(step && { step }),
})

export class CheckExaminer {
  /** By name: when the failure of a check was first seen. */
  readonly #failedAt = new Map<string, Instant>()
  readonly #hasConfirmed: HasConfirmed

  constructor(hasConfirmed: HasConfirmed) {
    this.#hasConfirmed = hasConfirmed
  }

  copy(): CheckExaminer {
    const copy = new CheckExaminer(this.#hasConfirmed)
    for (const [name, at] of this.#failedAt) copy.#failedAt.set(name, at)
    return copy
  }

  /** Judges one run of a check. `now` is by the leader's monotonic clock. */
  *examine(
    tx: Transaction,
    record: ReleaseRecord,
    run: CheckRun,
    others: OtherServices,
    now: Instant,
  ): Work<CheckFinding> {
    const { Name, StartedAt } = run
    const [check] = tx.find("services", "name", Name)
    if (check === undefined || !isRunnableCheck(check.Spec))
      return { type: "failed", failure: { Name, Verdict: "superseded", Reason: "the check was removed or stopped" } }
    if (StartedAt === undefined) {
      this.#failedAt.delete(Name)
      return others.isAwaited ? waiting("waiting for the other services") : yield* startOrWait(tx, record, check, now)
    }

    const condition = yield* conditionIn(tx, check, tx.wallTime)
    const state = checkStateOf(check, condition)
    if (hasPassed(state)) return { type: "passed" }

    const isOpen = record.Release.Outcome?.State === "deploying"
    const reason = failureOf(tx, record, run, check, condition)
    const hasTrouble = reason !== undefined || condition.state === "degraded"
    if (isOpen && hasTrouble && (yield* wasDisturbed(tx, record.Stack, StartedAt)))
      return waiting("a node has failed or was drained, so the check starts again", "postpone")
    if (reason === undefined) {
      this.#failedAt.delete(Name)
      const awaited = withAllDependencies(tx, check.Hold?.For.map(({ Service }) => Service) ?? [])
      const failed = others.failures.find((failure) => awaited.has(failure.Name))
      return failed
        ? behindFailure(tx, check, failed.Name, StartedAt, now)
        : progressOf(tx, record, run, condition, now)
    }

    const failedAt = this.#failedAt.get(Name) ?? now
    this.#failedAt.set(Name, failedAt)
    if (
      isOpen &&
      !nodesOf(tx, record.Stack)
        .map((id) => this.#hasConfirmed(id, failedAt))
        .every(Boolean)
    )
      return waiting(`${reason}. Making sure that no node is lost`)
    return { type: "failed", failure: { Name, Verdict: "failed", Reason: reason, IsCheck: true } }
  }
}

/**
 * Whether a check has passed for its release. What a watching check reports after it has passed is not about the
 * release.
 */
const hasPassed = (check: CheckState<Task>): boolean =>
  check.state === "passed" || check.state === "not run" || (check.state === "failing" && check.result.Number > 1)

function describeFailure(reader: Reader, check: CheckState<Task>): string | undefined {
  if (check.state === "failing") return `the check fails${check.result.Reason ? `: ${check.result.Reason}` : ""}`
  if (check.state !== "failed") return undefined
  const incident = check.task && endOf(check.task, reader.get("nodes", check.task.NodeID ?? ""))
  return `the check has failed${incident ? `: ${describeIncident(incident)}` : ""}`
}

function failureOf(
  tx: Transaction,
  record: ReleaseRecord,
  { Deadline }: CheckRun,
  check: Service,
  condition: ServiceCondition<Task>,
): string | undefined {
  const failure = describeFailure(tx, checkStateOf(check, condition))
  if (failure !== undefined) return failure
  if (Deadline !== undefined) {
    const limit = describeTimeout(check.Spec)
    return tx.steadyTime >= Deadline ? `the check has not passed within ${limit}` : undefined
  }

  // A check that cannot start has as much time as any other service of the release.
  const [reason] = condition.reasons
  const isLate = tx.steadyTime >= (record.Trial.Deadline ?? Number.POSITIVE_INFINITY)
  const isStuck = condition.state === "paused" || (isLate && condition.state === "degraded")
  if (reason === undefined || !isStuck || lacksNode(tx, check, condition)) return undefined
  return `the check cannot start: ${describeReason(reason)}`
}

function progressOf(
  tx: Transaction,
  record: ReleaseRecord,
  { Deadline }: CheckRun,
  { reasons: [reason], slots }: ServiceCondition<Task>,
  now: Instant,
): CheckFinding {
  const hasStarted = slots.some(({ task }) => stateRank(task.Status.State) >= stateRank("starting"))
  const limit = Deadline ?? record.Trial.Deadline
  return {
    type: "undecided",
    Reason: reason ? `checking: ${describeReason(reason)}` : "checking",
    ...(Deadline === undefined && hasStarted && { step: "time" }),
    until: limit !== undefined && limit > tx.steadyTime ? now + limit - tx.steadyTime : undefined,
  }
}

/** Starts a check whose turn has come, unless it has to wait for a missing service. */
function* startOrWait(tx: Transaction, record: ReleaseRecord, { Spec }: Service, now: Instant): Work<CheckFinding> {
  const missing = yield* missingServices(tx, record.Stack)
  const { Stranded = [] } = record.Trial
  const needed = withAllDependencies(tx, [Spec.Name])
  const awaited = missing.find(({ name, isStranded }) => !isStranded || !Stranded.includes(name) || needed.has(name))
  if (awaited) return waiting(`waiting for ${awaited.name} to run again`)

  const left_ms = createdAt(record) + checkTimeoutOf(Spec) - tx.steadyTime
  if (missing[0] === undefined || left_ms <= 0) return waiting("the check starts", "start")
  const Reason = `waiting for ${missing[0].name} to run again, for at most ${describeTimeout(Spec)}`
  return { type: "undecided", Reason, until: now + left_ms }
}

/**
 * The finding for a check that depends on a failed service. Its `depends_on` may never be met, so it fails at its
 * timeout.
 */
function behindFailure(
  tx: Transaction,
  { Spec }: Service,
  failed: string,
  startedAt: number,
  now: Instant,
): CheckFinding {
  const Reason = `the check cannot start: it depends on ${failed}, which has failed`
  const left_ms = startedAt + checkTimeoutOf(Spec) - tx.steadyTime
  if (left_ms > 0) return { type: "undecided", Reason, until: now + left_ms }
  return { type: "failed", failure: { Name: Spec.Name, Verdict: "failed", Reason, IsCheck: true } }
}

const describeTimeout = (spec: ServiceSpec): string => formatDuration(BigInt(Math.round(checkTimeoutOf(spec) * 1e6)))

/** The causes that the program or its spec are to blame for. All others come from a node or an operator. */
const ownCauses: ReadonlyArray<string> = ["exit", "error", "out-of-memory", "unhealthy", "pull-failed"]

const isFromOutside = (cause: Cause | undefined): boolean =>
  typeof cause === "object" && !ownCauses.includes(cause.Type)

/** Whether a task of the stack was lost or moved after `since`, which is in steady time. */
function* wasDisturbed(reader: Reader, stack: string, since: number): Work<boolean> {
  for (const task of tasksOf(reader, stack)) {
    yield
    const node = reader.get("nodes", task.NodeID ?? "")
    const isCutOff = isLive(task) && node !== undefined && isNodeDown(node) && updatedAt(node) > since
    const hasEnded = (isFromOutside(task.StopCause) || isFromOutside(task.Status.Failure)) && updatedAt(task) > since
    if (isCutOff || hasEnded || (isFromOutside(task.Cause) && createdAt(task) > since)) return true
  }
  return false
}

const tasksOf = (reader: Reader, stack: string): ReadonlyArray<Task> =>
  reader.find("services", "stack", stack).flatMap(({ ID }) => reader.find("tasks", "service", ID))

const isLive = (task: Task): boolean => isDesiredRunning(task) && !isTerminal(task.Status.State)

/** The nodes on which the leader believes the stack to run. */
function nodesOf(reader: Reader, stack: string): ReadonlyArray<string> {
  const ids = new Set(tasksOf(reader, stack).flatMap((task) => (isLive(task) ? (task.NodeID ?? []) : [])))
  return [...ids].filter((id) => !isNodeDown(reader.get("nodes", id)))
}

/** The verdict on a check that its release does not wait for, for a waiting client. */
export function* verdictOnCheck(tx: Transaction, record: ReleaseRecord, check: Service): Work<ServiceVerdict> {
  const { ID, JobStatus, Spec } = check
  const stored = record.Release.Outcome?.Failures?.find(({ Name }) => Name === Spec.Name)
  if (stored) return { ID, Verdict: stored.Verdict, Reason: stored.Reason }

  const Verdict = JobStatus ? "completed" : "converged"
  const condition = yield* conditionIn(tx, check, tx.wallTime)
  const state = checkStateOf(check, condition)
  const hasRun = record.Trial.Checks?.some(({ Name, StartedAt }) => Name === Spec.Name && StartedAt !== undefined)
  // `--rerun-jobs` starts a skipped script without a new release.
  const wasSkipped = record.Release.SkippedChecks && JobStatus && isRunnableCheck(Spec)
  const runsAfterAll = wasSkipped && condition.slots.some(({ task }) => task.Status.Message !== notRunMessage)
  if (!hasRun && !runsAfterAll && state.state !== "failing") return { ID, Verdict, Reason: notRunMessage }
  if (state.state === "passed") return { ID, Verdict, Reason: "passed" }
  if (state.state === "not run")
    return { ID, Verdict, Reason: [notRunMessage, ...(state.gap ? [state.gap] : [])].join(": ") }

  const Reason = describeFailure(tx, state)
  return Reason === undefined ? { ID, Reason: "checking" } : { ID, Verdict: "failed", Reason }
}
