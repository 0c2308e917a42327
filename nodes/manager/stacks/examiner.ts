import type { Work } from "../../../core/files/work.ts"
import { earliest, type Instant } from "../../../core/instant.ts"
import { isCheck } from "../../../core/model/check.ts"
import { replicasOf } from "../../../core/model/defaults.ts"
import { isStopped } from "../../../core/model/lifecycle.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import { rulesOf } from "../../../core/model/service-kind.ts"
import type { ReleaseRecord, ServiceFailure } from "../../../core/model/stack.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { outlooks } from "../../../scheduler/condition/condition.ts"
import { isNodeDown } from "../../../scheduler/condition/in-store.ts"
import { isCurrentTask } from "../../../scheduler/current-task.ts"
import { withAllDependencies } from "../../../scheduler/dependencies/needed.ts"
import { isRunByRollback } from "../../../scheduler/dependencies/run-once.ts"
import { isOwnFailure } from "../../../scheduler/tasks.ts"
import type { ReleaseWait, ServiceVerdict, ShownRelease } from "../../protocol/release.ts"
import { describeIncident } from "../history/words.ts"
import type { CheckStep } from "./check-runs.ts"
import { CheckExaminer, type OtherServices, verdictOnCheck } from "./checks.ts"
import { Judge, type Look, type Outcome, withoutEarlierRollback } from "./judge.ts"
import { lacksNode } from "./lost-nodes.ts"
import { mayBeOneShot, oneShot_ms_max } from "./one-shots.ts"
import { haveSameTasks, isSameButForScale, isSameSpec, trialOf } from "./records.ts"
import { type Subject, verdictsOn } from "./verdicts.ts"

/** A service that does not work yet. */
export interface Undecided extends Required<ReleaseWait> {
  /** Something has gone wrong with it, for which no lost node is to blame. */
  readonly isUnwell: boolean
}

/** What keeps a release from being good. It is good if both lists are empty. */
export interface Findings {
  readonly failures: ReadonlyArray<ServiceFailure>
  readonly undecided: ReadonlyArray<Undecided>
  /** When they may change without a write to the store. */
  readonly until: Instant | undefined
  /** By the name of the check. */
  readonly checkSteps: ReadonlyMap<string, CheckStep>
}

export const isBroken = ({ Verdict }: ServiceFailure): boolean => Verdict !== "superseded"

export const mustBeUndone = (record: ReleaseRecord, { failures }: Pick<Findings, "failures">): boolean =>
  failures.some((failure) => isBroken(failure) && trialOf(record).UndoFor?.includes(failure.Name))

interface Seen {
  /** The release's. */
  readonly spec: ServiceSpec
  readonly service: Service
  readonly judge: Judge<Task>
  readonly outcome: Outcome | undefined
}

const unfinishedReason =
  "waiting for it to finish, as it did last time. It counts as a server at the timeout, or if it always restarts"

/** Judges the services of one release. A new one needs no earlier looks: it only takes longer to give a service up. */
export class Examiner {
  readonly #judges = new Map<string, Judge<Task>>()
  readonly #slack_ms: number
  readonly #checks: CheckExaminer

  /** `slack_ms`: how much of a monitor period may be missing. */
  constructor(slack_ms = 0, checks = new CheckExaminer()) {
    this.#slack_ms = slack_ms
    this.#checks = checks
  }

