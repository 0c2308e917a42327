import type { Millis } from "../../core/instant.ts"

/** How long a leaving manager waits for its removal from the consensus group, and how often it asks for it. */
const timeout_ms: Millis = 8_000
const retry_ms: Millis = 500

export interface GracefulLeaveCallbacks {
  /** Asks the leader to demote this node. */
  readonly ask: (answered: (granted: boolean) => void) => void
  /** Whether a manager still runs here. */
  readonly isManager: () => boolean
  /** How much longer than usual to wait, because disks are slow. */
  readonly extra_ms: () => Millis
  readonly after: (span: Millis, then: () => void) => void
}

/**
 * Removes a leaving manager from the consensus group before it stops. That may take a while, because the remaining
 * managers may lack a quorum until one that is down is back or removed. After a timeout the manager leaves anyway.
 */
export class GracefulLeave {
  readonly #callbacks: GracefulLeaveCallbacks
  #then: ((isOut: boolean) => void) | undefined

  constructor(callbacks: GracefulLeaveCallbacks) {
    this.#callbacks = callbacks
  }

  /** Calls `then` once: with true when the member was removed, with false after the timeout. */
  begin(then: (isOut: boolean) => void): void {
    if (this.#then) return
    this.#then = then
    // The timer checks that `then` is still the current callback, because the host may be leaving another swarm by
    // then.
    this.#callbacks.after(timeout_ms + this.#callbacks.extra_ms(), () => this.#then === then && this.#end(false))
    this.#ask(then)
  }

  get isWaiting(): boolean {
    return this.#then !== undefined
  }

  /** Call this when the member was removed. Returns whether the node is leaving. */
  memberRemoved(): boolean {
    return this.#end(true)
  }

  #end(isOut: boolean): boolean {
    const then = this.#then
    this.#then = undefined
    then?.(isOut)
    return then !== undefined
  }

  #ask(then: (isOut: boolean) => void): void {
    if (this.#then !== then) return
    this.#callbacks.ask((granted) => {
      if (granted || this.#then !== then) return
      if (this.#callbacks.isManager()) this.#callbacks.after(retry_ms, () => this.#ask(then))
      else this.#end(true)
    })
  }
}
