import type { Task } from "../../../core/model/task.ts"
import type { Problem } from "../../../nodes/protocol/problem.ts"
import type { StatusEvent } from "../../../nodes/protocol/status.ts"
import { outcomeOf, userOf } from "../../stack/release-words.ts"
import type { ManagerRow } from "../cluster-view.ts"
import { type NodeRow, troubledNodesFirst } from "../node-rows.ts"
import { type ReleaseRow, releaseRows } from "../releases.ts"
import { problemsFirst, type ServiceRow } from "../services.ts"
import type { Selection } from "../table.ts"
import { hasEnded, hasFailed, isDesiredRunning } from "../task-counts.ts"
import { wrap } from "../text.ts"
import { printable } from "../width.ts"
import { matching } from "./filter.ts"
import type { Item } from "./item.ts"
import { type Model, modelOf, taskName, tasksByName } from "./model.ts"
import { allEvents } from "./past.ts"
import { resourceRows } from "./resource-rows.ts"
import { sorted } from "./sorting.ts"
import { bottom, eventId, type ListPosition, type Page, type State, top } from "./state.ts"
import { isResourceView } from "./views.ts"

export type { Item }

export const pageOf = (state: State): Page | undefined => state.pages.at(-1)
export const positionOf = (state: State): ListPosition => pageOf(state)?.position ?? state.positions[state.view]

/** Changes the position in the focused list. */
export function withPosition(state: State, change: Partial<ListPosition>): State {
  const page = pageOf(state)
  if (page) {
    return { ...state, pages: [...state.pages.slice(0, -1), { ...page, position: { ...page.position, ...change } }] }
  }
  const { view, positions } = state
  return { ...state, positions: { ...positions, [view]: { ...positions[view], ...change } } }
}

/**
 * Wraps a function that arranges a list, so that it remembers its last result for each list. Handling one key or
 * drawing one frame asks for the same list several times.
 */
function remembering<How>(arrange: (items: ReadonlyArray<Item>, how: How) => ReadonlyArray<Item>): typeof arrange {
  const known = new WeakMap<ReadonlyArray<Item>, { readonly how: How; readonly result: ReadonlyArray<Item> }>()
  return (items, how) => {
    const last = known.get(items)
    const result = last && last.how === how ? last.result : arrange(items, how)
    known.set(items, { how, result })
    return result
  }
}

const inOrder = remembering(sorted)
const filtered = remembering<string>(matching)

/** The sorted and filtered rows of the focused list. */
export function itemsOf(state: State): ReadonlyArray<Item> {
  const { sorting, filter } = positionOf(state)
  return filtered(inOrder(allItems(state), sorting), filter)
}

/** The selected row; its index is -1 if the list is empty. */
export function selectionOf(state: State, items: ReadonlyArray<Item>): Selection {
  const { id, index, follow, first } = positionOf(state)
  if (follow) return { index: items.length - 1 }
  // The demo invites the user to crash the leader, so that is selected until they select something else.
  const isSelected = (item: Item): boolean =>
    id === "" ? state.isDemo && item.type === "node" && item.node.leader : item.id === id
  const found = items.findIndex(isSelected)
  return { index: found >= 0 ? found : Math.min(index, items.length - 1), first }
}

/** The problem that is selected, or whose evidence is open, as it is now. */
export function chosenProblem(state: State): Problem | undefined {
  const page = pageOf(state)
  const id = page?.type === "text" ? page.problem : chosenItem(state)?.id
  return modelOf(state.status, state.unicode).cluster.problems.find(({ ID }) => ID === id)
}

export function chosenItem(state: State): Item | undefined {
  const items = itemsOf(state)
  return items[selectionOf(state, items).index]
}

/**
 * Caches the last list of a model, with its other inputs. A key press then costs little, even with thousands of rows.
 */
const lastItems = new WeakMap<
  Model,
  { readonly sources: ReadonlyArray<unknown>; readonly items: ReadonlyArray<Item> }
>()

function allItems(state: State): ReadonlyArray<Item> {
  const model = modelOf(state.status, state.unicode)
  const page = pageOf(state)
  const content = page && ("lines" in page ? page.lines : page.id)
  const sources = [state.view, content, state.events, state.past, state.listings, state.size]
  const last = lastItems.get(model)
  if (last?.sources.every((source, i) => source === sources[i])) return last.items
  const items = page ? pageItems(state, page, model) : viewItems(state, model)
  lastItems.set(model, { sources, items })
  return items
}

