import type { Instant } from "../../core/instant.ts"
import type { DispatchMessage, ManagerAddress } from "../protocol/dispatcher.ts"

/** The retry interval and the timeout of the notice. After the timeout, the managers notice the missing heartbeats. */
const repeat_ms = 500
const timeout_ms = 3_000

/** Notifies the leader that this node leaves, following redirects if the leader has changed. */
export class LeaveNotice {
  readonly #managers: ReadonlyArray<ManagerAddress>
  readonly #deadline: Instant
  /** The last known leader. */
  #leader: string | undefined
  #nextAt: Instant | undefined
  /** The managers that were notified. Replies from others are ignored. */
  readonly #told = new Set<string>()
  #turn = 0
  #ended = false

  constructor(now: Instant, managers: ReadonlyArray<ManagerAddress>, leader: string | undefined) {
    this.#managers = managers
    this.#leader = leader
    this.#nextAt = managers.length > 0 ? now : undefined
    this.#deadline = now + timeout_ms
  }

  /** Returns the manager to notify now, if any. */
  wake(now: Instant): string | undefined {
    if (this.#nextAt === undefined || now < this.#nextAt) return undefined
    this.#nextAt = now >= this.#deadline ? undefined : now + repeat_ms
    if (this.#nextAt === undefined) return undefined
    const leader = this.#leader
    this.#leader = undefined
    const to = leader ?? this.#managers[this.#turn++ % this.#managers.length]?.nodeId
    if (to !== undefined) this.#told.add(to)
    return to
  }

  receive(from: string, message: DispatchMessage): void {
    if (!this.#told.has(from)) return
    if (message.type === "leave-ack") this.#nextAt = undefined
    else if (message.type === "redirect" && message.leader !== undefined) this.#leader = message.leader
  }

  /** Returns true once, after the notice was acknowledged or has timed out. */
  end(): boolean {
    if (this.#ended || this.#nextAt !== undefined) return false
    this.#ended = true
    return true
  }

  nextWake(): Instant | undefined {
    return this.#nextAt
  }
}
