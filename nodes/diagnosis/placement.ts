import { counted, listed } from "../../core/counted.ts"
import { type Node, nodeName } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { shellWord } from "../../core/shell-word.ts"
import { slotKey } from "../../core/store/tables.ts"
import { scan, type Work } from "../../core/work.ts"
import { hadContainer } from "../../scheduler/data/past-tasks.ts"
import {
  nodesWithData,
  requiredNodeOf,
  volumeHomeOf,
  volumeNodeOf,
  volumesOn,
} from "../../scheduler/data/whereabouts.ts"
import { detailOf, unmet } from "../../scheduler/explain/details.ts"
import type { Filter } from "../../scheduler/placement/filters.ts"
import type { NodeInfo } from "../../scheduler/placement/node-info.ts"
import { Pipeline } from "../../scheduler/placement/pipeline.ts"
import { nextRequestOf, type Request } from "../../scheduler/placement/request.ts"
import { isDesiredRunning } from "../../scheduler/tasks.ts"
import { nodeArgument } from "../../scheduler/volumes/advice.ts"
import { barredNodes } from "../../scheduler/volumes/barred-copies.ts"
import { acceptsNode } from "../../scheduler/volumes/users.ts"
import type { Problem } from "../protocol/problem.ts"
import { type Remedy, repairedBy } from "./commands.ts"
import type { ExpectedCapacity } from "./expected-capacity.ts"
import { about, type ClusterFacts, isOpen, isOutOfAction, ofService, type ProblemOrConsequence } from "./facts.ts"
import { describeObstacle } from "./obstacles.ts"
import { withRollback } from "./rollback.ts"

/** The number of nodes whose reasons are listed. */
const nodes_max = 5

/** A node, and the filters that it would fail even if it took new tasks. */
interface Candidate {
  readonly info: NodeInfo
  readonly node: Node
  readonly failed: ReadonlyArray<Filter>
  readonly hasData: boolean
}

/** Tasks with the same requirements, and the nodes that they could go to, the most promising first. */
interface Search {
  readonly service: Service
  readonly tasks: ReadonlyArray<Task>
  readonly request: Request
  readonly candidates: ReadonlyArray<Candidate>
  readonly hasData: boolean
}

/** Finds out why pending tasks get no node or, without tasks, why a global service has none. */
export function* examinePlacement(
  facts: ClusterFacts,
  capacity: ExpectedCapacity,
  service: Service,
  tasks: ReadonlyArray<Task>,
): Work<ReadonlyArray<ProblemOrConsequence>> {
  const search = yield* searchFor(facts, capacity, service, tasks)
  const { request, candidates } = search
  const fitting = candidates.filter(({ failed }) => failed.length === 0)

  // After an election, nodes are unknown until they have reconnected.
  if (fitting.some(({ node }) => node.Status.State === "unknown" && !isOutOfAction(facts, node.ID))) return []
  if (candidates.length === 0 || fitting.some(({ node }) => isOpen(facts, node)))
    return capacity.isAboutToGrow || tasks.length === 0 ? [] : [unexplained(facts, search)]

  const isEnough = fitting.reduce((sum, { info }) => sum + capacityOf(request, info), 0) >= tasks.length
  const nearest = candidates.find(({ failed }) => failed.length > 0)
  if (nearest === undefined || (fitting.length > 0 && isEnough)) return closedNodes(facts, search, fitting)
  return [yield* noSuitableNode(facts, capacity, search, nearest)]
}

function* searchFor(
  facts: ClusterFacts,
  capacity: ExpectedCapacity,
  service: Service,
  tasks: ReadonlyArray<Task>,
): Work<Search> {
  const { reader } = facts
  const [task] = tasks
  const nodes = yield* capacity.nodes()
  const request = task ? nodes.requestOf(reader, task) : nextRequestOf(reader, service)
  const pipeline = new Pipeline(request)

  const only = task && (volumeNodeOf(reader, task) ?? task.NodeID)
  const withData = nodesWithData(reader, service, task?.Slot)
  const candidates: Array<Candidate> = []
  yield* scan(nodes.present(), (info) => {
    if (info.node === undefined || (only && info.id !== only)) return
    const failed = pipeline
      .verdicts(info)
      .flatMap(({ filter, passes }) => (passes || filter.name === "ready" ? [] : filter))
    // A node's fixed properties come before what runs on it: free memory is no use on a node that the constraints
    // exclude.
    failed.sort((a, b) => Number(a.varies) - Number(b.varies))
    candidates.push({ info, node: info.node, failed, hasData: withData.has(info.id) })
  })

  const fixed = ({ failed }: Candidate): number => failed.filter(({ varies }) => !varies).length
  candidates.sort(
    (a, b) =>
      fixed(a) - fixed(b) ||
      Number(b.hasData) - Number(a.hasData) ||
      Number(b.info.isOpen) - Number(a.info.isOpen) ||
      a.failed.length - b.failed.length ||
      b.info.freeMemoryBytes - a.info.freeMemoryBytes ||
      b.info.freeNanoCpus - a.info.freeNanoCpus,
  )
  return { service, tasks, request, candidates, hasData: withData.size > 0 }
}

