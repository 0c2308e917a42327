// Decides the state of a stack's last release. README.md has the states.

import type { Work } from "../../../core/files/work.ts"
import { minutes } from "../../../core/instant.ts"
import { isCheck } from "../../../core/model/check.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { ReleaseRecord, ServiceFailure, Trial } from "../../../core/model/stack.ts"
import { hasWorked, isGood } from "../../../core/model/worked.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { outlooks } from "../../../scheduler/condition/condition.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import { isRunByRollback } from "../../../scheduler/dependencies/run-once.ts"
import type { ReleaseOptions } from "../../protocol/release.ts"
import { Examiner, type Findings } from "./examiner.ts"
import {
  differingServices,
  haveSameTasks,
  outcomeWith,
  recordRelease,
  releasesOf,
  setOutcome,
  specsOf,
  trialOf,
  unscaled,
} from "./records.ts"

const isBroken = ({ Verdict }: ServiceFailure): boolean => Verdict !== "superseded"

export const mustBeUndone = (record: ReleaseRecord, { failures }: Pick<Findings, "failures">): boolean =>
  failures.some((failure) => isBroken(failure) && trialOf(record).UndoFor?.includes(failure.Name))

/** Stores what follows from the findings for a release that has not been seen working. */
export function advance(tx: Transaction, record: ReleaseRecord, { failures, undecided }: Findings): ReleaseRecord {
  const { Outcome } = record.Release
  if (failures.length + undecided.length === 0) return setOutcome(tx, record, { State: "good" })
  if (Outcome && Outcome.State !== "deploying") return record

  const { UndoFor = [], ...unguarded } = trialOf(record)
  const broken = failures.filter(isBroken)
  if (mustBeUndone(record, { failures }))
    return setOutcome(tx, record, { ...outcomeWith("failed", broken), Undo: { State: "pending" } })

  // The services behind a rollback's job go on if it fails, so the rollback is not over yet.
  if (undecided.length > 0 && broken.length > 0 && broken.every(({ Name }) => isRunByRollback(tx, Name))) return record

  // One that waits for a broken service will never get its turn.
  const mayStillFail = undecided.filter(({ Name }) => UndoFor.includes(Name))
  const isHeld = ({ Name }: { readonly Name: string }): boolean => Boolean(tx.find("services", "name", Name)[0]?.Hold)
  if (broken.length > 0 && mayStillFail.every(isHeld)) return setOutcome(tx, record, outcomeWith("failed", broken))
  if (undecided.length === 0 && Outcome) return setOutcome(tx, record, outcomeWith("superseded", failures))

  // All that it has changed works, so a crash from now on is a late one.
  const isPastUndoing = UndoFor.length > 0 && mayStillFail.length === 0
  return isPastUndoing ? tx.update("releases", { ...record, Trial: unguarded }) : record
}

/** Whoever watches the containers sees their monitor period end this much earlier than the leader does. */
const reportDelay_ms = 500

/** Gives the last release its final outcome. Call it before the next one changes a service. */
export function* closeLastRelease(tx: Transaction, stack: string): Work<void> {
  const record = releasesOf(tx, stack).at(-1)
  if (record === undefined) return
  const { Outcome } = record.Release
  if (Outcome?.Undo?.State === "pending")
    setOutcome(tx, record, { ...Outcome, Undo: { State: "refused", Reason: "another release has replaced it" } })
  if (Outcome && Outcome.State !== "deploying") return

  const { failures, undecided } = yield* new Examiner(reportDelay_ms).examine(tx, record)
  const unwell = undecided.flatMap(({ Name, Reason, isUnwell }) =>
    isUnwell ? ({ Name, Verdict: "failed", Reason } as const) : [],
  )
  const broken = [...failures.filter(isBroken), ...unwell]
  const unfinished = [...failures, ...undecided.map(({ Name }) => unfinishedService(Name))]

  if (broken.length > 0) setOutcome(tx, record, outcomeWith("failed", broken))
  else if (unfinished.length === 0) setOutcome(tx, record, { State: "good" })
  else if (Outcome) setOutcome(tx, record, outcomeWith("superseded", unfinished))
}

const unfinishedService = (Name: string): ServiceFailure => ({
  Name,
  Verdict: "superseded",
  Reason: "the next release came before it was seen working",
})

/** A release is no better than the one before it in the services that both have alike. */
function unprovenAfter(last: ReleaseRecord | undefined, changed: ReadonlyArray<string>): ReadonlyArray<string> {
  const inherited = last === undefined || isGood(last) ? [] : trialOf(last).Unproven
  const failed = last?.Release.Outcome?.Failures?.map(({ Name }) => Name) ?? []
  return [...new Set([...changed, ...inherited, ...failed])]
}

