import { limits } from "../../core/limits.ts"
import { type Node, unknownDescription } from "../../core/model/node.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { MemberId } from "../../raft/index.ts"
import { pauseSchedules } from "../../scheduler/triggers/runs.ts"
import { unconfirmHomes } from "../../scheduler/volumes/recovery.ts"
import { clusterOf } from "./controlapi/swarm.ts"
import { demote } from "./role-manager.ts"

/* A restore and `--force-new-cluster` continue from a state that may lack nodes, managers and volumes. */

/**
 * Demotes all managers but the survivor, and returns a Raft ID that no member ever had. Managers trust any ID above the
 * last one that they know, and it is unknown how many were given out after this state. So the last ID jumps to the wall
 * clock's milliseconds.
 */
export function retireManagers(tx: Transaction, survivorId?: string): MemberId {
  const managers = new Set([...tx.find("nodes", "group", "member"), ...tx.find("nodes", "role", "manager")])
  for (const node of managers) if (node.ID !== survivorId) demote(tx, node)

  const cluster = clusterOf(tx)
  const LastRaftID = Math.max((cluster?.LastRaftID ?? 0) + skippedIds_min, Math.floor(tx.wallTime))
  if (cluster) tx.update("clusters", { ...cluster, LastRaftID })
  return LastRaftID
}

/** The fewest Raft IDs that a recovery skips, in case the clock is behind that of an earlier recovery. */
const skippedIds_min = 1_000

/** Whether the store is still from before the entry that `--force-new-cluster` has appended at `recoveredAt`. */
export const isBeforeRecovery = (reader: Reader, recoveredAt: number | undefined): boolean =>
  recoveredAt !== undefined && (clusterOf(reader)?.Version.Index ?? 0) <= recoveredAt

/**
 * Makes this manager the only one, in the first cycle after `--force-new-cluster`. It cancels a demotion of the
 * survivor, which would leave no manager.
 */
export function continueAlone(tx: Transaction, nodeId: string, RaftID: MemberId): void {
  unconfirmHomes(tx, tx.find("nodes", "group", "member").length)
  retireManagers(tx, nodeId)
  pauseSchedules(tx)
  const node = tx.get("nodes", nodeId)
  if (node) tx.update("nodes", { ...node, Role: "manager", RaftID, Spec: { ...node.Spec, Role: "manager" } })
}

/**
 * Gives the other nodes `returnWait_ms` to reconnect. Their daemons may have been stopped for the recovery, while their
 * containers run on.
 */
export function awaitNodes(tx: Transaction, survivorId: string): void {
  if (!policyOf(tx).judgesSilenceByCause) return
  for (const node of [...tx.all("nodes")]) {
    const { State, Addr, RefusedRelease } = node.Status
    if (node.ID === survivorId || State === "down" || RefusedRelease) continue
    const Message = "the managers were recovered, and wait for the node to reconnect"
    tx.update("nodes", {
      ...node,
      Status: { State: "unknown", Message, ...(Addr && { Addr }), IsUnseen: true, IsAwaited: true },
    })
  }
}

/** Whether a node that has not reconnected since a recovery still keeps its tasks. */
export const awaitsNodes = (reader: Reader | undefined): boolean =>
  [...(reader?.all("nodes") ?? [])].some(({ Status }) => Status.IsAwaited)

/** Whether a node that has a certificate of this cluster, but is not in the store, may have been lost in a recovery. */
export function mayBeForgotten(reader: Reader, nodeId: string): boolean {
  const { MayLackNodes = false, RemovedNodes = [] } = clusterOf(reader) ?? {}
  // Once the list of removed nodes is full, no node is readmitted, because any may have dropped off that list.
  return MayLackNodes && RemovedNodes.length < limits.removedNodes && !RemovedNodes.includes(nodeId)
}

/**
 * The node that a certificate names. A node that a recovery has lost is admitted again, because it may have volumes. It
 * becomes a paused worker, because its labels are lost, and it may have been removed on purpose.
 */
export function findOrReadmit(tx: Transaction, nodeId: string): Node | undefined {
  const known = tx.get("nodes", nodeId)
  if (known || !mayBeForgotten(tx, nodeId)) return known

  return tx.create("nodes", {
    ID: nodeId,
    Spec: { Role: "worker", Availability: "pause", Labels: {} },
    Role: "worker",
    Description: unknownDescription,
    Status: { State: "unknown", IsUnseen: true },
  })
}
