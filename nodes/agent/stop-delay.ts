import type { Instant } from "../../core/instant.ts"
import type { AgentTiming } from "./timing.ts"

/**
 * The wait before a container on an overlay network is stopped, so that other nodes stop sending it new connections.
 */
export class StopDelay {
  /** The earliest time for the stop. Set once the container has to stop. */
  #stopAt: Instant | undefined
  /** The deadline for the leader's confirmation that the connections are drained; undefined if none is awaited. */
  #drainedBy: Instant | undefined

  /** Starts the wait, unless it has begun. `asksForDrain`: the leader confirms when the connections are drained. */
  begin(now: Instant, timing: AgentTiming, isOnOverlay: boolean, asksForDrain: boolean): void {
    if (this.#stopAt !== undefined) return
    this.#stopAt = now + (isOnOverlay ? timing.gossipDelay : 0)
    if (isOnOverlay && asksForDrain) this.#drainedBy = this.#stopAt + timing.drainTimeout
  }

  get isDraining(): boolean {
    return this.#drainedBy !== undefined
  }

  drained(): void {
    this.#drainedBy = undefined
  }

  /** When the wait ends; undefined before it has begun. */
  get end(): Instant | undefined {
    return this.#drainedBy ?? this.#stopAt
  }
}
