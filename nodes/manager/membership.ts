import type { Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { MemberId } from "../../raft/index.ts"
import type { ManagerAddress } from "../protocol/dispatcher.ts"
import type { Peer } from "../protocol/peer.ts"
import type { ConsensusGroup } from "./consensus-group.ts"
import type { Managers } from "./controlapi/context.ts"
import { clusterOf } from "./controlapi/swarm.ts"
import type { Dispatch } from "./dispatcher/session.ts"
import type { ManagerOutput } from "./io.ts"
import { MemberDirectory } from "./member-directory.ts"
import type { ManagerOptions } from "./options.ts"
import { isBeforeRecovery } from "./recovery.ts"

/** How often a manager that is not yet a voter asks to join the Raft group. */
const join_ms = 500

type Outputs = ReadonlyArray<ManagerOutput>

/** The managers and their addresses. A manager that is not yet a voter keeps asking to join the Raft group. */
export class Membership {
  readonly #nodeId: string
  readonly #raftId: MemberId
  readonly #addr: string
  readonly #recoveredAt: number | undefined
  readonly #members: MemberDirectory
  /** When to ask again to join the group; undefined for a voter. */
  #joinAt: Instant | undefined
  #isVoter = false

  constructor({ nodeId, raftId, addr, remotes = [], now, recoveredAt }: ManagerOptions) {
    this.#nodeId = nodeId
    this.#raftId = raftId
    this.#addr = addr
    this.#recoveredAt = recoveredAt
    this.#members = new MemberDirectory(remotes)
    this.#joinAt = now
  }

  /** Whether this manager is a voter of the consensus group. */
  get isVoter(): boolean {
    return this.#isVoter
  }

  nextWake(): Instant | undefined {
    return this.#joinAt
  }

  nodeIdOf(member: MemberId): string | undefined {
    return this.#members.nodeIdOf(member)
  }

  /** The managers that may lead: those in the store, or while it has none, the remotes. */
  managers(store: Reader): ReadonlyArray<ManagerAddress> {
    return this.#members.managers(store)
  }

  /**
   * Records the managers that are known at the start: from the cluster's objects, the new swarm's first nodes, and the
   * admission.
   */
  addInitialPeers(store: Reader, { founding, remotes = [] }: ManagerOptions): Outputs {
    const founders = (founding?.nodes ?? []).flatMap(({ nodeId, raftId, managerAddr }): Outputs => {
      if (raftId === undefined) return []
      this.#members.bind(raftId, nodeId)
      return managerAddr === undefined ? [] : this.addPeer(nodeId, managerAddr)
    })
    return [...founders, ...remotes.flatMap(({ nodeId, addr }) => this.addPeer(nodeId, addr)), ...this.readNodes(store)]
  }

  /** A follower's answer to an agent: the managers' addresses, and which of them leads, if that is known. */
  redirect(store: Reader, agent: Peer, leader: string | undefined): Dispatch {
    const known = leader === undefined || leader === this.#nodeId ? {} : { leader }
    return { to: agent.id, message: { type: "redirect", managers: this.managers(store), ...known } }
  }

  /** The managers that this leader can reach. */
  reachable(group: ConsensusGroup): Managers {
    const nodeIds = [...group.reachable].map((member) => this.nodeIdOf(member) ?? "")
    return { leader: this.#nodeId, reachable: new Set([this.#nodeId, ...nodeIds]) }
  }

  /** Reads the managers from the store, after its nodes have changed. */
  readNodes(store: Reader): Outputs {
    return this.#members.readNodes(store).flatMap(({ nodeId, addr }) => this.#announce(nodeId, addr))
  }

  /**
   * Whether a node is a manager now. The certificate of a demoted or removed manager is valid until it expires, so the
   * store decides. A manager that was added after the last entry applied here is not in the store yet: it has a higher
   * Raft ID than all that are.
   */
  isManager(store: Reader, from: Peer): boolean {
    if (from.role !== "manager") return false
    if (from.id === this.#nodeId) return true
    if (isBeforeRecovery(store, this.#recoveredAt)) return false

    const cluster = clusterOf(store)
    const { member } = from
    if (cluster === undefined) return this.#members.isInitialManager(from.id) || (member ?? 0) > this.#raftId
    const present = store.get("nodes", from.id)?.RaftID
    // Older certificates have no Raft ID.
    if (present !== undefined && (member ?? present) === present) return true
    return member !== undefined && member > (cluster.LastRaftID ?? 0)
  }

  /**
   * Whether a node's links are refused. Once the list of removed nodes is full, any unknown node may have dropped off
   * it. A new worker then has to dial again until this manager has learned of it. A new manager is recognized by its
   * Raft ID, because it may be the leader that this one has to catch up with.
   */
  isRemoved(store: Reader, nodeId: string, certified?: Peer): boolean {
    if (store.get("nodes", nodeId) !== undefined) return false
    const removed = clusterOf(store)?.RemovedNodes ?? []
    if (removed.includes(nodeId)) return true
    return removed.length >= limits.removedNodes && certified !== undefined && !this.isManager(store, certified)
  }

  /** Whether a peer is a node of the cluster. True while the cluster has no objects yet. */
  isNode(store: Reader, { id }: Peer): boolean {
    return store.get("nodes", id) !== undefined || clusterOf(store) === undefined
  }

  /**
   * Whether messages of this Raft member may come from this node: its certificate names no other member, and the member
   * runs on no other node.
   */
  speaksFor(from: Peer, member: MemberId): boolean {
    return (from.member ?? member) === member && this.#members.bind(member, from.id)
  }

  /** Sets the managers to use while there are no cluster objects here. */
  setRemotes(managers: ReadonlyArray<ManagerAddress>): void {
    this.#members.setRemotes(managers)
  }

  /** Notes the voters of a new configuration of the consensus group. */
  setVoters(voters: ReadonlyArray<MemberId>): Outputs {
    const before = this.#isVoter
    this.#isVoter = voters.includes(this.#raftId)
    if (this.#isVoter) this.#joinAt = undefined
    return this.#isVoter && !before ? [{ type: "voter" }] : []
  }

  /** Asks every node that may lead to let this manager join the group. */
  wake(now: Instant, store: Reader): Outputs {
    if (this.#joinAt === undefined || now < this.#joinAt) return []
    this.#joinAt = now + join_ms
    return this.managers(store).flatMap(({ nodeId }): Outputs => {
      if (nodeId === this.#nodeId) return []
      return [{ type: "send", to: nodeId, envelope: { kind: "join", member: this.#raftId, addr: this.#addr } }]
    })
  }

  /** Stops asking to join, because this member was permanently removed from the group. */
  stopJoining(): void {
    this.#joinAt = undefined
  }

  /** Records another manager's address: "ip:port". */
  addPeer(nodeId: string, addr: string): Outputs {
    return this.#members.setAddress(nodeId, addr) ? this.#announce(nodeId, addr) : []
  }

  #announce(nodeId: string, addr: string): Outputs {
    return nodeId === this.#nodeId ? [] : [{ type: "peer-address", nodeId, addr }]
  }
}
