import { earliest, type Instant } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import type { Applied } from "../../../core/store/change.ts"
import type { LogMessage, LogOptions, LogSelector } from "../../protocol/log-broker.ts"
import type { LogInput, ManagerOutput } from "../io.ts"
import { LogSubscription } from "./subscription.ts"

/**
 * The log streams that clients of this manager read. The protocol between this manager, the leader and the agents:
 * nodes/protocol/log-broker.ts.
 */
export class LogSubscriptions {
  /** The ID of this process, which is unique among all processes that ever ran. */
  readonly #process: string
  readonly #byNumber = new Map<number, LogSubscription>()
  #leader: string | undefined

  constructor(process: string) {
    this.#process = process
  }

  /** Sets the leader's node ID, which may be this manager's own. It is undefined while none is known. */
  setLeader(now: Instant, leader: string | undefined): void {
    if (leader === this.#leader) return
    this.#leader = leader
    for (const subscription of this.#byNumber.values()) subscription.leaderChanged(now)
  }

  /** A client starts to read, has taken a chunk, or stops. */
  input(now: Instant, input: LogInput): ReadonlyArray<ManagerOutput> {
    if (input.type === "logs") return this.begin(now, input.number, input.selector, input.options)
    return input.type === "logs-taken" ? this.taken(input.number, input.ticket) : this.stop(input.number)
  }

  begin(now: Instant, number: number, selector: LogSelector, options: LogOptions): ReadonlyArray<ManagerOutput> {
    if (this.#byNumber.size >= limits.logReaders) {
      const error = `more than ${limits.logReaders} clients are reading logs from this manager`
      return [{ type: "logs", number, chunk: { type: "end", error } }]
    }
    this.#byNumber.set(number, new LogSubscription(`${this.#process}.${number}`, selector, options, now))
    return this.wake(now)
  }

  taken(number: number, ticket: string): ReadonlyArray<ManagerOutput> {
    this.#byNumber.get(number)?.taken(ticket)
    return this.#flush()
  }

  stop(number: number): ReadonlyArray<ManagerOutput> {
    this.#byNumber.get(number)?.stop()
    return this.#flush()
  }

  receive(now: Instant, message: LogMessage): ReadonlyArray<ManagerOutput> {
    for (const subscription of this.#byNumber.values()) {
      if (subscription.id !== message.id) continue
      if (message.type === "members") subscription.members(now, message)
      else if (message.type === "batch") subscription.batch(now, message.nodeId, message.batch)
    }
    return this.#flush()
  }

  /** Renews the subscriptions that an applied entry affects, so that new tasks are included at once. */
  applied(now: Instant, changes: ReadonlyArray<Applied>): ReadonlyArray<ManagerOutput> {
    if (this.#byNumber.size === 0) return []
    for (const change of changes) {
      if (change.table !== "tasks") continue
      const { before, after } = change
      const task = after ?? before
      const moved = before?.NodeID !== after?.NodeID || after === undefined
      if (task === undefined || !moved) continue
      for (const subscription of this.#byNumber.values()) if (subscription.concerns(task)) subscription.renew(now)
    }
    return this.wake(now)
  }

  wake(now: Instant): ReadonlyArray<ManagerOutput> {
    for (const subscription of this.#byNumber.values()) subscription.wake(now)
    return this.#flush()
  }

  nextWake(): Instant | undefined {
    let next: Instant | undefined
    for (const subscription of this.#byNumber.values()) next = earliest(next, subscription.nextWake())
    return next
  }

  #flush(): ReadonlyArray<ManagerOutput> {
    const outputs: Array<ManagerOutput> = []
    for (const [number, subscription] of [...this.#byNumber]) {
      for (const message of subscription.messages()) {
        if (this.#leader !== undefined) {
          outputs.push({ type: "send", to: this.#leader, envelope: { kind: "logs", message } })
        }
      }
      for (const chunk of subscription.chunks()) outputs.push({ type: "logs", number, chunk })
      if (subscription.isOver) this.#byNumber.delete(number)
    }
    return outputs
  }
}
