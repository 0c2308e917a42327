import * as Result from "effect/Result"
import { isPublic, isUnicast, withoutPrefix } from "../../../core/ip.ts"
import { earlyNamesLabel, isOfProject, opensNetwork } from "../../../core/model/labels/project-labels.ts"
import type { ContainerAttachment, Network, NetworkAttachment } from "../../../core/model/network.ts"
import type { Node } from "../../../core/model/node.ts"
import { networksLabel } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import { isCutOff, isOnNode, servesOnDownNode, type Task } from "../../../core/model/task.ts"
import type { Applied, AppliedTo } from "../../../core/store/change.ts"
import { type Reader, specOf, specRecordOf } from "../../../core/store/reader.ts"
import { complete, each, scan, type Work } from "../../../core/work.ts"
import { ingressNetwork } from "../../../scheduler/allocator/allocation.ts"
import { keptHostname } from "../../../scheduler/hostnames.ts"
import { isServing } from "../../../scheduler/tasks.ts"
import { expand, templateContext } from "../../agent/template/context.ts"
import { type EndpointState, encodeState } from "../../network/endpoint-state.ts"
import {
  dataPathAddrLabel,
  dataPathLabel,
  type Endpoint,
  isSameRecord,
  keyOf,
  type NetworkRecord,
  type RecordChanges,
  sourcePortsLabel,
  vxlanPort,
} from "../../network/record.ts"
import { taskName } from "../controlapi/render-task.ts"
import { hasSamePorts, ingressPorts } from "./ingress-ports.ts"

/** The changed records of each network, by network ID. */
export function* changedRecords(
  store: Reader,
  changes: ReadonlyArray<Applied>,
): Work<ReadonlyMap<string, RecordChanges>> {
  const changed = new Map<string, { leave: Array<string>; drop: Array<string>; put: Array<NetworkRecord> }>()
  const of = ({ networkId }: NetworkRecord) => {
    const known = changed.get(networkId) ?? { leave: [], drop: [], put: [] }
    changed.set(networkId, known)
    return known
  }
  yield* scan(changes, (change) => {
    if (change.table === "networks" && change.before && !change.after) {
      changed.set(change.id, { leave: [change.id], drop: [], put: [] })
      return
    }
    if (change.table === "tasks" && keepsEndpoints(store, change)) return
    const earlier = recordsOf(store, change, "before")
    const later = recordsOf(store, change, "after")
    if (earlier.length === 0 && later.length === 0) return
    const before = new Map(earlier.map((record) => [keyOf(record), record]))
    for (const record of later) {
      const key = keyOf(record)
      if (!isSameRecord(before.get(key), record)) of(record).put.push(record)
      before.delete(key)
    }
    for (const [key, record] of before) of(record).drop.push(key)
  })
  // When a service's ports change, its tasks' ingress endpoints are sent again, because an endpoint names its ports
  // only while they differ from its service's.
  for (const change of changes) {
    if (change.table !== "services" || !change.before) continue
    if (hasSamePorts(change.before.Endpoint.Spec, change.after?.Endpoint.Spec)) continue
    yield* each(store.find("tasks", "service", change.id), (task) => {
      for (const record of ofTask(store, task))
        if (store.get("networks", record.networkId)?.Spec.Ingress) of(record).put.push(record)
    })
  }
  return changed
}

/** The networks that a node is on: the ingress network, and those on which it has an address. */
export function networksOf(store: Reader, node: Node | undefined): ReadonlyArray<string> {
  const ingress = ingressNetwork(store)
  const own = node?.Attachments?.map(({ NetworkID }) => NetworkID) ?? []
  return [...new Set(ingress ? [ingress.ID, ...own] : own)]
}

/** Whether this is the ingress network, and no service publishes a port on it. */
export const isIdleIngress = (store: Reader, networkId: string): boolean =>
  store.get("networks", networkId)?.Spec.Ingress === true && store.find("services", "attached", networkId).length === 0

/**
 * The records of the network and of one node's attachment. They are all that a node needs of an idle ingress network.
 */
export function ownRecords(store: Reader, networkId: string, nodeId: string): ReadonlyArray<NetworkRecord> {
  const network = store.get("networks", networkId)
  const node = store.get("nodes", nodeId)
  const records = [...(network ? ofNetwork(network) : []), ...(node ? ofNode(store, node) : [])]
  return records.filter((record) => record.networkId === networkId)
}

/** All records of a network, for a node that joins it. */
export const networkRecords = (store: Reader, networkId: string): ReadonlyArray<NetworkRecord> =>
  complete(collectRecords(store, networkId))

