import type { Work } from "../../core/files/work.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { isDesiredRunning, latestOf } from "../tasks.ts"
import { mayRestart } from "./restart-policy.ts"

/** The current tasks of a slot. Never empty. */
export type Slot = readonly [Task, ...ReadonlyArray<Task>]

/**
 * The current tasks of a slot: those that should run, or the last one if its restart policy leaves it ended. That one
 * still occupies the slot, and a later update may replace it. Undefined if the slot is free. A rollback refills such
 * slots. Source: swarmkit manager/orchestrator/restart/restart.go UpdatableTasksInSlot.
 */
export function updatableTasksInSlot(reader: Reader, service: Service, tasks: ReadonlyArray<Task>): Slot | undefined {
  const [first, ...others] = tasks.filter(isDesiredRunning)
  if (first) return [first, ...others]
  return service.UpdateStatus?.State === "rollback_started" ? undefined : givenUp(reader, tasks)
}

/** The last task of a slot without running tasks, if its restart policy does not replace it. */
export function givenUp(reader: Reader, tasks: ReadonlyArray<Task>): Slot | undefined {
  const latest = latestOf(tasks)
  if (!latest || latest.DesiredState === "remove" || mayRestart(reader, latest)) return undefined
  return [latest]
}

export interface Slots {
  /** By slot key. */
  readonly occupied: ReadonlyMap<string, Slot>
  /** The remaining tasks of free slots. */
  readonly leftovers: ReadonlyArray<Task>
}

export function* slotsOf(reader: Reader, service: Service): Work<Slots> {
  const groups = new Map<string, Array<Task>>()
  for (const task of reader.find("tasks", "service", service.ID)) {
    yield
    const key = slotKey(task)
    const group = groups.get(key)
    if (group) group.push(task)
    else groups.set(key, [task])
  }
  const occupied = new Map<string, Slot>()
  const leftovers: Array<Task> = []
  for (const [key, tasks] of groups) {
    yield
    const updatable = updatableTasksInSlot(reader, service, tasks)
    if (updatable) occupied.set(key, updatable)
    else leftovers.push(...tasks)
  }
  return { occupied, leftovers }
}
