import type { Instant } from "../../../core/instant.ts"
import type { Node, Service, Task } from "../../../core/model/index.ts"
import { nodeName } from "../../../core/model/node.ts"
import { isTerminal, type TaskState } from "../../../core/model/task.ts"
import type { Applied } from "../../../core/store/change.ts"
import type { EventFacts, StatusEvent } from "../../protocol/status.ts"

/** Looks up names for IDs, in the store after the change. */
export interface Names {
  readonly node: (id: string) => string
  readonly service: (id: string) => string
}

type Line = readonly [text: string, facts?: EventFacts]

/** The event that a manager has been elected. It is the only event of the kind "raft". */
export const electionEvent = (at: Instant, name: string, term: number): StatusEvent => ({
  at,
  kind: "raft",
  text: `${name} leads in term ${term}`,
  facts: { name },
})

/** The events of an entry's changes for `drydock watch`: a line of text each. Most changes have none. */
export function eventsOf(
  at: Instant,
  index: number,
  changes: ReadonlyArray<Applied>,
  names: Names,
): ReadonlyArray<StatusEvent> {
  const events: Array<StatusEvent> = []
  const add = (kind: StatusEvent["kind"], text: string, facts: EventFacts = {}) =>
    events.push({ at, index, kind, text, facts })
  for (const change of changes) {
    switch (change.table) {
      case "nodes":
        for (const line of nodeChange(change.before, change.after)) add("node", ...line)
        break
      case "services":
        for (const text of serviceChange(change.before, change.after)) add("service", text)
        break
      case "tasks": {
        const line = taskChange(change.before, change.after, names)
        if (line) add("task", ...line)
        break
      }
      case "networks":
        if (!change.before && change.after) add("network", `network ${change.after.Spec.Name} created`)
        if (change.before && !change.after) add("network", `network ${change.before.Spec.Name} removed`)
    }
  }
  return events
}

function nodeChange(before: Node | undefined, after: Node | undefined): ReadonlyArray<Line> {
  const node = after ?? before
  if (!node) return []
  const name = nodeName(node)
  if (!after) return [[`${name} removed`]]
  // A node has no hostname until it registers, and counts as joined only then.
  const joined = !before?.Description.Hostname && after.Description.Hostname !== ""
  const lines: Array<Line> = joined ? [[`${name} joined as ${after.Spec.Role}`]] : []
  if (!before) return lines
  // A change to "unknown", or from there to "ready", is no event: every election makes all nodes unknown for a moment.
  const isPassing =
    before.Status.State === "unknown" ? after.Status.State === "ready" : after.Status.State === "unknown"
  if (before.Status.State !== after.Status.State && !isPassing) {
    const why = after.Status.Message ? ` (${after.Status.Message})` : ""
    lines.push([`${name} is ${after.Status.State}${why}`, { name, state: after.Status.State }])
  }
  if (before.Spec.Availability !== after.Spec.Availability) lines.push([`${name} set to ${after.Spec.Availability}`])
  if (before.Spec.Role !== after.Spec.Role)
    lines.push([`${name} ${after.Spec.Role === "manager" ? "promoted to manager" : "demoted to worker"}`])
  return lines
}

function serviceChange(before: Service | undefined, after: Service | undefined): ReadonlyArray<string> {
  const name = (after ?? before)?.Spec.Name ?? ""
  if (!after) return [`service ${name} removed`]
  if (!before) return [`service ${name} created`]
  const lines: Array<string> = []
  const replicas = (service: Service) => service.Spec.Mode?.Replicated?.Replicas
  if (replicas(before) !== replicas(after))
    lines.push(`service ${name} scaled from ${replicas(before)} to ${replicas(after)}`)
  const image = (service: Service) => service.Spec.TaskTemplate.ContainerSpec?.Image
  if (image(before) !== image(after))
    lines.push(`service ${name} updated to ${image(after)?.replace(/@sha256:.*/, "")}`)
  const update = after.UpdateStatus
  if (update && update.State !== before.UpdateStatus?.State)
    lines.push(`service ${name}: ${update.Message ?? update.State}`)
  return lines
}

/**
 * Whether a task's state is reported. A task passes through five states within a second, so only its placement, its
 * start and its end are.
 */
const isTold = (state: TaskState): boolean =>
  state === "pending" || state === "assigned" || state === "running" || isTerminal(state)

function taskChange(before: Task | undefined, after: Task | undefined, names: Names): Line | undefined {
  if (!after) return undefined
  if (before?.Status.State === after.Status.State && before.Status.Err === after.Status.Err) return undefined
  const { State, Err } = after.Status
  if (!isTold(State)) return undefined
  const place = after.Slot === undefined ? names.node(after.NodeID ?? "") : String(after.Slot)
  const service = names.service(after.ServiceID)
  const name = `${service}.${place}`
  const facts: EventFacts = { name, service, state: State }
  const why = Err ? `: ${Err}` : ""
  if (State === "pending") return Err ? [`${name} pending${why}`, facts] : undefined
  const where = after.NodeID ? ` on ${names.node(after.NodeID)}` : ""
  if (State === "shutdown") return [`${name} shut down${where}`, facts]
  return [`${name} ${State}${where}${State === "assigned" || State === "running" ? "" : why}`, facts]
}
