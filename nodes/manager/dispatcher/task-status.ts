import { fromRfc3339 } from "../../../core/instant.ts"
import { factsIn } from "../../../core/model/data/kept-volumes.ts"
import { isSpared } from "../../../core/model/health.ts"
import type { Service } from "../../../core/model/service.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import { isReportable, isTerminal, stateRank, type Task, type TaskStatus } from "../../../core/model/task.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { releasesOf } from "../stacks/records.ts"
import { hasVersionWorked, isOnTrial } from "../stacks/task-versions.ts"

/**
 * Writes a node's report on a task. Reports on deleted tasks or other nodes' tasks are ignored. Of a late or repeated
 * report, only new facts about volumes are kept.
 */
export function applyReport(tx: Transaction, nodeId: string, taskId: string, status: TaskStatus): void {
  const task = tx.get("tasks", taskId)
  if (task === undefined || task.NodeID !== nodeId) return

  // News about volumes counts even for a task that the managers have given up.
  const { Volumes } = status
  const isLater = stateRank(status.State) > stateRank(task.Status.State)
  if (Volumes && !isLater && factsIn(Volumes) > factsIn(task.Status.Volumes)) {
    const known = isProgress(task.Status, status) ? { ...status, Timestamp: task.Status.Timestamp } : task.Status
    write(tx, { ...task, Status: { ...known, Volumes } })
    return
  }

  if (!isProgress(task.Status, status)) return
  // A prefetch and other news about a container do not change since when the task has its state.
  const hasNews =
    status.Check || status.Revived || status.Spared || status.IsUnhealthy || status.OutOfMemoryAt || status.OtherServer
  const Status = status.Prefetched || (hasNews && !isLater) ? { ...status, Timestamp: task.Status.Timestamp } : status
  write(tx, { ...task, Status, ...(endsUnready(task.Status, status) && { WasNeverReady: true }) })
}

/**
 * Whether a task ends without ever having been ready. A quick script may complete before its start was reported. That
 * counts as ready, but a server that exits with 0 because its engine stops it does not.
 */
function endsUnready(before: TaskStatus, { State, Failure, WasStopped }: TaskStatus): boolean {
  const hasFinished = State === "complete" && !Failure && !WasStopped
  return stateRank(before.State) < stateRank("running") && isTerminal(State) && !hasFinished
}

function write(tx: Transaction, task: Task): void {
  const service = isSpared(task) && tx.get("services", task.ServiceID)
  tx.update("tasks", service && isBeingJudged(tx, service, task) ? { ...task, IsOnTrial: true } : task)
}

/**
 * Whether a task's version is still being judged. A version that has worked does not count outside a deploy, even if it
 * is on trial: a restart is an update too, and a restore of its data often follows at once.
 */
function isBeingJudged(tx: Transaction, service: Service, task: Task): boolean {
  const isDeploying = releasesOf(tx, stackNameOf(service.Spec) ?? "").at(-1)?.Release.Outcome?.State === "deploying"
  return isOnTrial(tx, service, task) && (isDeploying || !hasVersionWorked(tx, service, task))
}

/** Whether the second of two reports on a task replaces the first. */
export function isProgress(before: TaskStatus, after: TaskStatus): boolean {
  if (!isReportable(after.State)) return false
  const step = stateRank(after.State) - stateRank(before.State)
  if (step !== 0) return step > 0
  const facts = factsIn(after.Volumes) - factsIn(before.Volumes)
  if (facts !== 0) return facts > 0
  if (after.Revived || before.Revived) return (after.Revived?.Number ?? 0) > (before.Revived?.Number ?? 0)
  if (Date.parse(after.OutOfMemoryAt ?? "") > (Date.parse(before.OutOfMemoryAt ?? "") || 0)) return true
  if (after.IsUnhealthy !== before.IsUnhealthy) return after.IsUnhealthy === true
  if (after.FirstImport !== before.FirstImport)
    return after.FirstImport !== undefined && (before.FirstImport ?? "begun") === "begun"
  if (after.ImportingSince !== before.ImportingSince) return after.ImportingSince !== undefined
  const prefetches = (after.Prefetched?.Revision ?? 0) - (before.Prefetched?.Revision ?? 0)
  if (prefetches !== 0) return prefetches > 0
  const changes = (after.Spared?.Number ?? 0) - (before.Spared?.Number ?? 0)
  if (changes !== 0) return changes > 0
  const servers = (after.OtherServer?.Number ?? 0) - (before.OtherServer?.Number ?? 0)
  if (servers !== 0) return servers > 0
  const results = (after.Check?.Number ?? 0) - (before.Check?.Number ?? 0)
  if (results !== 0) return results > 0
  if (after.Check) return (after.CheckTrend?.Number ?? 0) > (before.CheckTrend?.Number ?? 0)
  return !isTerminal(after.State) && fromRfc3339(after.Timestamp) > fromRfc3339(before.Timestamp)
}
