import type { Millis } from "../../core/instant.ts"
import { Random } from "../../core/random.ts"
import type { Policy } from "../../core/store/policy.ts"
import type { SwarmNode } from "../../nodes/node/swarm-node.ts"
import type { Network } from "../network/network.ts"
import type { EventQueue } from "../time/event-queue.ts"
import type { Host } from "./host.ts"
import type { Packet } from "./packet.ts"

/** The hosts, and what connects them. */
interface Surroundings {
  readonly seed: string
  readonly policy: Policy
  readonly queue: EventQueue
  readonly network: Network<Packet>
  readonly hosts: ReadonlyArray<Host>
}

/**
 * The shortest and longest time until the other nodes notice an unreachable one. `answering`: how many nodes still
 * reach each other.
 */
function unnoticed(policy: Policy, nodes: number, answering: number): readonly [Millis, Millis] {
  if (policy.probesNodes) return [2_000, 3_000]
  // Docker's nodes probe one other node a second. The more others confirm a suspicion, up to two, the sooner it counts
  // (memberlist).
  const least = 4_000 * Math.max(1, Math.log10(nodes))
  const confirmed = nodes < 4 ? 2 : Math.min(2, answering - 1)
  const suspected = least * (6 - (5 * Math.log(confirmed + 1)) / Math.log(3))
  return [suspected + 1_000, suspected + 4_000]
}

/** For each host that is up, the hosts that it cannot reach. The map is empty if no host is down or has a cut link. */
type Unreachable = ReadonlyMap<Host, ReadonlyArray<Host>>

/**
 * Notifies each host of the others that it cannot reach, as late as real nodes find that out by probing each other. A
 * node that answers again, or that announces its stop, is noticed at once.
 */
export class FailureDetector {
  readonly #world: Surroundings
  readonly #random: Random
  #isLooking = false
  /** Whether some host was last notified of an unreachable node. */
  #hasTold = false
  /** The hosts that each node avoids. A node that restarts is another object, and avoids none. */
  readonly #avoided = new WeakMap<SwarmNode, ReadonlyArray<Host>>()

  constructor(world: Surroundings) {
    this.#world = world
    this.#random = new Random(`${world.seed}/failure detector`)
  }

  /** Starts a detection. Call it when the network has changed. */
  look(): void {
    if (this.#isLooking) return
    this.#isLooking = true
    const { queue, hosts } = this.#world
    queue.after(0, () => {
      this.#isLooking = false
      const since = this.#unreachable()
      if (since.size === 0 && !this.#hasTold) return
      for (const { host, returned } of [...this.outdated()])
        this.#avoid(
          host,
          this.#avoidedBy(host).filter((other) => !returned.includes(other)),
        )

      const lost = since.size === 0 ? 0 : Math.min(...Array.from(since.values(), (others) => others.length))
      const after = this.#random.range(...unnoticed(this.#world.policy, hosts.length, hosts.length - lost))
      queue.after(after, () => this.#tell(since))
    })
  }

  /** Tells every host that can hear this one to avoid it from now on. */
  announceStop(stopping: Host): void {
    const { hosts, network } = this.#world
    for (const host of hosts.filter((host) => host !== stopping && network.connected(stopping.name, host.name)))
      this.#avoid(host, [...new Set([...this.#avoidedBy(host), stopping])])
  }

  /** The hosts that still avoid others which they can reach again, each with those others. */
  *outdated(): Generator<{ readonly host: Host; readonly returned: ReadonlyArray<Host> }> {
    if (!this.#hasTold) return
    const now = this.#unreachable()
    const { hosts } = this.#world
    for (const host of hosts) {
      const returned = this.#avoidedBy(host).filter((other) => hosts.includes(other) && !now.get(host)?.includes(other))
      if (returned.length > 0) yield { host, returned }
    }
  }

  /** Notifies each running host of the nodes that were unreachable in `since`, and still are. */
  #tell(since: Unreachable): void {
    this.#hasTold = false
    const now = this.#unreachable()
    for (const host of this.#world.hosts) {
      const before = new Set([...(since.get(host) ?? []), ...this.#avoidedBy(host)])
      this.#avoid(
        host,
        (now.get(host) ?? []).filter((other) => before.has(other)),
      )
    }
  }

  #avoidedBy({ node }: Host): ReadonlyArray<Host> {
    return (node && this.#avoided.get(node)) ?? []
  }

  #avoid({ node }: Host, others: ReadonlyArray<Host>): void {
    if (node === undefined) return
    this.#hasTold ||= others.length > 0
    this.#avoided.set(node, others)
    node.runtime.setUnreachable(others.map(({ nodeId }) => nodeId))
  }

  #unreachable(): Unreachable {
    const { hosts, network } = this.#world
    const disturbed = network.disturbed()
    const suspects = hosts.filter((host) => !host.answersProbes || disturbed.has(host.name))
    if (suspects.length === 0) return new Map()
    const answers = (a: Host, b: Host): boolean =>
      network.connected(a.name, b.name) && network.connected(b.name, a.name)
    const unreachableFrom = (host: Host) =>
      (disturbed.has(host.name) ? hosts : suspects).filter(
        (other) => other !== host && (!other.answersProbes || !answers(host, other)),
      )
    return new Map(hosts.flatMap((host) => (host.running ? [[host, unreachableFrom(host)]] : [])))
  }
}
