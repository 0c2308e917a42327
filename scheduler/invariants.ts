import { stateRank, type Task } from "../core/model/task.ts"
import type { Applied } from "../core/store/change.ts"
import type { Transaction } from "../core/store/transaction.ts"

/** Fails an assertion for a write of a control loop that agents could not follow. */
export function checkWrite(tx: Transaction, loop: string, write: Applied): void {
  if (write.table !== "tasks" || write.after === undefined) return
  const broken = brokenInvariant(write.before ?? write.after, write.after)
  if (broken !== undefined) tx.failAssertion(`${loop}: task ${write.id} ${broken}`, write)
}

function brokenInvariant(before: Task, after: Task): string | undefined {
  const [was, is] = [before.Status.State, after.Status.State]
  // An agent removes a container for good once its task is told to stop.
  if (stateRank(after.DesiredState) < stateRank(before.DesiredState)) return "has an earlier desired state than before"
  if (stateRank(is) < stateRank(was)) return "has an earlier state than before"
  if (after.ServiceID !== before.ServiceID || after.Slot !== before.Slot) return "has left its slot"
  // The first node may already run it.
  if (after.NodeID !== before.NodeID && stateRank(was) >= stateRank("assigned")) return "has left its node"
  return is === "assigned" && after.NodeID === undefined ? "is assigned to no node" : undefined
}
