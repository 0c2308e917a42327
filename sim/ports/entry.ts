import type { Millis } from "../../core/instant.ts"
import { Random } from "../../core/random.ts"
import { ownerOfPort } from "../docker/engine/networks/node-ports.ts"
import type { Connection } from "../docker/engine/networks/sandbox.ts"
import type { Network } from "../network/network.ts"
import type { EventQueue } from "../time/event-queue.ts"
import type { Host } from "../world/host.ts"
import type { Packet } from "../world/packet.ts"

/** The parts of a world that clients outside the cluster need. */
export interface VisitedWorld {
  readonly seed: string
  readonly queue: EventQueue
  readonly network: Network<Packet>
  readonly hosts: ReadonlyArray<Host>
  leader(): Host | undefined
}

/** How long a client waits before it gives up. */
export const clientTimeout: Millis = 10_000

/** A port as a client outside the cluster names it. */
export interface PortAddress {
  /** A host's IP address. Without one, a load balancer chooses among the hosts that have the port. */
  readonly address?: string | undefined
  readonly port: number
}

/** The address for the host in a URL: a host's name or IP address, or this computer. Undefined: there is no such host. */
export function resolvePort({ hosts }: VisitedWorld, hostname: string, port: number): PortAddress | undefined {
  if (["localhost", "127.0.0.1", "0.0.0.0", "[::1]"].includes(hostname)) return { port }
  const host = hosts.find(({ name, addr }) => name.toLowerCase() === hostname || addr === hostname)
  return host && { address: host.addr, port }
}

/** The nodes at which requests come in: those that are up and, while the network is cut, on the leader's side. */
export function entryHosts(world: VisitedWorld): ReadonlyArray<Host> {
  const leader = world.leader()?.name
  const isReached = ({ name }: Host): boolean =>
    leader === undefined ||
    name === leader ||
    (world.network.connected(leader, name) && world.network.connected(name, leader))
  return world.hosts.filter((host) => host.running && isReached(host))
}

/** Distributes connections from outside to the hosts, whose data planes do the rest. */
export class LoadBalancer {
  readonly #world: VisitedWorld
  readonly #random: Random
  /** How many connections went to each port. */
  readonly #turns = new Map<number, number>()

  constructor(world: VisitedWorld) {
    this.#world = world
    this.#random = new Random(`${world.seed}/load balancer`)
  }

  /**
   * Opens a connection. Steady traffic passes its own turn: with a shared count, two streams in step would each reach
   * only one of two tasks.
   */
  connect({ address, port }: PortAddress, ownTurn?: number): Connection {
    if (address !== undefined) {
      const host = this.#world.hosts.find(({ addr }) => addr === address)
      return host?.dataPlane.accept(port, { turn: ownTurn }) ?? { state: "unreachable" }
    }

    // All nodes share one count, so that a user who repeats a request sees the tasks take turns.
    const turn = ownTurn ?? this.#turns.get(port) ?? 0
    if (ownTurn === undefined) this.#turns.set(port, turn + 1)
    const running = this.#world.hosts.filter((host) => host.running)
    const entry = this.#choose(entryHosts(this.#world), port, turn) ?? this.#choose(running, port, turn)
    return entry?.dataPlane.accept(port, { turn, isLocal: true }) ?? { state: "refused" }
  }

  #choose(hosts: ReadonlyArray<Host>, port: number, turn: number): Host | undefined {
    const kinds = hosts.map((host) => ownerOfPort(host, port, this.#world.queue.now)?.kind)
    // Standalone containers are not replicas of each other, so the first one always gets the connection.
    if (kinds.includes("standalone")) return hosts[kinds.indexOf("standalone")]

    const open = hosts.filter((_, i) => kinds[i] !== undefined)
    // If nodes took turns as tasks do, each would always forward to the same task.
    return kinds.includes("mesh") ? this.#random.pick(open) : open[turn % open.length]
  }
}
