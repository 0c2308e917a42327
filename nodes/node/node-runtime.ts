import * as Result from "effect/Result"
import type { Instant, Millis } from "../../core/instant.ts"
import type { Cluster } from "../../core/model/cluster.ts"
import { type DiskReport, isSameDisk, type NodeProblem, nodeProblems_max } from "../../core/model/node.ts"
import { type MemberId, type PersistentState, recoverAlone, type Save } from "../../raft/index.ts"
import type { Agent } from "../agent/agent.ts"
import type { EngineEvent } from "../engine/engine.ts"
import { clusterOf } from "../manager/controlapi/swarm.ts"
import type { Manager } from "../manager/manager.ts"
import type { AttachmentRequest } from "../protocol/dispatcher.ts"
import { type Envelope, isForAgent } from "../protocol/envelope.ts"
import type { Peer } from "../protocol/peer.ts"
import { type AgentDriver, type AgentEvent, describeNode, EngineCommands, startAgent } from "./agent-driver.ts"
import { CertificateRenewer } from "./certificate-renewer.ts"
import { type CertificateProblem, certificateProblem, wallTime } from "./certificate-validity.ts"
import { CloneRefusals } from "./clone-refusals.ts"
import type { ControlClient } from "./control-client.ts"
import { GracefulLeave } from "./graceful-leave.ts"
import { GracefulStop } from "./graceful-stop.ts"
import type { Identity, OwnAddresses } from "./identity.ts"
import { type ManagerDriver, type ManagerEvent, startManager } from "./manager-driver.ts"
import { NodeStorage } from "./node-storage.ts"
import type { Platform } from "./platform.ts"
import { NodeShipping } from "./shipping.ts"
import { signingAuthority } from "./signing-authority.ts"

export interface NodeRuntimeCallbacks {
  /** Called when the node has a session and, as a manager, a vote. */
  readonly ready: () => void
  /** Called when nothing of the swarm runs or is stored here any more. */
  readonly left: () => void
  /** Called when the manager's storage was lost. The other managers have to admit it again. */
  readonly storageLost: () => void
}

/**
 * The agent and the manager of a node, for as long as it belongs to a swarm. Starts and stops them as the node's
 * identity says, and stores a new identity before it starts them with it.
 */
export class NodeRuntime {
  readonly shipping: NodeShipping
  readonly storage: NodeStorage
  readonly #platform: Platform
  readonly #client: ControlClient
  readonly #callbacks: NodeRuntimeCallbacks
  readonly #renewer: CertificateRenewer
  readonly #gracefulLeave: GracefulLeave
  readonly #gracefulStop: GracefulStop
  readonly #commands: EngineCommands
  #manager: ManagerDriver | undefined
  #agent: AgentDriver | undefined
  #disk: DiskReport | undefined
  #progressAt: Instant = Number.NEGATIVE_INFINITY
  #hasSession = false
  #halted = false
  refusals = new CloneRefusals()

