import { earliest, type Instant } from "../../../core/instant.ts"
import { isCheck } from "../../../core/model/check.ts"
import type { Service } from "../../../core/model/service.ts"
import type { ReleaseRecord, ServiceFailure } from "../../../core/model/stack.ts"
import type { Task } from "../../../core/model/task.ts"
import { hasWorked } from "../../../core/model/worked.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import { isNodeDown } from "../../../scheduler/condition/in-store.ts"
import { allConfirmed, type HasConfirmed } from "../../../scheduler/confirmations.ts"
import { isCurrentTask } from "../../../scheduler/current-task.ts"
import { knownCutImport } from "../../../scheduler/data/first-imports.ts"
import { withAllDependencies } from "../../../scheduler/dependencies/needed.ts"
import { isRunByRollback } from "../../../scheduler/dependencies/run-once.ts"
import type { ServiceVerdict, ShownRelease } from "../../protocol/release.ts"
import type { CheckStep } from "./check-runs.ts"
import { CheckExaminer, type OtherServices, verdictOnCheck } from "./checks.ts"
import { Judge, type Judgement, type Look, withoutEarlierRollback } from "./judge.ts"
import { lacksNode } from "./lost-nodes.ts"
import { oneShot_ms_max } from "./one-shots.ts"
import { isSameSpec } from "./records.ts"
import {
  departureFrom,
  isBystander,
  isExempt,
  type Seen,
  type Situation,
  standingOf,
  type Undecided,
  type Waiting,
} from "./standings.ts"
import { type Subject, verdictsOn } from "./verdicts.ts"

/** What keeps a release from being good. It is good if both lists are empty. */
export interface Findings {
  readonly failures: ReadonlyArray<ServiceFailure>
  readonly undecided: ReadonlyArray<Undecided>
  /** When the findings may change without a write to the store. */
  readonly until: Instant | undefined
  /** The steps to take for checks, by the name of the check. */
  readonly checkSteps: ReadonlyMap<string, CheckStep>
}

export const isBroken = ({ Verdict }: ServiceFailure): boolean => Verdict !== "superseded"

export const mustBeUndone = (record: ReleaseRecord, { failures }: Pick<Findings, "failures">): boolean =>
  failures.some((failure) => isBroken(failure) && record.Trial.UndoFor?.includes(failure.Name))

/**
 * Judges the services of one release. A new examiner can take over without knowing earlier looks: it only takes longer
 * to give up on a service.
 */
export class Examiner {
  readonly #judges = new Map<string, Judge<Task>>()
  /**
   * The IDs of the services that had converged at the last look, and whose tasks are therefore not read again. Whoever
   * sets this cache has to remove a service from it when the service, its tasks or their nodes change.
   */
  settled: Set<string> | undefined
  readonly #hasConfirmed: HasConfirmed
  readonly #slack_ms: number
  readonly #checks: CheckExaminer

  /** `slack_ms` is how much too early a task may count as having lasted its monitor period. */
  constructor(hasConfirmed = allConfirmed.hasConfirmed, slack_ms = 0, checks = new CheckExaminer(hasConfirmed)) {
    this.#hasConfirmed = hasConfirmed
    this.#slack_ms = slack_ms
    this.#checks = checks
  }

