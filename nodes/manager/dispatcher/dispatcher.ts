import { each, type Work } from "../../../core/files/work.ts"
import { newId } from "../../../core/id.ts"
import { earliest, type Instant, type Millis } from "../../../core/instant.ts"
import { type Node, roleOf } from "../../../core/model/node.ts"
import type { WorkMeter } from "../../../core/portion.ts"
import type { Random } from "../../../core/random.ts"
import type { Applied, AppliedTo } from "../../../core/store/change.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { Timers } from "../../../core/timers.ts"
import type { DispatchMessage, SessionMessage } from "../../protocol/dispatcher.ts"
import type { Peer } from "../../protocol/peer.ts"
import { managersIn } from "../member-directory.ts"
import { assignmentOf, assignmentsOf, isRelevantChange } from "./assignments.ts"
import { applyAttachments, deleteAttachments, deleteWaitingAttachments, storesAttachments } from "./attachments.ts"
import { defaultPeriod, desiredNodeOf, heartbeatPeriodOf, sameRoot } from "./desired-node.ts"
import { Drains, sessionsAround } from "./drains.ts"
import { EngineWatch } from "./engine-watch.ts"
import { Liveness } from "./liveness.ts"
import { NetworkUpdates } from "./network-updates.ts"
import {
  demoteLeavingManager,
  isStopped,
  orphanTasks,
  type Registration,
  registerNode,
  setNodeState,
  setStopped,
} from "./node-records.ts"
import { PendingUpdates } from "./pending-updates.ts"
import type { Dispatch } from "./session.ts"
import { Session, sendingCost } from "./session.ts"
import { applyReport } from "./task-status.ts"

export interface DispatcherOptions {
  readonly random: Random
  readonly now: Instant
  /** The cluster's objects, as they are committed. */
  readonly store: Reader
  /** The leader's own node ID. If given, the dispatcher tells all nodes who leads as soon as it starts. */
  readonly nodeId?: string
  /** The nodes whose links have broken and not come back. */
  readonly unlinked?: ReadonlySet<string>
  /** Counts the work of sending messages. */
  readonly meter?: WorkMeter
}

/** Unconfirmed messages that are sent again in one step. */
const resends_max = 20

/**
 * The leader's end of the agents' sessions (swarmkit manager/dispatcher). It registers nodes, sends them their tasks,
 * receives their reports, and marks them down when their heartbeats stop. It confirms only what is committed, even a
 * registration, so a deposed leader cannot start a session. Each leader has its own.
 *
 * `begin` (first cycle only) and `write` run in a control cycle's transaction. `committed` runs once its changes are
 * applied.
 */
export class Dispatcher {
  readonly #options: DispatcherOptions
  readonly #sessions = new Map<string, Session>()
  readonly #resends = new Timers()
  readonly #networks = new NetworkUpdates()
  readonly #liveness: Liveness
  readonly #engines: EngineWatch
  readonly #drains = new Drains()
  readonly #removed = new Set<string>()
  /** The last registration attempt of nodes that left: the message may arrive again. */
  readonly #left = new Map<string, string>()
  readonly #incoming = new PendingUpdates()
  /** Written into the transaction, not committed yet. */
  readonly #written = new PendingUpdates()
  #outgoing: Array<Dispatch> = []
  #mustAnnounce = false
  /** Nodes whose sessions may have something to send. */
  readonly #unsent = new Set<string>()
  /** While a cycle's changes are given to the sessions, none of them sends: a task must not arrive before its networks. */
  #isCollecting = false
  /** The time of the last input. It advances between the portions of `committed`. */
  #now: Instant

  constructor(options: DispatcherOptions) {
    this.#options = options
    this.#now = options.now
    this.#liveness = new Liveness(options.random, defaultPeriod)
    this.#engines = new EngineWatch(this.#liveness)
  }

