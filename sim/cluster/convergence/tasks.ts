import type { Task } from "../../../core/model/task.ts"
import { shownLine } from "../../../core/shown-text.ts"
import { type Reader, specRecordOf } from "../../../core/store/reader.ts"
import { withoutSecrets } from "../../../nodes/agent/failure.ts"
import { isUp, type SimulatedContainer } from "../../docker/engine/containers/container.ts"
import { gapOfCheck } from "../../docker/engine/containers/gaps.ts"
import type { Host } from "../../world/host.ts"

/** How many characters of a health check's output a message quotes. */
const quoted_max = 200

/** A task's name in messages: "shop_web.2", or "shop_agent" for a task of a global service. */
export function taskLabel(store: Reader, task: Task): string {
  const service = specRecordOf(store, task)?.ServiceName ?? task.ServiceID
  return task.Slot === undefined ? service : `${service}.${task.Slot}`
}

export const containerOf = (host: Host, task: Task): SimulatedContainer | undefined =>
  host.engine.container(task.Status.ContainerStatus?.ContainerID ?? "")

/** Whether a task's container really runs. The managers may still report a task as running whose container has gone. */
export function containerRuns(host: Host, task: Task): boolean {
  const container = containerOf(host, task)
  return container !== undefined && isUp(container.State)
}

/** What the task's health check printed, without secrets, if its last run failed. */
export function lastFailedCheck(host: Host, task: Task): string | undefined {
  const container = containerOf(host, task)
  const last = container && host.engine.healthLog(container.Id).at(-1)
  if (container === undefined || last === undefined || last.ExitCode === 0) return undefined
  const quote = (text: string): string => shownLine(withoutSecrets(text, container.Request).trim().slice(0, quoted_max))
  const gap = gapOfCheck(last.Output)
  if (gap) return `has a health check that the simulation cannot judge: ${quote(gap)}`

  const output = quote(last.Output)
  return `fails its health check (exit code ${last.ExitCode}${output && `: ${output}`})`
}
