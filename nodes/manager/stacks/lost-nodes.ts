import { isCheck } from "../../../core/model/check.ts"
import { isStopped } from "../../../core/model/lifecycle.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import type { ServiceCondition } from "../../../scheduler/condition/condition.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import { withAllDependencies } from "../../../scheduler/dependencies/needed.ts"
import { waitsForFolder } from "../../../scheduler/folders/advice.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import { isOwnFailure } from "../../../scheduler/tasks.ts"
import { isBeingCopied } from "../../../scheduler/volumes/binding.ts"

/** Whether a service waits for a node that is down. Other services may crash without it, and no release is to blame. */
export function lacksNode(reader: Reader, { Spec }: Service, condition: ServiceCondition<Task> | undefined): boolean {
  const types = condition?.reasons.map(({ type }) => type) ?? []
  if (types.includes("lost")) return true
  if (!types.includes("unplaced") && !types.includes("no-eligible-node")) return false

  const { MemoryBytes = 0, NanoCPUs = 0 } = Spec.TaskTemplate.Resources?.Reservations ?? {}
  const wouldFit = (node: Node): boolean =>
    node.Spec.Availability === "active" &&
    nodeMatches(constraintsOf(Spec.TaskTemplate), node) &&
    MemoryBytes <= (node.Description.Resources.MemoryBytes ?? 0) &&
    NanoCPUs <= (node.Description.Resources.NanoCPUs ?? 0)
  return [...reader.all("nodes")].some((node) => node.Status.State !== "ready" && wouldFit(node))
}

interface MissingService {
  readonly name: string
  /** Whether it waits for a node that is down or drained. Otherwise it is only starting or moving. */
  readonly isStranded: boolean
}

/**
 * The services of a stack that have no running task, but should get one again. A service that is broken by itself may
 * never do so, and is left out.
 */
export function* missingServices(tx: Transaction, stack: string): Work<ReadonlyArray<MissingService>> {
  const missing: Array<MissingService> = []
  for (const service of tx.find("services", "stack", stack)) {
    if (service.JobStatus || isCheck(service.Spec) || isStopped(service.Spec)) continue
    const condition = yield* conditionIn(tx, service, tx.wallTime)
    if (condition.running + condition.completed > 0 || condition.desired === 0) continue

    const slots = service.Hold ? [] : condition.slots
    const isStranded =
      lacksNode(tx, service, condition) ||
      slots.some(({ next }) => next && waitsForFolder(next)) ||
      slots.some(({ next }) => next?.WaitsFor === "volume" && !isBeingCopied(tx, next))
    const isReturning = slots.some(
      ({ state, task, next }) =>
        state === "starting" || next?.WaitsFor === "volume" || (state === "failing" && !isOwnFailure(task)),
    )
    if (isStranded || isReturning) missing.push({ name: service.Spec.Name, isStranded })
  }
  return missing
}

/**
 * The services for `Trial.Stranded`: those that wait for a lost or drained node, that the release has not changed, and
 * that no unproven service needs. Unlike `changed`, `unproven` includes what earlier unfinished releases have changed.
 */
export function* strandedServices(
  tx: Transaction,
  stack: string,
  changed: ReadonlyArray<string>,
  unproven: ReadonlyArray<string>,
): Work<ReadonlyArray<string>> {
  const stranded = (yield* missingServices(tx, stack))
    .filter(({ name, isStranded }) => isStranded && !changed.includes(name))
    .map(({ name }) => name)
  const needed = withAllDependencies(
    tx,
    unproven.filter((name) => !stranded.includes(name)),
  )
  return stranded.filter((name) => !needed.has(name))
}
