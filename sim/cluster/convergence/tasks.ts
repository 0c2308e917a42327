import type { Task } from "../../../core/model/task.ts"
import { shownLine } from "../../../core/shown-text.ts"
import { type Reader, specRecordOf } from "../../../core/store/reader.ts"
import { isUp, type SimulatedContainer } from "../../../machine/engine/container.ts"
import { describeIncident } from "../../../nodes/manager/history/words.ts"
import type { Host } from "../host.ts"
import type { World } from "../world.ts"

/** Characters of a health check's output that a message quotes. */
const quoted_max = 200

/** "shop_web.2", or "shop_agent" for a task of a global service. */
export function taskLabel(store: Reader, task: Task): string {
  const service = specRecordOf(store, task)?.ServiceName ?? task.ServiceID
  return task.Slot === undefined ? service : `${service}.${task.Slot}`
}

export const containerOf = (host: Host, task: Task): SimulatedContainer | undefined =>
  host.engine.container(task.Status.ContainerStatus?.ContainerID ?? "")

/** The managers may still report a task as running whose container has gone. */
export function containerRuns(host: Host, task: Task): boolean {
  const container = containerOf(host, task)
  return container !== undefined && isUp(container.State)
}

/** What the task's health check printed, if its last run failed. */
export function lastFailedCheck(host: Host, task: Task): string | undefined {
  const last = host.engine.healthLog(task.Status.ContainerStatus?.ContainerID ?? "").at(-1)
  if (last === undefined || last.ExitCode === 0) return undefined
  const output = shownLine(last.Output.trim().slice(0, quoted_max))
  return `fails its health check (exit code ${last.ExitCode}${output && `: ${output}`})`
}

/** Whether the task's container was unhealthy when it ended. */
export const wasUnhealthy = (host: Host, task: Task): boolean => containerOf(host, task)?.State.Health === "unhealthy"

/** A task's state with its cause: "shop_web.1 on worker2 failed: task: non-zero exit (3)". */
export function describeTask(world: World, store: Reader, task: Task): string {
  const host = world.host(task.NodeID ?? "")
  const subject = `${taskLabel(store, task)}${host ? ` on ${host.name}` : ""}`
  const check = host && lastFailedCheck(host, task)
  if (check) return `${subject} ${check}`
  const { State, Err, Failure } = task.Status
  if (State === "complete" && host && wasUnhealthy(host, task)) return `${subject} was stopped as unhealthy`
  const state = State === "failed" ? "failed" : `is ${State}`
  // Docker's error leaves out why a pull failed, and that a container ran out of memory.
  const isUnsaid = Failure?.Type === "pull-failed" || Failure?.Type === "out-of-memory"
  const cause = isUnsaid ? ` (${describeIncident(Failure)})` : ""
  return shownLine(`${subject} ${state}${Err ? `: ${Err}` : ""}${cause}`)
}