/** How many tasks with this request surely fit on a node that has capacity for one of them. */
function capacityOf(request: Request, info: NodeInfo): number {
  const { nanoCpus, memoryBytes, hostPorts, generic, maxReplicas, serviceId } = request
  if (hostPorts.length > 0 || generic.length > 0) return 1
  const limits = [
    ...(nanoCpus > 0 ? [info.freeNanoCpus / nanoCpus] : []),
    ...(memoryBytes > 0 ? [info.freeMemoryBytes / memoryBytes] : []),
    ...(maxReplicas > 0 ? [maxReplicas - info.tasksOf(serviceId)] : []),
  ]
  return Math.floor(Math.min(...limits))
}

/** Whether all tasks could run on the candidate's node, and none would start there without its data. */
const takesAll = ({ request, tasks, hasData }: Search, candidate: Candidate): boolean =>
  capacityOf(request, candidate.info) >= tasks.length && (candidate.hasData || !hasData)

const lackOf = ({ service, tasks }: Search): string =>
  `${service.Spec.Name} has no node${tasks.length > 1 ? ` for ${counted(tasks.length, "task")}` : ""}`

/**
 * The problem when the scheduler has a reason that is not a filter, such as a group of services that has to stay
 * together.
 */
function unexplained({ reader }: ClusterFacts, search: Search): Problem {
  const [task] = search.tasks
  const reason = task?.Status.Err
  // Free capacity is no use on a node whose copy of a volume the task must not start on.
  const isBarred = task && [...barredNodes(reader, task).values()].some((barred) => barred === reason)
  return {
    ...about("placement", ofService(search.service)),
    Cause: `${lackOf(search)}: ${reason}`,
    Advice: isBarred
      ? "change deploy.placement"
      : "free capacity on the node that it needs. Or change deploy.placement",
  }
}

/** The problem when some nodes would fit, but each is lost, drained or paused. */
function closedNodes(
  facts: ClusterFacts,
  search: Search,
  fitting: ReadonlyArray<Candidate>,
): ReadonlyArray<ProblemOrConsequence> {
  const { service } = search
  const name = service.Spec.Name
  const wanted = fitting.some(({ hasData }) => hasData) ? fitting.filter(({ hasData }) => hasData) : fitting
  const lost = wanted.filter(({ node }) => isOutOfAction(facts, node.ID))
  if (lost.length > 0)
    return lost.map(({ node }) => ({
      nodeId: node.ID,
      service: name,
      text: `${name} waits: no available node suits it`,
    }))

  const states = wanted.map(
    ({ node }) => `${nodeName(node)} is ${node.Spec.Availability === "drain" ? "drained" : "paused"}`,
  )
  const chosen = wanted.find((candidate) => takesAll(search, candidate))?.node
  const remedy: Remedy = chosen
    ? repairedBy(`make ${nodeName(chosen)} active, if its maintenance is over`, {
        Type: "activate-node",
        Node: nodeArgument(facts.reader, chosen.ID),
      })
    : { Advice: `make enough nodes active again${search.hasData ? ", first those that have its data" : ""}` }
  return [
    {
      ...about("placement", ofService(service)),
      Cause: `${lackOf(search)}: ${listed(states)}`,
      Evidence: [...dataEvidence(facts, search), ...nodeEvidence(search)],
      ...remedy,
    },
  ]
}

