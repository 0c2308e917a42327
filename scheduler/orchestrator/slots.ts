import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { scan, type Work } from "../../core/work.ts"
import { isDesiredRunning, latestOf } from "../tasks.ts"
import { mayRestart } from "./restart-policy.ts"

/** The current tasks of a slot. Never empty. */
export type Slot = readonly [Task, ...ReadonlyArray<Task>]

const isSlot = (tasks: ReadonlyArray<Task>): tasks is Slot => tasks.length > 0

/**
 * The current tasks of a slot: those that should run, or else the last one if its restart policy leaves it ended. That
 * task still occupies the slot, and a later update may replace it. During a rollback it does not, so that the slot is
 * refilled. Undefined if the slot is free. Source: swarmkit manager/orchestrator/restart/restart.go
 * UpdatableTasksInSlot.
 */
export function updatableTasksInSlot(reader: Reader, service: Service, tasks: ReadonlyArray<Task>): Slot | undefined {
  const current = tasks.filter(isDesiredRunning)
  if (isSlot(current)) return current
  return service.UpdateStatus?.State === "rollback_started" ? undefined : givenUp(reader, tasks)
}

/** The last task of a slot without running tasks, if its restart policy does not replace it. */
export function givenUp(reader: Reader, tasks: ReadonlyArray<Task>): Slot | undefined {
  const latest = latestOf(tasks)
  if (!latest || latest.DesiredState === "remove" || mayRestart(reader, latest)) return undefined
  return [latest]
}

export interface Slots {
  readonly occupied: ReadonlyArray<Slot>
  /** The remaining tasks of free slots. */
  readonly leftovers: ReadonlyArray<Task>
}

export function* slotsOf(reader: Reader, service: Service): Work<Slots> {
  const occupied: Array<Slot> = []
  const leftovers: Array<Task> = []
  yield* scan(yield* tasksBySlot(reader, service.ID), (tasks) => {
    const updatable = updatableTasksInSlot(reader, service, tasks)
    if (updatable) occupied.push(updatable)
    else leftovers.push(...tasks)
  })
  return { occupied, leftovers }
}

/** All tasks of each slot of a service, including those that have ended. */
export function* tasksBySlot(reader: Reader, serviceId: string): Work<Iterable<ReadonlyArray<Task>>> {
  const slots = new Map<number | string | undefined, Array<Task>>()
  yield* scan(reader.find("tasks", "service", serviceId), (task) => {
    const slot = task.Slot ?? task.NodeID
    const tasks = slots.get(slot)
    if (tasks) tasks.push(task)
    else slots.set(slot, [task])
  })
  return slots.values()
}
