import type { FrameSocket } from "../connection/frame-socket.ts"
import type { Identity } from "../credentials.ts"
import { wireLimits } from "../limits.ts"
import type { Hello } from "./hello.ts"

/** An authenticated connection to a peer. */
export interface Connection extends Hello {
  readonly socket: FrameSocket
  readonly peer: Identity
}

/** Opens connections to peers. */
export interface Dialer {
  /**
   * Connects to a peer. Rejects if the peer is unreachable or another node responds. `signal` cancels, and `reached` is
   * called when its host has accepted the connection.
   */
  dial(id: string, address: string, signal: AbortSignal, reached?: () => void): Promise<Connection>
}

/** Exponential backoff with jitter: each delay is between half and the whole of a limit that doubles. */
export class Backoff {
  readonly #random: () => number
  #tries = 0

  /** `random` returns a number in [0, 1). */
  constructor(random: () => number) {
    this.#random = random
  }

  /** The next delay in milliseconds. */
  next(): number {
    const whole = Math.min(wireLimits.backoff_ms_max, wireLimits.backoff_ms_min * 2 ** Math.min(this.#tries++, 30))
    return whole * (0.5 + 0.5 * this.#random())
  }

  reset(): void {
    this.#tries = 0
  }
}
