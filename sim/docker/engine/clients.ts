import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import type { Reply, ReplyOrError } from "./engine-request.ts"

export const engineDown: Answer<never> = refuse(500, "the engine is down")

/** The clients that wait for an engine: for the reply to a request, or for its next change. They outlive its crashes. */
export class EngineClients {
  readonly #asking = new Map<number, (answer: Answer<Reply>) => void>()
  readonly #watching = new Set<() => void>()
  #requests = 0

  /** Returns the number for a new request, whose reply goes to `answer`. */
  expect(answer: (answer: Answer<Reply>) => void): number {
    this.#asking.set(++this.#requests, answer)
    return this.#requests
  }

  reply(number: number, outcome: ReplyOrError): void {
    const answer = this.#asking.get(number)
    this.#asking.delete(number)
    answer?.(typeof outcome === "string" ? refuse(500, outcome) : Result.succeed(outcome))
  }

  /**
   * Calls `watcher` after each step of the engine, while the event that caused it still runs. Returns a function that
   * unsubscribes.
   */
  watch(watcher: () => void): () => void {
    this.#watching.add(watcher)
    return () => void this.#watching.delete(watcher)
  }

  changed(): void {
    for (const watcher of this.#watching) watcher()
  }

  /** Fails all open requests, because the engine's process has ended. */
  disconnect(): void {
    for (const answer of this.#asking.values()) answer(engineDown)
    this.#asking.clear()
    this.changed()
  }
}
