import { limits } from "../../../core/limits.ts"
import type { TaskStatus } from "../../../core/model/task.ts"
import type { AttachmentChanges, RefusedAttachment } from "../../protocol/dispatcher.ts"
import type { Registration } from "./node-records.ts"
import { isProgress } from "./task-status.ts"

interface Report {
  readonly nodeId: string
  readonly status: TaskStatus
}

interface Batch {
  readonly session: string
  readonly number: number
}

interface AttachmentBatch extends Batch, AttachmentChanges {
  /** The refused attachments, which are known once the batch is written. */
  refused?: ReadonlyArray<RefusedAttachment>
}

/** Messages of agents that are confirmed once their effects are committed. */
export class PendingUpdates {
  /** The registrations, by node ID. */
  readonly registrations = new Map<string, Registration>()
  /** The statuses, by task ID. */
  readonly reports = new Map<string, Report>()
  /** By node: the batch of reports to confirm. */
  readonly batches = new Map<string, Batch>()
  /** By node: changes to the attachments of standalone containers. */
  readonly attachments = new Map<string, AttachmentBatch>()
  /** Nodes that leave the swarm. */
  readonly leaving = new Set<string>()
  /** Nodes whose daemons stop. */
  readonly stopping = new Set<string>()
  /** By node whose host shuts down: the tasks to withdraw from traffic. */
  readonly withdrawals = new Map<string, ReadonlyArray<string>>()

  /** How many of `reports` each node has made. */
  readonly #reportCounts = new Map<string, number>()

  get needsCycle(): boolean {
    const { registrations, batches, attachments, leaving, stopping, withdrawals } = this
    return registrations.size + batches.size + attachments.size + leaving.size + stopping.size + withdrawals.size > 0
  }

  /** Adds a task's status. It replaces the same node's earlier report on that task only if it shows progress. */
  addReport(taskId: string, nodeId: string, status: TaskStatus): void {
    const before = this.reports.get(taskId)
    if (before !== undefined && before.nodeId === nodeId && !isProgress(before.status, status)) return
    if (before !== undefined) this.#countReports(before.nodeId, -1)
    this.#countReports(nodeId, 1)
    this.reports.set(taskId, { nodeId, status })
  }

  /** Removes and returns as much as one cycle writes, the oldest first. */
  takeForCycle(): PendingUpdates {
    const taken = new PendingUpdates()
    for (const [nodeId, registration] of this.registrations) {
      if (taken.registrations.size >= limits.registrationsPerCycle) break
      taken.registrations.set(nodeId, registration)
      this.registrations.delete(nodeId)
    }
    for (const [taskId, report] of this.reports) {
      if (taken.reports.size >= limits.reportsPerCycle) break
      taken.reports.set(taskId, report)
      this.reports.delete(taskId)
      this.#countReports(report.nodeId, -1)
    }
    for (const [nodeId, batch] of this.batches) {
      // A batch is confirmed only with the last of its reports.
      if (this.#reportCounts.has(nodeId)) continue
      taken.batches.set(nodeId, batch)
      this.batches.delete(nodeId)
    }
    for (const [nodeId, batch] of this.attachments) taken.attachments.set(nodeId, batch)
    for (const nodeId of this.leaving) taken.leaving.add(nodeId)
    for (const nodeId of this.stopping) taken.stopping.add(nodeId)
    for (const [nodeId, tasks] of this.withdrawals) taken.withdrawals.set(nodeId, tasks)
    for (const all of [this.attachments, this.leaving, this.stopping, this.withdrawals]) all.clear()
    return taken
  }

  #countReports(nodeId: string, change: 1 | -1): void {
    const count = (this.#reportCounts.get(nodeId) ?? 0) + change
    if (count === 0) this.#reportCounts.delete(nodeId)
    else this.#reportCounts.set(nodeId, count)
  }

  /** Adds the updates that still need an acknowledgement. Reports are skipped, because they are already written. */
  merge({ registrations, batches, attachments, leaving, stopping, withdrawals }: PendingUpdates): void {
    for (const [id, registration] of registrations) this.registrations.set(id, registration)
    for (const [id, batch] of batches) this.batches.set(id, batch)
    for (const [id, batch] of attachments) this.attachments.set(id, batch)
    for (const id of leaving) this.leaving.add(id)
    for (const id of stopping) this.stopping.add(id)
    for (const [id, tasks] of withdrawals) this.withdrawals.set(id, tasks)
  }
}