/** The services for whose failure the last release is yet to be undone. */
export function guardedServices(reader: Reader, stack: string): ReadonlyArray<string> {
  const last = releasesOf(reader, stack).at(-1)
  const { State, Undo } = last?.Release.Outcome ?? {}
  return State === "deploying" || Undo?.State === "pending" ? (last?.Trial?.UndoFor ?? []) : []
}

/** That of the commands, for clients that name none. */
const defaultTimeout_ms = minutes(10)

export function limitsOf(tx: Transaction, options: ReleaseOptions): Pick<Trial, "Deadline" | "FailsFast"> {
  const { timeout = defaultTimeout_ms, undo } = options
  return { ...(timeout > 0 && { Deadline: tx.steadyTime + timeout }), ...(undo && { FailsFast: true }) }
}

/** What the next release has to show, once its steps are taken. */
export function* nextTrial(tx: Transaction, stack: string, changed: ReadonlyArray<string>): Work<Trial> {
  const unproven = new Set(unprovenAfter(releasesOf(tx, stack).at(-1), changed))
  const Unproven: Array<string> = []
  const Ignored: Array<string> = []
  for (const service of tx.find("services", "stack", stack)) {
    const { Name } = service.Spec
    if (isCheck(service.Spec)) continue
    if (unproven.has(Name)) Unproven.push(Name)
    else if (outlooks[(yield* conditionIn(tx, service, tx.wallTime)).state] !== "well") Ignored.push(Name)
  }
  return { Unproven, ...(Ignored.length > 0 && { Ignored }) }
}

/** A deploy that changes nothing gives a failed release another try. */
export function reopenLastRelease(tx: Transaction, stack: string, options: ReleaseOptions): void {
  const record = releasesOf(tx, stack).at(-1)
  const outcome = record?.Release.Outcome
  if (!record || !outcome || hasWorked(record) || outcome.State === "deploying") return

  const { Deadline: _deadline, FailsFast: _fast, UndoFor: _guarded, ...trial } = trialOf(record)
  const Checks = trial.Checks?.map(({ Name }) => ({ Name }))
  const Trial = { ...trial, ...(Checks && { Checks }), ...limitsOf(tx, options), UndoFor: guardedServices(tx, stack) }
  setOutcome(tx, { ...record, Trial }, { State: "deploying" })
}

/**
 * Records what other clients have made of a stack, so that a rollback returns to what really ran. A service that was
 * rolled back only shows that the last release has failed.
 */
export function* recordOutsideChanges(tx: Transaction, stack: string, next: "deploy" | "rollback"): Work<void> {
  const recorded: ReadonlyArray<ServiceSpec> = releasesOf(tx, stack).at(-1)?.Services ?? []
  const present = specsOf(tx, stack)
  const rewritten = yield* differingServices(recorded.map(unscaled), present.map(unscaled))
  // Whoever has scaled a bad release and then rolls back wants to undo that release, not the scaling.
  const differing = next === "deploy" ? yield* differingServices(recorded, present) : rewritten
  const isRolledBack = (name: string): boolean => tx.find("services", "name", name)[0]?.Deploy?.Action === "rollback"
  if (recorded.length === 0 ? differing.length === 0 : differing.every(isRolledBack)) return

  yield* closeLastRelease(tx, stack)
  // What is left of a failed release may run, but it is a mix of two versions.
  const remains = releasesOf(tx, stack)
    .at(-1)
    ?.Release.Outcome?.Failures?.filter(({ Name, Verdict }) => Verdict === "rolled back" && isStillRolledBack(tx, Name))
  const crashes = uncuredCrashes(releasesOf(tx, stack).at(-1), present)
  // A change by hand runs no checks, so it does not make up for those that the last release has not passed.
  const last = releasesOf(tx, stack).at(-1)
  const Checks = last && !hasWorked(last) ? last.Trial?.Checks : undefined
  const Trial = { ...(yield* nextTrial(tx, stack, rewritten)), ...(Checks && { Checks }) }
  const found = recordRelease(tx, stack, { Action: "found", Created: [], Updated: [], Removed: [] }, { Trial })
  if (remains?.length) setOutcome(tx, found, outcomeWith("failed", remains))
  else if (crashes.length > 0) setOutcome(tx, found, outcomeWith("failed", crashes))
}

/** A restart or a scaling gives a crashing service fresh tasks, which look well until their first crash. */
function uncuredCrashes(
  last: ReleaseRecord | undefined,
  present: ReadonlyArray<ServiceSpec>,
): ReadonlyArray<ServiceFailure> {
  if (last?.Release.Outcome?.State !== "failed later") return []
  return (last.Release.Outcome.Failures ?? []).filter(({ Name }) => {
    const [was, is] = [last.Services, present].map((specs) => specs.find((spec) => spec.Name === Name))
    return was && is && haveSameTasks(was, is)
  })
}

function isStillRolledBack(tx: Transaction, name: string): boolean {
  const action = tx.find("services", "name", name)[0]?.Deploy?.Action
  return action === "rollback" || action === "scale"
}