  constructor(platform: Platform, client: ControlClient, callbacks: NodeRuntimeCallbacks) {
    this.#platform = platform
    this.#client = client
    this.#callbacks = callbacks
    this.storage = new NodeStorage(platform, () => this.noteProgress())
    this.shipping = new NodeShipping(platform, this)
    this.#commands = new EngineCommands(this.shipping)
    this.#renewer = new CertificateRenewer(platform, {
      identity: () => this.identity,
      authority: () => signingAuthority(this.cluster),
      problem: () => this.certificateProblem,
      renewed: (identity) => this.#renewed(identity),
      // The manager's storage is kept until a new certificate gives the node's role.
      rejected: () => this.#stopManager(),
    })
    this.#gracefulStop = new GracefulStop(platform, {
      agent: () => this.#agent,
      leader: () => (this.isLeader ? this.#manager : undefined),
      after: (span, then) => this.#after(span, then),
    })
    this.#gracefulLeave = new GracefulLeave({
      ask: (answered) => {
        const nodeId = this.identity?.nodeId ?? ""
        client.request({ op: "node.leave", nodeId }, (answer) => answered(Result.isSuccess(answer)))
      },
      isManager: () => this.#manager !== undefined,
      extra_ms: () => this.manager?.extraWait_ms ?? 0,
      after: (span, then) => this.#after(span, then),
    })
  }

  get identity(): Identity | undefined {
    return this.storage.identity
  }

  get manager(): Manager | undefined {
    return this.#manager?.machine
  }

  get agent(): Agent | undefined {
    return this.#agent?.machine
  }

  get isLeader(): boolean {
    return this.manager?.softState.role === "leader"
  }

  /** The cluster object in this manager's store. */
  get cluster(): Cluster | undefined {
    const store = this.manager?.store
    return store && clusterOf(store)
  }

  /** Why other nodes may refuse this node's certificate. Undefined while it is valid. */
  get certificateProblem(): CertificateProblem | undefined {
    return this.identity && certificateProblem(this.identity, wallTime(this.#platform), this.#manager !== undefined)
  }

  /** When the node last took a step towards being ready. */
  get progressAt(): Instant {
    return this.#progressAt
  }

  noteProgress(): void {
    this.#progressAt = this.#platform.now()
  }

  /** Starts with a new identity, once it is stored. */
  join(identity: Identity, unlockKey: string | undefined): void {
    this.noteProgress()
    this.storage.unlockKey = unlockKey
    this.storage.saveFirst(identity, () => this.start(identity, unlockKey))
  }

  /**
   * Starts as a manager with the state of a backup. The identity is stored last, so a crash leaves either a restored
   * manager or a host without a swarm.
   */
  restore(identity: Identity, unlockKey: string | undefined, state: Save, failed: () => void): void {
    const { member } = this.#platform
    this.storage.unlockKey = unlockKey
    // The identity is set before the save, because the member's storage is encrypted with one of its keys.
    this.storage.identity = identity
    member.wipe()
    const saved = (durable: boolean): void => {
      if (this.#halted || this.identity !== identity) return
      if (durable) this.storage.save(identity, () => this.start(identity, unlockKey))
      else {
        this.reset()
        failed()
      }
    }
    this.storage.loadMember(() => member.save(state, saved))
  }

  /** Starts with a stored identity. */
  start(identity: Identity, unlockKey: string | undefined): void {
    this.storage.identity = identity
    this.storage.unlockKey = unlockKey
    this.#hasSession = false
    if (identity.role === "manager" && identity.raftId !== undefined)
      this.storage.loadMember((stored) => this.#run(identity, stored))
    else this.#run(identity, undefined)
  }

  #run(identity: Identity, stored: PersistentState | undefined): void {
    this.#platform.links.open(identity)
    this.#addPeers(identity)
    if (identity.role === "manager") this.#startManager(identity, stored)
    else this.shipping.runsAsWorker(identity)
    this.#agent = startAgent(this.#platform, identity, this.#commands, (event) => this.#agentEvent(event))
    if (this.#disk) this.#agent.input({ type: "disk", disk: this.#disk })
    this.#agent.wake()
    this.shipping.agentStarted()
    this.#renewer.start()
  }

  /** Stops at once, without notifying other nodes. */
  halt(): void {
    this.#halted = true
    this.#stopMachines()
    this.#renewer.stop()
  }

  /** See `GracefulStop.announceStop`. */
  announceStop(timeout: Millis, done: () => void): void {
    this.#gracefulStop.announceStop(timeout, done)
  }

  /** See `GracefulStop.withdraw`. */
  withdraw(timeout: Millis, done: (isConfirmed: boolean) => void): void {
    this.#gracefulStop.withdraw(timeout, done)
  }

  /** See `GracefulStop.handOver`. */
  handOver(timeout: Millis, done: () => void): void {
    this.#gracefulStop.handOver(timeout, done)
  }

  /** Stores the host's addresses. If they have changed, the node reconnects and reports them to the leader. */
  setAddresses(addresses: OwnAddresses): void {
    const before = this.identity
    // Without an agent, a join or a restore is still storing the identity.
    if (before === undefined || this.#agent === undefined) return
    const identity = { ...before, ...addresses }
    this.storage.save(identity)
    if (identity.addr === before.addr) return
    this.#platform.links.open(identity)
    this.#agent.input({ type: "address", addr: identity.addr, managerAddr: identity.advertiseAddr })
    this.describe()
  }

  receive(from: Peer, envelope: Envelope): void {
    if (isForAgent(envelope) && envelope.message.type === "heartbeat-ack") this.#gracefulStop.heartbeatAcknowledged()
    if (isForAgent(envelope)) this.#agent?.input({ type: "message", from, message: envelope.message })
    else if (envelope.kind === "fetch" || envelope.kind === "fetched") this.shipping.receive(from, envelope)
    else if (envelope.kind === "redirect")
      this.#agent?.input({ type: "redirect", from: from.id, redirect: envelope.redirect })
    else if (this.#manager) {
      this.#platform.observeMessage?.(from.id, envelope)
      this.#manager.input({ type: "message", from, envelope })
    } else if (envelope.kind === "agent" && envelope.message.type === "register") this.#redirect(from)
  }

  /**
   * Redirects an agent that does not know that this node was demoted. All managers may have been replaced while that
   * agent was cut off, so this may be the only node it can ask.
   */
  #redirect(from: Peer): void {
    const { agent } = this
    const { nodeId, managers = [] } = this.identity ?? {}
    if (agent?.manager === undefined || from.id === nodeId) return
    this.#platform.links.send(from.id, { kind: "redirect", redirect: { leader: agent.manager, managers } })
  }

  linkUp(nodeId: string): void {
    this.#agent?.input({ type: "link-up", manager: nodeId })
  }

  linkDown(nodeId: string, timedOut = false): void {
    this.#agent?.input({ type: "link-down", manager: nodeId })
    this.#manager?.input({ type: "link-down", nodeId, timedOut })
  }

  /** Reports that this host has refused a second host with the ID of a node that still responds. */
  cloneRefused(nodeId: string, address: string): void {
    this.#agent?.input({ type: "clone-refused", clone: { nodeId, address } })
  }

  /** Reports that this host has refused a link to a node whose release is too old. */
  releaseRefused(nodeId: string, release: string): void {
    this.#manager?.input({ type: "release-refused", nodeId, release })
  }

  /** Reports that a link has dropped a message that its peer would refuse. */
  unsendable(reason: string): void {
    this.#agent?.input({ type: "unsent", reason })
  }

  refusedAsClone(): void {
    if (this.#hasSession || this.#agent === undefined) return
    this.refusals.note(this.#platform.now())
    if (!this.refusals.hasGivenUp) return
    this.#stopMachines()
    this.#renewer.stop()
    this.#platform.links.shutDown?.()
  }

  /** Tells the manager how long messages from other nodes have been waiting to be handled. */
  linksBehind(waited_ms: Millis): void {
    this.#manager?.input({ type: "links-behind", waited_ms })
  }

  /** Call this when the wall clock was set, which changes when the certificate is due for renewal. */
  clockStepped(): void {
    this.#renewer.clockStepped()
  }

  /** Makes the manager and the agent read the clock's state now, instead of at their next input. */
  wake(): void {
    this.#manager?.wake()
    this.#agent?.wake()
  }

  /** Reports the host's present description to the managers. */
  describe(): void {
    if (this.identity === undefined) return
    const description = describeNode(this.#platform, this.identity)
    this.#agent?.input({ type: "describe", description, managers: this.identity.managers })
  }

  attach(attachments: ReadonlyArray<AttachmentRequest>): void {
    this.#agent?.input({ type: "attachments", attachments })
  }

  /** Replaces the list of nodes that do not respond to this node's probes. */
  setUnreachable(nodes: ReadonlyArray<string>): void {
    this.#agent?.input({ type: "unreachable", nodes })
  }

  /** Replaces the list of nodes that are down, and whose hosts respond all the same. */
  setAnswering(nodes: ReadonlyArray<string>): void {
    this.#agent?.input({ type: "answering", nodes: nodes.toSorted().slice(0, nodeProblems_max) })
  }

  setProblems(problems: ReadonlyArray<NodeProblem>): void {
    this.#agent?.input({ type: "problems", problems })
  }

  /** What is wrong with the host's disk. Undefined while it is healthy. */
  get disk(): DiskReport | undefined {
    return this.#disk
  }

  setDisk(disk: DiskReport | undefined): void {
    if (isSameDisk(disk, this.#disk)) return
    this.#disk = disk
    this.#agent?.input({ type: "disk", disk })
    this.#manager?.input({ type: "disk", disk })
  }

  engineEvent(event: EngineEvent): void {
    const own = this.#commands.received(event)
    if (own) this.#agent?.input({ type: "engine", event: own })
  }

  /** Carries out `swarm init --force-new-cluster`: this manager continues with its own state as the only manager. */
  forceNewCluster(addresses: Pick<Identity, "addr" | "advertiseAddr" | "listenAddr">): void {
    const before = this.identity
    if (before?.raftId === undefined) return
    const { raftId, nodeId } = before
    const founders = (before.founding?.nodes ?? []).flatMap((founder) => founder.raftId ?? [])
    this.#stopMachines()
    // A renewal that ended now would start the manager on its old state, and the save below would be lost.
    this.#renewer.stop()
    this.#hasSession = false
    const { member } = this.#platform
    this.storage.loadMember((stored) => {
      const { save, kept } = recoverAlone(raftId, stored, founders)
      const managers = [{ nodeId, addr: addresses.advertiseAddr }]
      const identity = { ...before, ...addresses, managers, recoveredAt: kept + 1 }
      member.save(save, (isDurable) => {
        if (isDurable) this.storage.save(identity, () => this.start(identity, this.storage.unlockKey))
        else this.start(before, this.storage.unlockKey)
      })
    })
  }

  /** Leaves the swarm. A manager leaves the consensus group first, if the others can do without it. */
  leave(): void {
    const { manager } = this
    const leave = () => {
      if (this.#agent) this.#agent.input({ type: "leave" })
      else this.#left()
    }
    // A manager without a vote also asks for its removal, because it may get its vote at this very moment.
    const isAlone = manager?.isMember === true && manager.status().configuration.voters.length === 1
    if (manager === undefined || isAlone) leave()
    else {
      this.#gracefulLeave.begin((isOut) => {
        // While the agent stops its tasks, the other managers must neither count on this one nor elect it.
        if (!isOut) this.#stopManager()
        leave()
      })
    }
  }

  /** Stops everything and wipes what is stored. */
  reset(): void {
    this.#stopMachines()
    this.#renewer.stop()
    this.#platform.links.close()
    this.storage.wipe()
    this.refusals = new CloneRefusals()
    this.#hasSession = false
  }

  #startManager(identity: Identity, stored: PersistentState | undefined): void {
    const { raftId } = identity
    if (raftId === undefined || stored === undefined) {
      // The node's Raft member was removed from the group, and no manager has told the node its new role yet.
      this.#renewer.memberRemoved(undefined)
      return
    }
    if (identity.storedAs === raftId && isEmpty(stored)) {
      // The member's storage is lost, but it may have voted before. Under the same ID it could vote twice, or create a
      // second swarm.
      this.storage.identity = { ...identity, lostMember: raftId }
      this.#renewer.memberRemoved(raftId)
      this.#callbacks.storageLost()
      return
    }
    const onEvent = (event: ManagerEvent) => this.#managerEvent(raftId, event)
    this.#manager = startManager(this.#platform, { ...identity, raftId }, stored, this.#client, onEvent)
    this.#manager.wake()
    if (this.#disk) this.#manager?.input({ type: "disk", disk: this.#disk })
    if (this.manager) this.shipping.managerStarted(this.manager, raftId, this.#client)
    this.#sealIdentity()
  }

  #managerEvent(raftId: MemberId, event: ManagerEvent): void {
    switch (event.type) {
      case "saved": {
        this.noteProgress()
        const identity = this.identity
        if (identity?.raftId === raftId && identity.storedAs !== raftId)
          this.storage.save({ ...identity, storedAs: raftId })
        break
      }
      case "applied":
        this.shipping.applied(event.changes)
        if (event.changes.length === 0 || event.changes.some(({ table }) => table === "clusters")) this.#sealIdentity()
        break
      case "role":
        if (event.role !== "leader") this.#gracefulStop.leadershipEnded()
        break
      case "voter":
        this.#checkReady()
        break
      case "removed":
        this.#memberRemoved()
        break
      case "removal-claimed":
        // A node that is leaving believes the claim without checking it, because its removal is all that it waits for.
        if (this.#gracefulLeave.isWaiting) this.#memberRemoved()
        else this.#renewer.checkMembership(event.by)
    }
  }

  #agentEvent(event: AgentEvent): void {
    switch (event.type) {
      case "session":
        this.#hasSession = true
        this.#renewer.sessionStarted()
        this.#checkReady()
        break
      case "session-over":
        if (this.agent?.manager === undefined) this.#renewer.sessionLost()
        break
      case "wanted":
        this.#renewer.setDesired(event.wanted)
        break
      case "managers":
        if (this.identity === undefined) break
        this.storage.save({ ...this.identity, managers: event.managers })
        this.#manager?.input({ type: "managers", managers: event.managers })
        this.#addPeers(this.identity)
        break
      case "withdrawn":
        this.#gracefulStop.withdrawn()
        break
      case "left":
        this.#left()
    }
  }

  #addPeers({ nodeId: own, managers }: Identity): void {
    for (const { nodeId, addr } of managers) if (nodeId !== own) this.#platform.links.know(nodeId, addr)
    this.#platform.links.standBy?.(managers.map(({ nodeId }) => nodeId))
  }

  #checkReady(): void {
    if (this.identity === undefined || !this.#hasSession) return
    // An expired certificate keeps the node from being ready, because a manager has a session with itself even if
    // nobody else accepts its certificate. A renewal starts a new session, which repeats this check.
    if (this.certificateProblem?.type === "expired") return
    if (this.identity.role === "worker" || this.manager?.isMember === true) this.#callbacks.ready()
  }

  /** Stores a renewed identity, and stops or starts the manager if the node's Raft ID has changed. */
  #renewed(identity: Identity): void {
    const { raftId } = identity
    if (raftId !== this.identity?.raftId) {
      this.#platform.beforeDiscard?.(identity)
      this.#stopManager()
    }

    const open = () => {
      this.#platform.links.open(identity)
      this.#addPeers(identity)
      if (identity.role === "worker") this.shipping.runsAsWorker(identity)
      if (raftId === undefined || this.#manager !== undefined) return
      this.storage.loadMember((stored) => {
        // The node may have got yet another identity meanwhile.
        if (this.identity?.raftId === raftId) this.#startManager(this.identity, stored)
      })
    }
    this.storage.saveRenewed(identity, open)
    this.describe()
  }

  /**
   * Handles the removal of the node's Raft member from the group. The node is then no manager, whatever its certificate
   * says.
   */
  #memberRemoved(): void {
    if (this.identity === undefined) return
    const { raftId } = this.identity
    this.#stopManager()
    this.storage.removeMember(this.identity, () => {
      if (!this.#gracefulLeave.memberRemoved()) this.#renewer.memberRemoved(raftId)
    })
  }

  /** Stores the identity again if the cluster's unlock key has changed. */
  #sealIdentity(): void {
    const { cluster } = this
    if (cluster === undefined || cluster.UnlockKey === this.storage.unlockKey || this.identity === undefined) return
    this.storage.unlockKey = cluster.UnlockKey
    this.storage.save(this.identity)
  }

  #left(): void {
    this.reset()
    this.#platform.shipping.disk.wipe()
    this.#callbacks.left()
  }

  #stopMachines(): void {
    this.storage.abandon()
    this.#stopManager()
    this.#agent?.stop()
    this.#agent = undefined
    this.shipping.agentStopped()
  }

  /**
   * Stops the manager. Saves that are under way are lost, as in a crash, when the member's storage is next loaded or
   * wiped.
   */
  #stopManager(): void {
    this.#manager?.stop()
    this.#manager = undefined
    this.shipping.managerStopped({ halted: this.#halted })
    this.#client.disconnect({ halted: this.#halted })
  }

  #after(span: Millis, then: () => void): void {
    const set = this.#platform.alarm(() => {
      if (!this.#halted) then()
    })
    set(this.#platform.now() + span)
  }
}

const isEmpty = ({ hardState, snapshot, entries }: PersistentState): boolean =>
  hardState.term === 0 && snapshot === undefined && entries.length === 0
