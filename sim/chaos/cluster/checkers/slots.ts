import { type Instant, seconds } from "../../../../core/instant.ts"
import { modeOf } from "../../../../core/model/defaults.ts"
import { isForVolume } from "../../../../core/model/history.ts"
import { isRunOnce } from "../../../../core/model/labels/values/dependencies.ts"
import type { Service } from "../../../../core/model/service.ts"
import { isLeaving, isTerminal, stateRank, type Task, type TaskState } from "../../../../core/model/task.ts"
import { policyOf } from "../../../../core/store/policy.ts"
import { specRecordOf } from "../../../../core/store/reader.ts"
import type { ClusterStore } from "../../../../core/store/store.ts"
import { slotKey } from "../../../../core/store/tables.ts"
import { isOfIteration } from "../../../../scheduler/tasks.ts"
import { Memo } from "../../../world/memo.ts"
import type { Checker, CommittedEntry, ObservedEngines } from "../observation.ts"
import { describeSlot, isKept, isWanted } from "./tasks.ts"

/**
 * Checks that a task's observed state only moves forward, by steps that some writer may take. Managers bring it to
 * `assigned`, its node's agent takes it from there to its end, and only a manager ends a task on which no agent reports
 * any more. A task that has ended never changes its state.
 */
export class ForwardOnly implements Checker {
  readonly name = "forward only"
  isTested = false

  committed({ changes }: CommittedEntry): string | undefined {
    for (const change of changes) {
      if (change.table !== "tasks" || !change.before || !change.after) continue
      this.isTested ||= change.before.Status.State !== change.after.Status.State
      const wrong = judge(change.before, change.after)
      if (wrong)
        return `task ${change.id} went from ${change.before.Status.State} to ${change.after.Status.State}: ${wrong}`
    }
    return undefined
  }
}

function judge(before: Task, after: Task): string | undefined {
  const [from, to] = [before.Status.State, after.Status.State]
  if (from === to) return undefined
  if (stateRank(to) < stateRank(from)) return "back"
  if (isTerminal(from)) return "it had ended"
  const placed = stateRank(from) >= stateRank("assigned")
  if (!placed && stateRank(to) > stateRank("assigned") && !withoutNode.has(to)) return "no manager may do that"
  return undefined
}

/** The states in which a task that was never on a node may end. */
const withoutNode: ReadonlySet<TaskState> = new Set(["shutdown", "rejected", "orphaned"])

/** Checks that a slot has at most one live task, or two while a start-first update replaces it. */
export class OnePerSlot implements Checker {
  readonly name = "one per slot"
  isTested = false
  /** The services that have ever had a start-first spec. An overlap that one update began may last into the next. */
  readonly #overlapping = new Set<string>()

