import { stateRank, type Task } from "../core/model/task.ts"
import type { Applied } from "../core/store/change.ts"
import type { Transaction } from "../core/store/transaction.ts"

/** Asserts that a control loop's write to a task is one that agents can follow. */
export function checkWrite(tx: Transaction, loop: string, write: Applied): void {
  if (write.table !== "tasks" || write.after === undefined) return
  const broken = brokenInvariant(write.before ?? write.after, write.after)
  if (broken !== undefined) tx.failAssertion(`${loop}: task ${write.id} ${broken}`, write)
}

function brokenInvariant(before: Task, after: Task): string | undefined {
  const [was, is] = [before.Status.State, after.Status.State]
  // A desired state must not go back, because an agent removes a container for good once its task is told to stop.
  if (stateRank(after.DesiredState) < stateRank(before.DesiredState)) return "has an earlier desired state than before"
  if (stateRank(is) < stateRank(was)) return "has an earlier state than before"
  if (after.ServiceID !== before.ServiceID || after.Slot !== before.Slot) return "has left its slot"
  // An assigned task must not change its node, because the first node may already run it.
  if (after.NodeID !== before.NodeID && stateRank(was) >= stateRank("assigned")) return "has left its node"
  return is === "assigned" && after.NodeID === undefined ? "is assigned to no node" : undefined
}
