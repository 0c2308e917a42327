import type { Node } from "../../../core/model/node.ts"
import type { Task } from "../../../core/model/task.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import type { ServiceRow } from "../services.ts"
import { hasEnded, hasExited, hasFailed } from "../task-counts.ts"
import { blank, type Line, type Picture, type Style, sized, span, wrap } from "../text.ts"
import { elapsed } from "../title.ts"
import { printable } from "../width.ts"
import { bytes, cpus } from "../words.ts"
import type { Item } from "./items.ts"
import { taskAge, taskGlyph, taskStyle } from "./lists.ts"
import { type Model, modelOf, reservedOn, taskName, tasksByName, tasksInOrder } from "./model.ts"
import type { State } from "./state.ts"

const faint: Style = { fg: "faint" }
const labelWidth = 12

/** Labelled facts. Those whose value is "" are left out. */
type Facts = ReadonlyArray<readonly [label: string, value: string]>

/** Draws the details of the node or service that is selected in the cluster view: a few facts, then its tasks. */
export function detailLines(state: State, item: Item, width: number, height: number): Picture {
  const model = modelOf(state.status, state.unicode)
  const node = item.type === "node" ? model.nodes.get(item.id) : undefined
  const facts = node
    ? nodeFacts(node, model, state)
    : item.type === "service"
      ? serviceFacts(item.service, model, state)
      : []
  const lines = facts.flatMap(([label, value]) =>
    value === ""
      ? []
      : wrap(printable(value, state.unicode), width - labelWidth - 2)
          .slice(0, 4)
          .map((text, i): Line => [span(` ${i === 0 ? label : ""}`.padEnd(labelWidth + 1), faint), span(text)]),
  )
  const all = node
    ? tasksByName(model.tasksOfNode.get(item.id), model)
    : tasksInOrder(model.tasksOfService.get(item.id))
  const tasks = all.filter((task) => !hasEnded(task) || hasFailed(task) || hasExited(task))
  const room = height - lines.length - 1
  const shown = tasks.slice(0, Math.max(0, tasks.length > room ? room - 1 : room))
  const more = tasks.length - shown.length
  return [
    ...lines,
    blank,
    ...shown.map((task) => taskLine(task, state, node === undefined, width)),
    ...(more > 0 ? [[span(` ${more} more tasks: enter lists them`, faint)]] : []),
  ]
}

function nodeFacts({ ID, Spec, Status, Description }: Node, model: Model, { status }: State): Facts {
  const { Resources, Platform, Engine } = Description
  const { cpu, memory } = reservedOn(ID, model)
  const platform = Platform?.OS ? ` on ${Platform.OS}/${Platform.Architecture}` : ""
  return [
    ["address", Status.Addr ?? ""],
    ["engine", Engine?.EngineVersion ? `Docker ${Engine.EngineVersion}${platform}` : ""],
    [
      "reserved",
      `${cpus(cpu)} of ${cpus(Resources?.NanoCPUs ?? 0)} CPUs, ${bytes(memory)} of ${bytes(Resources?.MemoryBytes ?? 0)} memory`,
    ],
    [
      "labels",
      Object.entries(Spec.Labels ?? {})
        .map(([key, value]) => `${key}=${value}`)
        .join(" "),
    ],
    ["volumes", describeVolumes(status, ({ HomeID }) => HomeID === ID)],
    ["usage", status.usage?.[ID]?.Unknown ? `unknown: ${status.usage[ID].Unknown}` : ""],
    ["message", Status.Message ?? ""],
  ]
}

function serviceFacts(row: ServiceRow, { services }: Model, { status }: State): Facts {
  const service = services.get(row.id)
  if (service === undefined) return []
  return [
    ["reason", row.condition.reason],
    ["image", row.image],
    ["mode", row.mode],
    ["ports", row.ports],
    ["constraints", (service.Spec.TaskTemplate.Placement?.Constraints ?? []).join(", ")],
    ["volumes", describeVolumes(status, ({ Services }) => Services.includes(service.Spec.Name))],
    ["update", service.UpdateStatus?.Message ?? ""],
    ["created", `${elapsed(status.now - (Date.parse(service.CreatedAt) || status.now))} ago`],
  ]
}

/** Describes volumes: "data on worker1 (follow), ..." */
const describeVolumes = ({ volumes = [] }: State["status"], isShown: (volume: ShownVolume) => boolean): string =>
  volumes
    .filter(isShown)
    .map(({ Name, Home = "no node", Policy, Status }) => `${Name} on ${Home} (${Policy}${Status ? `; ${Status}` : ""})`)
    .join(", ")

function taskLine(task: Task, state: State, withNode: boolean, width: number): Line {
  const model = modelOf(state.status, state.unicode)
  const { glyphs, nodes, down } = model
  const isLost = !hasEnded(task) && down.has(task.NodeID ?? "")
  const style = isLost ? faint : taskStyle(task)
  const host = nodes.get(task.NodeID ?? "")?.Description.Hostname
  const name = `${taskName(task, model)}${withNode && host ? ` on ${host}` : ""}`
  const right = ` ${(isLost ? "lost" : task.Status.State).padEnd(9)}`
  return [
    span(` ${isLost ? glyphs.lost : taskGlyph(task, glyphs)} `, style),
    ...sized([span(printable(name, state.unicode))], Math.max(0, width - right.length - 11), glyphs.ellipsis),
    span(right, style),
    span(taskAge(task, state.status.now).padStart(7), faint),
  ]
}
