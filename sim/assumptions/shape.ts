// What a stack needs of a cluster's nodes, also where the usual simulated cluster has it anyway.

import { descope, type StackSpecs } from "../../compose/index.ts"
import { counted } from "../../core/counted.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import { modeOf, type ServiceSpec } from "../../core/model/index.ts"
import { constraintsOn, isOnlyOn } from "./constraints.ts"
import { reserved, tasksOf, tasksPerNode } from "./resources.ts"
import { inWords, statement } from "./words.ts"

/** The names, roles, number and sizes of the nodes that a stack needs. */
export function assumeShape({ services, namespace }: StackSpecs): ReadonlyArray<string> {
  const keysOf = (some: ReadonlyArray<ServiceSpec>) => some.map(({ Name }) => descope(namespace, Name))
  const names = services.flatMap((spec) => constraintsOn(spec, "node.hostname")).filter(({ equal }) => equal)
  const needs = (some: ReadonlyArray<ServiceSpec>, what: string) =>
    statement(keysOf(some), `has ${what}`, `have ${what}`)
  const spread = (some: ReadonlyArray<ServiceSpec>): ReadonlyArray<string> => {
    const nodes = some.reduce((sum, spec) => sum + nodesFor(spec), 0)
    return nodes > 1 ? needs(some, `${nodes} nodes to run on`) : []
  }
  const limit = Math.max(0, ...services.map(cpuLimitOf))
  return [
    ...names.map(({ value }) => `a node is called ${value}`),
    ...needs(
      services.filter((spec) => isOnlyOn("worker", spec)),
      "a worker to run on",
    ),
    ...services.flatMap((spec) => spread([spec])),
    ...sharersOfHostPorts(services).flatMap(spread),
    ...(limit > 1e9
      ? [
          `the nodes of ${inWords(keysOf(services.filter((spec) => cpuLimitOf(spec) === limit)))} have ${cpus(Math.ceil(limit / 1e9) * 1e9)}, for a limit`,
        ]
      : []),
    ...reservations(services),
  ]
}

const cpuLimitOf = ({ TaskTemplate }: ServiceSpec): number => TaskTemplate.Resources?.Limits?.NanoCPUs ?? 0

/** The fewest nodes for a service. Two database servers cannot share a node's folder. */
const nodesFor = (spec: ServiceSpec): number =>
  Math.ceil(tasksOf(spec) / (serverOfService(spec)?.mount.kind === "host" ? 1 : tasksPerNode(spec)))

/** The groups of services that publish one port in host mode, and so cannot share a node. */
function sharersOfHostPorts(services: ReadonlyArray<ServiceSpec>): ReadonlyArray<ReadonlyArray<ServiceSpec>> {
  const users = new Map<string, ReadonlySet<ServiceSpec>>()
  for (const spec of services)
    for (const { PublishMode, PublishedPort, Protocol = "tcp" } of spec.EndpointSpec?.Ports ?? []) {
      const port = `${PublishedPort}/${Protocol}`
      if (PublishMode === "host" && PublishedPort) users.set(port, new Set(users.get(port)).add(spec))
    }
  return [...users.values()].filter(({ size }) => size > 1).map((specs) => [...specs])
}

const cpus = (nano: number): string => counted(Number((nano / 1e9).toFixed(2)), "CPU")
const memory = (bytes: number): string =>
  bytes < 2 ** 30 ? `${Math.ceil(bytes / 2 ** 20)} MiB` : `${Math.ceil((10 * bytes) / 2 ** 30) / 10} GiB`

/** The capacity that a stack's reservations take in all, and the most that one task takes. */
function reservations(services: ReadonlyArray<ServiceSpec>): ReadonlyArray<string> {
  const capacity = (
    combine: (amounts: ReadonlyArray<number>) => number,
    times: (spec: ServiceSpec) => number,
  ): string => {
    const [nano = 0, bytes = 0] = (["NanoCPUs", "MemoryBytes"] as const).map((one) =>
      combine(services.map((spec) => times(spec) * reserved(spec, one))),
    )
    return inWords([...(nano > 0 ? [cpus(nano)] : []), ...(bytes > 0 ? [memory(bytes)] : [])])
  }
  const sum = (amounts: ReadonlyArray<number>): number => amounts.reduce((total, one) => total + one, 0)
  const isGlobal = (spec: ServiceSpec): boolean => modeOf(spec) === "global"
  const all = capacity(sum, (spec) => (isGlobal(spec) ? 0 : tasksOf(spec)))
  const most = capacity(
    (amounts) => Math.max(0, ...amounts),
    (spec) => (isGlobal(spec) ? 0 : Math.min(1, tasksOf(spec))),
  )
  const each = capacity(sum, (spec) => Number(isGlobal(spec)))
  return [
    ...(all
      ? [`the nodes have ${all} free for reservations${most === all ? "" : `, and one task takes up to ${most}`}`]
      : []),
    ...(each ? [`each node has ${each} free for global services`] : []),
  ]
}
