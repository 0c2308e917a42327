// How many tasks of a service fit on a node.

import { modeOf, replicasOf, type ServiceSpec } from "../../core/model/index.ts"

export const resources = ["NanoCPUs", "MemoryBytes"] as const

/** The CPUs and memory that a node has, or has left. */
export type Capacity = Readonly<Record<(typeof resources)[number], number>>

export const reserved = ({ TaskTemplate }: ServiceSpec, resource: keyof Capacity): number =>
  TaskTemplate.Resources?.Reservations?.[resource] ?? 0

/** The number of tasks that a service needs a place for. A global one is content with one node. */
export const tasksOf = (spec: ServiceSpec): number => (modeOf(spec) === "global" ? 1 : replicasOf(spec))

/** The most tasks of a service on one node, however large that is. */
export function tasksPerNode({ EndpointSpec, TaskTemplate }: ServiceSpec): number {
  const hasHostPort = EndpointSpec?.Ports?.some((port) => port.PublishMode === "host" && port.PublishedPort)
  return hasHostPort ? 1 : TaskTemplate.Placement?.MaxReplicas || Number.POSITIVE_INFINITY
}

export const tasksThatFit = (spec: ServiceSpec, capacity: Capacity): number =>
  Math.min(
    tasksPerNode(spec),
    ...resources.flatMap((one) => (reserved(spec, one) > 0 ? Math.floor(capacity[one] / reserved(spec, one)) : [])),
  )
