import type { VolumeCopy } from "../../core/model/volume.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { bindingOf } from "./binding.ts"
import { changeVolume, endMove } from "./records.ts"

/* A backup knows nothing of later moves. Its home of a volume may have an old copy, and any other copy may be the newest. */

/** For a store that was restored from a backup. */
export function doubtHomes(tx: Transaction): void {
  for (const { ID } of [...tx.all("volumes")]) {
    const record = tx.get("volumes", ID)
    if (record === undefined) continue
    if (record.Move?.State !== "installing")
      endMove(tx, record, { Result: "cancelled", Error: "the swarm was restored from a backup" })
    // A move would overwrite a kept copy.
    const Copies = record.Copies.map(
      (copy): VolumeCopy => (copy.Kind === "kept" ? { ...copy, Kind: "diverged" } : copy),
    )
    const isBound = record.Fixed && bindingOf(tx, record).policy !== "per-node"
    changeVolume(tx, ID, { Copies, Unconfirmed: isBound || undefined })
  }
}

/** A node has registered with these running tasks. A move stops tasks, so one that still runs proves its home. */
export function confirmHomes(tx: Transaction, nodeId: string, running: ReadonlyArray<string>): void {
  for (const record of tx.find("volumes", "node", nodeId)) {
    if (!record.Unconfirmed || record.Home !== nodeId) continue
    const tasks = bindingOf(tx, record).bound.flatMap((user) => user.tasks)
    if (tasks.some(({ ID, NodeID }) => NodeID === nodeId && running.includes(ID)))
      changeVolume(tx, record.ID, { Unconfirmed: undefined })
  }
}
