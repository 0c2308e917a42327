import { earliest, type Instant } from "../../../core/instant.ts"
import { isCheck } from "../../../core/model/check.ts"
import { replicasOf } from "../../../core/model/defaults.ts"
import { isStopped } from "../../../core/model/lifecycle.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import { rulesOf } from "../../../core/model/service-kind.ts"
import type { ReleaseRecord, ServiceFailure } from "../../../core/model/stack.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import { outlooks } from "../../../scheduler/condition/condition.ts"
import { isNodeDown } from "../../../scheduler/condition/in-store.ts"
import { allConfirmed, type HasConfirmed } from "../../../scheduler/confirmations.ts"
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

/**
 * - "on trial": it gets a verdict, at the latest at the timeout.
 * - "lacks a node": it is degraded because a node is lost: its own, or that of a service which it may need. It gets no
 *   verdict. When the node is back, it is monitored again from the start.
 * - "held": it waits for its dependencies while another service is down. It would be paused first, and be blamed in
 *   place of that one.
 */
type Standing = "on trial" | "lacks a node" | "held"

const unfinishedReason =
  "waiting for it to finish, as it did last time. It counts as a server at the timeout, or if it always restarts"

/** Judges the services of one release. A new one needs no earlier looks: it only takes longer to give a service up. */
export class Examiner {
  readonly #judges = new Map<string, Judge<Task>>()
  /**
   * The IDs of the services that had converged at the last look. Whoever sets this has to remove a service when it, its
   * tasks or their nodes change. Until then, its tasks are not read again.
   */
  settled: Set<string> | undefined
  readonly #hasConfirmed: HasConfirmed
  readonly #slack_ms: number
  readonly #checks: CheckExaminer

  /** `slack_ms`: how much of a monitor period may be missing. */
  constructor(hasConfirmed = allConfirmed.hasConfirmed, slack_ms = 0, checks = new CheckExaminer(hasConfirmed)) {
    this.#hasConfirmed = hasConfirmed
    this.#slack_ms = slack_ms
    this.#checks = checks
  }

