/*
 * Where each service of a release stands at one look of the examiner. The first row that applies decides.
 *
 * | standing     | the service                                              | the release       | function         |
 * |--------------|----------------------------------------------------------|-------------------|------------------|
 * | exempt       | is a check, is stopped, or runs only when triggered      | leaves it out     | `isExempt`       |
 * | departed     | is unproven, and was removed, stopped or rolled back     | cannot be good    | `departureFrom`  |
 * | bystander    | is proven, and has not begun to crash since the release  | leaves it out     | `isBystander`    |
 * | lacks a node | is degraded, perhaps only because a node is lost         | waits             | `waitForNode`    |
 * | held         | waits for its dependencies while another service is down | waits             | `waitForVerdict` |
 * | on trial     | has no verdict yet. The timeout ends a degraded one      | waits             | `waitForVerdict` |
 * | unfinished   | runs well, but is a script that finished last time       | waits for a while | `waitForExit`    |
 * | decided      | has its verdict                                          | takes the verdict | `takeVerdict`    |
 *
 * The services of the last five rows *count*. The record's `Trial` says how the services were when the release began.
 */

import type { Instant } from "../../../core/instant.ts"
import { isCheck } from "../../../core/model/check.ts"
import { replicasOf } from "../../../core/model/defaults.ts"
import { isStopped } from "../../../core/model/lifecycle.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import { rulesOf } from "../../../core/model/service-kind.ts"
import type { ReleaseRecord, ServiceFailure } from "../../../core/model/stack.ts"
import type { Task } from "../../../core/model/task.ts"
import { outlooks } from "../../../scheduler/condition/condition.ts"
import { isOwnFailure } from "../../../scheduler/tasks.ts"
import type { ReleaseWait } from "../../protocol/release.ts"
import { describeIncident } from "../history/words.ts"
import type { Judge, Judgement, Look } from "./judge.ts"
import { mayBeOneShot } from "./one-shots.ts"
import { haveSameTasks, isSameButForScale } from "./records.ts"

/** A service that does not work yet. */
export interface Undecided extends ReleaseWait {
  /** Whether something has gone wrong with the service, for which no lost node is to blame. */
  readonly isUnwell: boolean
}

/** A service as its judge has just seen it. */
export interface Seen {
  /** The service's spec in the release. */
  readonly spec: ServiceSpec
  readonly service: Service
  /** Whether the release has to show that the service works. */
  readonly isUnproven: boolean
  readonly judge: Judge<Task>
  readonly outcome: Judgement | undefined
}

/** The release as a whole. Times are by the clock of the look. */
export interface Situation {
  readonly record: ReleaseRecord
  readonly look: Look
  readonly deadline: Instant | undefined
  /** A script that still runs at this time counts as a server. */
  readonly finishBy: Instant
  /** The services that wait for a lost node now, bystanders included. */
  readonly withoutNode: ReadonlyArray<Seen>
  /** Whether a service that counts is down, and has no verdict yet. */
  readonly isOneAboutToFail: boolean
}

export interface Waiting {
  readonly type: "lacks a node" | "held" | "on trial" | "unfinished"
  readonly wait: Undecided
  readonly delaysChecks: boolean
  /** When time alone ends the wait. Set only where the service's judge does not know that time. */
  readonly until?: Instant | undefined
}

interface Decided {
  readonly type: "decided"
  readonly failure?: ServiceFailure
}

export function isExempt(record: ReleaseRecord, spec: ServiceSpec): boolean {
  if (isCheck(spec) || rulesOf(spec).awaited === "nothing") return true
  // A deploy of some services leaves the others stopped.
  return isStopped(spec) && record.Release.Action !== "found"
}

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

/**
 * Whether a service does not count for the release. A release may break a server that it has not changed, unless that
 * server was unhealthy already.
 */
export function isBystander(record: ReleaseRecord, { spec, service, judge, isUnproven }: Seen): boolean {
  if (isUnproven) return false
  const wasUnwell = record.Trial.Ignored?.includes(spec.Name) ?? false
  return service.JobStatus !== undefined || wasUnwell || !hasCrashedSince(judge, record)
}

/** The standing of a service that counts. */
export function standingOf(seen: Seen, situation: Situation): Waiting | Decided {
  if (mayLackNode(seen, situation)) return waitForNode(seen, situation)
  if (isHeld(seen, situation)) return waitForVerdict("held", seen, situation)

  const outcome = seen.outcome ?? seen.judge.timeOut(situation.look, situation.deadline)
  if (outcome === undefined) return waitForVerdict("on trial", seen, situation)
  if (outcome.verdict === "converged" && isUnfinished(seen, situation)) return waitForExit(seen, situation)
  return takeVerdict(seen, outcome, situation)
}

