import type { Instant } from "../../../core/instant.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { Timers } from "../../../core/timers.ts"
import type { Liveness } from "./liveness.ts"
import { setEngineError, setNodeState } from "./node-records.ts"
import type { Session } from "./session.ts"

/**
 * Tracks connected nodes whose engines are unreachable. They get no new tasks, and are marked down after the same
 * timeout as nodes that miss their heartbeats.
 */
export class EngineWatch {
  readonly #liveness: Liveness
  readonly #deadlines = new Timers()
  readonly #expired = new Set<string>()
  /** Engine errors that are not written yet, by node ID. Undefined means that the engine is back. */
  readonly #news = new Map<string, string | undefined>()

  constructor(liveness: Liveness) {
    this.#liveness = liveness
  }

  heard(session: Session, error: string | undefined): void {
    if (session.engineError === error) return
    session.engineError = error
    this.#news.set(session.nodeId, error)
  }

  /** Notes that a session begins. The node's status is the one that its registration committed. */
  registered(now: Instant, { ID, Status }: Node, error: string | undefined): void {
    // A node that is still down has registered without its engine, so the time until its tasks are orphaned keeps
    // running.
    if (Status.State === "down") return
    this.#liveness.up(ID)
    // The deadline is cleared because an earlier registration without an engine may have been committed just before.
    if (error === undefined) this.#deadlines.clear(ID)
    else this.#deadlines.set(ID, now + this.#liveness.heartbeatTimeout())
  }

  /** Forgets a node whose session has ended, or whose new registration will report the engine's state. */
  forget(nodeId: string): void {
    this.#deadlines.clear(nodeId)
    this.#expired.delete(nodeId)
    this.#news.delete(nodeId)
  }

  update(now: Instant): void {
    if (this.#liveness.isHeld(now)) return
    for (const nodeId of this.#deadlines.due(now)) this.#expired.add(nodeId)
  }

  get needsCycle(): boolean {
    return this.#news.size + this.#expired.size > 0
  }

  write(tx: Transaction, now: Instant): void {
    for (const [nodeId, error] of this.#news) {
      setEngineError(tx, nodeId, error)
      if (error === undefined) this.#back(nodeId)
      else this.#deadlines.set(nodeId, now + this.#liveness.heartbeatTimeout())
    }
    this.#news.clear()
    for (const nodeId of this.#expired) {
      const why = tx.get("nodes", nodeId)?.Status.Message ?? ""
      if (setNodeState(tx, nodeId, "down", why, "lost its Docker engine")) this.#liveness.down(now, nodeId)
    }
    this.#expired.clear()
  }

  nextWake(): Instant | undefined {
    return this.#liveness.held(this.#deadlines.next())
  }

  #back(nodeId: string): void {
    this.#deadlines.clear(nodeId)
    this.#expired.delete(nodeId)
    this.#liveness.up(nodeId)
  }
}