  /** Runs in a leader's first cycle. Every node has to register again; nodes that are down stay down. */
  begin(tx: Transaction, now: Instant): void {
    this.#liveness.period = heartbeatPeriodOf(tx)
    this.#mustAnnounce = true
    for (const { ID, Status } of tx.all("nodes")) {
      if (Status.State === "down") {
        this.#liveness.down(now, ID)
        continue
      }
      if (isStopped(Status)) {
        this.#liveness.stopped(now, ID)
        continue
      }
      setNodeState(tx, ID, "unknown", 'Node moved to "unknown" state due to leadership change in cluster')
      this.#liveness.expect(now, ID)
      if (this.#options.unlinked?.has(ID)) this.linkDown(now, ID)
    }
    this.#liveness.expectCrowd()
  }

  hasSession(nodeId: string): boolean {
    return this.#sessions.has(nodeId)
  }

  receive(now: Instant, from: Peer, message: SessionMessage): ReadonlyArray<Dispatch> {
    if (message.type === "register") this.#register(now, from, message)
    else if (message.type === "leave") this.#incoming.leaving.add(from.id)
    else {
      const session = this.#sessions.get(from.id)
      if (session === undefined || session.id !== message.session)
        this.#send(from.id, { type: "session-lost", session: message.session })
      else this.#receiveInSession(now, session, message)
    }
    return this.takeMessages()
  }

  /** The link to a node broke. The node has one heartbeat period to come back, not three, unless it announced its stop. */
  linkDown(now: Instant, nodeId: string): void {
    this.#liveness.shorten(now, nodeId)
  }

  /** This process was paused, so missed heartbeats are not the nodes' fault. */
  resumed(now: Instant, paused_ms: Millis): void {
    this.#liveness.resumed(now, paused_ms)
  }

  /** Whether there is something for the next cycle. */
  wantsCycle(now: Instant): boolean {
    this.#update(now)
    return this.#incoming.needsCycle || this.#liveness.hasExpired || this.#engines.needsCycle
  }

  write(tx: Transaction, now: Instant): void {
    this.#update(now)
    const updates = this.#incoming.takeForCycle()
    for (const registration of updates.registrations.values()) {
      registerNode(tx, registration)
      deleteWaitingAttachments(tx, registration.peer.id)
    }
    for (const nodeId of updates.stopping) if (setStopped(tx, nodeId)) this.#liveness.stopped(now, nodeId)
    for (const nodeId of updates.leaving) {
      updates.registrations.delete(nodeId)
      this.#leave(tx, now, nodeId)
    }
    for (const [nodeId, { message, detail }] of this.#liveness.takeSilent()) {
      this.#endSession(nodeId)
      const isBack = updates.registrations.has(nodeId) || this.#incoming.registrations.has(nodeId)
      if (!isBack && setNodeState(tx, nodeId, "down", message, detail)) this.#liveness.down(now, nodeId)
    }
    this.#engines.write(tx, now)
    for (const [taskId, { nodeId, status }] of updates.reports) applyReport(tx, nodeId, taskId, status)
    for (const [nodeId, batch] of updates.attachments) batch.refused = applyAttachments(tx, nodeId, batch)
    for (const nodeId of this.#liveness.takeOrphaned()) {
      if (updates.registrations.has(nodeId)) continue
      orphanTasks(tx, nodeId)
      deleteAttachments(tx, nodeId)
    }
    this.#written.merge(updates)
  }

  /**
   * Sends a committed cycle's changes to the nodes. Call it for empty cycles too, and call `takeMessages` after each
   * portion. The next cycle must wait until this is done.
   */
  *committed(now: Instant, changes: ReadonlyArray<Applied>, store: Reader): Work<void> {
    this.#now = now
    this.#isCollecting = true
    if (this.#mustAnnounce) yield* this.#announce(store)
    for (const change of changes) {
      if (change.table === "tasks") this.#taskChanged(store, change)
      else if (change.table === "nodes") yield* this.#nodeChanged(change)
      else if (change.table === "clusters") yield* this.#clusterChanged(change)
      yield
    }
    yield* this.#networks.changes(store, changes, this.#sessions, (nodeId, networkId, news) => {
      this.#sessions.get(nodeId)?.putNetwork(networkId, news)
      this.#unsent.add(nodeId)
    })
    this.#isCollecting = false
    for (const registration of this.#written.registrations.values()) yield* this.#startSession(registration, store)
    yield* this.#confirm()
    yield* each(this.#unsent, (nodeId) => this.#sendAssignments(this.#now, this.#sessions.get(nodeId)))
    this.#unsent.clear()
  }

  /** Sends unconfirmed messages again. */
  tick(now: Instant): ReadonlyArray<Dispatch> {
    this.#update(now)
    const due = this.#resends.due(now)
    for (const nodeId of due.slice(resends_max)) this.#resends.set(nodeId, now)
    for (const nodeId of due.slice(0, resends_max)) {
      const session = this.#sessions.get(nodeId)
      const message = session?.resend(now)
      if (session === undefined || message === undefined) continue
      this.#send(nodeId, message)
      this.#scheduleResend(session)
    }
    return this.takeMessages()
  }

  /** The messages to agents when this manager stops leading. `leader`: the next one, if it is known. */
  stepDown(leader?: string): ReadonlyArray<Dispatch> {
    const managers = managersIn(this.#options.store)
    const message: DispatchMessage =
      leader === undefined ? { type: "redirect", managers } : { type: "redirect", leader, managers }
    return [...this.#sessions.keys()].map((to) => ({ to, message }))
  }

  nextWake(): Instant | undefined {
    return earliest(this.#liveness.nextWake(), earliest(this.#engines.nextWake(), this.#resends.next()))
  }

  #update(now: Instant): void {
    this.#now = now
    this.#liveness.update(now)
    this.#engines.update(now)
  }

  #register(now: Instant, peer: Peer, message: Extract<SessionMessage, { readonly type: "register" }>): void {
    const { attempt } = message
    const session = this.#sessions.get(peer.id)
    if (
      this.#removed.has(peer.id) ||
      this.#left.get(peer.id) === attempt ||
      this.#written.registrations.get(peer.id)?.attempt === attempt
    )
      return
    if (session?.attempt === attempt) {
      // The agent is retrying because the reply was lost.
      this.#sendSession(session)
      const last = session.resend(now)
      if (last !== undefined) this.#send(peer.id, last)
      return
    }
    this.#engines.forget(peer.id)
    this.#incoming.stopping.delete(peer.id)
    this.#incoming.registrations.set(peer.id, { peer, ...message })
  }

  #receiveInSession(
    now: Instant,
    session: Session,
    message: Extract<SessionMessage, { readonly session: string }>,
  ): void {
    switch (message.type) {
      case "heartbeat":
        if (message.stopping) {
          this.#incoming.stopping.add(session.nodeId)
          break
        }
        this.#liveness.heartbeat(now, session.nodeId)
        this.#engines.heard(session, message.engineError)
        this.#acknowledgeHeartbeat(session)
        break
      case "assigned":
        session.confirmed(message.sequence)
        session.applied = Math.max(session.applied, message.applied ?? message.sequence)
        this.#drains.changed(session.nodeId, session)
        this.#sendAssignments(now, session)
        this.#sendDrained()
        break
      case "draining":
        for (const taskId of message.tasks) {
          const task = this.#options.store.get("tasks", taskId)
          if (task?.NodeID !== session.nodeId) continue
          this.#drains.add(taskId, session.nodeId, sessionsAround(this.#options.store, this.#sessions, task))
        }
        this.#sendDrained()
        break
      case "statuses":
        // Only a task's own node may report on it.
        for (const { taskId, status } of message.statuses) {
          const task = this.#options.store.get("tasks", taskId)
          if (task?.NodeID === session.nodeId) this.#incoming.addReport(taskId, session.nodeId, status)
        }
        this.#incoming.batches.set(session.nodeId, { session: session.id, number: message.batch })
        break
      case "attachments":
        // Ignoring the batch is safe: the node resends it until it is acknowledged.
        if (!storesAttachments(this.#options.store)) return
        this.#incoming.attachments.set(session.nodeId, { ...message, number: message.batch })
    }
  }

  #acknowledgeHeartbeat(session: Session | undefined): void {
    if (session === undefined) return
    const wanted = desiredNodeOf(this.#options.store, session.nodeId)
    this.#send(session.nodeId, { type: "heartbeat-ack", session: session.id, wanted })
  }

  /** The node has left the swarm for good. */
  #leave(tx: Transaction, now: Instant, nodeId: string): void {
    this.#left.set(nodeId, this.#sessions.get(nodeId)?.attempt ?? "")
    this.#incoming.registrations.delete(nodeId)
    this.#endSession(nodeId)
    if (setNodeState(tx, nodeId, "down", "node left the swarm", "left the swarm")) this.#liveness.down(now, nodeId)
    deleteAttachments(tx, nodeId)
    demoteLeavingManager(tx, nodeId)
  }

  *#startSession({ peer, attempt, networks: known = {}, engineError }: Registration, store: Reader): Work<void> {
    const { networks, unchanged } = yield* this.#networks.initial(store, peer.id, known)
    this.#written.registrations.delete(peer.id)
    const node = store.get("nodes", peer.id)
    if (node === undefined) return
    const now = this.#now
    const session = new Session(newId(this.#options.random), peer.id, attempt, engineError)
    this.#sessions.set(peer.id, session)
    this.#liveness.registered(now, peer.id)
    this.#engines.registered(now, node, engineError)
    this.#sendSession(session)
    this.#send(peer.id, session.begin(now, assignmentsOf(store, peer.id), networks, unchanged))
    this.#scheduleResend(session)
    yield
  }

  #sendSession(session: Session): void {
    this.#send(session.nodeId, {
      type: "session",
      attempt: session.attempt,
      session: session.id,
      heartbeatPeriod: this.#liveness.period,
      managers: managersIn(this.#options.store),
      wanted: desiredNodeOf(this.#options.store, session.nodeId),
    })
  }

  #taskChanged(store: Reader, { id, before, after }: AppliedTo<"tasks">): void {
    const session = this.#sessions.get(after?.NodeID ?? before?.NodeID ?? "")
    if (session === undefined) return
    this.#unsent.add(session.nodeId)
    if (after === undefined) session.remove(id)
    else if (isRelevantChange(before, after)) {
      const assignment = assignmentOf(store, after)
      if (assignment !== undefined) session.put(assignment)
    }
  }

  #nodeRemoved(nodeId: string): void {
    this.#removed.add(nodeId)
    this.#endSession(nodeId)
    this.#liveness.removed(nodeId)
    this.#written.registrations.delete(nodeId)
    this.#incoming.registrations.delete(nodeId)
  }

  *#nodeChanged({ id, before, after }: AppliedTo<"nodes">): Work<void> {
    if (after === undefined) {
      this.#nodeRemoved(id)
      return
    }
    if (before === undefined && after.Status.State === "unknown") {
      // A new node: it has yet to register.
      this.#liveness.expect(this.#now, id)
    }
    const session = this.#sessions.get(id)
    if (managerAddr(before) !== managerAddr(after)) yield* this.#sendSessions()
    else if (session !== undefined && before !== undefined && roleOf(before) !== roleOf(after))
      this.#sendSession(session)
  }

