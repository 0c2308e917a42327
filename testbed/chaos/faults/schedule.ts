import { setTimeout as pause } from "node:timers/promises"
import type { Random } from "../../../core/random.ts"
import type { LiveCluster } from "../../cluster.ts"
import type { NodeProcess } from "../../node-process.ts"
import type { DaemonLogs } from "../daemon-logs.ts"
import type { Fault } from "./fault.ts"

export interface ScheduleOptions {
  readonly cluster: LiveCluster
  readonly logs: DaemonLogs
  readonly faults: ReadonlyArray<Fault>
  readonly random: Random
  /** Ends the time of faults. */
  readonly signal: AbortSignal
  readonly log: (line: string) => void
  readonly found: (finding: string) => void
}

/** Plays random faults, up to two at a time. The seed determines their kinds and lengths. Most are aimed at whoever leads. */
export class FaultSchedule {
  readonly counts = new Map<string, number>()
  readonly #options: ScheduleOptions
  readonly #running = new Map<NodeProcess, Promise<void>>()
  #deck: Array<Fault> = []

  constructor(options: ScheduleOptions) {
    this.#options = options
  }

  /** Resolves after the signal, when everything is repaired. */
  async run(): Promise<void> {
    const { cluster, signal } = this.#options
    for (let number = 1; !signal.aborted; number++) {
      const random = this.#options.random.fork(`fault ${number}`)
      const fault = this.#draw(random)
      const others_max = !fault.isAlone && random.chance(0.4) && cluster.nodes.length > 1 ? 1 : 0
      while (this.#running.size > others_max) await Promise.race(this.#running.values())
      await this.#wait(random.range(100, 1_500))
      if (!signal.aborted) this.#begin(fault, random)
      if (fault.isAlone) await Promise.all(this.#running.values())
    }
    await Promise.all(this.#running.values())
  }

  /** Draws as from a deck of cards, so that a run of a few minutes has every kind. */
  #draw(random: Random): Fault {
    if (this.#deck.length === 0)
      this.#deck = this.#options.faults.flatMap((fault) => Array<Fault>(fault.weight ?? 1).fill(fault))
    const [fault] = this.#deck.splice(random.int(this.#deck.length), 1)
    if (!fault) throw new Error("there are no faults to draw")
    return fault
  }

  #begin({ name, isAlone, play }: Fault, random: Random): void {
    const { cluster, logs, signal, found } = this.#options
    const length_ms = random.chance(0.08) ? random.range(8_000, 20_000) : random.range(200, 3_500)
    const free = (isAlone ? cluster.managers : cluster.nodes).filter((node) => !this.#running.has(node))
    const node = (random.chance(0.6) && free.find((one) => one === logs.leader)) || random.pick(free)
    if (!node) return

    this.#note(name, node)
    const running = play({ cluster, logs, random, node, length_ms, signal, wait: this.#wait, note: this.#note })
      .then(() => this.#options.log(`  over: ${name}`))
      .catch((error) => found(`${name}: ${error}`))
      .finally(() => this.#running.delete(node))
    this.#running.set(node, running)
  }

  readonly #note = (what: string, node: NodeProcess): void => {
    const { logs, log } = this.#options
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1)
    log(`${what}: ${node.name}${node === logs.leader ? `, the leader of term ${logs.term}` : ""}`)
  }

  readonly #wait = async (ms: number, isOver = () => false): Promise<boolean> => {
    const end = performance.now() + ms
    while (performance.now() < end && !isOver() && !this.#options.signal.aborted) await pause(10)
    return isOver()
  }
}
