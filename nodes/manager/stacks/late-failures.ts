import { earliest, type Instant } from "../../../core/instant.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import type { ReleaseRecord, ServiceFailure } from "../../../core/model/stack.ts"
import type { Task } from "../../../core/model/task.ts"
import { hasWorked } from "../../../core/model/worked.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import { conditionOf, outlooks, type ServiceCondition } from "../../../scheduler/condition/condition.ts"
import { isNodeDown } from "../../../scheduler/condition/in-store.ts"
import { hasEndedByItself, lifeOf, minUptimeOf, regularLife_ms } from "../../../scheduler/condition/slot.ts"
import { isCurrentTask } from "../../../scheduler/current-task.ts"
import { isOwnFailure } from "../../../scheduler/tasks.ts"
import { describeReason } from "../history/condition-words.ts"
import { areConfirmed, type Look, minUptimeEnds } from "./judge.ts"
import { lacksNode } from "./lost-nodes.ts"
import { guardedServices } from "./outcomes.ts"
import { haveSameTasks, outcomeWith, releasesOf, setOutcome } from "./records.ts"
import { departureFrom } from "./standings.ts"

type Asking = Pick<Look, "now" | "hasConfirmed">

/**
 * Marks good releases whose services crash in a loop, and makes them good again when that ends. Returns when to look
 * again, by the wall clock.
 */
export function* reviewLateFailures(tx: Transaction, stack: string, look: Asking): Work<Instant | undefined> {
  const all = tx.find("services", "stack", stack).filter(({ JobStatus, Hold }) => !JobStatus && !Hold)
  const isSuspect = ({ ID, Deploy }: Service): boolean =>
    Deploy?.Action === "rollback" || tx.find("tasks", "service", ID).some(hasEndedByItself)
  const hasFailed = releasesOf(tx, stack).some(({ Release }) => Release.Outcome?.State === "failed later")
  if (!hasFailed && !all.some(isSuspect)) return undefined

  const services: Array<readonly [Service, ServiceCondition<Task>]> = []
  for (const service of all) services.push([service, yield* conditionOfSpec(tx, service)])
  const isNodeMissing = services.some(([service, condition]) => lacksNode(tx, service, condition))

  const isUnderReview = releasesOf(tx, stack).at(-1)?.Release.Outcome?.State === "failed later"
  let until: Instant | undefined
  for (const [service, condition] of services) {
    yield
    const crashes = isNodeMissing ? [] : lastingCrashes(condition)
    if (crashes.length > 0) blame(tx, stack, service, crashes, condition.state === "down")
    else if (outlooks[condition.state] === "well") clearLateFailure(tx, stack, service, condition, look)
    noteManualRollback(tx, stack, service)

    const lasting = isUnderReview ? condition.slots.map(({ task }) => Date.parse(task.CreatedAt) + regularLife_ms) : []
    for (const end of [...minUptimeEnds(condition), ...lasting]) if (end > tx.wallTime) until = earliest(until, end)
  }
  return until
}

/**
 * A service's condition with all tasks of its present spec. The earlier crashes of a spec still count after a rollback
 * to it.
 */
const conditionOfSpec = (tx: Transaction, service: Service): Work<ServiceCondition<Task>> =>
  conditionOf(service, tx.find("tasks", "service", service.ID), {
    now: tx.wallTime,
    nodeOf: (id) => tx.get("nodes", id),
    isDown: (id) => isNodeDown(tx.get("nodes", id)),
    isCurrent: (task) => isCurrentTask(tx, service, task),
  })

/** The tasks of a crash loop, or of a replica that has ended for good; the latest first. */
function lastingCrashes({ state, slots, reasons }: ServiceCondition<Task>): ReadonlyArray<Task> {
  const blamed = new Set(reasons.flatMap((reason) => ("tasks" in reason ? reason.tasks : [])))
  for (const slot of slots) {
    const [latest] = slot.failures
    if (!latest || !blamed.has(latest) || !slot.failures.slice(0, 2).every(isOwnFailure)) continue
    if (state !== "down" && minUptimeOf(slot) === 0) continue
    // A task that has lived much longer than those after it ran before the loop began, and so did all earlier ones.
    const before = slot.failures.findIndex((task) => lifeOf(task) > 2 * lifeOf(latest))
    return before < 0 ? slot.failures : slot.failures.slice(0, before)
  }
  return []
}