/** Whether a service may be degraded only because a node is lost: its own, or that of a service which it may need. */
function mayLackNode(seen: Seen, { record, withoutNode }: Situation): boolean {
  if (seen.judge.condition?.state !== "degraded") return false
  return withoutNode.includes(seen) || (withoutNode.length > 0 && hasCrashedSince(seen.judge, record))
}

/**
 * The standing of a service that may lack a node. It gets no verdict, not even at the timeout. The checks wait for it
 * only if the loss is new since the release began.
 */
function waitForNode(seen: Seen, { record, withoutNode }: Situation): Waiting {
  const isKnownLoss = withoutNode.every((other) => wasStranded(record, other))
  const wait = { ...describeWait(seen), isUnwell: false }
  return { type: "lacks a node", wait, delaysChecks: !isKnownLoss && delaysChecks(record, seen) }
}

/**
 * Whether a service's verdict is put off, because it waits for its dependencies while another service is down. It would
 * otherwise be paused first, and be blamed in place of that service.
 */
const isHeld = ({ service }: Seen, { isOneAboutToFail }: Situation): boolean =>
  isOneAboutToFail && service.Hold !== undefined

function waitForVerdict(type: "held" | "on trial", seen: Seen, { record }: Situation): Waiting {
  return { type, wait: describeWait(seen), delaysChecks: delaysChecks(record, seen) }
}

function isUnfinished({ spec, service, judge }: Seen, { record, finishBy, look }: Situation): boolean {
  const isScript = wasOneShot(record, spec.Name) && mayBeOneShot(service)
  return isScript && Boolean(judge.condition?.running) && !judge.hasRunUntil(finishBy, look)
}

function waitForExit(seen: Seen, { record, finishBy, look }: Situation): Waiting {
  const Reason =
    "waiting for it to finish, as it did last time. It counts as a server at the timeout, or if it always restarts"
  return {
    type: "unfinished",
    wait: { Name: seen.spec.Name, Reason, Kind: "one-shot", isUnwell: false },
    delaysChecks: delaysChecks(record, seen),
    until: look.now < finishBy ? finishBy : undefined,
  }
}

/**
 * Turns a service's verdict into its standing. A service that works proves nothing if it no longer has the release's
 * spec, and some kinds of services may fail.
 */
function takeVerdict(
  { spec, service, isUnproven }: Seen,
  { verdict, reason }: Judgement,
  { record }: Situation,
): Decided {
  const { Name } = spec
  if (verdict === "converged" || verdict === "completed") {
    const isChanged = isUnproven && !haveSameTasks(spec, service.Spec)
    return { type: "decided", ...(isChanged && { failure: changedByHand(Name) }) }
  }
  if (verdict === "failed" && rulesOf(spec, record.Services).onFailure !== "fail") return { type: "decided" }
  return { type: "decided", failure: { Name, Verdict: verdict, Reason: reason ?? verdict } }
}

function describeWait({ spec, service, judge }: Seen): Undecided {
  const state = judge.condition?.state ?? "starting"
  return {
    Name: spec.Name,
    Reason: judge.reason ?? `it is ${state === "running" ? "being monitored" : state}`,
    Kind: waitsForMigration(service) ? "migration" : "other",
    isUnwell: ["unwell", "stuck"].includes(outlooks[state]),
  }
}

const waitsForMigration = ({ Hold }: Service): boolean =>
  Hold?.For.some(({ Condition }) => Condition === "earlier_run_stopped") ?? false

/**
 * Whether the checks have to wait for a service. They do not wait for one that already lacked its node, or was already
 * running as a job or script, when the release began.
 */
const delaysChecks = (record: ReleaseRecord, seen: Seen): boolean =>
  !wasStranded(record, seen) && !isEarlierRun(record, seen.service)

const wasStranded = (record: ReleaseRecord, { spec }: Seen): boolean =>
  record.Trial.Stranded?.includes(spec.Name) ?? false

const wasOneShot = (record: ReleaseRecord, name: string): boolean => record.Trial.OneShots?.includes(name) ?? false

/** Whether a service is a job or a script that was already at work when the release came. */
function isEarlierRun(record: ReleaseRecord, { Spec: { Name }, JobStatus }: Service): boolean {
  if (JobStatus) return Date.parse(JobStatus.LastExecution ?? "") < Date.parse(record.CreatedAt)
  const { Created, Updated } = record.Release
  return wasOneShot(record, Name) && ![...Created, ...Updated].includes(Name)
}

function hasCrashedSince({ condition }: Judge<Task>, { CreatedAt }: ReleaseRecord): boolean {
  const isRecent = (task: Task): boolean => isOwnFailure(task) && Date.parse(task.UpdatedAt) > Date.parse(CreatedAt)
  return condition?.slots.some(({ failures }) => failures.some(isRecent)) ?? false
}

const changedByHand = (Name: string): ServiceFailure => ({
  Name,
  Verdict: "superseded",
  Reason: "another command has changed it",
})
