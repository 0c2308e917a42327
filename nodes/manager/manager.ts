import * as Result from "effect/Result"
import { newId } from "../../core/id.ts"
import { earliest, type Instant, type Millis } from "../../core/instant.ts"
import type { Random } from "../../core/random.ts"
import type { StateMachine, Wake } from "../../core/state-machine.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import { type Entry, type MemberId, type Metrics, none, type RaftStatus } from "../../raft/index.ts"
import type { Envelope } from "../protocol/envelope.ts"
import type { LogMessage } from "../protocol/log-broker.ts"
import type { Peer } from "../protocol/peer.ts"
import { formatError } from "./cluster-format.ts"
import { groupOf } from "./consensus-group.ts"
import type { ControlContext, Managers } from "./controlapi/context.ts"
import { clusterOf } from "./controlapi/swarm.ts"
import { type Dispatch, toAgent } from "./dispatcher/session.ts"
import { ElectionTiming } from "./election-timing.ts"
import { initialMembersOf } from "./initial-members.ts"
import type { ManagerInput, ManagerOutput, SoftState } from "./io.ts"
import { type CycleContext, Leader, type ReadContext } from "./leader.ts"
import { relayBatch, replyToReader } from "./log-broker/relay.ts"
import { LogSubscriptions } from "./log-broker/subscriptions.ts"
import { Membership } from "./membership.ts"
import type { ManagerOptions } from "./options.ts"
import { compactionOf } from "./options.ts"
import { RaftStore, type RaftStoreOutput } from "./raft-store.ts"
import { Reads, readerOf } from "./reads.ts"
import { RequestDeadlines } from "./request-deadlines.ts"
import { RequestForwarder } from "./request-forwarder.ts"
import {
  clientRequest,
  forwardedOutcome,
  forwardedRequest,
  outcomeUnknown,
  type PendingRequest,
  replyTo,
  tooBusy,
} from "./requests.ts"

/** Backoff after a cycle could not be proposed, because the next one may fail in the same way. */
const failedCycle_ms = 1_000

const unknownManagers: Managers = { leader: "", reachable: new Set() }

/** Agents that a former leader redirects in one step. */
const redirects_max = 200

/**
 * A manager: a Raft member together with the cluster's store. It routes each input to the responsible component, and
 * executes Raft's outputs. Requests go to its `Leader` while it leads, and are forwarded otherwise. Most reads are
 * answered locally in either case.
 */
export class Manager implements StateMachine<ManagerInput, ManagerOutput> {
  readonly nodeId: string
  readonly raftId: MemberId
  readonly #options: ManagerOptions
  readonly #random: Random
  readonly #membership: Membership
  readonly #raft: RaftStore<CycleContext, ReadContext>
  readonly #forwarder: RequestForwarder
  readonly #reads: Reads
  readonly #timing: ElectionTiming
  readonly #logs: LogSubscriptions
  /** The prefix of request IDs, which makes them unique across restarts. */
  readonly #processId: string
  readonly #deadlines = new RequestDeadlines()
  /**
   * Nodes whose links broke, until they send again. If this manager becomes leader, it gives them a shorter timeout.
   */
  readonly #unlinked = new Set<string>()
  #leader: Leader | undefined
  #softState: SoftState = { role: "follower", term: 0, leader: none }
  #now: Instant
  #wallOffset: Millis = 0
  #outputs: Array<ManagerOutput> = []
  /** Redirects for the agents of its last leadership, not sent yet. */
  #redirects: Array<ManagerOutput> = []
  #lastStepWork = 0

