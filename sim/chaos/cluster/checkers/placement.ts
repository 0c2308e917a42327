import { type Instant, seconds } from "../../../../core/instant.ts"
import { modeOf } from "../../../../core/model/defaults.ts"
import type { Node } from "../../../../core/model/node.ts"
import { stateRank, type Task } from "../../../../core/model/task.ts"
import { specOf, specRecordOf } from "../../../../core/store/reader.ts"
import type { ClusterStore } from "../../../../core/store/store.ts"
import { constraintsOf, nodeMatches } from "../../../../scheduler/placement/constraint.ts"
import type { Checker, CommittedEntry, ObservedEngines } from "../observation.ts"
import { hasVolumes, isAtSourceOfMove } from "../settle-volumes.ts"
import { isAlive, isAssignment, isWanted } from "./tasks.ts"

/**
 * Checks that a task has a node from `assigned` on and never changes it, that no task ID is used twice, that a wanted
 * task has its service, and that its spec is on record.
 */
export class PlacedForGood implements Checker {
  readonly name = "placed for good"
  isTested = false
  readonly #gone = new Set<string>()

  committed({ changes, after }: CommittedEntry): string | undefined {
    for (const change of changes) {
      if (change.table !== "tasks") continue
      if (!change.after) {
        this.#gone.add(change.id)
        continue
      }
      if (this.#gone.has(change.id)) return `the ID ${change.id} of a deleted task is used again`
      this.isTested ||= change.before?.NodeID !== undefined
      const wrong = placementError(change.before, change.after, after)
      if (wrong) return `task ${change.id} ${wrong}`
    }
    return undefined
  }
}

function placementError(before: Task | undefined, task: Task, store: ClusterStore): string | undefined {
  const placed = stateRank(task.Status.State) >= stateRank("assigned")
  // A task that never ran may end without a node.
  if (placed && task.NodeID === undefined && stateRank(task.Status.State) <= stateRank("running"))
    return `is ${task.Status.State} without a node`
  if (before?.NodeID !== undefined && before.NodeID !== task.NodeID)
    return `moved from node ${before.NodeID} to ${task.NodeID}`
  if (!store.get("services", task.ServiceID) && task.DesiredState !== "remove")
    return `has the desired state ${task.DesiredState}, but its service ${task.ServiceID} was removed`
  if (!store.get("specs", `${task.ServiceID}.${task.SpecVersion.Index}`)) return "has no spec on record"
  return undefined
}

/**
 * Checks that no task is assigned to a node that is down, paused or drained, or that does not meet its constraints, in
 * the state on which that was decided.
 */
export class EligibleNode implements Checker {
  readonly name = "eligible node"
  isTested = false

  committed({ changes, after }: CommittedEntry): string | undefined {
    for (const change of changes) {
      if (!isAssignment(change)) continue
      this.isTested ||= [...after.all("nodes")].some((other) => ineligibility(after, other, change.after))
      const node = after.get("nodes", change.after.NodeID ?? "")
      const wrong = node ? ineligibility(after, node, change.after) : "that is not there"
      if (wrong) return `task ${change.id} was assigned to node ${change.after.NodeID} ${wrong}`
    }
    return undefined
  }
}

function ineligibility(store: ClusterStore, node: Node, task: Task): string | undefined {
  if (node.Status.State !== "ready") return `which is ${node.Status.State}`
  // A task may return to the node that has its volume, so that a move does not leave it without a node.
  const mayReturn = isAtSourceOfMove(store, task) || (node.Spec.Availability === "pause" && hasVolumes(store, task))
  if (node.Spec.Availability !== "active" && !mayReturn) return `which is set to ${node.Spec.Availability}`
  const broken = (specOf(store, task)?.Placement?.Constraints ?? []).find((constraint) => !meets(node, constraint))
  return broken === undefined ? undefined : `which does not meet ${broken}`
}

/**
 * Whether a node meets a constraint. Labels, roles and host names are read without the scheduler's code, so that a
 * mistake in it shows.
 */
function meets(node: Node, constraint: string): boolean {
  const [, key = "", operator, value = ""] = /^\s*(\S+?)\s*(==|!=)\s*(.*?)\s*$/.exec(constraint) ?? []
  const label = key.startsWith("node.labels.") ? (node.Spec.Labels[key.slice("node.labels.".length)] ?? "") : undefined
  const has = label ?? { "node.role": node.Spec.Role, "node.hostname": node.Description.Hostname }[key]
  if (has === undefined) return nodeMatches(constraintsOf({ Placement: { Constraints: [constraint] } }), node)
  return (has.toLowerCase() === value.toLowerCase()) === (operator === "==")
}

/**
 * How long the managers may take to learn that an engine does not respond. Every heartbeat reports the engine's state,
 * but networks lose and delay them.
 */
const timeout_ms = seconds(15)

/**
 * Checks that a node whose engine does not respond stops being ready, as long as its agent is in touch with the
 * managers. `EligibleNode` checks that nothing is assigned to nodes that are not ready.
 */
export class EngineKnownAway implements Checker {
  readonly name = "engine known away"
  isTested = false
  /** Since when each engine has not responded, by node and manager. */
  readonly #since = new Map<string, Instant>()

