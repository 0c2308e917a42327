import type { Instant } from "../../../../core/instant.ts"
import { hostnameOf, isOnHostNetwork, isUp, linksOf, type SimulatedContainer } from "../containers/container.ts"
import type { Containers } from "../containers/containers.ts"
import type { Connection, ConnectToHost, NetworkSandbox, Server } from "./sandbox.ts"

/** An engine as its local networks see it. */
export interface LocalContainers {
  readonly containers: Containers

  readonly servers: {
    listens(now: Instant, containerId: string, port: number, published: ReadonlyArray<number>, from?: string): boolean
    at(container: SimulatedContainer, port: number | undefined, from?: string): Server
  }
}

/**
 * The container whose network is shared in the mode "container:...". Undefined for other modes, or if there is no such
 * container.
 */
export function networkOwner(
  mode: unknown,
  containers: ReadonlyArray<SimulatedContainer>,
): SimulatedContainer | undefined {
  const [, name] = /^container:(.+)$/.exec(String(mode)) ?? []
  return name === undefined ? undefined : containers.find((one) => one.Name === name || one.Id.startsWith(name))
}

/** The address of every outside name (TEST-NET-1, RFC 5737). */
export const outside = "192.0.2.1"
const isPrivate = (address: string): boolean => /^(10|192\.168|172\.(1[6-9]|2\d|3[01]))\./.test(address)

/**
 * The network of a standalone container. It reaches others on its engine's networks by address, and on user-defined
 * networks also by name.
 */
export function localSandbox(
  container: SimulatedContainer,
  engine: LocalContainers,
  now: () => Instant,
  connectToHost?: ConnectToHost,
): NetworkSandbox {
  const owner = networkOwner(container.Settings?.HostConfig.NetworkMode, engine.containers.list()) ?? container
  const own = () => engine.containers.get(owner.Id)?.State.Addresses ?? []
  /** Whether the container is only on internal networks, or on none. */
  const isCutOff = () => own().every((one) => one.Network === "none" || (one.IPAddress !== "" && one.Gateway === ""))
  const neighbours = (network: string) =>
    engine.containers
      .list()
      .filter(({ State }) => isUp(State) && State.Addresses?.some(({ Network }) => Network === network))
  return {
    interfaces: () =>
      own()
        .filter(({ IPAddress }) => IPAddress !== "")
        .map(({ IPAddress, IPPrefixLen, Gateway, MacAddress }) => ({
          mac: MacAddress,
          address: `${IPAddress}/${IPPrefixLen}`,
          gateway: Gateway,
        })),
    resolve(name) {
      if (name === hostnameOf(container)) return own().flatMap(({ IPAddress }) => IPAddress || [])
      for (const { Network } of own()) {
        const { HostConfig, Endpoints } = engine.containers.get(owner.Id)?.Settings ?? {}
        const link = [HostConfig?.Links, Endpoints?.[Network]?.Links]
          .flatMap(linksOf)
          .find((one) => one.alias === name || one.name === name)
        if (Network === "bridge" && !link) continue
        const found = neighbours(Network).filter(
          (other) => other.Id === link?.name || namesOf(other, Network).includes(link?.name ?? name),
        )
        const addresses = found.flatMap(({ State }) => State.Addresses?.filter((one) => one.Network === Network) ?? [])
        if (addresses.length > 0) return addresses.map(({ IPAddress }) => IPAddress)
      }
      return !isCutOff() && /\.[a-z]/i.test(name) ? [outside] : undefined
    },
    connect(address, port) {
      if (address.startsWith("127.")) {
        const inside = answer(engine, owner, port, now(), "127.0.0.1")
        if (inside.state === "open" || port === undefined || !isOnHostNetwork(owner)) return inside
        return connectToHost?.(address, port) ?? atHost(engine, port, now())
      }
      for (const { Network, Gateway, IPAddress: from } of own()) {
        if (address === Gateway) return port === undefined ? { state: "open" } : atHost(engine, port, now())
        const server = neighbours(Network).find(({ State }) =>
          State.Addresses?.some(({ IPAddress }) => IPAddress === address),
        )
        if (server) return answer(engine, server, port, now(), from)
      }
      if (isCutOff()) return { state: "unreachable" }
      return connectToHost?.(address, port) ?? { state: isPrivate(address) ? "unreachable" : "open" }
    },
  }
}

const namesOf = ({ Id, Name, Request }: SimulatedContainer, network: string): ReadonlyArray<string> => [
  Name,
  Id.slice(0, 12),
  hostnameOf({ Id, Request }),
  ...(Request.networks?.find(({ name }) => name === network)?.aliases ?? []),
]

/** Connects to a port of the host, where the container that has published it answers. */
function atHost(engine: LocalContainers, port: number, now: Instant): Connection {
  const found = publisherOf(engine.containers.list(), port)
  return found ? answer(engine, found.container, found.target, now) : { state: "refused" }
}

/** The running container that has a TCP port of the host, and its own port behind that. */
export function publisherOf(containers: ReadonlyArray<SimulatedContainer>, port: number) {
  for (const container of containers) {
    if (!isUp(container.State)) continue
    const ports = container.State.Ports ?? container.Request.ports
    const bound = ports?.find(({ PublishedPort, Protocol = "tcp" }) => PublishedPort === port && Protocol === "tcp")
    if (bound) return { container, target: bound.TargetPort ?? 0 }
  }
  return undefined
}

/** The container that listens on a port: this one, or one that shares its network namespace. */
export function listenerAt(
  { containers, servers }: Pick<LocalContainers, "containers" | "servers">,
  owner: SimulatedContainer,
  port: number | undefined,
  now: Instant,
  from?: string,
): SimulatedContainer | undefined {
  const all = containers.list()
  const sharers = all.filter((one) => networkOwner(one.Settings?.HostConfig.NetworkMode, all)?.Id === owner.Id)
  return [owner, ...sharers].find(({ Id }) => port === undefined || servers.listens(now, Id, port, [], from))
}

function answer(
  engine: LocalContainers,
  owner: SimulatedContainer,
  port: number | undefined,
  now: Instant,
  from?: string,
): Connection {
  const server = listenerAt(engine, owner, port, now, from)
  if (server === undefined) return { state: "refused" }
  return { state: "open", server: engine.servers.at(server, port, from) }
}