  /** A copy that knows what this examiner has seen, and whose looks do not change this one. */
  copy(): Examiner {
    const copy = new Examiner(this.#hasConfirmed, this.#slack_ms, this.#checks.copy())
    for (const [id, judge] of this.#judges) copy.#judges.set(id, judge.copy())
    return copy
  }

  /**
   * The verdict on each service of a release. `release` is the record as the history shows it, if its outcome counts.
   */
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
      const flaw = importFailure(tx, record, service)
      subjects.push({ service: isAsReleased ? withoutEarlierRollback(service) : service, tasks, isAsReleased, flaw })
    }
    const judgeOf = (id: string): Judge<Task> => Judge.of(this.#judges, id, failsFast)
    return [
      ...(yield* verdictsOn(subjects, release, judgeOf, lookAt(tx, now, this.#slack_ms, this.#hasConfirmed))),
      ...ofChecks,
    ]
  }

  /**
   * Examines a release's services and checks. A check starts when the other services have their verdicts, good or bad,
   * and none is missing because it lacks a node.
   *
   * - It is skipped only if it could change nothing: the release is undone anyway, or it has failed and this check has
   *   no power to undo it.
   * - It does not wait for a job that the release did not start, or for a service that is held behind a failed one.
   * - For an unchanged service that lacked its node before the release, it waits as long as its own timeout. Then it
   *   runs and counts. It keeps waiting if it or a changed service depends on that one, directly or not.
   * - A manual change runs no check. It is not good if a watching check passed before it and has failed since: see
   *   manual-changes.ts.
   *
   * `now` is by any monotonic clock.
   */
  *examine(tx: Transaction, record: ReleaseRecord, now: Instant = 0): Work<Findings> {
    const services = yield* this.#examineServices(tx, record, now)
    const failures = [...services.failures]
    const undecided = [...services.undecided]
    const checkSteps = new Map<string, CheckStep>()
    let { until } = services

    const { Checks = [], UndoFor = [] } = record.Trial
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

  /** Examines the services that are not checks. standings.ts has the rules for each service. */
  *#examineServices(
    tx: Transaction,
    record: ReleaseRecord,
    now: Instant,
  ): Work<Omit<Findings, "checkSteps"> & OtherServices> {
    const look = lookAt(tx, now, this.#slack_ms, this.#hasConfirmed)
    const { present, departures } = yield* this.#seeAll(tx, record, look)
    const counted = present.filter((seen) => !isBystander(record, seen))
    if (counted.every(({ outcome, judge }) => outcome || judge.hasRelapsed))
      for (const { judge } of counted) judge.leaveAlone(look)

    const situation = situationOf(tx, record, look, present, counted)
    const { deadline } = situation
    const failures = [...departures]
    const waiting: Array<Waiting> = []
    let until = deadline !== undefined && deadline > now ? deadline : undefined
    for (const seen of counted) {
      const { service, judge } = seen
      const standing = standingOf(seen, situation)
      if (standing.type !== "decided") {
        waiting.push(standing)
        until = earliest(until, standing.until)
      } else if (standing.failure) failures.push(standing.failure)

      if (!this.settled?.has(service.ID)) until = earliest(until, judge.nextChange(service, look))
      // The judge is dropped, so that the service is monitored again from the start when its node is back.
      if (standing.type === "lacks a node") this.#judges.delete(service.ID)
    }

    const isAwaited = waiting.some(({ wait, delaysChecks }) => delaysChecks && !isHeldBehind(tx, wait.Name, failures))
    return { failures, undecided: waiting.map(({ wait }) => wait), until, isAwaited }
  }

  /**
   * Has each service's judge look at it. Exempt services are skipped, and those that were removed, stopped or rolled
   * back are returned as `departures`.
   */
  *#seeAll(
    tx: Transaction,
    record: ReleaseRecord,
    look: Look,
  ): Work<{ readonly present: ReadonlyArray<Seen>; readonly departures: ReadonlyArray<ServiceFailure> }> {
    const { Unproven, FailsFast } = record.Trial
    const unproven = new Set(Unproven)
    const present: Array<Seen> = []
    const departures: Array<ServiceFailure> = []
    for (const spec of record.Services) {
      if (isExempt(record, spec)) continue
      const [service] = tx.find("services", "name", spec.Name)
      const isUnproven = unproven.has(spec.Name)
      const departure = isUnproven ? departureFrom(spec, service) : undefined
      if (departure) departures.push(departure)
      if (departure || service === undefined) continue

      const { judge, outcome } = yield* this.#see(tx, service, look, FailsFast)
      const flaw = outcome?.verdict === "converged" ? importFailure(tx, record, service) : undefined
      present.push({ spec, service, isUnproven, judge, outcome: flaw ?? outcome })
    }
    return { present, departures }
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

/**
 * The verdict on a database that runs on a cut import, in a release that creates or changes it, or in any release of a
 * stack that has never had a good one. An automatic rollback is spared, since it has only undone another release.
 */
function importFailure(tx: Transaction, { Release, Stack }: ReleaseRecord, service: Service): Judgement | undefined {
  if (!knownCutImport(tx, service) || Release.Action === "found" || Release.Undoes !== undefined) return undefined
  const isChanged = [...Release.Created, ...Release.Updated].includes(service.Spec.Name)
  const isAtFault = isChanged || !tx.find("releases", "stack", Stack).some(hasWorked)
  return isAtFault ? { verdict: "failed", reason: "its first import is incomplete" } : undefined
}

function situationOf(
  tx: Transaction,
  record: ReleaseRecord,
  look: Look,
  present: ReadonlyArray<Seen>,
  counted: ReadonlyArray<Seen>,
): Situation {
  const { Deadline } = record.Trial
  const deadline = Deadline === undefined ? undefined : look.now + Deadline - tx.steadyTime
  return {
    record,
    look,
    deadline,
    finishBy: deadline ?? look.now + Date.parse(record.CreatedAt) + oneShot_ms_max - tx.wallTime,
    withoutNode: present.filter(({ service, judge }) => lacksNode(tx, service, judge.condition)),
    isOneAboutToFail: counted.some(({ outcome, judge }) => !outcome && judge.condition?.state === "down"),
  }
}

/**
 * The number of failed attempts after which a rollback's job has failed. No service waits for such a job once it has
 * failed, so one that is retried for ever would only use up the timeout.
 */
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

function isHeldBehind(tx: Transaction, name: string, failures: ReadonlyArray<ServiceFailure>): boolean {
  const waits = tx.find("services", "name", name)[0]?.Hold?.For ?? []
  const awaited = withAllDependencies(
    tx,
    waits.map(({ Service }) => Service),
  )
  return failures.some((failure) => isBroken(failure) && awaited.has(failure.Name))
}
