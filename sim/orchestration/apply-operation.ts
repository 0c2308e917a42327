import { newId } from "../../core/id.ts"
import type { Availability } from "../../core/model/node.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { Random } from "../../core/random.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { Cluster } from "../cluster/cluster.ts"
import type { Host } from "../cluster/host.ts"
import type { EngineFault } from "../machine/engine/fault.ts"
import { goodConditions } from "../network/conditions.ts"
import { changeSwarm } from "./change-membership.ts"
import {
  type EngineOperation,
  engineOperations,
  type HostOperation,
  hostOperations,
  membershipOperations,
  type Operation,
  type RequestOperation,
} from "./operation.ts"
import { networkName, serviceName, specOf } from "./specs.ts"

/** Applies an operation. Does nothing if its host or service does not exist. */
export function perform(cluster: Cluster, act: Operation): void {
  const { kind } = act
  if (isOneOf(hostOperations, kind)) applyToHost(cluster, kind, act)
  else if (isOneOf(engineOperations, kind)) applyToEngine(cluster, kind, act)
  else if (isOneOf(membershipOperations, kind)) changeSwarm(cluster, kind, act)
  else sendRequest(cluster, kind, act)
}

const isOneOf = <T extends string>(kinds: ReadonlyArray<T>, kind: string): kind is T =>
  kinds.some((each) => each === kind)

function applyToHost(cluster: Cluster, kind: HostOperation, { n, m }: Operation): void {
  const { hosts, network } = cluster.world
  const host = hosts[n % hosts.length]
  const other = hosts[(n + 1 + (m % Math.max(1, hosts.length - 1))) % hosts.length]
  if (!host || !other) return
  switch (kind) {
    case "crash":
    case "stop":
    case "start":
    case "isolate":
      cluster[kind](host.name)
      break
    case "cut":
      cluster.cut(host.name, other.name)
      break
    case "cut one way":
      network.cut(host.name, other.name, { oneWay: true })
      break
    case "heal":
      cluster.heal()
      break
    case "lossy":
      network.conditions = { ...goodConditions, loss: 0.3, duplication: 0.2, delay: 0.3, reorder: n % 2 === 0 }
      break
    case "calm":
      network.conditions = goodConditions
  }
}

function applyToEngine(cluster: Cluster, kind: EngineOperation, act: Operation): void {
  const { hosts } = cluster.world
  const host = hosts[act.n % hosts.length]
  const fault = host && faultOf(kind, act, host)
  if (fault) host.injectEngineFault(fault)
}

function faultOf(kind: EngineOperation, { m }: Operation, host: Host): EngineFault | undefined {
  const running = host.engine.containers().filter(({ State }) => State.Status === "running")
  const containerId = running[m % Math.max(1, running.length)]?.Id
  switch (kind) {
    case "exit":
      return containerId ? { kind: "exit", containerId, exitCode: m % 3 } : undefined
    case "out of memory":
      return containerId ? { kind: "out-of-memory", containerId } : undefined
    case "unhealthy":
      return containerId ? { kind: "health", containerId, health: "unhealthy" } : undefined
    case "fail pull":
    case "fail create":
    case "fail start":
      return {
        kind: "fail-next",
        op: kind === "fail pull" ? "pull" : kind === "fail create" ? "create" : "start",
        error: "the engine is unwell",
      }
    case "registry":
      return { kind: "registry", reachable: m % 2 === 0 }
    case "slow":
      return { kind: "slow", factor: [1, 3, 10][m % 3] ?? 1 }
    case "engine stops":
      return { kind: "down" }
    case "engine hangs":
      return { kind: "down", runs: true }
    case "engine starts":
      return { kind: "up" }
  }
}

