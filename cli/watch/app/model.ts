import { naturalCompare } from "../../../core/go/natural-order.ts"
import { fromRfc3339 } from "../../../core/instant.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import { type Quorum, quorumOf } from "../../../nodes/protocol/quorum.ts"
import type { ClusterStatus } from "../../../nodes/protocol/status.ts"
import { type ClusterView, clusterViewOf } from "../cluster-view.ts"
import { asciiGlyphs, type Glyphs, unicodeGlyphs } from "../glyphs.ts"
import type { ServiceRow } from "../services.ts"
import { hasEnded } from "../task-counts.ts"

/** CPU in billionths, memory in bytes. */
export interface Amount {
  readonly cpu: number
  readonly memory: number
}

/** Data derived from a status. Computed once for each status, however often it is drawn. */
export interface Model {
  readonly cluster: ClusterView
  /** The services, grouped by stack. Those without a stack come last. */
  readonly grouped: ReadonlyArray<ServiceRow>
  readonly glyphs: Glyphs
  readonly quorum: Quorum
  /** IDs of the nodes whose tasks are not known to run. */
  readonly down: ReadonlySet<string>
  readonly nodes: ReadonlyMap<string, Node>
  readonly services: ReadonlyMap<string, Service>
  readonly tasksOfService: ReadonlyMap<string, ReadonlyArray<Task>>
  readonly tasksOfNode: ReadonlyMap<string, ReadonlyArray<Task>>
  readonly volumes: NonNullable<ClusterStatus["volumes"]>
}

const known = { unicode: new WeakMap<ClusterStatus, Model>(), ascii: new WeakMap<ClusterStatus, Model>() }

export function modelOf(status: ClusterStatus, unicode: boolean): Model {
  const cache = unicode ? known.unicode : known.ascii
  const cached = cache.get(status)
  if (cached) return cached
  const model = build(status, unicode ? unicodeGlyphs : asciiGlyphs)
  cache.set(status, model)
  return model
}

function build(status: ClusterStatus, glyphs: Glyphs): Model {
  const services = new Map(status.services.map((service) => [service.ID, service]))
  const tasksOfService = new Map<string, Task[]>()
  const tasksOfNode = new Map<string, Task[]>()
  for (const task of status.tasks) {
    add(tasksOfService, task.ServiceID, task)
    if (task.NodeID !== undefined) add(tasksOfNode, task.NodeID, task)
  }
  const cluster = clusterViewOf(status, glyphs)
  return {
    cluster,
    grouped: cluster.services.toSorted(byStack),
    glyphs,
    quorum: quorumOf(status),
    down: new Set(cluster.nodes.filter(({ level }) => level === "bad").map(({ id }) => id)),
    nodes: new Map(status.nodes.map((node) => [node.ID, node])),
    services,
    tasksOfService,
    tasksOfNode,
    volumes: status.volumes ?? [],
  }
}

function byStack(a: ServiceRow, b: ServiceRow): number {
  if (a.stack === b.stack) return 0
  if (a.stack === "" || b.stack === "") return Number(a.stack === "") - Number(b.stack === "")
  return naturalCompare(a.stack, b.stack)
}

function add(lists: Map<string, Task[]>, key: string, task: Task): void {
  const list = lists.get(key)
  if (list) list.push(task)
  else lists.set(key, [task])
}

/**
 * The CPU and memory that a node's tasks reserve. Every task counts with the reservations of its service's current
 * spec, even one of an earlier version.
 */
export function reservedOn(nodeId: string, { tasksOfNode, services }: Model): Amount {
  let cpu = 0
  let memory = 0
  for (const task of tasksOfNode.get(nodeId) ?? []) {
    if (hasEnded(task)) continue
    const reservations = services.get(task.ServiceID)?.Spec.TaskTemplate.Resources?.Reservations
    cpu += reservations?.NanoCPUs ?? 0
    memory += reservations?.MemoryBytes ?? 0
  }
  return { cpu, memory }
}

const sortedTasks = new WeakMap<ReadonlyArray<Task>, ReadonlyArray<Task>>()

/** A service's tasks in the order of docker service ps: by slot, and in each slot the newest first. */
export function tasksInOrder(tasks: ReadonlyArray<Task> | undefined): ReadonlyArray<Task> {
  if (tasks === undefined) return []
  const sorted = sortedTasks.get(tasks) ?? tasks.toSorted(inHistory)
  sortedTasks.set(tasks, sorted)
  return sorted
}

/** Sorts the tasks of several services by their service's name, and within a service as `tasksInOrder` does. */
export function tasksByName(tasks: ReadonlyArray<Task> | undefined, { services }: Model): ReadonlyArray<Task> {
  const byService = new Map<string, Task[]>()
  for (const task of tasks ?? []) add(byService, task.ServiceID, task)
  const nameOf = (id: string): string => services.get(id)?.Spec.Name ?? id
  return [...byService]
    .sort(([a], [b]) => naturalCompare(nameOf(a), nameOf(b)))
    .flatMap(([, own]) => own.sort(inHistory))
}

const inHistory = (a: Task, b: Task): number =>
  (a.Slot ?? 0) - (b.Slot ?? 0) || fromRfc3339(b.CreatedAt) - fromRfc3339(a.CreatedAt)

/** A task's name, such as "web.2". For a global service, it is only the service's name. */
export function taskName({ ServiceID, Slot }: Task, { services }: Model): string {
  const service = services.get(ServiceID)?.Spec.Name ?? ServiceID
  return Slot === undefined ? service : `${service}.${Slot}`
}
