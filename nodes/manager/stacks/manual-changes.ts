import type { ServiceSpec } from "../../../core/model/service.ts"
import type { ReleaseRecord, ServiceFailure } from "../../../core/model/stack.ts"
import { hasWorked } from "../../../core/model/worked.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import { checkStateOf } from "../../../scheduler/condition/check.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import { revisionsOf } from "../../../scheduler/orchestrator/revisions.ts"
import type { Judging } from "../controlapi/context.ts"
import { checksOf } from "./check-runs.ts"
import { closeLastRelease, nextTrial } from "./outcomes.ts"
import {
  differingServices,
  haveSameTasks,
  outcomeWith,
  recordRelease,
  releasesOf,
  setOutcome,
  specsOf,
  unscaled,
} from "./records.ts"

/**
 * Records the changes that other commands have made to a stack as a release of their own, so that a rollback returns to
 * what really ran. If services were merely rolled back, nothing is recorded: that only shows that the last release has
 * failed.
 */
export function* recordOutsideChanges(
  tx: Transaction,
  stack: string,
  next: "deploy" | "rollback",
  judging?: Judging,
): Work<void> {
  const recorded: ReadonlyArray<ServiceSpec> = releasesOf(tx, stack).at(-1)?.Services ?? []
  const present = specsOf(tx, stack)
  const rewritten = yield* differingServices(recorded.map(unscaled), present.map(unscaled))
  // Whoever has scaled a bad release and then rolls back wants to undo that release, not the scaling.
  const differing = next === "deploy" ? yield* differingServices(recorded, present) : rewritten
  const isRolledBack = (name: string): boolean => tx.find("services", "name", name)[0]?.Deploy?.Action === "rollback"
  if (recorded.length === 0 ? differing.length === 0 : differing.every(isRolledBack)) return

  yield* closeLastRelease(tx, stack, judging)
  // The found release inherits the failures of services that are still rolled back, because it mixes two versions.
  const remains = releasesOf(tx, stack)
    .at(-1)
    ?.Release.Outcome?.Failures?.filter(({ Name, Verdict }) => Verdict === "rolled back" && isStillRolledBack(tx, Name))
  // A change by hand runs no checks, so it does not make up for those that the last release has not passed.
  const last = releasesOf(tx, stack).at(-1)
  const Checks = last && !hasWorked(last) ? last.Trial.Checks : undefined
  const failures = last ? [...uncuredCrashes(last, present), ...(yield* brokenChecks(tx, last, differing))] : []
  const Trial = { ...(yield* nextTrial(tx, stack, rewritten)), ...(Checks && { Checks }) }
  const found = recordRelease(tx, stack, { Action: "found", Created: [], Updated: [], Removed: [] }, { Trial })
  if (remains?.length) setOutcome(tx, found, outcomeWith("failed", remains))
  else if (failures.length > 0) setOutcome(tx, found, outcomeWith("failed", failures))
}

/**
 * The late failures of services whose tasks have not changed. A restart or a scaling gives a crashing service fresh
 * tasks, which look healthy until their first crash.
 */
function uncuredCrashes(last: ReleaseRecord, present: ReadonlyArray<ServiceSpec>): ReadonlyArray<ServiceFailure> {
  if (last.Release.Outcome?.State !== "failed later") return []
  return (last.Release.Outcome.Failures ?? []).filter(({ Name }) => {
    const [was, is] = [last.Services, present].map((specs) => specs.find((spec) => spec.Name === Name))
    return was && is && haveSameTasks(was, is)
  })
}

function isStillRolledBack(tx: Transaction, name: string): boolean {
  const action = tx.find("services", "name", name)[0]?.Deploy?.Action
  return action === "rollback" || action === "scale"
}

/** The watching checks that passed before these services were changed, and fail now. */
function* brokenChecks(
  tx: Transaction,
  last: ReleaseRecord,
  changed: ReadonlyArray<string>,
): Work<ReadonlyArray<ServiceFailure>> {
  const failures: Array<ServiceFailure> = []
  for (const service of checksOf(tx, last.Stack)) {
    const { Name } = service.Spec
    const check = checkStateOf(service, yield* conditionIn(tx, service, tx.wallTime))
    if (check.state !== "failing") continue

    // The release's record also counts as proof of a pass, because the task that passed may have been replaced since.
    const hasPassed =
      check.result.Number > 1 || (hasWorked(last) && last.Trial.Checks?.some((run) => run.Name === Name))
    const failedAt = Date.parse(check.task.UpdatedAt)
    if (hasPassed && changed.some((name) => firstChangeOf(tx, name, last) <= failedAt))
      failures.push({ Name, Verdict: "failed", Reason: "the check has failed since a manual change", IsCheck: true })
  }
  return failures
}

/**
 * When a service was first changed after a release. If that is not kept, as for a removal, it is the release's time.
 */
function firstChangeOf(tx: Transaction, name: string, { CreatedAt }: ReleaseRecord): number {
  const releasedAt = Date.parse(CreatedAt)
  const times = tx
    .find("services", "name", name)
    .flatMap((service) => [...revisionsOf(tx, service.ID), service])
    .map(({ Deploy }) => Date.parse(Deploy?.At ?? ""))
    .filter((at) => at > releasedAt)
  return times.length > 0 ? Math.min(...times) : releasedAt
}
