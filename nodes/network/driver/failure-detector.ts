import * as Effect from "effect/Effect"

/** The other nodes by ID, and the address at which each answers on every network that it shares with this one. */
export type PeerAddresses = ReadonlyMap<string, ReadonlyArray<string>>

export interface Probe {
  readonly nodeId: string
  readonly address: string
}

const interval_ms = 1_000
/** The number of consecutive missed probes after which a node is excluded. */
const misses_max = 2
/**
 * The number of consecutive missed probes after which a node is reported as silent. A new network takes a few seconds
 * to work.
 */
const silentMisses_min = 10
/** The maximum number of nodes to probe in one interval. If there are more, they take turns. */
const nodes_max = 100
/** How many intervals an address is remembered after it was last probed. */
const memory_rounds = 600

/**
 * Finds the nodes that do not answer. A node is lost only if it is silent on all networks, because one network may be
 * broken on a healthy host. An address that has never answered proves nothing: a firewall may forbid the probe.
 */
export class FailureDetector {
  /**
   * For each address that has ever answered: the number of consecutive missed probes, and the round of its last probe.
   */
  readonly #answered = new Map<string, { misses: number; round: number }>()
  /** For each node, how many probes in a row it has missed, on whichever network. */
  readonly #unanswered = new Map<string, number>()
  #round = 0
  #turn = 0
  /** How many times each node was probed. */
  readonly #visits = new Map<string, number>()

  /** The probes of the next round. */
  next(peers: PeerAddresses): ReadonlyArray<Probe> {
    this.#round++
    for (const [key, { round }] of this.#answered) if (round < this.#round - memory_rounds) this.#answered.delete(key)
    for (const nodeId of this.#visits.keys()) if (!peers.has(nodeId)) this.#visits.delete(nodeId)
    for (const nodeId of this.#unanswered.keys()) if (!peers.has(nodeId)) this.#unanswered.delete(nodeId)
    const nodes = [...peers.keys()]
    const due = Array.from(
      { length: Math.min(nodes.length, nodes_max) },
      () => nodes[this.#turn++ % nodes.length] ?? "",
    )
    return due.flatMap((nodeId) => this.#probes(nodeId, peers.get(nodeId) ?? []))
  }

  heard(probe: Probe, isThere: boolean): void {
    this.#unanswered.set(probe.nodeId, isThere ? 0 : (this.#unanswered.get(probe.nodeId) ?? 0) + 1)
    const misses = isThere ? 0 : this.#misses(probe)
    if (misses !== undefined) this.#answered.set(key(probe), { misses: isThere ? 0 : misses + 1, round: this.#round })
  }

  /** The IDs of the nodes that do not answer. */
  unreachable(peers: PeerAddresses): ReadonlyArray<string> {
    return [...peers].flatMap(([nodeId, addresses]) => {
      const misses = addresses.flatMap((address) => this.#misses({ nodeId, address }) ?? [])
      return !misses.includes(0) && misses.some((count) => count >= misses_max) ? [nodeId] : []
    })
  }

  /** Whether a node has missed its last probes, even if it has never answered one. */
  isMissing(nodeId: string): boolean {
    return (this.#unanswered.get(nodeId) ?? 0) >= misses_max
  }

  /** The nodes that have never answered, or no longer do on some network. That is reported, but excludes nobody. */
  silent(peers: PeerAddresses): ReadonlyArray<string> {
    return [...peers].flatMap(([nodeId, addresses]) => {
      const misses = [this.#unanswered.get(nodeId), ...addresses.map((address) => this.#misses({ nodeId, address }))]
      return misses.some((count = 0) => count >= silentMisses_min) ? [nodeId] : []
    })
  }

  /** Whether a node has answered its last probe on some network. */
  answers(peers: PeerAddresses, nodeId: string): boolean {
    return (peers.get(nodeId) ?? []).some((address) => this.#misses({ nodeId, address }) === 0)
  }

  /**
   * The probes for one node. The addresses that have answered before take turns until one misses a probe, and then all
   * of them are probed. Of the other addresses, one is probed each time.
   */
  #probes(nodeId: string, addresses: ReadonlyArray<string>): ReadonlyArray<Probe> {
    const visit = this.#visits.get(nodeId) ?? 0
    this.#visits.set(nodeId, visit + 1)
    const oneOf = (some: ReadonlyArray<Probe>) => some[visit % some.length] ?? []
    const all = addresses.map((address) => ({ nodeId, address }))
    const known = all.filter((probe) => this.#misses(probe) !== undefined)
    const unknown = all.filter((probe) => this.#misses(probe) === undefined)
    const isSuspect = known.some((probe) => this.#misses(probe) !== 0)
    return [isSuspect ? known : oneOf(known), oneOf(unknown)].flat()
  }

  #misses(probe: Probe): number | undefined {
    return this.#answered.get(key(probe))?.misses
  }
}

const key = ({ nodeId, address }: Probe): string => `${nodeId} ${address}`

/**
 * Probes up to `nodes_max` other nodes every second, over the networks that carry what containers send. So a lost node
 * gets no new connections sooner than the managers can know of it, and also while there is no leader. `report` is
 * called every second with the nodes that do not answer.
 */
export const detectFailures = (
  detector: FailureDetector,
  peersNow: () => PeerAddresses,
  answers: (probe: Probe) => Promise<boolean>,
  report: (unreachable: ReadonlyArray<string>) => void,
): Effect.Effect<never> =>
  Effect.callback(() => {
    let timer: NodeJS.Timeout | undefined
    let isOver = false
    const round = async (): Promise<void> => {
      const began = performance.now()
      const probes = detector.next(peersNow())
      await Promise.all(probes.map(async (probe) => detector.heard(probe, await answers(probe))))
      if (isOver) return
      report(detector.unreachable(peersNow()))
      timer = setTimeout(round, Math.max(0, began + interval_ms - performance.now()))
    }
    void round()
    return Effect.sync(() => {
      isOver = true
      clearTimeout(timer)
    })
  })
