import type { Reader } from "../../core/store/reader.ts"
import { type MemberId, none } from "../../raft/index.ts"
import type { ManagerAddress } from "../protocol/dispatcher.ts"

/** The managers that the cluster's objects name, in the order of their IDs. */
export function managersIn(reader: Reader): ReadonlyArray<ManagerAddress> {
  const managers = reader
    .find("nodes", "group", "member")
    .flatMap(({ ID, ManagerStatus }) => (ManagerStatus ? [{ nodeId: ID, addr: ManagerStatus.Addr }] : []))
  return managers.sort((a, b) => (a.nodeId < b.nodeId ? -1 : 1))
}

/**
 * The node and address of every Raft member. They come from the store. A joining manager's store is still empty, so it
 * uses the remotes from its admission and the senders of messages. Entries are never deleted: Raft IDs are not reused,
 * and a removed member may still have to be notified.
 */
export class MemberDirectory {
  readonly #nodes = new Map<MemberId, string>()
  readonly #addresses = new Map<string, string>()
  #remotes: ReadonlyArray<ManagerAddress>

  constructor(remotes: ReadonlyArray<ManagerAddress>) {
    this.#remotes = remotes
  }

  nodeIdOf(member: MemberId): string | undefined {
    return member === none ? undefined : this.#nodes.get(member)
  }

  /** Sets the managers to use while there are no cluster objects here. */
  setRemotes(remotes: ReadonlyArray<ManagerAddress>): void {
    this.#remotes = remotes
  }

  /** Whether the node is known as a manager without the cluster's objects. */
  isInitialManager(nodeId: string): boolean {
    return this.#remotes.some((remote) => remote.nodeId === nodeId) || [...this.#nodes.values()].includes(nodeId)
  }

  /** Records that the member runs on the node. False if it is known to run on another one. */
  bind(member: MemberId, nodeId: string): boolean {
    if (!this.#nodes.has(member)) this.#nodes.set(member, nodeId)
    return this.#nodes.get(member) === nodeId
  }

  /** Reads the nodes' Raft IDs and addresses. Returns the addresses that are new. */
  readNodes(reader: Reader): ReadonlyArray<ManagerAddress> {
    for (const { ID, RaftID } of reader.find("nodes", "group", "member"))
      if (RaftID !== undefined) this.#nodes.set(RaftID, ID)
    return managersIn(reader).filter((manager) => this.setAddress(manager.nodeId, manager.addr))
  }

  /** Records a node's address, and returns whether it is new. */
  setAddress(nodeId: string, addr: string): boolean {
    if (this.#addresses.get(nodeId) === addr) return false
    this.#addresses.set(nodeId, addr)
    return true
  }

  /** The managers that may lead: those in the store, or while it has none, the remotes. */
  managers(reader: Reader): ReadonlyArray<ManagerAddress> {
    const managers = managersIn(reader)
    return managers.length > 0 ? managers : this.#remotes
  }
}
