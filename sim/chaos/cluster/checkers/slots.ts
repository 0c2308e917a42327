import { type Instant, seconds } from "../../../../core/instant.ts"
import { modeOf } from "../../../../core/model/defaults.ts"
import { isForVolume } from "../../../../core/model/history.ts"
import { isRunOnce } from "../../../../core/model/labels/values/dependencies.ts"
import type { Service } from "../../../../core/model/service.ts"
import { isLeaving, isTerminal, stateRank, type Task, type TaskState } from "../../../../core/model/task.ts"
import { specRecordOf } from "../../../../core/store/reader.ts"
import type { ClusterStore } from "../../../../core/store/store.ts"
import { slotKey } from "../../../../core/store/tables.ts"
import { isOfIteration } from "../../../../scheduler/tasks.ts"
import type { Checker, CommittedEntry, ObservedEngines } from "../observation.ts"
import { describeSlot, isKept, isWanted } from "./tasks.ts"

/**
 * A task's observed state only moves on, along the edges that some writer may take: managers bring it to `assigned`,
 * its node's agent from there to its end, and only a manager ends what no agent reports on any more. What has ended
 * stays as it is.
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

/** How a task may end that was never on a node. */
const withoutNode: ReadonlySet<TaskState> = new Set(["shutdown", "rejected", "orphaned"])

/** At most one task stands for a slot; two while an update starts the new one first. */
export class OnePerSlot implements Checker {
  readonly name = "one per slot"
  isTested = false
  /** Services of which some spec was to start first: what such an update began, the next one finds. */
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

/** Whether it is meant to run, or to complete, and has not ended. */
const standsForIt = (task: Task): boolean =>
  !isTerminal(task.Status.State) && (isWanted(task) || task.DesiredState === "complete")

const startsFirst = ({ Spec, PreviousSpec }: Service): boolean =>
  [Spec, PreviousSpec].some(
    (spec) => spec?.UpdateConfig?.Order === "start-first" || spec?.RollbackConfig?.Order === "start-first",
  )

/** A stop takes its grace period on a slow engine, and an agent that was cut off has to come back first. */
const timeout_ms = seconds(120)

/**
 * Two containers of one slot really run for long only while the managers believe that the node of one is lost: once
 * every node is there, that ends within two minutes.
 */
export class ContainersPerSlot implements Checker {
  readonly name = "containers per slot"
  isTested = false
  readonly #since = new Map<string, Instant>()

  engines({ quorumTime: at, running, store }: ObservedEngines): string | undefined {
    const slots = new Map<string, Array<Task>>()
    for (const { taskId } of running) {
      const task = store.get("tasks", taskId)
      if (!task) continue
      const key = slotKey(task)
      slots.set(key, [...(slots.get(key) ?? []), task])
    }
    const believed = (task: Task) => store.get("nodes", task.NodeID ?? "")?.Status.State === "ready"
    for (const key of this.#since.keys()) if ((slots.get(key)?.length ?? 0) < 2) this.#since.delete(key)
    for (const [key, tasks] of slots) {
      this.isTested ||= tasks.length > 1
      // Two that are both wanted are an update's that starts the new one first.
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

/**
 * A task that is what its service asks for, on a node that may keep it, is not told to stop: neither by an update nor
 * by a rollback, nor because the leader changed.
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
      const { State } = change.after.Status
      return `task ${change.id} of ${service.Spec.Name} was told to stop while it was ${State} and all that its service (spec ${service.SpecVersion.Index}, ${service.UpdateStatus?.State}) asks for${describeSlot(after, change.after)}`
    }
    return undefined
  }
}

function wasRight(store: ClusterStore, service: Service, task: Task, made: ReadonlySet<string>): boolean {
  const mode = modeOf(service.Spec)
  if (mode !== "replicated" && mode !== "global") return false
  // Somebody asked for it to be moved.
  if (isLeaving(task) || isForVolume(task.StopCause)) return false
  if (isTerminal(task.Status.State) || task.NodeID === undefined) return false
  if (!isKept(store, task)) return false
  // Where a node no longer meets the constraints the task is moved, and one of a global service ends.
  if ((service.Spec.TaskTemplate.Placement?.Constraints?.length ?? 0) > 0) return false
  // Of several that were wanted in one slot, one is kept.
  const others = store
    .find("tasks", "slot", slotKey(task))
    .filter((other) => other.ID !== task.ID && !made.has(other.ID))
  if (others.some(isWanted)) return false
  return sameSpec(store, service, task)
}

/** Whether the task is of its service's spec, to the letter, whatever the version's number. */
function sameSpec(store: ClusterStore, service: Service, task: Task): boolean {
  if (task.SpecVersion.Index === service.SpecVersion.Index) return true
  const record = specRecordOf(store, task)
  return (
    record !== undefined &&
    same(record.Spec, service.Spec.TaskTemplate) &&
    same(record.EndpointSpec, service.Spec.EndpointSpec)
  )
}

/** Equal to the letter: what is only equal in meaning is not judged here. */
const same = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)