const specIn = ({ Services }: ReleaseRecord, { Spec }: Service): ServiceSpec | undefined =>
  Services.find(({ Name }) => Name === Spec.Name)

function hasSpecOf(record: ReleaseRecord, service: Service): boolean {
  const spec = specIn(record, service)
  return spec !== undefined && haveSameTasks(spec, service.Spec)
}

/**
 * Marks the releases that are at fault for a service's crashes: the one under which they began, if it had to prove the
 * service, and those that share that version of it.
 */
function blame(tx: Transaction, stack: string, service: Service, crashes: ReadonlyArray<Task>, isDown: boolean): void {
  const { Name } = service.Spec
  const began = Math.min(...crashes.map((task) => Date.parse(isDown ? task.UpdatedAt : task.CreatedAt)))
  const records = releasesOf(tx, stack)
  const current = records.findLastIndex(({ CreatedAt }) => Date.parse(CreatedAt) <= began)
  // A service that is rolled back or changed by hand runs its spec before a release records it.
  const origin = records.slice(Math.max(current, 0)).find((record) => hasSpecOf(record, service))
  if (!origin?.Trial.Unproven.includes(Name)) return
  // No earlier release is marked while a check may still undo the last one. That release may be the cause, and its
  // rollback needs a good one to return to.
  const guarded = guardedServices(tx, stack)
  if (records.at(-1)?.Trial.Checks?.some((check) => guarded.includes(check.Name))) return

  const Reason = describeReason({ type: isDown ? "given-up" : "crash-loop", tasks: crashes })
  for (const record of records) {
    // If the crashes began under a rollback, earlier releases with the same spec are at fault too, since it came from
    // them.
    const isAffected = record.Release.Number >= origin.Release.Number || origin.Release.Action === "rollback"
    if (isAffected && hasSpecOf(record, service)) addFailure(tx, record, { Name, Verdict: "failed", Reason })
  }
}

function noteManualRollback(tx: Transaction, stack: string, service: Service): void {
  if (service.Deploy?.Action !== "rollback" || service.Deploy.Failed) return
  const last = releasesOf(tx, stack).at(-1)
  const spec = last?.Release.Updated.includes(service.Spec.Name) ? specIn(last, service) : undefined
  const departure = spec && departureFrom(spec, service)
  if (last && departure?.Verdict === "rolled back" && !hasSpecOf(last, service)) addFailure(tx, last, departure)
}

function addFailure(tx: Transaction, record: ReleaseRecord, failure: ServiceFailure): void {
  const known = record.Release.Outcome?.Failures ?? []
  if (hasWorked(record) && !known.some(({ Name }) => Name === failure.Name))
    setOutcome(tx, record, outcomeWith("failed later", [...known, failure]))
}

/**
 * Takes back a late failure once the service has recovered. A fresh task shows nothing yet, since those that crashed
 * have run for a while too.
 */
function clearLateFailure(
  tx: Transaction,
  stack: string,
  service: Service,
  condition: ServiceCondition<Task>,
  look: Asking,
): void {
  const { slots } = condition
  const hasRecovered = (): boolean => {
    const ends = minUptimeEnds(condition)
    const lasting = slots.map(({ task }) => Date.parse(task.CreatedAt) + regularLife_ms)
    const end = ends.length > 0 ? Math.max(...ends) : Math.min(...lasting)
    return end <= tx.wallTime && areConfirmed(condition, look, () => look.now + (end - tx.wallTime))
  }
  for (const record of releasesOf(tx, stack)) {
    const { State, Failures = [] } = record.Release.Outcome ?? {}
    const failure = Failures.find(({ Name }) => Name === service.Spec.Name)
    if (State !== "failed later" || !failure || !hasSpecOf(record, service)) continue
    if (failure.Verdict === "failed" && !hasRecovered()) continue

    const others = Failures.filter((other) => other !== failure)
    setOutcome(tx, record, others.length > 0 ? outcomeWith("failed later", others) : { State: "good" })
  }
}
