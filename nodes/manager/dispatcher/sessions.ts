import type { Instant } from "../../../core/instant.ts"
import type { WorkMeter } from "../../../core/portion.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { Timers } from "../../../core/timers.ts"
import type { NetworkRecord } from "../../network/record.ts"
import type { DispatchMessage } from "../../protocol/dispatcher.ts"
import { managersIn } from "../member-directory.ts"
import { desiredNodeOf } from "./desired-node.ts"
import { Drains, sessionsAround } from "./drains.ts"
import type { EngineWatch } from "./engine-watch.ts"
import type { Liveness } from "./liveness.ts"
import { type Dispatch, type Session, sendingCost } from "./session.ts"

export interface SessionsOptions {
  readonly store: Reader
  readonly liveness: Liveness
  readonly engines: EngineWatch
  readonly meter: WorkMeter | undefined
}

/** The most unconfirmed messages that are sent again in one step. */
const resends_max = 20

/** What it costs to encode and compress a network record, as WorkMeter counts it. */
const encoding_units = 3

/** The sessions of a leader, and the messages to their nodes. */
export class Sessions {
  readonly #options: SessionsOptions
  readonly #sessions = new Map<string, Session>()
  readonly #resends = new Timers()
  readonly #drains = new Drains()
  #outgoing: Array<Dispatch> = []
  #unencoded: Array<ReadonlyArray<NetworkRecord>> = []
  /** Nodes whose sessions may have something to send. */
  readonly unsent = new Set<string>()
  /**
   * Set while a cycle's changes are given to the sessions. No session sends assignments meanwhile, because a task must
   * not arrive before its networks.
   */
  isCollecting = false

  constructor(options: SessionsOptions) {
    this.#options = options
  }

  /** All sessions, by node ID. */
  get all(): ReadonlyMap<string, Session> {
    return this.#sessions
  }

  get(nodeId: string): Session | undefined {
    return this.#sessions.get(nodeId)
  }

  /** Starts a session, which replaces the node's earlier one. */
  start(now: Instant, session: Session): void {
    this.#sessions.set(session.nodeId, session)
    this.sendSession(session)
    this.sendAssignments(now, session.nodeId)
  }

  end(nodeId: string): void {
    this.#sessions.delete(nodeId)
    this.#drains.forget(nodeId)
    this.#drains.changed(nodeId, undefined)
    this.#sendDrained()
    this.#options.liveness.forget(nodeId)
    this.#options.engines.forget(nodeId)
    this.#resends.clear(nodeId)
  }

  /** Notes that the node has received its assignments up to `sequence`, and applied their networks up to `applied`. */
  confirm(now: Instant, session: Session, sequence: number, applied: number, pages?: number): void {
    session.confirmed(sequence, pages)
    session.applied = Math.max(session.applied, applied)
    this.#drains.changed(session.nodeId, session)
    this.sendAssignments(now, session.nodeId)
    this.#sendDrained()
  }

  /** Starts to drain these tasks of the node, which wait until no node sends them new connections. */
  drain({ nodeId }: Session, taskIds: ReadonlyArray<string>): void {
    const { store } = this.#options
    for (const taskId of taskIds) {
      const task = store.get("tasks", taskId)
      if (task?.NodeID === nodeId) this.#drains.add(taskId, nodeId, sessionsAround(store, this.#sessions, task))
    }
    this.#sendDrained()
  }

  sendSession(session: Session): void {
    const { store, liveness } = this.#options
    this.send(session.nodeId, {
      type: "session",
      attempt: session.attempt,
      session: session.id,
      heartbeatPeriod: liveness.period,
      managers: managersIn(store),
      wanted: desiredNodeOf(store, session.nodeId),
    })
  }

  sendAssignments(now: Instant, nodeId: string): void {
    const session = this.#sessions.get(nodeId)
    if (session === undefined) return
    if (this.isCollecting) {
      this.unsent.add(nodeId)
      return
    }
    const message = session.take(now)
    if (message !== undefined) this.send(nodeId, message)
    this.#scheduleResend(session)
  }

  acknowledgeHeartbeat(nodeId: string): void {
    const session = this.#sessions.get(nodeId)
    if (session === undefined) return
    this.send(nodeId, {
      type: "heartbeat-ack",
      session: session.id,
      wanted: desiredNodeOf(this.#options.store, nodeId),
    })
  }

  /** Sends unconfirmed messages again. */
  resend(now: Instant): void {
    const due = this.#resends.due(now)
    for (const nodeId of due.slice(resends_max)) this.#resends.set(nodeId, now)
    for (const nodeId of due.slice(0, resends_max)) {
      const session = this.#sessions.get(nodeId)
      const message = session?.resend(now)
      if (session === undefined || message === undefined) continue
      this.send(nodeId, message)
      this.#scheduleResend(session)
    }
  }

  nextWake(): Instant | undefined {
    return this.#resends.next()
  }

  send(to: string, message: DispatchMessage): void {
    if (this.#options.meter) this.#options.meter.units += sendingCost(message)
    this.#outgoing.push({ to, message })
  }

  takeMessages(): ReadonlyArray<Dispatch> {
    const outgoing = this.#outgoing
    this.#outgoing = []
    return outgoing
  }

  /** Has records encoded ahead, because they will be in messages to many nodes. */
  encodeAhead(records: ReadonlyArray<NetworkRecord>): void {
    if (this.#options.meter) this.#options.meter.units += encoding_units * records.length
    this.#unencoded.push(records)
  }

  takeUnencoded(): ReadonlyArray<ReadonlyArray<NetworkRecord>> {
    return this.#unencoded.splice(0)
  }

  #sendDrained(): void {
    for (const [nodeId, tasks] of this.#drains.take()) {
      const session = this.#sessions.get(nodeId)
      if (session !== undefined) this.send(nodeId, { type: "drained", session: session.id, tasks })
    }
  }

  #scheduleResend(session: Session): void {
    if (session.resendAt === undefined) this.#resends.clear(session.nodeId)
    else this.#resends.set(session.nodeId, session.resendAt)
  }
}
