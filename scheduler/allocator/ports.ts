import type { EndpointSpec, PortConfig } from "../../core/model/endpoint.ts"
import type { Service } from "../../core/model/service.ts"

export const protocolOf = (port: PortConfig): "tcp" | "udp" | "sctp" => port.Protocol ?? "tcp"

/** Whether a port is published through the routing mesh, which is the default. */
export const isIngressPort = (port: PortConfig): boolean => (port.PublishMode ?? "ingress") === "ingress"
const isHostPort = (port: PortConfig): boolean => port.PublishMode === "host"

/** Identity of a published port. tcp 80 and udp 80 are different ports. */
export const portKey = (port: PortConfig): string => `${protocolOf(port)}/${port.PublishedPort ?? 0}`

const protocolNumbers = { tcp: 0, udp: 1, sctp: 2 } as const

/** A port's identity as a number, which is far cheaper than `portKey` in a set of thousands. */
export const portCode = (port: PortConfig): number => 3 * (port.PublishedPort ?? 0) + protocolNumbers[protocolOf(port)]

/** The ports with a fixed number that a task publishes on its own node. */
export const hostPortsOf = (spec: EndpointSpec | undefined): ReadonlyArray<string> =>
  (spec?.Ports ?? []).filter((port) => isHostPort(port) && (port.PublishedPort ?? 0) !== 0).map(portKey)

export const publishesThroughIngress = (spec: EndpointSpec | undefined): boolean =>
  (spec?.Ports ?? []).some(isIngressPort)

type Publisher = Pick<Service, "ID" | "Spec"> & Partial<Pick<Service, "Endpoint">>

/** A published port that belongs to another service. `as` is that service's publish mode. */
export interface PortConflict {
  readonly port: number
  readonly service: Publisher
  readonly as: "ingress" | "host"
}

/**
 * The first published port that conflicts with another service. Two services may publish the same port in host mode;
 * the scheduler keeps them on different nodes. `serviceId` is undefined for a new service. Source: swarmkit
 * manager/controlapi/service.go checkPortConflicts.
 */
export function portConflictAmong(
  services: Iterable<Publisher>,
  serviceId: string | undefined,
  spec: EndpointSpec | undefined,
): PortConflict | undefined {
  const published = (spec?.Ports ?? []).filter((port) => (port.PublishedPort ?? 0) !== 0)
  if (published.length === 0) return undefined
  const ingress = new Set(published.filter(isIngressPort).map(portCode))
  const host = new Set(published.filter(isHostPort).map(portCode))
  for (const service of services) {
    if (service.ID === serviceId) continue
    for (const port of [...(service.Spec.EndpointSpec?.Ports ?? []), ...(service.Endpoint?.Ports ?? [])]) {
      if ((port.PublishedPort ?? 0) === 0) continue
      const key = portCode(port)
      const as = isHostPort(port) ? "host" : "ingress"
      if (ingress.has(key) || (as === "ingress" && host.has(key))) {
        return { port: port.PublishedPort ?? 0, service, as }
      }
    }
  }
  return undefined
}

/** Swarm's message for a port conflict. */
export const portConflictMessage = ({ port, service, as }: PortConflict): string =>
  `port '${port}' is already in use by service '${service.Spec.Name}' (${service.ID}) as ${
    as === "host" ? "a host-published port" : "an ingress port"
  }`