/** Collects all records of a network like `networkRecords`, but in portions. */
export function* collectRecords(store: Reader, networkId: string): Work<ReadonlyArray<NetworkRecord>> {
  const records: Array<NetworkRecord> = []
  const add = (found: ReadonlyArray<NetworkRecord>) => {
    for (const record of found) if (record.networkId === networkId) records.push(record)
  }
  const network = store.get("networks", networkId)
  if (network) add(ofNetwork(network))
  yield* each(store.find("nodes", "network", networkId), (node) => add(ofNode(store, node)))
  yield* each(store.find("services", "attached", networkId), (service) => add(ofService(store, service)))
  yield* each(store.find("tasks", "network", networkId), (task) => add(ofTask(store, task)))
  yield* each(store.find("attachments", "network", networkId), (container) => add(ofContainer(container)))
  return records
}

function recordsOf(store: Reader, change: Applied, side: "before" | "after"): ReadonlyArray<NetworkRecord> {
  switch (change.table) {
    case "networks":
      return change[side] ? ofNetwork(change[side]) : []
    case "nodes":
      return change[side] ? ofNode(store, change[side]) : []
    case "services":
      return change[side] ? ofService(store, change[side]) : []
    case "tasks":
      return change[side] ? ofTask(store, change[side]) : []
    case "attachments":
      return change[side] ? ofContainer(change[side]) : []
    default:
      return []
  }
}

const ofNetwork = (network: Network): ReadonlyArray<NetworkRecord> =>
  network.Allocation ? [{ kind: "network", networkId: network.ID, network }] : []

/**
 * Whether a node's frames travel through the tunnel. Unless it has chosen, they do if VXLAN would go to a public address.
 * Deciding this here gives both ends of a path the same answer.
 */
function usesTunnel(node: Node, dataPathAddr: string): boolean {
  const chosen = node.Description?.Engine.Labels?.[dataPathLabel]
  return chosen === undefined ? isPublic(dataPathAddr) : chosen === "tunnel"
}

function ofNode(store: Reader, node: Node): ReadonlyArray<NetworkRecord> {
  const { ID, Attachments = [], Status, Description } = node
  const labels = Description?.Engine.Labels ?? {}
  const dataPathAddr = labels[dataPathAddrLabel] ?? Status.Addr
  const port = [...store.all("clusters")][0]?.DataPathPort ?? vxlanPort
  if (!dataPathAddr || !isUnicast(dataPathAddr) || labels[networksLabel] === "host") return []
  const dataPath = {
    dataPathAddr,
    ...(port !== vxlanPort && { dataPathPort: port }),
    ...(usesTunnel(node, dataPathAddr) && { isTunnelled: true }),
    // A node that has not registered yet counts as accepting any source port. That is safe, because it has no tasks.
    ...((labels[sourcePortsLabel] === "any" || Description?.Hostname === "") && { takesAnySourcePort: true }),
  }
  return Attachments.flatMap(({ NetworkID, Addresses: [address, address6] }) =>
    address === undefined
      ? []
      : [{ kind: "peer", networkId: NetworkID, nodeId: ID, address, ...(address6 && { address6 }), ...dataPath }],
  )
}

function ofService(store: Reader, { ID, Spec, Endpoint }: Service): ReadonlyArray<NetworkRecord> {
  const attached = [...(Spec.TaskTemplate.Networks ?? []), ...(Spec.Networks ?? [])]
  const virtualIps = new Map(Endpoint.VirtualIPs?.map(({ NetworkID, Addr }) => [NetworkID, Addr?.split("/")[0]]))
  const targets = new Set([...attached.flatMap(({ Target }) => Target ?? []), ...virtualIps.keys()])
  const ports = ingressPorts(Endpoint).filter(({ publishedPort }) => publishedPort !== 0)
  return [...targets].map((networkId): NetworkRecord => {
    const config = attached.find(({ Target }) => Target === networkId)
    const virtualIp = virtualIps.get(networkId)
    const network = store.get("networks", networkId)
    const opens = network && opensNetwork(Spec, network.Spec)
    return {
      kind: "service",
      networkId,
      serviceId: ID,
      names: [Spec.Name, ...(config?.Aliases ?? [])],
      ...(virtualIp !== undefined && { virtualIp }),
      ...(config && virtualIp && Spec.Labels?.[earlyNamesLabel] === "true" && { resolvesToSelf: true }),
      ...(config && isOfProject(Spec.Labels) && { keepsNames: true }),
      ...(opens !== undefined && { opensNetwork: opens }),
      ...(config === undefined && ports.length > 0 && { ports }),
    }
  })
}

const isReachedEarly = (store: Reader, task: Task): boolean =>
  task.Status.State === "starting" &&
  task.DesiredState === "running" &&
  specRecordOf(store, task)?.ServiceLabels?.[earlyNamesLabel] === "true"

/**
 * Whether a write leaves a task's endpoints unchanged. Most writes only take a task from one state to the next, on its
 * way to or from serving requests.
 */