function* noSuitableNode(
  facts: ClusterFacts,
  capacity: ExpectedCapacity,
  search: Search,
  nearest: Candidate,
): Work<Problem> {
  const { service, request, candidates, tasks } = search
  const [filter] = nearest.failed
  const nodes = yield* capacity.nodes()
  const { cause, evidence, advice } = describeObstacle(facts.reader, nodes, filter?.name ?? "", request, nearest.info)
  const [task] = tasks
  const remedy = (task && adviceAtHome(facts, task, nearest)) ?? advice

  const slot = tasks[0] ? facts.reader.find("tasks", "slot", slotKey(tasks[0])) : []
  const old = slot.find((task) => task.Status.State === "running" && isDesiredRunning(task))
  const isInOwnWay = filter?.varies && candidates.some(({ node }) => node.ID === old?.NodeID)
  const Advice = isInOwnWay
    ? `its old task has to stop first: set update_config.order to stop-first. Or ${remedy}`
    : remedy

  const problem: Problem = {
    ...about("placement", ofService(service)),
    Cause: `${lackOf(search)}: ${cause}`,
    Evidence: [...evidence, ...dataEvidence(facts, search), ...nodeEvidence(search)],
    Advice,
  }
  const relabel = lostLabel(facts, search)
  return relabel ? { ...problem, ...relabel } : yield* withRollback(facts, service, "placement", problem)
}

/** What helps a task that can run only on the node with its data. Another node would not. */
function adviceAtHome({ reader }: ClusterFacts, task: Task, { node, failed: [filter] }: Candidate): string | undefined {
  if (requiredNodeOf(reader, task) !== node.ID) return undefined
  const volume = volumeHomeOf(reader, task)?.data
  const orMove = volume ? `. Or run 'drydock volume move ${shellWord(volume)} NODE'` : ""
  if (filter?.name === "constraint") return `let its constraints allow ${nodeName(node)}, which has its data${orMove}`
  if (filter?.name !== "resources") return undefined
  return `lower deploy.resources.reservations. Or free capacity on ${nodeName(node)}, which has its data${orMove}`
}

/**
 * The remedy of putting a lost label back on a node. Only a node that has run this very spec is known to deserve the
 * label: the cluster cannot tell which other node has an SSD.
 */
function lostLabel(facts: ClusterFacts, search: Search): Remedy | undefined {
  const { service, request, candidates } = search
  const earlier = facts.reader.find("tasks", "spec", request.specId).filter(hadContainer)
  const nodeIds = new Set(earlier.map(({ NodeID }) => NodeID))
  const prefix = "node.labels."

  for (const candidate of candidates) {
    const { node, info, failed } = candidate
    if (!nodeIds.has(node.ID) || failed.length !== 1 || !isOpen(facts, node) || !takesAll(search, candidate)) continue
    const missing = unmet(request, info)
    const Labels = Object.fromEntries(missing.map(({ key, value }) => [key.slice(prefix.length), value]))
    const areLabels = missing.length > 0 && missing.every(({ key, equal }) => equal && key.startsWith(prefix))
    // Other services may rely on the label's new value, or on its absence.
    if (!areLabels || Object.keys(Labels).some((key) => Object.hasOwn(node.Spec.Labels, key))) continue
    if (wouldEvict(facts, { ...node, Spec: { ...node.Spec, Labels: { ...node.Spec.Labels, ...Labels } } })) continue

    const Node = nodeArgument(facts.reader, node.ID)
    return repairedBy(`put the label back on ${nodeName(node)}, where ${service.Spec.Name} ran`, {
      Type: "label-node",
      Node,
      Labels,
    })
  }
  return undefined
}

const wouldEvict = ({ reader }: ClusterFacts, changed: Node): boolean =>
  reader.find("tasks", "node", changed.ID).some((task) => {
    const service = reader.get("services", task.ServiceID)
    return isDesiredRunning(task) && service !== undefined && !acceptsNode(service, changed)
  })

function dataEvidence({ reader }: ClusterFacts, { service, candidates }: Search): ReadonlyArray<string> {
  const holder = candidates.find(({ hasData }) => hasData)?.node
  if (holder === undefined) return []
  const volumes = volumesOn(reader, service, holder.ID)
  const where = volumes.length > 0 ? `, in volume ${listed(volumes)}` : ""
  return [`its data is on ${nodeName(holder)}${where}`]
}

function nodeEvidence({ request, candidates, tasks }: Search): ReadonlyArray<string> {
  const lines = candidates.slice(0, nodes_max).map(({ node, info, failed }) => {
    const filters = [...(info.isOpen ? [] : ["ready"]), ...failed.map(({ name }) => name)]
    return `${nodeName(node)}: ${filters.map((filter) => detailOf(filter, request, info)).join("; ") || "is lost"}`
  })
  const error = tasks[0]?.Status.Err
  return error ? [error, ...lines] : lines
}
