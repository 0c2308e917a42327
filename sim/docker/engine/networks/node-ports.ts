import type { Instant } from "../../../../core/instant.ts"
import type { NetworkOutline } from "../../../../nodes/agent/node-networks.ts"
import { type IngressTarget, ingressRoutes, shifted } from "../../../../nodes/network/ingress/routes.ts"
import { isLoopback } from "../../kernel/socket.ts"
import { isOnHostNetwork, isUp, type SimulatedContainer } from "../containers/container.ts"
import type { SimulatedEngine } from "../simulated-engine.ts"
import { listedPorts } from "./container-ports.ts"
import { publisherOf } from "./local-sandbox.ts"

/** The owner of a host's TCP port: one of its containers, or the routing mesh. */
export type PortOwner =
  | { readonly kind: "standalone" | "task"; readonly container: SimulatedContainer; readonly port: number }
  | { readonly kind: "mesh"; readonly targets: () => ReadonlyArray<IngressTarget> }

const isBound = (container: SimulatedContainer, address: string, port: number): boolean =>
  listedPorts(container).some(({ IP, PublicPort }) => PublicPort === port && (IP === "0.0.0.0" || IP === address))

/**
 * The owner of a host's TCP port at `address`, or without one, at any of its addresses. Undefined if the port is
 * closed. The mesh has the routes that a real node computes from the same view.
 */
export function ownerOfPort(
  { engine, outline }: { readonly engine: SimulatedEngine; readonly outline: NetworkOutline | undefined },
  port: number,
  now: Instant,
  address?: string,
): PortOwner | undefined {
  const containers = engine.containers()
  const bound = publisherOf(
    containers.filter((container) => address === undefined || isBound(container, address, port)),
    port,
  )
  if (bound?.container.Settings) {
    // The server may be in another container that shares this one's network.
    return { kind: "standalone", container: engine.servers.published(port) ?? bound.container, port: bound.target }
  }
  if (bound) return { kind: "task", container: bound.container, port: bound.target }

  const isThis = (one: { readonly protocol: string; readonly publishedPort: number }): boolean =>
    one.protocol === "tcp" && one.publishedPort === port
  if (outline?.published.some(({ ports }) => ports?.some(isThis))) {
    const targets = (): ReadonlyArray<IngressTarget> => {
      const route = ingressRoutes(outline.ingress).find(isThis)
      return route ? shifted(route.targets, route.shift) : []
    }
    return { kind: "mesh", targets }
  }

  // A placeholder may accept every port, so on the host's network only servers with sockets count.
  const { servers } = engine
  const from = address !== undefined && isLoopback(address) ? address : undefined
  const container = containers
    .filter((candidate) => isUp(candidate.State) && isOnHostNetwork(candidate))
    .find((candidate) => servers.listens(now, candidate.Id, port, [], from) && servers.at(candidate, port, from).open)
  return container && { kind: container.Settings ? "standalone" : "task", container, port }
}
