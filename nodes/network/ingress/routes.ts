import type { Endpoint, PublishedPort } from "../record.ts"
import type { NetworkView } from "../view.ts"

/** A published port and the tasks that may answer on it, the same on every node. */
export interface IngressRoute {
  readonly protocol: "tcp" | "udp"
  readonly publishedPort: number
  /**
   * The tasks that may get new connections. A service's ports share this list where they can, so that no work grows
   * with its ports times its tasks.
   */
  readonly targets: ReadonlyArray<IngressTarget>
  /** What to add to the port of each target: see `shifted`. */
  readonly shift?: number
  /** The IDs of the tasks that are starting, if there are some and no task is healthy. */
  readonly awaited?: ReadonlyArray<string>
  /** Whether the port expects a task soon, so clients wait instead of being refused. */
  readonly isOpening?: boolean
}

/** A port of a task's container. Only the task's node knows how to reach the container there. */
export interface IngressTarget {
  readonly nodeId: string
  readonly taskId: string
  readonly port: number
  /** The task's address on the ingress network. Absent if only the task's own node can reach it. */
  readonly address?: string
}

export const noTargets: ReadonlyArray<IngressTarget> = []

/** Targets with the ports at which they serve a route. */
export const shifted = (targets: ReadonlyArray<IngressTarget>, shift = 0): ReadonlyArray<IngressTarget> =>
  shift === 0 ? targets : targets.map((target) => ({ ...target, port: target.port + shift }))

/** Identifies a port. 80/tcp and 80/udp are two. */
export const portId = (protocol: IngressRoute["protocol"], port: number): number =>
  2 * port + Number(protocol === "udp")

/** Routes that differ only in their published ports and shifts. */
export type RouteGroup = readonly [IngressRoute, ...Array<IngressRoute>]

export function groupRoutes(routes: ReadonlyArray<IngressRoute>): ReadonlyArray<RouteGroup> {
  const byTargets = new Map<IngressRoute["targets"], Array<[IngressRoute, ...Array<IngressRoute>]>>()
  for (const route of routes) {
    const groups = byTargets.get(route.targets) ?? []
    const group = groups.find((known) => known[0].protocol === route.protocol && known[0].isOpening === route.isOpening)
    if (group) group.push(route)
    else byTargets.set(route.targets, [...groups, [route]])
  }
  return [...byTargets.values()].flat()
}

/**
 * Whether a group has enough ports to be handled in bulk, and after those of other services. Their numbers need not be
 * consecutive.
 */
export const isRange = (group: RouteGroup): boolean => group.length > 32

/** The ports that the cluster publishes through the routing mesh, each with the active endpoints of its service. */
export function ingressRoutes(view: NetworkView): ReadonlyArray<IngressRoute> {
  const ingress = view.networks.filter((id) => view.network(id)?.Spec.Ingress)
  const byService = ingress.flatMap((id) => {
    const peers = new Set(view.peers(id).map(({ nodeId }) => nodeId))
    return view.services(id).map(({ serviceId, ports = [] }) => {
      const endpoints = ports.length > 0 ? view.activeEndpoints(id, serviceId) : []
      const awaited = endpoints.length === 0 ? view.awaitedTasks(id, serviceId) : []
      const tasks = endpoints.map((endpoint) => {
        const { nodeId, taskId, address } = endpoint
        const place = { nodeId, taskId, ...(address !== "" && peers.has(nodeId) && { address }) }
        return { place, offsets: offsetsOf(endpoint, ports) }
      })
      return serviceRoutes(ports, tasks, awaited)
    })
  })
  // These loops are many times faster than `flat`.
  const routes: Array<IngressRoute> = []
  for (const ofService of byService) for (const route of ofService) routes.push(route)
  return routes
}

/**
 * For each port of a service: how far a task's target port is from the service's. Undefined if the task has no such
 * port.
 */
type Offsets = ReadonlyArray<number | undefined>

interface ServingTask {
  readonly place: Omit<IngressTarget, "port">
  /** The offsets of the task's ports, or undefined if all are 0. */
  readonly offsets: Offsets | undefined
}

function serviceRoutes(
  ports: ReadonlyArray<PublishedPort>,
  tasks: ReadonlyArray<ServingTask>,
  awaited: ReadonlyArray<string>,
): ReadonlyArray<IngressRoute> {
  const differing = tasks.map(({ offsets }) => offsets).filter((offsets) => offsets !== undefined)
  // Ports with the same offsets have the targets of the first of them.
  const firsts = new Map<string, { readonly targetPort: number; readonly targets: IngressRoute["targets"] }>()
  let key = ""
  return ports.map(({ protocol, publishedPort, targetPort }, at) => {
    if (differing.some((offsets) => offsets[at] !== offsets[at - 1]))
      key = differing.map((offsets) => offsets[at]).join()
    let first = firsts.get(key)
    if (first === undefined) {
      const targets = tasks.flatMap(({ place, offsets }) => {
        const offset = offsets ? offsets[at] : 0
        return offset === undefined ? [] : [{ ...place, port: targetPort + offset }]
      })
      first = { targetPort, targets }
      firsts.set(key, first)
    }
    const { targets } = first
    const shift = targetPort - first.targetPort
    if (awaited.length > 0) return { protocol, publishedPort, targets, awaited }
    return shift === 0 ? { protocol, publishedPort, targets } : { protocol, publishedPort, targets, shift }
  })
}

const knownOffsets = new WeakMap<
  ReadonlyArray<PublishedPort>,
  { readonly published: ReadonlyArray<PublishedPort>; readonly offsets: Offsets | undefined }
>()

/**
 * The offsets of a task's ports. During an update, old tasks listen on the ports of their own version of the service.
 */
function offsetsOf({ ports }: Endpoint, published: ReadonlyArray<PublishedPort>): Offsets | undefined {
  if (ports === undefined) return undefined
  const known = knownOffsets.get(ports)
  if (known?.published === published) return known.offsets

  const byPublished = new Map<number, number>()
  const targetPorts = new Set<number>()
  for (const { protocol, publishedPort, targetPort } of ports) {
    byPublished.set(portId(protocol, publishedPort), targetPort)
    targetPorts.add(portId(protocol, targetPort))
  }
  const all = published.map(({ protocol, publishedPort, targetPort }) => {
    const own = byPublished.get(portId(protocol, publishedPort))
    if (own !== undefined) return own - targetPort
    return targetPorts.has(portId(protocol, targetPort)) ? 0 : undefined
  })
  const offsets = all.every((offset) => offset === 0) ? undefined : all
  knownOffsets.set(ports, { published, offsets })
  return offsets
}