function pageItems({ size, unicode, status }: State, page: Page, model: Model): ReadonlyArray<Item> {
  if (page.type === "all")
    return page.id === "tasks" ? taskItems(model, status.tasks) : troubledNodesFirst(model.cluster.nodes).map(nodeItem)
  if (page.type === "node") return taskItems(model, model.tasksOfNode.get(page.id))
  if (page.type === "service") return taskItems(model, model.tasksOfService.get(page.id))
  if (page.type === "logs") return []
  const lines = page.lines.flatMap((line) => wrap(printable(line, unicode), size.columns - 2, 4))
  return lines.map((words, i): Item => ({ type: "line", id: String(i), words }))
}

function viewItems(state: State, model: Model): ReadonlyArray<Item> {
  const { view } = state
  const { cluster } = model
  if (isResourceView(view)) {
    const listing = state.past ? undefined : state.listings[view]
    if (listing === undefined || "error" in listing) return []
    return resourceRows(view, listing.resources, model).map((resource): Item => {
      const { id, name, node = "", driver = "", usedBy } = resource
      return { type: "resource", id: `${node}/${id}`, words: `${name} ${node} ${driver} ${usedBy.join(" ")}`, resource }
    })
  }
  switch (view) {
    case "cluster":
      return [
        ...cluster.problems.map(problemItem),
        ...troubledNodesFirst(cluster.nodes).map(nodeItem),
        ...problemsFirst(cluster.services).map(serviceItem),
      ]
    case "raft":
      return cluster.managers.map(managerItem)
    case "services":
      return model.grouped.map(serviceItem)
    case "stacks":
      return releaseRows(state.status).map(releaseItem)
    case "events":
      return state.events.map(eventItem)
    case "time":
      return allEvents(state).map(eventItem)
  }
}

const problemItem = (problem: Problem): Item => ({
  type: "problem",
  id: problem.ID,
  words: `${problem.Cause} ${problem.Services.join(" ")}`,
  isFaulty: true,
  problem,
})

const nodeItem = (node: NodeRow): Item => ({
  type: "node",
  id: node.id,
  words: `${node.name} ${node.role} ${node.leader ? "leader" : ""} ${node.state} ${node.availability} ${node.condition}`,
  isFaulty: node.level !== "good",
  node,
})

const managerItem = (manager: ManagerRow): Item => ({
  type: "manager",
  id: manager.nodeId || manager.name,
  words: `${manager.name} ${manager.role}`,
  isFaulty: manager.behind || (manager.role !== "leader" && manager.role !== "follower"),
  manager,
})

const serviceItem = (service: ServiceRow): Item => ({
  type: "service",
  id: service.id,
  words: `${service.name} ${service.stack} ${service.mode} ${service.image} ${service.update} ${service.condition.state}`,
  isFaulty: service.condition.level !== "good" || service.hasProblem,
  service,
})

const releaseItem = (release: ReleaseRow): Item => ({
  type: "release",
  // The latest release has a fixed ID, so that a selection on it moves to each new release.
  id: `${release.Stack}/${release.isLatest ? "latest" : release.Number}`,
  words: `${release.Stack} ${release.Action} ${outcomeOf(release)} ${release.Commit ?? ""} ${userOf(release)}`,
  isFaulty: release.Outcome?.State === "failed",
  release,
})

const eventItem = (event: StatusEvent): Item => ({
  type: "event",
  id: eventId(event),
  words: `${event.kind} ${event.text} ${event.index === undefined ? "" : `#${event.index}`}`,
  event,
})

const taskItems = (model: Model, tasks: ReadonlyArray<Task> | undefined): ReadonlyArray<Item> =>
  tasksByName(tasks, model).map((task): Item => {
    const host = model.nodes.get(task.NodeID ?? "")?.Description.Hostname ?? ""
    const name = taskName(task, model)
    const { State, Err = "" } = task.Status
    const state = !hasEnded(task) && model.down.has(task.NodeID ?? "") ? "lost" : State
    return {
      type: "task",
      id: task.ID,
      words: `${name} ${host} ${state} ${Err}`,
      searchedId: task.ID,
      isFaulty:
        state === "lost" ||
        hasFailed(task) ||
        task.Status.Failure !== undefined ||
        (isDesiredRunning(task) && Err !== ""),
      task,
      name,
      host,
      state,
    }
  })

/** Initial position of a list: the end for events, otherwise the top. */
export const beginningOf = (page: Page | undefined, state: State): ListPosition =>
  page?.type === "logs" || (page === undefined && (state.view === "events" || state.view === "time")) ? bottom : top

/** Whether the filter leaves nothing of the first view. */
export const findsNothing = (state: State): boolean =>
  state.view === "cluster" && !pageOf(state) && itemsOf(state).length === 0
