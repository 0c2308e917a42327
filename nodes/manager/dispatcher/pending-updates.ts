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
  /** Known once it is written. */
  refused?: ReadonlyArray<RefusedAttachment>
}

/** Messages of agents that are confirmed once their effects are committed. */
export class PendingUpdates {
  /** By node. */
  readonly registrations = new Map<string, Registration>()
  /** By task. */
  readonly reports = new Map<string, Report>()
  /** By node: the batch of reports to confirm. */
  readonly batches = new Map<string, Batch>()
  /** By node: what became of containers that were made by hand. */
  readonly attachments = new Map<string, AttachmentBatch>()
  /** Nodes that leave the swarm. */
  readonly leaving = new Set<string>()
  /** Nodes whose daemons stop. */
  readonly stopping = new Set<string>()

  get needsCycle(): boolean {
    return [this.registrations, this.batches, this.attachments, this.leaving, this.stopping].some(
      ({ size }) => size > 0,
    )
  }

  /** Adds a task's status. If there are several, the latest state counts. */
  addReport(taskId: string, nodeId: string, status: TaskStatus): void {
    const before = this.reports.get(taskId)
    if (before === undefined || before.nodeId !== nodeId || isProgress(before.status, status))
      this.reports.set(taskId, { nodeId, status })
  }

  /** Adds what another one has to confirm. Its reports have been written already. */
  merge({ registrations, batches, attachments, leaving, stopping }: PendingUpdates): void {
    for (const [id, registration] of registrations) this.registrations.set(id, registration)
    for (const [id, batch] of batches) this.batches.set(id, batch)
    for (const [id, batch] of attachments) this.attachments.set(id, batch)
    for (const id of leaving) this.leaving.add(id)
    for (const id of stopping) this.stopping.add(id)
  }
}