const keepsEndpoints = (store: Reader, { before, after }: AppliedTo<"tasks">): boolean =>
  before !== undefined &&
  after !== undefined &&
  !isServing(before) &&
  !isServing(after) &&
  servesOnDownNode(before) === servesOnDownNode(after) &&
  isCutOff(before) === isCutOff(after) &&
  (before.Status.State === "running") === (after.Status.State === "running") &&
  isReachedEarly(store, before) === isReachedEarly(store, after) &&
  isOnNode(before.Status.State) === isOnNode(after.Status.State) &&
  before.NodeID === after.NodeID &&
  before.NetworksAttachments === after.NetworksAttachments &&
  before.SpecVersion.Index === after.SpecVersion.Index

/** A task's state on all its networks. `ofTask` refines "preparing" for a task that is reached early. */
function stateOfTask(task: Task): EndpointState {
  if (isServing(task) && task.Withdrawn !== "silent")
    return task.Withdrawn || task.Status.IsUnhealthy ? "withdrawn" : "serving"
  if (servesOnDownNode(task)) return "lost"
  return task.Status.State === "running" ? "stopping" : "preparing"
}

function ofTask(store: Reader, task: Task): ReadonlyArray<NetworkRecord> {
  const { ID, ServiceID, NodeID, NetworksAttachments = [], Status } = task
  const isPlaced = NodeID !== undefined && isOnNode(Status.State)
  if (!isPlaced || NetworksAttachments.length === 0) return []
  const state = stateOfTask(task)
  const isActive = state === "serving" || state === "withdrawn"
  const name = taskName(store, task)
  const isOnHost = specOf(store, task)?.Networks?.some(({ Target }) => Target === "host") ?? false
  const own = specRecordOf(store, task)?.EndpointSpec
  const service = store.get("services", ServiceID)
  const ports = ingressPorts(own)
  const differs = service !== undefined && !hasSamePorts(own, service.Endpoint.Spec)
  const isStarting = isReachedEarly(store, task)
  const forItsNetwork = (endpoint: Endpoint): Endpoint => {
    // Published ports lead only to healthy tasks.
    if (store.get("networks", endpoint.networkId)?.Spec.Ingress)
      return ports.length > 0
        ? { ...endpoint, ...(differs && { ports }), ...(isStarting && encodeState("awaited")) }
        : endpoint
    return isStarting ? { ...endpoint, ...encodeState("starting") } : endpoint
  }
  const endpoints = endpointsOf(NetworksAttachments, {
    taskId: ID,
    serviceId: ServiceID,
    nodeId: NodeID,
    names: isActive ? [...new Set([name, ...containerNames(store, task, name)])] : [name],
    ...encodeState(state, state === "lost" ? containerNames(store, task, name) : []),
    ...(isCutOff(task) && { isCutOff: true }),
  }).map(forItsNetwork)
  // A container on the host network has no address on other networks.
  return isOnHost ? endpoints.map(({ address6: _, ...endpoint }) => ({ ...endpoint, address: "" })) : endpoints
}

/**
 * The short ID and the hostname of a task's container. Only active tasks have them: a slot's next task may have the
 * same hostname, and gets its address long before it runs.
 */
function containerNames(store: Reader, task: Task, name: string): ReadonlyArray<string> {
  const shortId = task.Status.ContainerStatus?.ContainerID?.slice(0, 12) ?? ""
  return [shortId, hostnameOf(store, task, name)].filter((one) => one !== "")
}

function hostnameOf(store: Reader, task: Task, name: string): string {
  const record = specRecordOf(store, task)
  const template = record?.Spec.ContainerSpec?.Hostname
  const node = store.get("nodes", task.NodeID ?? "")
  if (record === undefined || node === undefined) return ""
  if (!template) return keptHostname(store.get("services", task.ServiceID), record.Spec, task) ?? ""
  const service = { task, serviceName: record.ServiceName, serviceLabels: record.ServiceLabels ?? {} }
  const context = templateContext(service, name, { id: node.ID, description: node.Description })
  return Result.getOrElse(expand(template, context), () => "")
}

const ofContainer = ({ ID, NodeID, Names, NetworksAttachments }: ContainerAttachment): ReadonlyArray<NetworkRecord> =>
  endpointsOf(NetworksAttachments, {
    taskId: ID,
    serviceId: "",
    nodeId: NodeID,
    names: Names,
    ...encodeState("serving"),
  })

function endpointsOf(
  attachments: ReadonlyArray<NetworkAttachment>,
  container: Omit<Endpoint, "kind" | "networkId" | "address">,
): ReadonlyArray<Endpoint> {
  return attachments.flatMap(({ NetworkID: networkId, Addresses }) => {
    const [address, address6] = Addresses.map(withoutPrefix)
    return address ? [{ kind: "endpoint", networkId, ...container, address, ...(address6 && { address6 }) }] : []
  })
}
