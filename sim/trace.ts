import type { Instant } from "../core/instant.ts"
import { createHash, type Hash } from "../core/platform/crypto.ts"

/**
 * The whole course of a run as one hash: every input that a state machine got and every output it gave, with its
 * instant. Two runs of the same seed and program have the same hash.
 */
export class Trace {
  readonly #hash: Hash = createHash("sha256")
  #steps = 0

  get steps(): number {
    return this.#steps
  }

  record(at: Instant, machine: string, input: unknown, outputs: ReadonlyArray<unknown>): void {
    this.#steps++
    this.#hash.update(`${at} ${machine} ${stable(input)} ${stable(outputs)}\n`)
  }

  /** The hash of everything so far; recording may go on. */
  digest(): string {
    return this.#hash.copy().digest("hex")
  }
}

const stable = (value: unknown): string =>
  JSON.stringify(value, (_, part: unknown) =>
    part instanceof Uint8Array ? Buffer.from(part).toString("base64") : part,
  )
