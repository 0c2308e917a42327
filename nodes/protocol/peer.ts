import type { Role } from "../../core/model/node.ts"

/**
 * The node at the other end of a link, as its certificate says; state machines may trust it. Messages are addressed by
 * node ID.
 */
export interface Peer {
  readonly id: string
  readonly role: Role
  /**
   * A manager's Raft ID. IDs only grow and are never used again, so a manager that is not known here yet can be
   * distinguished from a former one.
   */
  readonly member?: number
}

/** Only the fields of a peer, from an object that has more. */
export const peerOf = ({ id, role, member }: Peer): Peer => ({ id, role, ...(member !== undefined && { member }) })