  committed({ changes, after }: CommittedEntry): string | undefined {
    for (const change of changes)
      if (change.table === "services" && change.after && startsFirst(change.after)) this.#overlapping.add(change.id)
    const slots = new Set(
      changes.flatMap((change) => (change.table === "tasks" && change.after ? slotKey(change.after) : [])),
    )
    for (const slot of slots) {
      const standing = after.find("tasks", "slot", slot).filter(standsForIt)
      this.isTested ||= after.find("tasks", "slot", slot).length > 1
      const service = after.get("services", standing[0]?.ServiceID ?? "")
      // A migration's earlier run is left to finish, while the task of the next one waits.
      const mayFinish = service && (isRunOnce(service.Spec) || service.After)
      const tasks = mayFinish ? standing.filter((task) => isOfIteration(task, service)) : standing
      if (!service || tasks.length <= (this.#overlapping.has(service.ID) ? 2 : 1)) continue
      const found = tasks.map(({ ID, Status, DesiredState }) => `${ID} (${Status.State}, desired ${DesiredState})`)
      return `slot ${slot} of ${service.Spec.Name} has ${tasks.length} tasks: ${found.join(", ")}`
    }
    return undefined
  }
}

/** Whether the task occupies its slot: it is meant to run or to complete, and has not ended. */
const standsForIt = (task: Task): boolean =>
  !isTerminal(task.Status.State) && (isWanted(task) || task.DesiredState === "complete")

const startsFirst = ({ Spec, PreviousSpec }: Service): boolean =>
  [Spec, PreviousSpec].some(
    (spec) => spec?.UpdateConfig?.Order === "start-first" || spec?.RollbackConfig?.Order === "start-first",
  )

/**
 * How long two containers may overlap. A stop takes its grace period on a slow engine, and an agent that was cut off
 * has to reconnect first.
 */
const timeout_ms = seconds(120)

/**
 * Checks that two containers of one slot run for long only while the managers consider the node of one lost. Once both
 * nodes are ready, the overlap must end within two minutes.
 */
export class ContainersPerSlot implements Checker {
  readonly name = "containers per slot"
  isTested = false
  readonly #since = new Map<string, Instant>()
  readonly #shared = new Memo<ReadonlyMap<string, ReadonlyArray<Task>>>()

  engines({ quorumTime: at, running, store }: ObservedEngines): string | undefined {
    const slots = this.#shared.get([running, store, store.index], () => sharedSlots(running, store))
    const believed = (task: Task) => store.get("nodes", task.NodeID ?? "")?.Status.State === "ready"
    for (const key of this.#since.keys()) if ((slots.get(key)?.length ?? 0) < 2) this.#since.delete(key)
    for (const [key, tasks] of slots) {
      this.isTested ||= tasks.length > 1
      // Two tasks that are both wanted belong to a start-first update.
      if (tasks.length < 2 || tasks.every(isWanted)) {
        this.#since.delete(key)
        continue
      }
      if (!tasks.every(believed)) {
        this.#since.delete(key)
        continue
      }
      const since = this.#since.get(key) ?? at
      this.#since.set(key, since)
      if (at - since > timeout_ms)
        return `slot ${key} has run ${tasks.length} containers for ${at - since} ms, of tasks ${tasks.map(({ ID }) => ID).join(", ")}`
    }
    return undefined
  }
}

/** The slots that have several running containers, with their tasks. */
function sharedSlots(running: ObservedEngines["running"], store: ClusterStore): Map<string, ReadonlyArray<Task>> {
  const slots = new Map<string, Array<Task>>()
  for (const { taskId } of running) {
    const task = store.get("tasks", taskId)
    if (!task) continue
    const key = slotKey(task)
    slots.set(key, [...(slots.get(key) ?? []), task])
  }
  return new Map([...slots].filter(([, tasks]) => tasks.length > 1))
}

/**
 * Checks that a task that matches its service, on a node that may keep it, is not told to stop: not by an update, a
 * rollback or a change of leader.
 */
export class LeftAlone implements Checker {
  readonly name = "left alone"
  isTested = false

  committed({ changes, after }: CommittedEntry): string | undefined {
    const made = new Set(changes.flatMap((change) => (change.table === "tasks" && !change.before ? change.id : [])))
    for (const change of changes) {
      if (change.table !== "tasks" || !change.before || !change.after) continue
      if (!isWanted(change.before) || change.after.DesiredState !== "shutdown") continue
      const service = after.get("services", change.after.ServiceID)
      this.isTested = true
      if (!service || !wasRight(after, service, change.after, made)) continue
      // Docker rolls back only after the batch has stopped its old tasks. Here, both are in one entry.
      if (!policyOf(after).reactsToFailuresAtOnce && beginsRollback(changes, service)) continue
      const { State } = change.after.Status
      return `task ${change.id} of ${service.Spec.Name} was told to stop while it was ${State} and all that its service (spec ${service.SpecVersion.Index}, ${service.UpdateStatus?.State}) asks for${describeSlot(after, change.after)}`
    }
    return undefined
  }
}

const beginsRollback = (changes: CommittedEntry["changes"], { ID, UpdateStatus }: Service): boolean =>
  UpdateStatus?.State === "rollback_started" &&
  changes.some(
    ({ table, id, before }) => table === "services" && id === ID && before?.UpdateStatus?.State === "updating",
  )

function wasRight(store: ClusterStore, service: Service, task: Task, made: ReadonlySet<string>): boolean {
  const mode = modeOf(service.Spec)
  if (mode !== "replicated" && mode !== "global") return false
  // A task that somebody has asked to move may be stopped.
  if (isLeaving(task) || isForVolume(task.StopCause)) return false
  if (isTerminal(task.Status.State) || task.NodeID === undefined) return false
  if (!isKept(store, task)) return false
  // A task is moved, or stopped if it is global, when its node no longer meets the constraints.
  if ((service.Spec.TaskTemplate.Placement?.Constraints?.length ?? 0) > 0) return false
  // If a slot had several wanted tasks, all but one may be stopped.
  const others = store
    .find("tasks", "slot", slotKey(task))
    .filter((other) => other.ID !== task.ID && !made.has(other.ID))
  if (others.some(isWanted)) return false
  return sameSpec(store, service, task)
}

/** Whether the task's spec is identical to its service's, whatever its version number. */
function sameSpec(store: ClusterStore, service: Service, task: Task): boolean {
  if (task.SpecVersion.Index === service.SpecVersion.Index) return true
  const record = specRecordOf(store, task)
  return (
    record !== undefined &&
    same(record.Spec, service.Spec.TaskTemplate) &&
    same(record.EndpointSpec, service.Spec.EndpointSpec)
  )
}

/** Whether two values have the same JSON. Values that only mean the same are not judged here. */
const same = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)
