import type { Task } from "../../core/model/task.ts"
import type { Colour } from "./colours.ts"
import type { Glyphs } from "./glyphs.ts"
import { hasFailed, isDesiredRunning, type TaskCounts } from "./task-counts.ts"

/** A task in a node's box. `label` is name.slot; `condition` determines its style. */
export interface Cell {
  readonly label: string
  readonly service: string
  readonly slot: number
  readonly glyph: string
  readonly condition: "coming" | "running" | "done" | "failed" | "leaving" | "lost"
  readonly colour: Colour
}

/** Tasks of a node. `cells` is only evaluated for visible nodes, since a cluster can be large. */
export interface NodeTasks {
  readonly count: number
  cells(): ReadonlyArray<Cell>
}

/** Tasks of one service that are pending for the same reason. */
export interface Waiting {
  readonly service: string
  readonly slots: ReadonlyArray<number>
  readonly count: number
  readonly colour: Colour
  readonly glyph: string
  readonly reason: string
}

/** Name and colour of a service. */
export type CellStyle = (serviceId: string) => { readonly name: string; readonly colour: Colour }

/** Tasks to display, by node ID. */
export function nodeTasks(
  { onNode, down }: TaskCounts,
  style: CellStyle,
  glyphs: Glyphs,
): ReadonlyMap<string, NodeTasks> {
  const byNode = new Map<string, NodeTasks>()
  for (const [nodeId, tasks] of onNode) {
    const cellsNow = () => tasks.map((task) => cellOf(task, down.has(nodeId), style, glyphs)).sort(inOrder)
    byNode.set(nodeId, { count: tasks.length, cells: once(cellsNow) })
  }
  return byNode
}

function once<A>(work: () => A): () => A {
  let done: { readonly value: A } | undefined
  return () => {
    done ??= { value: work() }
    return done.value
  }
}

function cellOf(task: Task, nodeIsDown: boolean, style: CellStyle, glyphs: Glyphs): Cell {
  const { name, colour } = style(task.ServiceID)
  const condition = conditionOf(task, nodeIsDown)
  const label = task.Slot === undefined ? name : `${name}.${task.Slot}`
  const glyph =
    condition === "lost" ? glyphs.lost : condition === "leaving" ? glyphs.stopping : glyphs.task[task.Status.State]
  return { label, service: name, slot: task.Slot ?? 0, glyph, condition, colour }
}

function conditionOf(task: Task, nodeIsDown: boolean): Cell["condition"] {
  const { State } = task.Status
  if (hasFailed(task)) return "failed"
  if (State === "complete") return "done"
  if (nodeIsDown) return "lost"
  if (!isDesiredRunning(task)) return "leaving"
  return State === "running" ? "running" : "coming"
}

const inOrder = (a: Cell, b: Cell): number =>
  a.service < b.service ? -1 : a.service > b.service ? 1 : a.slot - b.slot || (a.condition < b.condition ? -1 : 1)

export function waitingGroups({ waiting }: TaskCounts, style: CellStyle, glyphs: Glyphs): ReadonlyArray<Waiting> {
  const groups = new Map<string, Waiting & { slots: number[]; count: number }>()
  for (const task of waiting) {
    const { State, Err, Message } = task.Status
    // A task that waits for its volume shows its short message. Its error is a paragraph, which the list of problems
    // covers.
    const reason = (task.WaitsFor ? Message : Err) || Message || State
    const { name, colour } = style(task.ServiceID)
    const key = `${task.ServiceID}/${reason}`
    const group = groups.get(key) ?? { service: name, slots: [], count: 0, colour, glyph: glyphs.task[State], reason }
    if (task.Slot !== undefined) group.slots.push(task.Slot)
    group.count++
    groups.set(key, group)
  }
  for (const group of groups.values()) group.slots.sort((a, b) => a - b)
  return [...groups.values()]
}
