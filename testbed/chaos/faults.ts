import { setTimeout as pause } from "node:timers/promises"
import type { Random } from "../../core/random.ts"
import type { LiveCluster } from "../cluster.ts"
import type { Lan } from "../lan.ts"
import type { NodeProcess } from "../node-process.ts"

const processFaults = ["kill", "restart", "pause"] as const
const linkFaults = ["cut off", "deaf", "dumb", "cut one link"] as const
const clockFaults = ["clock forward", "clock back"] as const
type Kind = (typeof processFaults | typeof linkFaults | typeof clockFaults)[number]

/** Two clocks that are wrong at once must differ by less than an hour: by that much, certificates are backdated. */
const step_s_max = 1_500

/** Faults at the same time; beyond a majority of managers the cluster can do nothing, which is tried less often. */
const together_max = 2

export interface FaultsOptions {
  readonly cluster: LiveCluster
  /** Whose links can be cut; undefined: they cannot. */
  readonly lan: Lan | undefined
  readonly random: Random
  readonly log: (line: string) => void
}

/**
 * Injects random faults into nodes, each for a while. The choices follow from the seed alone, not from the cluster's
 * reactions.
 */
export class Faults {
  readonly #options: FaultsOptions
  readonly counts = new Map<Kind, number>()
  readonly #running = new Set<Promise<void>>()
  readonly #stop = new AbortController()

  constructor(options: FaultsOptions) {
    this.#options = options
  }

  async run(until: number): Promise<void> {
    const { random, lan, cluster } = this.#options
    while (performance.now() < until) {
      await pause(random.range(300, 4_000))
      const able: ReadonlyArray<Kind> = [
        ...processFaults,
        ...(lan ? linkFaults : []),
        ...(cluster.nodes.every(({ clock }) => clock) ? clockFaults : []),
      ]
      const kind = random.pick(able) ?? "kill"
      const node = random.pick(cluster.nodes)
      const other = random.pick(cluster.nodes.filter((one) => one !== node))
      const length_ms = random.chance(0.2) ? random.range(8_000, 20_000) : random.range(200, 6_000)
      const step_s = random.range(2, random.chance(0.5) ? 60 : step_s_max)
      while (this.#running.size >= together_max) await Promise.race(this.#running)
      if (node && other) this.#begin({ kind, node, other, length_ms, step_s })
    }
    this.#stop.abort()
    await Promise.all(this.#running)
  }

  #begin(fault: Fault): void {
    const { kind, node, other, length_ms } = fault
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
    this.#options.log(`${kind} ${node.name}${kind === "cut one link" ? ` - ${other.name}` : ""} for ${length_ms} ms`)
    const running = this.#play(fault).finally(() => this.#running.delete(running))
    this.#running.add(running)
  }

  async #play({ kind, node, other, length_ms, step_s }: Fault): Promise<void> {
    const { cluster } = this.#options
    const others = cluster.nodes.filter((one) => one !== node)
    switch (kind) {
      case "kill":
        await node.end("SIGKILL")
        await this.#wait(length_ms)
        return node.start()
      case "restart":
        await node.end("SIGTERM")
        return node.start()
      case "pause":
        node.signal("SIGSTOP")
        await this.#wait(length_ms)
        return node.signal("SIGCONT")
      case "clock forward":
      case "clock back": {
        // Setting the clock right again is a step in the other direction.
        const step = kind === "clock forward" ? step_s : -step_s
        node.clock?.step(step)
        // A daemon needs up to two seconds to see its fake clock change.
        await this.#wait(2_000 + length_ms)
        return node.clock?.step(-step)
      }
      case "cut off":
        return this.#dropPackets(
          [...others.map((one) => [node, one] as const), ...others.map((one) => [one, node] as const)],
          length_ms,
        )
      case "deaf":
        return this.#dropPackets(
          others.map((one) => [node, one] as const),
          length_ms,
        )
      case "dumb":
        return this.#dropPackets(
          others.map((one) => [one, node] as const),
          length_ms,
        )
      case "cut one link":
        return this.#dropPackets(
          [
            [node, other],
            [other, node],
          ],
          length_ms,
        )
    }
  }

  async #dropPackets(pairs: ReadonlyArray<readonly [NodeProcess, NodeProcess]>, length_ms: number): Promise<void> {
    const { lan } = this.#options
    const machines = pairs.flatMap(([one, other]) =>
      one.machine && other.machine ? [[one.machine, other.machine] as const] : [],
    )
    for (const [one, other] of machines) lan?.dropFrom(one, other)
    await this.#wait(length_ms)
    for (const [one, other] of machines) lan?.acceptFrom(one, other)
  }

  /** Over early when the time of faults is. */
  #wait(length_ms: number): Promise<void> {
    return pause(length_ms, undefined, { signal: this.#stop.signal }).catch(() => {})
  }
}

interface Fault {
  readonly kind: Kind
  readonly node: NodeProcess
  /** The other end of a single link. */
  readonly other: NodeProcess
  readonly length_ms: number
  /** How far a clock is set. */
  readonly step_s: number
}
