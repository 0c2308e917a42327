import type { Millis } from "../../core/instant.ts"
import { Random } from "../../core/random.ts"
import type { Policy } from "../../core/store/policy.ts"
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
 * How long a node that does not answer goes unnoticed by the others, at least and at most. `answering`: how many of the nodes still hear each other.
 */
function unnoticed(policy: Policy, nodes: number, answering: number): readonly [Millis, Millis] {
  if (policy.probesNodes) return [2_000, 3_000]
  // Docker's nodes ask one of the others a second, and believe what they suspect the sooner the more others confirm it, up to two (memberlist).
  const least = 4_000 * Math.max(1, Math.log10(nodes))
  const confirmed = nodes < 4 ? 2 : Math.min(2, answering - 1)
  const suspected = least * (6 - (5 * Math.log(confirmed + 1)) / Math.log(3))
  return [suspected + 1_000, suspected + 4_000]
}

/** For each host that is up, the others that do not answer it; without those that all others answer. */
type Unreachable = ReadonlyMap<Host, ReadonlyArray<Host>>

/** Tells the hosts of a world which others do not answer them, as late as real ones find out by asking each other. */
export class FailureDetector {
  readonly #world: Surroundings
  readonly #random: Random
  #isLooking = false
  /** Somebody was told of a node that does not answer. */
  #hasTold = false

  constructor(world: Surroundings) {
    this.#world = world
    this.#random = new Random(`${world.seed}/failure detector`)
  }

  /** The network has changed. */
  look(): void {
    if (this.#isLooking) return
    this.#isLooking = true
    const { queue, hosts } = this.#world
    queue.after(0, () => {
      this.#isLooking = false
      const since = this.#unreachable()
      if (since.size === 0 && !this.#hasTold) return
      const lost = since.size === 0 ? 0 : Math.min(...Array.from(since.values(), (others) => others.length))
      const after = this.#random.range(...unnoticed(this.#world.policy, hosts.length, hosts.length - lost))
      queue.after(after, () => this.#tell(since))
    })
  }

  /** Whom each host that is up has not reached `since` then. */
  #tell(since: Unreachable): void {
    this.#hasTold = false
    const now = this.#unreachable()
    for (const host of this.#world.hosts) {
      const before = new Set(since.get(host))
      const nodes = (now.get(host) ?? []).filter((other) => before.has(other))
      this.#hasTold ||= nodes.length > 0
      host.node?.runtime.setUnreachable(nodes.map(({ nodeId }) => nodeId))
    }
  }

  #unreachable(): Unreachable {
    const { hosts, network } = this.#world
    const disturbed = network.disturbed()
    const suspects = hosts.filter((host) => !host.running || disturbed.has(host.name))
    if (suspects.length === 0) return new Map()
    const answers = (a: Host, b: Host): boolean =>
      network.connected(a.name, b.name) && network.connected(b.name, a.name)
    const unreachableFrom = (host: Host) =>
      (disturbed.has(host.name) ? hosts : suspects).filter((other) => !other.running || !answers(host, other))
    return new Map(hosts.flatMap((host) => (host.running ? [[host, unreachableFrom(host)]] : [])))
  }
}
