import type { Instant } from "../../core/instant.ts"
import { specId, type Task } from "../../core/model/task.ts"
import { type Reader, specRecordOf } from "../../core/store/reader.ts"
import type { Work } from "../../core/work.ts"
import { volumesOfTask } from "../data/holdings.ts"
import { pastData } from "../data/past-tasks.ts"
import { namesOf, pinOf, requiredVolumes, whereabouts } from "../data/whereabouts.ts"
import { waitsForFolder } from "../folders/advice.ts"
import type { NodeInfo } from "../placement/node-info.ts"
import { Pipeline } from "../placement/pipeline.ts"
import { Placer } from "../placement/placer.ts"
import { detailOf } from "./details.ts"
import { nearestChange } from "./remedy.ts"

/** Results of all filters for one node. */
export interface NodeExplanation {
  readonly ID: string
  readonly Hostname: string
  readonly Fits: boolean
  readonly Filters: ReadonlyArray<{ readonly Name: string; readonly Passes: boolean; readonly Detail?: string }>
  /** This and the next two fields are the criteria that rank suitable nodes. They do not count the task itself. */
  readonly RecentFailures: number
  readonly TasksOfService: number
  readonly Tasks: number
}

export interface Explanation {
  readonly TaskID: string
  readonly ServiceName: string
  readonly Slot?: number
  readonly State: string
  readonly NodeID?: string
  /** The explanation in one sentence. */
  readonly Summary: string
  /**
   * The task's volumes that exist on some nodes, with those nodes' names. On any other node it starts with an empty
   * one.
   */
  readonly Data?: ReadonlyArray<{ readonly Volume: string; readonly Nodes: ReadonlyArray<string> }>
  /** Whether the task may run only at the home of its protected volumes. */
  readonly IsBound?: true
  /** For a task that fits nowhere: the smallest set of changes that would together let it fit. */
  readonly NearestChange?: ReadonlyArray<string>
  /**
   * The nodes, the best first. Those that do not fit come last. A task of a global service, or a pinned task that has
   * no node yet, lists only its own node.
   */
  readonly Nodes: ReadonlyArray<NodeExplanation>
}

/** Explains why a task is on its node, or pending, based on the present state of the cluster. */
export function* explainTask(reader: Reader, now: Instant, task: Task): Work<Explanation> {
  const placer = new Placer()
  yield* placer.scanAll(reader)
  const pipeline = new Pipeline(placer.nodes.requestOf(reader, task))
  placer.take(reader, task.ID, undefined)
  const avoided = placer.context(now, pipeline).avoided

  const isGlobal = task.Slot === undefined
  const pin = task.NodeID === undefined ? pinOf(reader, task) : undefined
  const present = [...placer.nodes.present()].filter(({ id }) =>
    pin ? pin.nodes.includes(id) : !isGlobal || id === task.NodeID,
  )
  const Nodes = present.map((info) => explainNode(pipeline, info, avoided?.get(info) ?? 0)).sort(inOrder)
  const fits = Nodes.some((node) => node.Fits)
  const pending = task.NodeID === undefined || task.Status.State === "pending"

  const data = yield* dataOf(reader, task)
  const isBound = requiredVolumes(reader, task).length > 0
  const isAtHome = isBound && data.some(([, nodes]) => nodes.has(task.NodeID ?? ""))
  const withData = present.filter(({ id }) => data.length > 0 && data.every(([, nodes]) => nodes.has(id)))
  // Only nodes with the task's data are considered, since a change that starts a database on an empty volume is no
  // help.
  const candidates = withData.length > 0 ? withData : present
  const lacksLabel = pin?.nodes.length === 0
  const change = pending && !fits && !lacksLabel ? nearestChange(pipeline, candidates) : undefined
  const whyPlaced = (): string => (isAtHome ? "its volumes are on that node" : placementSummary(task, Nodes))

  return {
    TaskID: task.ID,
    ServiceName: specRecordOf(reader, task)?.ServiceName ?? specId(task.ServiceID, task.SpecVersion),
    ...(task.Slot === undefined ? {} : { Slot: task.Slot }),
    State: task.Status.State,
    ...(task.NodeID === undefined ? {} : { NodeID: task.NodeID }),
    Summary: pending ? (pin && task.Status.Err) || whyPending(task, Nodes) : whyPlaced(),
    ...(data.length > 0 && { Data: data.map(([Volume, nodes]) => ({ Volume, Nodes: namesOf(reader, nodes) })) }),
    ...(isBound && { IsBound: true }),
    ...(change && { NearestChange: change }),
    Nodes,
  }
}

function* dataOf(
  reader: Reader,
  task: Task,
): Work<ReadonlyArray<readonly [volume: string, nodes: ReadonlySet<string>]>> {
  if (volumesOfTask(reader, task).length === 0) return []
  const rows = whereabouts(reader, task, { store: "volume", strength: "none", past: yield* pastData(reader) })
  return rows.map(({ data, nodes }) => [data, new Set(nodes)])
}

function explainNode(pipeline: Pipeline, info: NodeInfo, failures: number): NodeExplanation {
  const { request } = pipeline
  const Filters = pipeline.verdicts(info).map(({ filter, passes }) => ({
    Name: filter.name,
    Passes: passes,
    ...(passes ? {} : { Detail: detailOf(filter.name, request, info) }),
  }))
  return {
    ID: info.id,
    Hostname: info.node?.Description.Hostname ?? "",
    Fits: Filters.every((filter) => filter.Passes),
    Filters,
    RecentFailures: failures,
    TasksOfService: info.tasksOf(request.serviceId),
    Tasks: info.tasks,
  }
}

const inOrder = (a: NodeExplanation, b: NodeExplanation): number =>
  Number(b.Fits) - Number(a.Fits) ||
  a.RecentFailures - b.RecentFailures ||
  a.TasksOfService - b.TasksOfService ||
  a.Tasks - b.Tasks

function whyPending(task: Task, nodes: ReadonlyArray<NodeExplanation>): string {
  const { Status, WaitsFor, Folders } = task
  if (WaitsFor !== undefined || Folders?.IsOpen || waitsForFolder(task))
    return Status.Err ?? "is waiting for the nodes to report where its volumes are"
  if (Status.State === "new") return Status.Err ?? "is waiting for network addresses and ports"
  if (nodes.length === 0) return "there are no nodes"
  const fitting = nodes.filter((node) => node.Fits).length
  if (fitting > 0) return `fits on ${fitting} of ${nodes.length} nodes, and is placed in the next cycle`
  return Status.Err ?? `fits on none of ${nodes.length} nodes`
}

function placementSummary(task: Task, nodes: ReadonlyArray<NodeExplanation>): string {
  const here = nodes.find((node) => node.ID === task.NodeID)
  if (!here) return "its node was removed"
  if (task.Slot === undefined)
    return `a global service has one task on every node, and this one is for ${here.Hostname}`
  const fitting = nodes.filter((node) => node.Fits)
  const counts = `${here.TasksOfService} other tasks of the service and ${here.Tasks} in all`
  if (!here.Fits) return `was placed on ${here.Hostname}, where it would not be placed now`
  if (fitting.length === 1) return `${here.Hostname} is the only suitable node`
  const [best] = fitting
  return best && inOrder(best, here) < 0
    ? `was placed on ${here.Hostname}, which has ${counts}; now ${best.Hostname} would be chosen, which has ${best.TasksOfService} of the service and ${best.Tasks} in all`
    : `of ${fitting.length} suitable nodes, none has fewer tasks than ${here.Hostname}: ${counts}`
}
