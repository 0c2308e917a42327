import * as Result from "effect/Result"
import { newId } from "../../core/id.ts"
import { earliest, type Instant, type Millis } from "../../core/instant.ts"
import type { DiskReport } from "../../core/model/node.ts"
import type { StateMachine, Wake } from "../../core/state-machine.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import { type Entry, type MemberId, type Message, type Metrics, none, type RaftStatus } from "../../raft/index.ts"
import type { Peer } from "../protocol/peer.ts"
import { clusterOf } from "./controlapi/swarm.ts"
import { ElectionTiming } from "./election-timing.ts"
import { Inbox } from "./inbox.ts"
import type { ManagerInput, ManagerOutput, SoftState } from "./io.ts"
import type { CycleContext, ReadContext } from "./leader.ts"
import { Leadership } from "./leadership.ts"
import { LogSubscriptions } from "./log-broker/subscriptions.ts"
import { ManagerState } from "./manager-state.ts"
import { compactionOf, type ManagerOptions } from "./options.ts"
import type { RaftStoreOutput } from "./raft-store.ts"
import { RequestRouter } from "./request-router.ts"
import { outcomeUnknown, replyTo } from "./requests.ts"

type Ready = RaftStoreOutput<CycleContext, ReadContext>

/**
 * A manager: a Raft member with the cluster's store. It routes each input to a component, and executes Raft's outputs.
 */
export class Manager implements StateMachine<ManagerInput, ManagerOutput> {
  readonly nodeId: string
  readonly raftId: MemberId
  readonly #state: ManagerState
  readonly #requests: RequestRouter
  readonly #leadership: Leadership
  readonly #inbox: Inbox
  readonly #timing: ElectionTiming
  readonly #logs: LogSubscriptions
  #lastStepWork = 0

  constructor(options: ManagerOptions) {
    this.nodeId = options.nodeId
    this.raftId = options.raftId
    const processId = newId(options.random)
    const state = new ManagerState(options)
    this.#state = state
    this.#requests = new RequestRouter(state, processId)
    this.#leadership = new Leadership(state, this.#requests)
    this.#logs = new LogSubscriptions(processId)
    this.#timing = new ElectionTiming(options.timing, options.electionTimeout_ms)
    const receiveRaft = (member: MemberId, message: Message) => this.#receiveRaft(member, message)
    this.#inbox = new Inbox({ state, requests: this.#requests, logs: this.#logs, receiveRaft })
    state.emit(state.membership.addInitialPeers(this.store, options))
    this.#readSettings()
    this.#readVoters()
  }

  /** The cluster's objects as far as this manager has applied the log. */
  get store(): ClusterStore {
    return this.#state.store
  }

  step(now: Instant, input: ManagerInput | Wake): ReadonlyArray<ManagerOutput> {
    const state = this.#state
    // The time for which the process was blocked matters only while there is no leader, or none that is ready.
    if (state.softState.leader === none || (state.softState.role === "leader" && !state.leader)) {
      const late_ms = this.#lateness(now)
      this.#requests.forwarder.wasBusy(late_ms)
      this.#timing.wasBusy(late_ms)
    }
    state.now = now
    const workBefore = state.raft.meter.units
    this.#route(now, input)
    this.#executeReady()
    // The sender counts as heard only after its message is handled. A leader that hands over starts the election with
    // this very message, which marks it as silent.
    if (input.type === "message") this.#leadership.setSilent(input.from.id, false)
    this.#leadership.runCycles(this.#executeReady)
    state.leader?.changeGroup(now)
    this.#executeReady()
    this.#updateTiming()
    this.#lastStepWork = state.raft.meter.units - workBefore
    const { deadlines, disks } = this.#requests
    return disks.explain(deadlines.settle(now, state.softState.leader !== none, state.takeOutputs()))
  }

