import { newId } from "../../../core/id.ts"
import type { Availability } from "../../../core/model/node.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import { Random } from "../../../core/random.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import { faultInputs, isFaultName } from "../../cluster/faults.ts"
import type { Input } from "../../cluster/input.ts"
import type { World } from "../../cluster/world.ts"
import { membershipInput } from "./change-membership.ts"
import {
  type HostOperation,
  hostOperations,
  membershipOperations,
  type Operation,
  type RequestOperation,
} from "./operation.ts"
import { networkName, serviceName, specOf } from "./specs.ts"

/** What an operation means in the world as it is now, for `Cluster.apply`. Nothing if its host or service does not exist. */
export function inputsOf(world: World, act: Operation): ReadonlyArray<Input> {
  const { kind, n, m } = act
  const { hosts } = world
  const host = hosts[n % hosts.length]
  const other = hosts[(n + 1 + (m % Math.max(1, hosts.length - 1))) % hosts.length]
  if (!host || !other) return []
  if (isOneOf(hostOperations, kind)) return [hostInput(kind, host.name, other.name, n)]
  if (isOneOf(membershipOperations, kind)) return [membershipInput(world, kind, act) ?? []].flat()
  if (!isFaultName(kind)) return [...userInputs(world, kind, act)]
  const running = host.engine.containers().filter(({ State }) => State.Status === "running")
  const container = running[m % running.length]
  return faultInputs(kind, host.name, container ? [container.Id] : [], m)
}

const isOneOf = <T extends string>(kinds: ReadonlyArray<T>, kind: string): kind is T =>
  kinds.some((each) => each === kind)

function hostInput(kind: HostOperation, host: string, other: string, n: number): Input {
  switch (kind) {
    case "cut":
    case "cut one way":
      return { type: "cut", a: host, b: other, oneWay: kind === "cut one way" }
    case "heal":
      return { type: "heal" }
    case "lossy":
      return { type: "conditions", loss: 0.3, duplication: 0.2, delay: 0.3, reorder: n % 2 === 0 }
    case "calm":
      return { type: "conditions" }
    default:
      return { type: kind, host }
  }
}

/** Nobody waits for the response: a request may fail. */
function* userInputs(world: World, kind: RequestOperation, act: Operation): Generator<Input> {
  const store = world.bestStore()
  if (store === undefined) return
  if (kind === "create network" || kind === "remove network") yield* attachByHand(world, store, kind, act)
  const managers = world.managers.filter((host) => host.running)
  const manager = managers[act.m % managers.length]
  const request = requestFor(store, kind, act)
  if (manager && request) yield { type: "request", host: manager.name, request }
}

/** Somebody puts a container on the network on one host, or takes all such containers off it before it is removed. */
function* attachByHand(
  { hosts }: World,
  store: ClusterStore,
  kind: "create network" | "remove network",
  { n, m }: Operation,
): Generator<Input> {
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
    yield { type: "attach", host: host.name, attachments: [...others, ...added] }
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
