import type { ElectionStep } from "./steps.ts"

/**
 * The step "late-replies". It only delays messages, in three phases:
 *
 * 1. The node's requests go out, until the first message to it is held.
 * 2. Messages wait in both directions, so the node times out and enters another term.
 * 3. It gets the old replies. What it has sent waits until the step ends, so others can win the same term.
 */
export class LateReplies {
  readonly #active: ReadonlySet<ElectionStep>
  readonly #phases = new WeakMap<ElectionStep, "holding" | "released">()

  constructor(active: ReadonlySet<ElectionStep>) {
    this.#active = active
  }

  /** Whether a message has to wait. */
  holds(from: string, to: string): boolean {
    for (const step of this.#active) {
      if (step.do !== "late-replies") continue
      if (step.host === from && this.#phases.has(step)) return true
      if (step.host === to && this.#phases.get(step) !== "released") {
        this.#phases.set(step, "holding")
        return true
      }
    }
    return false
  }

  holding(id: string): ReadonlyArray<ElectionStep> {
    return [...this.#active].filter((step) => step.host === id && this.#phases.get(step) === "holding")
  }

  release(step: ElectionStep): void {
    this.#phases.set(step, "released")
  }
}