  engines({ quorumTime: at, withoutEngine, store }: ObservedEngines): string | undefined {
    if (withoutEngine.size + this.#since.size === 0) return undefined
    const present = new Map([...withoutEngine].map(([nodeId, manager]) => [`${nodeId} ${manager}`, nodeId]))
    for (const key of this.#since.keys()) if (!present.has(key)) this.#since.delete(key)
    for (const [key, nodeId] of present) {
      const since = this.#since.get(key) ?? at
      this.#since.set(key, since)
      this.isTested ||= at - since > timeout_ms || store.get("nodes", nodeId)?.Status.State === "disconnected"
      if (at - since > timeout_ms && store.get("nodes", nodeId)?.Status.State === "ready")
        return `node ${nodeId} is ready, though its engine has not answered for ${at - since} ms`
    }
    return undefined
  }
}

/**
 * Checks each node that gets a task: reservations fit, each host port is used once, and no service has more tasks there
 * than it allows.
 */
export class WithinCapacity implements Checker {
  readonly name = "within capacity"
  isTested = false

  committed({ changes, after }: CommittedEntry): string | undefined {
    const fresh = new Set(changes.filter(isAssignment).map((change) => change.id))
    const nodes = new Set(changes.filter(isAssignment).map((change) => change.after.NodeID ?? ""))
    this.isTested ||= changes.filter(isAssignment).some((change) => takesCapacity(after, change.after))
    for (const id of nodes) {
      const node = after.get("nodes", id)
      const wrong = node && overbooking(after, node, fresh)
      if (wrong) return `node ${node.Description.Hostname} (${id}) ${wrong}`
    }
    return undefined
  }
}

function takesCapacity(store: ClusterStore, task: Task): boolean {
  const { Spec, EndpointSpec } = specRecordOf(store, task) ?? {}
  const { NanoCPUs, MemoryBytes } = Spec?.Resources?.Reservations ?? {}
  const hasHostPort = EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode === "host")
  return Boolean(NanoCPUs || MemoryBytes || Spec?.Placement?.MaxReplicas || hasHostPort)
}

function overbooking(store: ClusterStore, node: Node, fresh: ReadonlySet<string>): string | undefined {
  let nanoCpus = 0
  let memory = 0
  const ports = new Map<string, string>()
  const perService = new Map<string, number>()
  for (const task of store.find("tasks", "node", node.ID)) {
    if (!isAlive(task)) continue
    const spec = specOf(store, task)
    nanoCpus += spec?.Resources?.Reservations?.NanoCPUs ?? 0
    memory += spec?.Resources?.Reservations?.MemoryBytes ?? 0
    for (const { PublishMode, PublishedPort, Protocol } of specRecordOf(store, task)?.EndpointSpec?.Ports ?? []) {
      if (PublishMode !== "host" || !PublishedPort) continue
      const port = `${PublishedPort}/${Protocol ?? "tcp"}`
      const other = ports.get(port)
      if (other !== undefined) return `has host port ${port} twice: tasks ${other} and ${task.ID}`
      ports.set(port, task.ID)
    }
    // A task without a limit that is placed in the same entry may have come after one with a limit.
    if (!isWanted(task) || (fresh.has(task.ID) && !spec?.Placement?.MaxReplicas)) continue
    perService.set(task.ServiceID, (perService.get(task.ServiceID) ?? 0) + 1)
  }
  for (const id of fresh) {
    const task = store.get("tasks", id)
    const allowed = (task && specOf(store, task)?.Placement?.MaxReplicas) ?? 0
    const count = perService.get(task?.ServiceID ?? "") ?? 0
    const service = store.get("services", task?.ServiceID ?? "")
    if (task?.NodeID === node.ID && service && modeOf(service.Spec) === "replicated" && allowed > 0 && count > allowed)
      return `has ${count} tasks of service ${service.Spec.Name}, which allows ${allowed}`
  }
  const { NanoCPUs, MemoryBytes } = node.Description.Resources
  if (nanoCpus > NanoCPUs) return `has ${nanoCpus} of ${NanoCPUs} nano CPUs reserved`
  return memory > MemoryBytes ? `has ${memory} of ${MemoryBytes} bytes reserved` : undefined
}
