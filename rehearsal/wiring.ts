// Resolves host names from inside the simulated containers, and connects to their ports.

import { hostnameOf, type SimulatedContainer } from "../sim/docker/engine/containers/container.ts"
import type { World } from "../sim/world/world.ts"
import type { ServiceProfile } from "./stack/profile.ts"
import { routedBy } from "./stack/traefik.ts"
import { usedPortsOf } from "./stack/used-ports.ts"

interface Destination {
  /** The host name to connect to. If absent, the destination is the container itself. */
  readonly host?: string
  readonly port?: number | undefined
}

/**
 * What a service finds when it resolves a destination and connects to it. The host name is not included, because it may
 * come from a secret file.
 */
export interface Link {
  readonly resolves: boolean
  /** Whether the name is the container's own hostname, which needs no DNS. */
  readonly isOwnName: boolean
  /** The services whose containers have the resolved addresses. */
  readonly services: ReadonlyArray<string>
  /** Whether all containers at those addresses are ready, and refuse a connection to the port. */
  readonly isRefused: boolean
}

/**
 * One value for each connection of a service: the addresses that it uses, its own ports that others use, and the
 * services that it routes to as a proxy.
 */
type Wires<A> = Readonly<Record<"addresses" | "ports" | "routes", ReadonlyArray<A>>>

/** The connections to try, by service. */
export type Hosts = ReadonlyMap<string, Wires<Destination>>

/** A link for each destination, by service. A service without a running container has none. */
export type Links = Readonly<Record<string, Wires<Link>>>

export const hostsOf = (profiles: ReadonlyArray<ServiceProfile>): Hosts =>
  new Map(
    profiles.map((one) => [
      one.name,
      {
        addresses: one.source.addresses.map(({ host, port }) => ({ host, port })),
        ports: usedPortsOf(one).map(({ port }) => ({ port })),
        routes: routedBy(one, profiles).map(({ name }) => ({ host: name })),
      },
    ]),
  )

export function followLinks(world: World, hosts: Hosts, serviceOf: (container: SimulatedContainer) => string): Links {
  const running = world.hosts.flatMap(({ engine }) =>
    engine.containers().flatMap((container) => (container.State.Status === "running" ? { engine, container } : [])),
  )
  const owners = new Map(running.map(({ container }) => [container.Name, serviceOf(container)]))
  const callers = new Map(running.map((one) => [serviceOf(one.container), one]))
  const starting = running.flatMap(({ engine, container }) =>
    engine.works(world.now, container.Id) ? [] : serviceOf(container),
  )
  const links = [...hosts].flatMap(([service, { addresses, ports, routes }]) => {
    const { engine, container } = callers.get(service) ?? {}
    const network = container && engine?.servers.sandbox(container)
    if (container === undefined || network === undefined) return []
    const follow = ({ host, port }: Destination): Link => {
      const found = host === undefined ? ["127.0.0.1"] : network.resolve(host)
      // The name may exist on several of the container's networks, and any may answer first, so each is queried too.
      const networks = host === undefined ? [] : (container.Request.networks ?? [])
      const others = networks.flatMap(({ name }) => network.resolve(`${host}.${name}`) ?? [])
      const reached = [...new Set([...(found ?? []), ...others])].flatMap((address) => {
        const connection = network.connect(address)
        const owner = connection.state === "open" ? owners.get(connection.server?.name ?? "") : undefined
        return owner === undefined ? [] : { address, owner }
      })
      const refuses = ({ address, owner }: (typeof reached)[number]): boolean =>
        !starting.includes(owner) && network.connect(address, port).state === "refused"
      return {
        resolves: found !== undefined,
        isOwnName: host === hostnameOf(container),
        services: [...new Set(reached.map(({ owner }) => owner))],
        isRefused: reached.length > 0 && reached.every(refuses),
      }
    }
    const own = { addresses: addresses.map(follow), ports: ports.map(follow), routes: routes.map(follow) }
    return [[service, own] as const]
  })
  return Object.fromEntries(links)
}