/** Sends a request without waiting for the response: it may fail. */
function sendRequest(cluster: Cluster, kind: RequestOperation, act: Operation): void {
  const store = cluster.world.bestStore()
  const managers = cluster.world.managers.filter((host) => host.running)
  const request = store && requestFor(store, kind, act)
  if (store && (kind === "create network" || kind === "remove network")) attachByHand(cluster, store, kind, act)
  if (request) managers[act.m % managers.length]?.request(request, () => {})
}

/** Somebody puts a container on the network on one host, or takes all such containers off it before it is removed. */
function attachByHand(
  { world: { hosts } }: Cluster,
  store: ClusterStore,
  kind: "create network" | "remove network",
  { n, m }: Operation,
): void {
  const networks = [...store.all("networks")].filter(({ Spec }) => Spec.Attachable)
  const isAdded = kind === "create network"
  const network = isAdded ? networks[n % networks.length] : store.find("networks", "name", networkName(n))[0]
  for (const [i, host] of hosts.entries()) {
    if (network === undefined || (isAdded && i !== m % hosts.length)) continue
    const others = store.find("attachments", "node", host.nodeId).flatMap(({ ID: id, Names: names, ...attachment }) => {
      const on = attachment.NetworksAttachments[0]?.NetworkID ?? ""
      return !isAdded && on === network.ID ? [] : [{ id, network: on, names }]
    })
    const id = newId(new Random(`attached ${store.index} ${host.name}`))
    const added = isAdded ? [{ id, network: network.ID, names: [`by-hand-${n}`] }] : []
    host.node?.runtime.attach([...others, ...added])
  }
}

const availabilities: Partial<Record<RequestOperation, Availability>> = {
  drain: "drain",
  pause: "pause",
  activate: "active",
}

function requestFor(store: ClusterStore, kind: RequestOperation, { n, m }: Operation): ControlRequest | undefined {
  const networks = [...store.all("networks")].filter(({ Spec }) => !Spec.Ingress).map(({ ID }) => ID)
  const service = store.find("services", "name", serviceName(n))[0]
  switch (kind) {
    case "create":
      return { op: "service.create", spec: specOf(n, m, networks) }
    case "remove":
      return service && { op: "service.remove", name: service.ID }
    case "update":
    case "force":
    case "scale":
    case "roll back":
      return service && updateOf(service, kind, specOf(n, m, networks), m)
    case "drain":
    case "pause":
    case "activate":
    case "label": {
      const nodes = [...store.all("nodes")]
      const node = nodes[n % Math.max(1, nodes.length)]
      if (!node) return undefined
      const Availability = availabilities[kind]
      const change = Availability ? { Availability } : { Labels: { zone: m % 2 === 0 ? "a" : "b" } }
      return { op: "node.update", name: node.ID, version: node.Version.Index, spec: { ...node.Spec, ...change } }
    }
    case "create network":
      return { op: "network.create", spec: { Name: networkName(n), Driver: "overlay", Attachable: true } }
    case "rebalance":
      return { op: "rebalance", moves: 1 + (m % 5), dryRun: n % 4 === 0 }
    case "remove network": {
      const network = store.find("networks", "name", networkName(n))[0]
      return network && { op: "network.remove", name: network.ID }
    }
  }
}

function updateOf(
  service: Service,
  kind: "update" | "force" | "scale" | "roll back",
  fresh: ServiceSpec,
  m: number,
): ControlRequest {
  const { Spec, PreviousSpec } = service
  const { TaskTemplate } = Spec
  const spec =
    kind === "update"
      ? { ...fresh, Mode: Spec.Mode ?? {} }
      : kind === "force"
        ? { ...Spec, TaskTemplate: { ...TaskTemplate, ForceUpdate: (TaskTemplate.ForceUpdate ?? 0) + 1 } }
        : kind === "scale" && Spec.Mode?.Replicated
          ? { ...Spec, Mode: { Replicated: { Replicas: m % 9 } } }
          : (PreviousSpec ?? Spec)
  return {
    op: "service.update",
    name: service.ID,
    version: service.Version.Index,
    spec,
    rollback: kind === "roll back",
  }
}