  /** It knows what this one has seen, and its looks do not change this one. */
  copy(): Examiner {
    const copy = new Examiner(this.#hasConfirmed, this.#slack_ms, this.#checks.copy())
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
    return [
      ...(yield* verdictsOn(subjects, release, judgeOf, lookAt(tx, now, this.#slack_ms, this.#hasConfirmed))),
      ...ofChecks,
    ]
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

  /**
   * - The services that count are those that the release has to prove, and any other that has crashed since it began.
   * - Each gets a verdict, unless its `Standing` puts that off.
   * - The checks wait for each service without a verdict, except one that was stranded before the release or crashes for
   *   want of such a one, a job's earlier run, and a service that is held behind a failed one.
   */
  *#examineServices(
    tx: Transaction,
    record: ReleaseRecord,
    now: Instant,
  ): Work<Omit<Findings, "checkSteps"> & OtherServices> {
    const { Unproven, Ignored = [], Stranded = [], Deadline, FailsFast } = trialOf(record)
    const unproven = new Set(Unproven)
    const look = lookAt(tx, now, this.#slack_ms, this.#hasConfirmed)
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
    const counted = seen.filter(
      ({ spec: { Name }, service, judge }) =>
        unproven.has(Name) || (!service.JobStatus && !Ignored.includes(Name) && hasCrashedSince(judge, record)),
    )
    if (counted.every(({ outcome, judge }) => outcome || judge.hasRelapsed))
      for (const { judge } of counted) judge.leaveAlone(look)

    const standingOf = standings(record, counted, stranded)
    const wereStrandedBefore = stranded.every(({ spec }) => Stranded.includes(spec.Name))
    const notAwaitedByChecks = new Set(Stranded)
    let until = deadline !== undefined && deadline > now ? deadline : undefined
    for (const entry of counted) {
      const { spec, service, judge } = entry
      const standing = standingOf(entry)
      const outcome = standing === "on trial" ? (entry.outcome ?? judge.timeOut(look, deadline)) : undefined
      if (!this.settled?.has(service.ID)) until = earliest(until, judge.nextChange(service, look))
      if (standing === "lacks a node") this.#judges.delete(service.ID)
      if ((standing === "lacks a node" && wereStrandedBefore) || isEarlierRun(record, service))
        notAwaitedByChecks.add(spec.Name)

      if (outcome === undefined) undecided.push(waitFor(entry, standing))
      else if (outcome.verdict === "converged" && isUnfinished(record, entry) && !judge.hasRunUntil(finishBy, look)) {
        undecided.push({ Name: spec.Name, Reason: unfinishedReason, Kind: "one-shot", isUnwell: false })
        if (now < finishBy) until = earliest(until, finishBy)
      } else failures.push(...failuresOf(record, entry, outcome, unproven))
    }

    const isAwaited = undecided.some(({ Name }) => !notAwaitedByChecks.has(Name) && !isHeldBehind(tx, Name, failures))
    return { failures, undecided, until, isAwaited }
  }

  *#see(tx: Transaction, service: Service, look: Look, failsFast = false): Work<Pick<Seen, "judge" | "outcome">> {
    const judge = Judge.of(this.#judges, service.ID, failsFast)
    if (this.settled?.has(service.ID)) return { judge, outcome: { verdict: "converged" } }
    const outcome = yield* judge.see(withoutEarlierRollback(service), yield* presentTasks(tx, service), look)
    if (outcome?.verdict === "converged") this.settled?.add(service.ID)

    const keepsFailing = judge.condition?.slots.some(({ failures }) => failures.length >= rollbackJobAttempts_max)
    if (outcome === undefined && keepsFailing && isRunByRollback(tx, service.Spec.Name))
      return { judge, outcome: { verdict: "failed", reason: judge.reason } }
    return { judge, outcome }
  }
}

/** `stranded`: the services whose tasks have lost their node. */
function standings(
  record: ReleaseRecord,
  counted: ReadonlyArray<Seen>,
  stranded: ReadonlyArray<Seen>,
): (entry: Seen) => Standing {
  const isOneAboutToFail = counted.some(({ outcome, judge }) => !outcome && judge.condition?.state === "down")
  return (entry) => {
    const { service, judge } = entry
    const mayLackNode = (): boolean =>
      stranded.includes(entry) || (stranded.length > 0 && hasCrashedSince(judge, record))
    if (judge.condition?.state === "degraded" && mayLackNode()) return "lacks a node"
    return isOneAboutToFail && service.Hold !== undefined ? "held" : "on trial"
  }
}

function waitFor({ spec, service, judge }: Seen, standing: Standing): Undecided {
  const state = judge.condition?.state ?? "starting"
  return {
    Name: spec.Name,
    Reason: judge.reason ?? `it is ${state === "running" ? "being monitored" : state}`,
    Kind: waitsForMigration(service) ? "migration" : "other",
    isUnwell: standing !== "lacks a node" && ["unwell", "stuck"].includes(outlooks[state]),
  }
}

/** A service that works proves nothing if it no longer has the release's spec, and some kinds of services may fail. */
function failuresOf(
  record: ReleaseRecord,
  { spec, service }: Seen,
  { verdict, reason }: Outcome,
  unproven: ReadonlySet<string>,
): ReadonlyArray<ServiceFailure> {
  const { Name } = spec
  if (verdict === "converged" || verdict === "completed")
    return unproven.has(Name) && !haveSameTasks(spec, service.Spec) ? [changedByHand(Name)] : []
  if (verdict === "failed" && rulesOf(spec, record.Services).onFailure !== "fail") return []
  return [{ Name, Verdict: verdict, Reason: reason ?? verdict }]
}

/** No service waits for a rollback's job once it has failed, so one that is retried for ever would only use up the timeout. */
const rollbackJobAttempts_max = 4

const lookAt = (tx: Transaction, now: Instant, slack_ms: number, hasConfirmed: HasConfirmed): Look => ({
  hasConfirmed,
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

/** A script that finished in the last release, and still runs in this one. */
const isUnfinished = (record: ReleaseRecord, { spec, service, judge }: Seen): boolean =>
  (trialOf(record).OneShots ?? []).includes(spec.Name) && mayBeOneShot(service) && Boolean(judge.condition?.running)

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
