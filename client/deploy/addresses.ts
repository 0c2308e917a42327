import { containerKeysOf } from "../../core/model/carried/container-keys.ts"
import type { PortConfig } from "../../core/model/endpoint.ts"
import { nodeName } from "../../core/model/node.ts"
import { descope } from "../../core/model/stack.ts"
import * as api from "../api/index.ts"
import { relayOf } from "../container-nodes/relay-client.ts"
import { ifAnswered } from "../errors.ts"
import { stackFilter } from "../release/namespace.ts"
import { closedPortsOf } from "../release/simulation-notes.ts"
import type { Node, Service, Task } from "../types.ts"
import type { Address, Deployer } from "./events.ts"

/** Ports of well-known servers that no browser can open. */
const notHttp = new Set([22, 25, 53, 1433, 1883, 3306, 5432, 5672, 6379, 9092, 11211, 27017])

/** Where a stack's published ports are reached. */
export async function findAddresses(caller: Deployer, stack: string): Promise<ReadonlyArray<Address>> {
  const { engine, host } = caller
  const filters = [stackFilter(stack)]
  const [nodes = [], services = [], tasks = []] =
    (await ifAnswered(
      Promise.all([
        api.listNodes(engine),
        api.listServices(engine, { filters }),
        api.listTasks(engine, { filters: [...filters, ["desired-state", "running"]] }),
      ]),
    )) ?? []
  // The name by which the user reaches the manager is more likely to be public than the address that nodes use.
  const named = /^(?:ssh|tcp):\/\/(?:.*@)?([^:/[]*\.[^:/]+)/.exec(engine.host ?? host)?.[1]
  const entry = named ?? nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader)?.Status.Addr ?? ""
  const hasPorts = services.some(({ Endpoint }) => Endpoint?.Ports?.length)
  const describe = hasPorts ? await describerFor(caller, stack) : urlOf
  return services.flatMap((service) => {
    const ingress = (service.Endpoint?.Ports ?? []).filter(({ PublishMode }) => PublishMode !== "host")
    const all = [...ingress.map((port) => describe(entry, port)), ...hostUrls(service, tasks, nodes, describe)]
    return all.map((text) => ({ service: descope(stack, service.Spec.Name), text }))
  })
}

function hostUrls(
  { ID, Spec }: Service,
  tasks: ReadonlyArray<Task>,
  nodes: ReadonlyArray<Node>,
  describe: typeof urlOf,
): ReadonlyArray<string> {
  const { HostAddresses = [] } = containerKeysOf(Spec.TaskTemplate)
  return tasks.flatMap(({ ServiceID, NodeID, Status }) => {
    const node = nodes.find((one) => one.ID === NodeID)
    if (ServiceID !== ID || node === undefined) return []
    return (Status.PortStatus?.Ports ?? []).map((port) => {
      const bound = HostAddresses.find(({ TargetPort }) => TargetPort === port.TargetPort)?.HostIp
      return `${describe(bound ?? node.Status.Addr ?? "", port)} (on ${nodeName(node)})`
    })
  })
}

/** A simulation and nodes in containers open their ports on the user's machine, where another program may have them. */
async function describerFor(caller: Deployer, stack: string): Promise<typeof urlOf> {
  const isAmong = (ports: ReadonlyArray<number>, { Protocol = "tcp", PublishedPort = 0 }: PortConfig): boolean =>
    Protocol === "tcp" && ports.includes(PublishedPort)
  const unopened = ({ PublishedPort }: PortConfig): string =>
    `port ${PublishedPort} could not be opened on this machine`

  const relay = relayOf(caller.host)
  if (relay) {
    const open = (await ifAnswered(api.listOpenPorts(relay))) ?? []
    return (_, port) => (isAmong(open, port) ? urlOf("127.0.0.1", port) : unopened(port))
  }
  const closed = (await ifAnswered(closedPortsOf(caller, stack))) ?? []
  return (host, port) => (isAmong(closed, port) ? unopened(port) : urlOf(host, port))
}

function urlOf(host: string, { Protocol = "tcp", TargetPort = 0, PublishedPort }: PortConfig): string {
  const web = TargetPort === 443 || TargetPort === 8443 ? "https" : "http"
  const scheme = Protocol !== "tcp" || notHttp.has(TargetPort) ? Protocol : web
  return `${scheme}://${host.includes(":") ? `[${host}]` : host}:${PublishedPort}`
}