  constructor(options: ManagerOptions) {
    this.nodeId = options.nodeId
    this.raftId = options.raftId
    this.#options = options
    this.#random = options.random
    this.#membership = new Membership(options)
    this.#now = options.now
    this.#forwarder = new RequestForwarder(options.now)
    this.#processId = newId(options.random)
    this.#logs = new LogSubscriptions(this.#processId)
    this.#raft = new RaftStore({
      raftId: options.raftId,
      voters: initialMembersOf(options.founding),
      random: options.random.fork("raft"),
      now: options.now,
      stored: options.stored,
      limits: options.limits,
      timing: options.timing,
      decode: options.decode,
      encode: options.encode,
      prepares: options.prepares,
    })
    this.#timing = new ElectionTiming(options.timing)
    this.#reads = new Reads({
      meter: this.#raft.meter,
      context: (pending) => this.#readContext(pending),
      reply: (pending, answer) => this.#outputs.push(replyTo(pending, answer)),
      retry: (pending) => this.#submit(pending),
    })
    this.#emit(this.#membership.addInitialPeers(this.store, options))
    this.#readSettings()
    this.#readVoters()
  }

  /** The cluster's objects as far as this manager has applied the log. */
  get store(): ClusterStore {
    return this.#raft.store
  }

  step(now: Instant, input: ManagerInput | Wake): ReadonlyArray<ManagerOutput> {
    if (!this.#leader) this.#forwarder.wasBusy(this.#lateness(now))
    this.#now = now
    const workBefore = this.#raft.meter.units
    switch (input.type) {
      case "wake":
        this.#raft.step(now, input)
        this.#executeReady()
        this.#emit(this.#membership.wake(now, this.store))
        this.#emit(this.#forwarder.wake(now))
        this.#emit(this.#logs.wake(now))
        this.#reads.wake()
        this.#sendRedirects()
        if (this.#leader) this.#emit(this.#leader.wake(now))
        break
      case "saved":
      case "save-failed":
        this.#deadlines.saveEnded(input.type === "saved")
        this.#raft.step(now, input)
        break
      case "prepared":
        this.#raft.prepared(now, input.index)
        break
      case "link-down":
        this.#unlinked.add(input.nodeId)
        if (input.nodeId === this.leaderId) this.#timing.linkToLeaderDown()
        this.#leader?.dispatcher.linkDown(now, input.nodeId)
        break
      case "clock":
        this.#wallOffset = input.wallOffset
        this.#leader?.clockChanged(now, input)
        break
      case "hand-over":
        this.#raft.transferLeadership(now)
        break
      case "request": {
        const pending = clientRequest(now, this.#processId, input)
        this.#deadlines.add(input.number, pending.deadline)
        const tooNew = formatError(this.store, input.request)
        if (tooNew) this.#outputs.push(replyTo(pending, Result.fail(tooNew)))
        else if (!this.#deadlines.isStalled(now)) this.#submit(pending)
        break
      }
      case "logs":
      case "logs-taken":
      case "logs-stop":
        this.#emit(this.#logs.input(now, input))
        break
      case "managers":
        this.#membership.setRemotes(input.managers)
        break
      case "message":
        this.#receive(input.from, input.envelope)
    }
    this.#executeReady()
    this.#runCycles()
    this.#leader?.changeGroup(now)
    this.#executeReady()
    this.#updateTiming()
    this.#lastStepWork = this.#raft.meter.units - workBefore
    const outputs = this.#deadlines.settle(now, this.#softState.leader !== none, this.#outputs)
    this.#outputs = []
    return outputs
  }

  nextWake(): Instant | undefined {
    if (this.#reads.isBehind || this.#redirects.length > 0) return this.#now
    const parts = [this.#raft, this.#forwarder, this.#membership, this.#logs, this.#deadlines]
    return parts.reduce((next, part) => earliest(next, part.nextWake()), this.#leader?.nextWake(this.#now))
  }

  /** The delay of this step after its deadline. */
  #lateness(now: Instant): Millis {
    return Math.max(0, now - Math.max(this.#now, this.nextWake() ?? now))
  }

  /** The work of the last step, as WorkMeter counts it. */
  get lastStepWork(): number {
    return this.#lastStepWork
  }

  /** The shortest election timeout at present. */
  get electionTimeout_ms(): Millis {
    return this.#timing.timeout_ms
  }

  /** The state of its Raft member. */
  status(): RaftStatus {
    return this.#raft.status()
  }

  /** The last entries of its log, at most `count`. */
  tail(count: number): ReadonlyArray<Entry> {
    return this.#raft.tail(count)
  }

  /** Counters of its Raft member since the process started. */
  metrics(): Readonly<Metrics> {
    return this.#raft.metrics()
  }

  /** How many requests wait for the leader's next control cycle. */
  get queued(): number {
    return this.#leader?.queued ?? 0
  }

  /** Role, term and leader of its Raft member. */
  get softState(): SoftState {
    return this.#softState
  }

  /** The leader's node ID, where it is known. */
  get leaderId(): string | undefined {
    return this.#membership.nodeIdOf(this.#softState.leader)
  }

  /** Whether it is a voter of the consensus group. */
  get isMember(): boolean {
    return this.#membership.isVoter
  }

  /** Whether this peer is a manager now, whatever its certificate says. */
  isManager(peer: Peer): boolean {
    return this.#membership.isManager(this.store, peer)
  }

  #receive(from: Peer, envelope: Envelope): void {
    this.#unlinked.delete(from.id)
    if (envelope.kind === "agent") {
      // The leader's store has every node, so an unknown sender is ignored.
      if (this.#leader && !this.#membership.isNode(this.store, from)) return
      if (envelope.message.type === "log-batch")
        this.#emit(relayBatch(this.#membership.managers(this.store), from, envelope.message))
      else if (this.#leader) this.#dispatch(this.#leader.dispatcher.receive(this.#now, from, envelope.message))
      else if (envelope.message.type !== "statuses")
        this.#dispatch([this.#membership.redirect(this.store, from, this.leaderId)])
      return
    }
    // Everything else is for managers only.
    if (!this.isManager(from)) {
      this.#rejectFormerManager(from, envelope)
      return
    }
    switch (envelope.kind) {
      case "raft":
        this.#receiveRaft(from, envelope)
        break
      case "join":
        if (!this.#membership.speaksFor(from, envelope.member)) break
        this.#emit(this.#membership.addPeer(from.id, envelope.addr))
        this.#leader?.roles.addCandidate(this.#now, from.id, envelope.member, envelope.addr)
        break
      case "forward":
        this.#submit(forwardedRequest(this.#now, from.id, envelope))
        break
      case "forwarded":
        this.#emit(this.#forwarder.receive(this.#now, from.id, envelope.id, envelope.outcome))
        break
      case "logs":
        this.#receiveLogs(from, envelope.message)
    }
  }

  #receiveRaft(from: Peer, { member, message }: Extract<Envelope, { readonly kind: "raft" }>): void {
    if (!this.#membership.speaksFor(from, member)) return
    this.#timing.heard(member, message)
    this.#updateTiming()
    if (message.type === "removed") this.#outputs.push({ type: "removal-claimed" })
    else this.#raft.step(this.#now, { type: "message", from: member, message })
  }

  /** Notifies a former manager of its removal, if it still sends Raft messages. */
  #rejectFormerManager(from: Peer, envelope: Envelope): void {
    if (from.role !== "manager" || envelope.kind !== "raft" || envelope.message.type === "removed") return
    const message = { type: "removed", term: this.#softState.term } as const
    this.#outputs.push({ type: "send", to: from.id, envelope: { kind: "raft", member: this.raftId, message } })
  }

  /** From a reader's manager to the leader, or from the leader to a reader here. */
  #receiveLogs(from: Peer, message: LogMessage): void {
    const dispatcher = this.#leader?.dispatcher
    if (message.type === "members" || message.type === "batch") this.#emit(this.#logs.receive(this.#now, message))
    else if (dispatcher) this.#emit(replyToReader({ store: this.store, dispatcher }, from.id, message))
  }

  /** Starts a read locally, queues a request if this manager leads, or forwards it to the leader. */
  #submit(pending: PendingRequest): void {
    if (this.#startRead(pending) || this.#leader?.submit(pending)) return
    if (pending.origin.type === "manager")
      this.#outputs.push(forwardedOutcome(pending, pending.origin.nodeId, { type: "undone" }))
    else if (this.#leader) this.#outputs.push(replyTo(pending, Result.fail(tooBusy)))
    else this.#emit(this.#forwarder.forward(this.#now, pending.origin.number, pending))
  }

  /** Returns false if the request is not a read, or this manager cannot answer it. */
  #startRead(pending: PendingRequest): boolean {
    if (this.#reads.has(pending)) return true
    if (!this.#canRead(pending) || Result.isFailure(this.#raft.readIndex(this.#now, { read: pending }))) return false
    this.#reads.started(pending)
    return true
  }

  #canRead({ request, origin }: PendingRequest): boolean {
    const reader = readerOf(request)
    if (reader === undefined || this.store.count("clusters") === 0) return false
    if (this.#leader) return reader === "any manager" || this.#leader.hasBegun
    // A follower applies only what is on its own disk.
    return reader === "any manager" && origin.type === "client" && this.isMember && !this.status().diskRefuses
  }

  #readContext({ request }: PendingRequest): ControlContext | undefined {
    const isLeaders = readerOf(request) === "leader"
    if (isLeaders && !this.#leader) return undefined
    const tx = this.store.begin(this.#now + this.#wallOffset)
    const managers = isLeaders ? this.#membership.reachable(groupOf(this.status())) : unknownManagers
    return { tx, now: tx.wallTime, random: this.#random, managers }
  }

  #executeReady(): void {
    // An output may start a read, which has outputs of its own.
    for (let ready = this.#raft.ready(); ready.length > 0; ready = this.#raft.ready())
      for (const output of ready) this.#execute(output)
  }

  #execute(output: RaftStoreOutput<CycleContext, ReadContext>): void {
    switch (output.type) {
      case "save":
      case "prepare":
        this.#outputs.push(output)
        break
      case "send": {
        const to = this.#membership.nodeIdOf(output.to)
        const envelope: Envelope = { kind: "raft", member: this.raftId, message: output.message }
        if (to) this.#outputs.push({ type: "send", to, envelope })
        break
      }
      case "applied":
        this.#applied(output)
        break
      case "reconfigured":
        this.#readVoters()
        this.#leader?.roles.groupChanged()
        break
      case "restored":
        this.#emit(this.#membership.readNodes(this.store))
        this.#readSettings()
        this.#readVoters()
        this.#outputs.push({ type: "applied", index: output.index, changes: [] })
        this.#emit(this.#forwarder.restored(this.#now, this.store))
        break
      case "confirmed":
        if ("read" in output.context) this.#reads.confirmed(output.context.read)
        else for (const { pending, answer } of output.context.results) this.#outputs.push(replyTo(pending, answer))
        break
      case "lost":
      case "unconfirmed":
        if ("read" in output.context) this.#reads.lost(output.context.read)
        // The requests had no effect: the next leader gets them.
        else for (const { pending } of output.context.results) this.#submit(pending)
        break
      case "unknown":
        for (const { pending } of output.context.results)
          this.#outputs.push(replyTo(pending, Result.fail(outcomeUnknown)))
        break
      case "role":
        this.#outputs.push(output)
        this.#softState = output
        this.#roleChanged()
    }
  }

  #applied({
    index,
    term,
    changes,
    own,
  }: Extract<RaftStoreOutput<CycleContext, ReadContext>, { readonly type: "applied" }>): void {
    this.#outputs.push({ type: "applied", index, changes })
    if (changes.some((change) => change.table === "nodes")) this.#emit(this.#membership.readNodes(this.store))
    if (changes.some((change) => change.table === "clusters")) this.#readSettings()
    this.#emit(this.#forwarder.applied(this.#now, changes))
    this.#emit(this.#logs.applied(this.#now, changes))
    for (const { pending, answer } of own?.results ?? []) this.#outputs.push(replyTo(pending, answer))
    if (own && own.leader === this.#leader) this.#emit(this.#leader.applied(this.#now, own, changes))
    // With an entry of its own term applied, a leader's store lacks nothing that was committed before.
    if (this.#softState.role === "leader" && !this.#leader && term === this.#softState.term)
      this.#startLeader(this.#now)
  }

  #startLeader(notBefore: Instant): void {
    const random = this.#random.fork(`leadership of term ${this.#softState.term}`)
    const { nodeId, founding, storeBytes_max } = this.#options
    this.#leader = new Leader({
      nodeId,
      raft: this.#raft,
      membership: this.#membership,
      unlinked: this.#unlinked,
      random,
      now: this.#now,
      wallOffset: this.#wallOffset,
      notBefore,
      founding,
      storeBytes_max,
    })
    for (const pending of this.#forwarder.takeAll()) this.#submit(pending)
  }

  #stopLeader(): void {
    const leader = this.#leader
    if (leader === undefined) return
    this.#leader = undefined
    this.#redirects = [...leader.end(this.leaderId)]
    this.#sendRedirects()
    for (const pending of leader.takeQueue()) this.#submit(pending)
  }

  #sendRedirects(): void {
    if (this.#redirects.length > 0) this.#emit(this.#redirects.splice(0, redirects_max))
  }

  #runCycles(): void {
    for (let leader = this.#leader; leader; leader = this.#leader) {
      const outputs = leader.runCycle(this.#now)
      if (outputs === undefined) return
      this.#emit(outputs)
      this.#executeReady()
      if (!leader.hasFailed) continue
      this.#stopLeader()
      this.#startLeader(this.#now + failedCycle_ms)
    }
  }

  /** Applies the swarm's election timeouts, and its log compaction settings unless this process has its own. */
  #readSettings(): void {
    const { snapshotInterval_entries, tail_entries } = this.#options.limits ?? {}
    const compaction = (snapshotInterval_entries ?? tail_entries) === undefined ? compactionOf(this.store) : undefined
    if (compaction) this.#raft.compactAfter(compaction.interval_entries, compaction.tail_entries)
    const cluster = clusterOf(this.store)
    if (cluster) this.#timing.configure(cluster.Spec.Raft)
  }

  #updateTiming(): void {
    const timing = this.#timing.takeChange(this.#now)
    if (timing) this.#raft.setTiming(timing)
  }

  #readVoters(): void {
    this.#emit(this.#membership.setVoters(this.status().configuration.voters))
  }

  #roleChanged(): void {
    const { role } = this.#softState
    this.#timing.roleChanged(this.#now, this.#softState)
    this.#logs.setLeader(this.#now, this.leaderId)
    this.#emit(this.#logs.wake(this.#now))
    if (role === "leader") return
    if (role === "stopped") {
      this.#membership.stopJoining()
      this.#outputs.push({ type: "removed" })
    }
    this.#stopLeader()
    // Reads that waited for a leader are answered here: a new leader has enough to do.
    const reads = this.leaderId === undefined ? [] : this.#forwarder.take((pending) => this.#canRead(pending))
    this.#emit(this.#forwarder.setLeader(this.#now, this.leaderId))
    for (const pending of reads) this.#submit(pending)
  }

  #dispatch(messages: ReadonlyArray<Dispatch>): void {
    this.#emit(messages.map(toAgent))
  }

  #emit(outputs: ReadonlyArray<ManagerOutput>): void {
    for (const output of outputs) this.#outputs.push(output)
  }
}