  /** It knows what this one has seen, and its looks do not change this one. */
  copy(): Examiner {
    const copy = new Examiner(this.#slack_ms, this.#checks.copy())
    for (const [id, judge] of this.#judges) copy.#judges.set(id, judge.copy())
    return copy
  }

  /** `release`: the record as the history shows it, if its outcome counts. */
  *verdicts(
    tx: Transaction,
    record: ReleaseRecord,
    release: ShownRelease | undefined,
    now: Instant,
    failsFast = false,
  ): Work<ReadonlyArray<ServiceVerdict>> {
    const subjects: Array<Subject<Task>> = []
    const ofChecks: Array<ServiceVerdict> = []
    for (const spec of record.Services) {
      const [service] = tx.find("services", "name", spec.Name)
      if (service === undefined) continue
      if (isCheck(spec)) {
        const wait = release?.WaitsFor?.find(({ Name }) => Name === spec.Name)
        ofChecks.push(wait ? { ID: service.ID, Reason: wait.Reason } : yield* verdictOnCheck(tx, record, service))
        continue
      }
      const tasks = yield* presentTasks(tx, service)
      const isAsReleased = isSameSpec(spec, service.Spec)
      subjects.push({ service: isAsReleased ? withoutEarlierRollback(service) : service, tasks, isAsReleased })
    }
    const judgeOf = (id: string): Judge<Task> => Judge.of(this.#judges, id, failsFast)
    return [...(yield* verdictsOn(subjects, release, judgeOf, lookAt(tx, now, this.#slack_ms))), ...ofChecks]
  }

  /**
   * A check starts when the other services have their verdicts, good or bad, and none is missing for want of a node.
   *
   * - It is skipped only if it could change nothing: the release is undone anyway, or it has failed and this check has
   *   no power to undo it.
   * - It does not wait for a job that the release did not start, or for a service that is held behind a failed one.
   * - For an unchanged service that lacked its node before the release, it waits as long as its own timeout. Then it
   *   runs and counts. It keeps waiting if it or a changed service depends on that one, directly or not.
   * - A manual change runs no check. It is not good if a watching check passed before it and has failed since: see
   *   manual-changes.ts.
   *
   * `now`: by any monotonic clock.
   */
  *examine(tx: Transaction, record: ReleaseRecord, now: Instant = 0): Work<Findings> {
    const services = yield* this.#examineServices(tx, record, now)
    const failures = [...services.failures]
    const undecided = [...services.undecided]
    const checkSteps = new Map<string, CheckStep>()
    let { until } = services

    const { Checks = [], UndoFor = [] } = trialOf(record)
    const isOpen = record.Release.Outcome?.State === "deploying" && !mustBeUndone(record, services)
    for (const run of Checks) {
      const mayDecide = services.failures.length === 0 || (isOpen && UndoFor.includes(run.Name))
      if (run.StartedAt === undefined && !mayDecide) continue
      const finding = yield* this.#checks.examine(tx, record, run, services, now)
      if (finding.type === "failed") failures.push(finding.failure)
      if (finding.type !== "undecided") continue

      undecided.push({ Name: run.Name, Reason: finding.Reason, Kind: "check", isUnwell: false })
      if (finding.step) checkSteps.set(run.Name, finding.step)
      until = earliest(until, finding.until)
    }
    return { failures, undecided, until, checkSteps }
  }

  *#examineServices(
    tx: Transaction,
    record: ReleaseRecord,
    now: Instant,
  ): Work<Omit<Findings, "checkSteps"> & OtherServices> {
    const { Unproven, Ignored = [], Stranded = [], OneShots = [], Deadline, FailsFast } = trialOf(record)
    const unproven = new Set(Unproven)
    const look = lookAt(tx, now, this.#slack_ms)
    const deadline = Deadline === undefined ? undefined : now + Deadline - tx.steadyTime
    const finishBy = deadline ?? now + Date.parse(record.CreatedAt) + oneShot_ms_max - tx.wallTime
    const failures: Array<ServiceFailure> = []
    const undecided: Array<Undecided> = []

    const seen: Array<Seen> = []
    for (const spec of record.Services) {
      if (isCheck(spec) || rulesOf(spec).awaited === "nothing") continue
      // A deploy of some services leaves the others stopped.
      if (isStopped(spec) && record.Release.Action !== "found") continue
      const [service] = tx.find("services", "name", spec.Name)
      const departure = unproven.has(spec.Name) ? departureFrom(spec, service) : undefined
      if (departure) failures.push(departure)
      else if (service) seen.push({ spec, service, ...(yield* this.#see(tx, service, look, FailsFast)) })
    }

    const stranded = seen.filter(({ service, judge }) => lacksNode(tx, service, judge.condition))
    // A release can also break a service that it has left alone.
    const relevant = seen.filter(
      ({ spec: { Name }, service, judge }) =>
        unproven.has(Name) || (!service.JobStatus && !Ignored.includes(Name) && hasCrashedSince(judge, record)),
    )
    if (relevant.every(({ outcome, judge }) => outcome || judge.hasRelapsed))
      for (const { judge } of relevant) judge.leaveAlone(look)

    // Those that wait for such a service are paused first, but it is the cause.
    const isAboutToFail = relevant.some(({ outcome, judge }) => !outcome && judge.condition?.state === "down")

    // The checks have a time limit of their own for stranded services, and for those that may crash for want of them.
    const unawaited = new Set(Stranded)
    const isLossOld = stranded.every(({ spec }) => Stranded.includes(spec.Name))

    let until = deadline !== undefined && deadline > now ? deadline : undefined
    for (const entry of relevant) {
      const { spec, service, judge } = entry
      const { Name } = spec
      const state = judge.condition?.state ?? "starting"
      const isExcused =
        state === "degraded" && (stranded.includes(entry) || (stranded.length > 0 && hasCrashedSince(judge, record)))
      const isDeferred = isExcused || (isAboutToFail && service.Hold !== undefined)
      const outcome = isDeferred ? undefined : (entry.outcome ?? judge.timeOut(look, deadline))
      until = earliest(until, judge.nextChange(service, look))
      // Its time begins anew when the node is back.
      if (isExcused) this.#judges.delete(service.ID)
      if ((isExcused && isLossOld) || isEarlierRun(record, service)) unawaited.add(Name)

      if (outcome === undefined) {
        const Reason = judge.reason ?? `it is ${state === "running" ? "being monitored" : state}`
        const Kind = waitsForMigration(service) ? "migration" : "other"
        undecided.push({ Name, Reason, Kind, isUnwell: !isExcused && ["unwell", "stuck"].includes(outlooks[state]) })
      } else if (outcome.verdict === "converged" && now < finishBy && OneShots.includes(Name) && isUnfinished(entry)) {
        undecided.push({ Name, Reason: unfinishedReason, Kind: "one-shot", isUnwell: false })
        until = earliest(until, finishBy)
      } else if (outcome.verdict === "converged" || outcome.verdict === "completed") {
        if (unproven.has(Name) && !haveSameTasks(spec, service.Spec)) failures.push(changedByHand(Name))
      } else if (outcome.verdict !== "failed" || rulesOf(spec, record.Services).onFailure === "fail")
        failures.push({ Name, Verdict: outcome.verdict, Reason: outcome.reason ?? outcome.verdict })
    }

    const isAwaited = undecided.some(({ Name }) => !unawaited.has(Name) && !isHeldBehind(tx, Name, failures))
    return { failures, undecided, until, isAwaited }
  }

  *#see(tx: Transaction, service: Service, look: Look, failsFast = false): Work<Pick<Seen, "judge" | "outcome">> {
    const judge = Judge.of(this.#judges, service.ID, failsFast)
    const outcome = yield* judge.see(withoutEarlierRollback(service), yield* presentTasks(tx, service), look)

    const keepsFailing = judge.condition?.slots.some(({ failures }) => failures.length >= rollbackJobAttempts_max)
    if (outcome === undefined && keepsFailing && isRunByRollback(tx, service.Spec.Name))
      return { judge, outcome: { verdict: "failed", reason: judge.reason } }
    return { judge, outcome }
  }
}

/** No service waits for a rollback's job once it has failed, so one that is retried for ever would only use up the timeout. */
const rollbackJobAttempts_max = 4

const lookAt = (tx: Transaction, now: Instant, slack_ms: number): Look => ({
  now,
  clusterNow: tx.wallTime + slack_ms,
  managerNow: tx.wallTime,
  isDown: (id) => isNodeDown(tx.get("nodes", id)),
  nodeOf: (id) => tx.get("nodes", id),
})

function* presentTasks(tx: Transaction, service: Service): Work<ReadonlyArray<Task>> {
  const tasks: Array<Task> = []
  for (const task of tx.find("tasks", "service", service.ID)) {
    yield
    if (isCurrentTask(tx, service, task)) tasks.push(task)
  }
  return tasks
}

/** Whether it is a job or a script that was already at work when the release came. */
function isEarlierRun(record: ReleaseRecord, { Spec: { Name }, JobStatus }: Service): boolean {
  if (JobStatus) return Date.parse(JobStatus.LastExecution ?? "") < Date.parse(record.CreatedAt)
  const { Created, Updated } = record.Release
  return (trialOf(record).OneShots ?? []).includes(Name) && ![...Created, ...Updated].includes(Name)
}

function isHeldBehind(tx: Transaction, name: string, failures: ReadonlyArray<ServiceFailure>): boolean {
  const waits = tx.find("services", "name", name)[0]?.Hold?.For ?? []
  const awaited = withAllDependencies(
    tx,
    waits.map(({ Service }) => Service),
  )
  return failures.some((failure) => isBroken(failure) && awaited.has(failure.Name))
}

const waitsForMigration = ({ Hold }: Service): boolean =>
  Hold?.For.some(({ Condition }) => Condition === "earlier_run_stopped") ?? false

const isUnfinished = ({ service, judge }: Seen): boolean => mayBeOneShot(service) && Boolean(judge.condition?.running)

function hasCrashedSince({ condition }: Judge<Task>, { CreatedAt }: ReleaseRecord): boolean {
  const isRecent = (task: Task): boolean => isOwnFailure(task) && Date.parse(task.UpdatedAt) > Date.parse(CreatedAt)
  return condition?.slots.some(({ failures }) => failures.some(isRecent)) ?? false
}

const changedByHand = (Name: string): ServiceFailure => ({
  Name,
  Verdict: "superseded",
  Reason: "another command has changed it",
})

/** Why a service can no longer show whether the release's spec works. */
export function departureFrom(spec: ServiceSpec, service: Service | undefined): ServiceFailure | undefined {
  const { Name } = spec
  if (service === undefined) return { Name, Verdict: "superseded", Reason: "it was removed" }

  const { Deploy, UpdateStatus } = service
  const isRolledBack = Deploy?.Action === "rollback" || UpdateStatus?.State.startsWith("rollback")
  if (isRolledBack && !isSameButForScale(spec, service.Spec)) {
    const Reason = Deploy?.Failed ? describeIncident(Deploy.Failed.Cause, "a task") : "it was rolled back"
    return { Name, Verdict: "rolled back", Reason }
  }
  const isScaledAway = replicasOf(service.Spec) === 0 && replicasOf(spec) > 0
  return isScaledAway || isStopped(service.Spec) ? changedByHand(Name) : undefined
}
