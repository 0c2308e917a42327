import type { Envelope } from "../../protocol/envelope.ts"
import type { Link } from "../connection/link.ts"
import { wireLimits } from "../limits.ts"
import { Backoff } from "./dialer.ts"

interface Live {
  readonly link: Link
  readonly instanceId: string
  /** When the link was established, by performance.now(). */
  readonly since: number
}

/** The state of one peer: its address, its link, and dialling. */
export class PeerLink {
  readonly id: string
  readonly backoff: Backoff
  address: string | undefined
  live: Live | undefined
  /** A duplicate that was replaced by a link which is not up here yet. It is not reported as down. */
  replaced: Live | undefined
  dialling: AbortController | undefined
  redial: NodeJS.Timeout | undefined
  /** Whether the link is kept open while it is not used. */
  isStandby = false
  /**
   * The timer for the next dial of a standby link. Unlike `redial`, it does not keep a message from dialling at once.
   */
  standbyDial: NodeJS.Timeout | undefined
  wasDialled = false
  /** When a message for this peer was last submitted, or a stream to it was requested while the link was down. */
  lastUsedAt = Number.NEGATIVE_INFINITY
  wasUp = false
  #waiting: Envelope[] = []

  constructor(id: string, random: () => number) {
    this.id = id
    this.backoff = new Backoff(random)
  }

  /** Queues an envelope while dialling. Returns false if the queue is full. */
  wait(envelope: Envelope): boolean {
    if (this.#waiting.length >= wireLimits.dialQueue_messages) return false
    this.#waiting.push(envelope)
    return true
  }

  takeWaiting(): ReadonlyArray<Envelope> {
    const waiting = this.#waiting
    this.#waiting = []
    return waiting
  }

  /** Whether the peer can be forgotten. */
  get idle(): boolean {
    return this.address === undefined && this.live === undefined
  }

  stopDialling(): void {
    clearTimeout(this.redial)
    this.redial = undefined
    clearTimeout(this.standbyDial)
    this.standbyDial = undefined
    this.dialling?.abort()
    this.dialling = undefined
  }
}

/** One of two links to the same peer. */
export interface CompetingLink {
  readonly dialledBy: string
  /** The instance ID of the peer's process. */
  readonly instanceId: string
  /** Milliseconds since the link was established. */
  readonly age_ms: number
}

/** Longest difference between two simultaneous dials, in milliseconds. */
export const simultaneous_ms = 2 * wireLimits.dial_ms

/**
 * Decides which of two links to one peer to keep. Both ends decide alike: of two simultaneous dials, the one by the
 * smaller ID stays. Otherwise the new link stays, as its dialler must have lost the present one.
 */
export function keepsNewLink(present: CompetingLink, coming: CompetingLink): boolean {
  if (
    present.instanceId !== coming.instanceId ||
    present.dialledBy === coming.dialledBy ||
    present.age_ms > simultaneous_ms
  )
    return true
  return coming.dialledBy < present.dialledBy
}