  /** Notifies all nodes at once of a new heartbeat period or root certificate. */
  *#clusterChanged({ before, after }: AppliedTo<"clusters">): Work<void> {
    if (after === undefined) return
    const period = heartbeatPeriodOf(this.#options.store)
    const mustTell = period !== this.#liveness.period || !sameRoot(before, after)
    this.#liveness.period = period
    if (mustTell) yield* this.#sendSessions()
  }

  #sendSessions(): Work<void> {
    return each(this.#sessions.values(), (session) => this.#sendSession(session))
  }

  #sendDrained(): void {
    for (const [nodeId, tasks] of this.#drains.take()) {
      const session = this.#sessions.get(nodeId)
      if (session !== undefined) this.#send(nodeId, { type: "drained", session: session.id, tasks })
    }
  }

  #endSession(nodeId: string): void {
    this.#sessions.delete(nodeId)
    this.#drains.forget(nodeId)
    this.#drains.changed(nodeId, undefined)
    this.#sendDrained()
    this.#liveness.forget(nodeId)
    this.#engines.forget(nodeId)
    this.#resends.clear(nodeId)
  }

  *#confirm(): Work<void> {
    for (const [nodeId, { session, number }] of this.#written.batches) {
      if (this.#sessions.get(nodeId)?.id === session)
        this.#send(nodeId, { type: "statuses-ack", session, batch: number })
      yield
    }
    this.#written.batches.clear()
    for (const [nodeId, { session, number, refused = [] }] of this.#written.attachments) {
      if (this.#sessions.get(nodeId)?.id === session)
        this.#send(nodeId, { type: "attachments-ack", session, batch: number, refused })
    }
    this.#written.attachments.clear()
    for (const nodeId of this.#written.leaving) this.#send(nodeId, { type: "leave-ack" })
    this.#written.leaving.clear()
    for (const nodeId of this.#written.stopping) this.#acknowledgeHeartbeat(this.#sessions.get(nodeId))
    this.#written.stopping.clear()
  }

  #sendAssignments(now: Instant, session: Session | undefined): void {
    if (session === undefined) return
    if (this.#isCollecting) {
      this.#unsent.add(session.nodeId)
      return
    }
    const message = session.take(now)
    if (message !== undefined) this.#send(session.nodeId, message)
    this.#scheduleResend(session)
  }

  #scheduleResend(session: Session): void {
    if (session.resendAt === undefined) this.#resends.clear(session.nodeId)
    else this.#resends.set(session.nodeId, session.resendAt)
  }

  *#announce(store: Reader): Work<void> {
    this.#mustAnnounce = false
    const { nodeId } = this.#options
    if (nodeId === undefined) return
    const managers = managersIn(store)
    yield* each(store.all("nodes"), ({ ID }) => this.#send(ID, { type: "redirect", leader: nodeId, managers }))
  }

  #send(to: string, message: DispatchMessage): void {
    if (this.#options.meter) this.#options.meter.units += sendingCost(message)
    this.#outgoing.push({ to, message })
  }

  takeMessages(): ReadonlyArray<Dispatch> {
    const outgoing = this.#outgoing
    this.#outgoing = []
    return outgoing
  }
}

/** The manager address of a node; undefined for a worker. */
const managerAddr = (node: Node | undefined): string | undefined => node?.ManagerStatus?.Addr
