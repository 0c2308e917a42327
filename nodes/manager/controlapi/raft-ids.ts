import type { Cluster } from "../../../core/model/cluster.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { MemberId } from "../../../raft/index.ts"

/** A new Raft ID. IDs are never reused, so that a late message of a removed member is not mistaken for a new one's. */
export function takeRaftId(tx: Transaction, cluster: Cluster): MemberId {
  const LastRaftID = (cluster.LastRaftID ?? 0) + 1
  tx.update("clusters", { ...cluster, LastRaftID })
  return LastRaftID
}