  nextWake(): Instant | undefined {
    const { raft, membership } = this.#state
    const own = earliest(this.#requests.nextWake(), earliest(this.#leadership.nextWake(), this.#logs.nextWake()))
    return earliest(own, earliest(raft.nextWake(), membership.nextWake()))
  }

  /** The work of the last step, as WorkMeter counts it. */
  get lastStepWork(): number {
    return this.#lastStepWork
  }

  /** The shortest election timeout at present. */
  get electionTimeout_ms(): Millis {
    return this.#timing.timeout_ms
  }

  /** The managers whose disks have a problem, by node ID. They are known even without a quorum. */
  disks(now: Instant): ReadonlyMap<string, DiskReport> {
    return this.#requests.disks.at(now)
  }

  /** How much longer than usual a write may take, because disks are slow. */
  get extraWait_ms(): Millis {
    return this.#requests.disks.extra_ms
  }

  /** The state of this manager's Raft member. */
  status(): RaftStatus {
    return this.#state.raft.status()
  }

  /** The last entries of its log, at most `count`. */
  tail(count: number): ReadonlyArray<Entry> {
    return this.#state.raft.tail(count)
  }

  /** Counters of its Raft member since the process started. */
  metrics(): Readonly<Metrics> {
    return this.#state.raft.metrics()
  }

  /** How many requests wait for the leader's next control cycle. */
  get queued(): number {
    return this.#state.leader?.queued ?? 0
  }

  /** Role, term and leader of its Raft member. */
  get softState(): SoftState {
    return this.#state.softState
  }

  /** The leader's node ID, where it is known. */
  get leaderId(): string | undefined {
    return this.#state.leaderId
  }

  /** Whether this manager is a voter of the consensus group. */
  get isMember(): boolean {
    return this.#state.membership.isVoter
  }

  /** Whether this peer is a manager now, whatever its certificate says. */
  isManager(peer: Peer): boolean {
    return this.#state.membership.isManager(this.store, peer)
  }

  /** Whether this manager leads and finds the node overdue, so that it prefers other nodes for tasks. For observers. */
  isOverdue(nodeId: string): boolean {
    return this.#state.leader?.dispatcher.isOverdue(this.#state.now, nodeId) ?? false
  }

  isRemoved(nodeId: string, certified?: Peer): boolean {
    return this.#state.membership.isRemoved(this.store, nodeId, certified)
  }

  /** The delay of this step after its deadline. */
  #lateness(now: Instant): Millis {
    return Math.max(0, now - Math.max(this.#state.now, this.nextWake() ?? now))
  }

  #route(now: Instant, input: ManagerInput | Wake): void {
    const state = this.#state
    switch (input.type) {
      case "wake":
        state.raft.step(now, input)
        this.#executeReady()
        state.emit(state.membership.wake(now, this.store))
        state.emit(this.#requests.forwarder.wake(now))
        state.emit(this.#logs.wake(now))
        this.#requests.reads.wake()
        this.#requests.disks.wake()
        this.#leadership.wake()
        break
      case "saved":
      case "save-failed":
        this.#requests.deadlines.saveEnded(input.type === "saved")
        state.raft.step(now, input)
        break
      case "disk":
        this.#requests.setOwnDisk(input.disk)
        break
      case "prepared":
        state.raft.prepared(now, input.index)
        break
      case "link-down":
        if (input.nodeId === this.leaderId) this.#timing.linkToLeaderDown()
        this.#leadership.setSilent(input.nodeId, true)
        // Links time out sooner than heartbeats. A node that is only slow keeps its full grace period.
        if (input.timedOut) break
        if (this.store.get("nodes", input.nodeId)) this.#leadership.unlinked.add(input.nodeId)
        state.leader?.dispatcher.linkDown(now, input.nodeId)
        break
      case "release-refused":
        state.leader?.dispatcher.refusedNodes.refused(input.nodeId, input.release)
        break
      case "links-behind":
        state.leader?.dispatcher.resumed(now, input.waited_ms)
        break
      case "clock":
        state.wallOffset = input.wallOffset
        state.leader?.clockChanged(now, input)
        this.#setHeartbeatSlack(now, input.heartbeatSlack_ms ?? 0)
        break
      case "hand-over":
        state.raft.transferLeadership(now)
        break
      case "request":
        this.#requests.accept(input)
        break
      case "logs":
      case "logs-taken":
      case "logs-stop":
        state.emit(this.#logs.input(now, input))
        break
      case "managers":
        state.membership.setRemotes(input.managers)
        break
      case "message":
        this.#leadership.unlinked.delete(input.from.id)
        this.#inbox.receive(input.from, input.envelope)
    }
  }

  #receiveRaft(member: MemberId, message: Message): void {
    const state = this.#state
    this.#timing.heard(member, message)
    this.#updateTiming()
    if (message.type === "removed") state.output({ type: "removal-claimed", by: state.membership.nodeIdOf(member) })
    else state.raft.step(state.now, { type: "message", from: member, message })
  }

  readonly #executeReady = (): void => {
    const { raft } = this.#state
    // An output may start a read, which has outputs of its own.
    for (let ready = raft.ready(); ready.length > 0; ready = raft.ready())
      for (const output of ready) this.#execute(output)
  }

  #execute(output: Ready): void {
    const state = this.#state
    const requests = this.#requests
    switch (output.type) {
      case "save":
      case "prepare":
        state.output(output)
        break
      case "send": {
        const to = state.membership.nodeIdOf(output.to)
        if (to)
          state.output({ type: "send", to, envelope: { kind: "raft", member: this.raftId, message: output.message } })
        break
      }
      case "applied":
        this.#applied(output)
        break
      case "committed-elsewhere":
        // Clients get their replies before the entry is applied here, because this manager's disk may hang for longer
        // than they wait. `RequestDeadlines` drops the second reply.
        requests.reply(output.context.results.filter(({ pending }) => pending.origin.type === "client"))
        break
      case "reconfigured":
        this.#readVoters()
        state.leader?.roles.groupChanged()
        break
      case "restored":
        state.emit(state.membership.readNodes(this.store))
        this.#readSettings()
        this.#readVoters()
        state.output({ type: "applied", index: output.index, changes: [] })
        state.emit(requests.forwarder.restored(state.now, this.store))
        break
      case "confirmed":
        if ("read" in output.context) requests.reads.confirmed(output.context.read)
        else requests.reply(output.context.results)
        break
      case "lost":
      case "unconfirmed":
        if ("read" in output.context) requests.reads.lost(output.context.read)
        // The requests had no effect: the next leader gets them.
        else for (const { pending } of output.context.results) requests.submit(pending)
        break
      case "unknown":
        for (const { pending } of output.context.results) state.output(replyTo(pending, Result.fail(outcomeUnknown)))
        break
      case "role":
        state.output(output)
        if (state.softState.role === "follower" && state.softState.leader !== none)
          this.#leadership.leaderLost(state.leaderId)
        state.softState = output
        this.#roleChanged()
    }
  }

  #applied({ index, term, changes, own }: Extract<Ready, { readonly type: "applied" }>): void {
    const state = this.#state
    const { now, softState } = state
    state.output({ type: "applied", index, changes })
    if (changes.some((change) => change.table === "nodes")) state.emit(state.membership.readNodes(this.store))
    for (const { table, id, after } of changes) if (table === "nodes" && !after) this.#leadership.unlinked.delete(id)
    if (changes.some((change) => change.table === "clusters")) this.#readSettings()
    state.emit(this.#requests.forwarder.applied(now, changes))
    state.emit(this.#logs.applied(now, changes))
    if (own) this.#requests.reply(own.results)
    if (own && own.leader === state.leader) state.emit(own.leader.applied(now, own, changes))
    // With an entry of its own term applied, a leader's store lacks nothing that was committed before.
    if (softState.role === "leader" && !state.leader && term === softState.term) this.#leadership.start(now)
  }

  #roleChanged(): void {
    const state = this.#state
    const { now, softState } = state
    this.#timing.roleChanged(now, softState)
    this.#logs.setLeader(now, this.leaderId)
    state.emit(this.#logs.wake(now))
    if (softState.role === "leader") return
    if (softState.role === "stopped") {
      state.membership.stopJoining()
      state.output({ type: "removed" })
    }
    this.#leadership.stop()
    this.#requests.followLeader()
  }

  /** Applies the swarm's election timeouts, and its log compaction settings unless this process has its own. */
  #readSettings(): void {
    const { raft, options } = this.#state
    const { snapshotInterval_entries, tail_entries } = options.limits ?? {}
    const compaction = (snapshotInterval_entries ?? tail_entries) === undefined ? compactionOf(this.store) : undefined
    if (compaction) raft.compactAfter(compaction.interval_entries, compaction.tail_entries)
    const cluster = clusterOf(this.store)
    if (cluster) this.#timing.configure(cluster.Spec.Raft)
  }

  #setHeartbeatSlack(now: Instant, slack_ms: Millis): void {
    const state = this.#state
    if (slack_ms === state.heartbeatSlack_ms) return
    state.heartbeatSlack_ms = slack_ms
    state.leader?.dispatcher.setHeartbeatSlack(now, slack_ms)
    // Raft counts a new timeout from its last step, which may be long ago.
    state.raft.step(now, { type: "wake" })
    this.#timing.setSlack(now, slack_ms, state.softState.role === "leader")
  }

  #updateTiming(): void {
    const timing = this.#timing.takeChange(this.#state.now)
    if (timing) this.#state.raft.setTiming(timing)
  }

  #readVoters(): void {
    this.#state.emit(this.#state.membership.setVoters(this.status().configuration.voters))
  }
}
