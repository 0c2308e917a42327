import type { PortConfig } from "../../core/model/endpoint.ts"
import { containerKeysOf } from "../../core/model/labels/values/container-keys.ts"
import { nodeName } from "../../core/model/node.ts"
import { descope } from "../../core/model/stack.ts"
import * as api from "../api/index.ts"
import { localPortsOf } from "../container-nodes/relay-client.ts"
import { ifAnswered } from "../errors.ts"
import type { ReleaseCaller } from "../release/deadline.ts"
import { stackFilter } from "../release/namespace.ts"
import { unopenedPortsOf } from "../release/simulation-notes.ts"
import type { Node, Service, Task } from "../types.ts"
import type { Address, Deployer } from "./events.ts"

/** Ports of well-known servers that no browser can open. */
const notHttp = new Set([22, 25, 53, 1433, 1883, 3306, 5432, 5672, 6379, 9092, 11211, 27017])

/** One published port of a service. */
export interface PublishedPort {
  /** The service's name, without the stack's. */
  readonly service: string
  readonly port: PortConfig
  /** HOST:PORT as the user reaches it. Undefined if it could not be opened on the user's machine. */
  readonly address: string | undefined
  /** The task that publishes it. Only set in host mode. */
  readonly task?: { readonly slot: number | undefined; readonly node: string }
}

type Asker = ReleaseCaller & Pick<Deployer, "host">
type Locator = (host: string, port: PortConfig) => string | undefined

/** Where a stack's published ports are reached, as URLs. A port that could not be opened gets a remark instead. */
export async function findAddresses(caller: Asker, stack: string): Promise<ReadonlyArray<Address>> {
  return ((await ifAnswered(findPorts(caller, stack))) ?? []).map(({ service, port, address, task }) => {
    const text = address ? `${schemeOf(port)}://${address}` : describeUnopened(port)
    return { service, text: task ? `${text} (on ${task.node})` : text }
  })
}

export const describeUnopened = ({ PublishedPort }: PortConfig): string =>
  `port ${PublishedPort} could not be opened on this machine`

export async function findPorts(caller: Asker, stack: string): Promise<ReadonlyArray<PublishedPort>> {
  const { engine, host } = caller
  const filters = [stackFilter(stack)]
  const [nodes, services, tasks] = await Promise.all([
    api.listNodes(engine),
    api.listServices(engine, { filters }),
    api.listTasks(engine, { filters: [...filters, ["desired-state", "running"]] }),
  ])
  // The name by which the user reaches the manager is more likely to be public than the address that nodes use.
  const named = /^(?:ssh|tcp):\/\/(?:.*@)?([^:/[]*\.[^:/]+)/.exec(engine.host ?? host)?.[1]
  const entry = named ?? nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader)?.Status.Addr ?? ""
  const hasPorts = services.some(({ Endpoint }) => Endpoint?.Ports?.length)
  const locate = hasPorts ? await locatorFor(caller, stack) : addressOf
  return services.flatMap((service) => {
    const ingress = (service.Endpoint?.Ports ?? []).filter(({ PublishMode }) => PublishMode !== "host")
    const all = [
      ...ingress.map((port) => ({ port, address: locate(entry, port) })),
      ...hostPorts(service, tasks, nodes, locate),
    ]
    return all.map((found) => ({ service: descope(stack, service.Spec.Name), ...found }))
  })
}

function hostPorts(
  { ID, Spec }: Service,
  tasks: ReadonlyArray<Task>,
  nodes: ReadonlyArray<Node>,
  locate: Locator,
): ReadonlyArray<Omit<PublishedPort, "service">> {
  const { HostAddresses = [] } = containerKeysOf(Spec.TaskTemplate)
  return tasks.flatMap(({ ServiceID, NodeID, Slot, Status }) => {
    const node = nodes.find((one) => one.ID === NodeID)
    if (ServiceID !== ID || node === undefined) return []
    return (Status.PortStatus?.Ports ?? []).map((port) => {
      const bound = HostAddresses.find(({ TargetPort }) => TargetPort === port.TargetPort)?.HostIp
      return {
        port,
        address: locate(bound ?? node.Status.Addr ?? "", port),
        task: { slot: Slot, node: nodeName(node) },
      }
    })
  })
}

/**
 * Returns a function that gives a port's address. A simulation and nodes in containers open their ports on the user's
 * machine, where another program may hold them.
 */
async function locatorFor(caller: Asker, stack: string): Promise<Locator> {
  const tcpPort = ({ Protocol = "tcp", PublishedPort = 0 }: PortConfig): number =>
    Protocol === "tcp" ? PublishedPort : 0
  const local = await localPortsOf(caller.host)
  if (local) return (_, port) => (local[tcpPort(port)] ? `127.0.0.1:${local[tcpPort(port)]}` : undefined)
  const unopened = await ifAnswered(unopenedPortsOf(caller, stack))
  return (host, port) => {
    if (!unopened?.has(tcpPort(port))) return addressOf(host, port)
    const substitute = unopened.get(tcpPort(port))
    return substitute === undefined ? undefined : `127.0.0.1:${substitute}`
  }
}

const addressOf: Locator = (host, { PublishedPort }) => `${host.includes(":") ? `[${host}]` : host}:${PublishedPort}`

function schemeOf({ Protocol = "tcp", TargetPort = 0 }: PortConfig): string {
  const web = TargetPort === 443 || TargetPort === 8443 ? "https" : "http"
  return Protocol !== "tcp" || notHttp.has(TargetPort) ? Protocol : web
}
