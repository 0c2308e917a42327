import type { Envelope } from "./process.ts"
import type { ElectionStep } from "./steps.ts"

type Deliver = (from: string, to: string, envelope: Envelope) => void

interface Faults {
  readonly active: ReadonlySet<ElectionStep>
  readonly hits: Set<ElectionStep>
}

/**
 * The steps "hide" and "postpone". They hold messages at the end of their way, so they also catch what was sent before
 * the step began. Each link keeps its order, and nothing is lost, so they suit datagrams and streams alike.
 */
export class Holds {
  readonly #faults: Faults
  readonly #deliver: Deliver
  readonly #released = new WeakSet<ElectionStep>()
  #held: Array<{ readonly from: string; readonly to: string; readonly envelope: Envelope }> = []

  constructor(faults: Faults, deliver: Deliver) {
    this.#faults = faults
    this.#deliver = deliver
  }

  /** Delivers a message now, or once its link is free. */
  arrive(from: string, to: string, envelope: Envelope): void {
    const step = this.#holderOf(from, to)
    if (step === undefined) return void this.#deliver(from, to, envelope)
    this.#faults.hits.add(step)
    this.#held.push({ from, to, envelope })
  }

  /** The steps that wait for the next term of a node. */
  postponing(id: string): ReadonlyArray<ElectionStep> {
    return [...this.#faults.active].filter((step) => step.do === "postpone" && step.host === id)
  }

  /** Delivers the messages that no step holds any more. */
  release(ended?: ElectionStep): void {
    if (ended) this.#released.add(ended)
    for (const { from, to, envelope } of this.#held.splice(0)) this.arrive(from, to, envelope)
  }

  /** Drops the stream data that is held for a node, since it must not reach the node's next boot. */
  dropStreamsTo(id: string): void {
    this.#held = this.#held.filter(({ to, envelope }) => to !== id || envelope.protocol)
  }

  #holderOf(from: string, to: string): ElectionStep | undefined {
    if (from === to) return undefined
    for (const step of this.#faults.active) {
      if (step.do === "hide" && step.host === from) return step
      if (step.do === "postpone" && step.host === to && step.other === from && !this.#released.has(step)) return step
    }
    return undefined
  }
}
