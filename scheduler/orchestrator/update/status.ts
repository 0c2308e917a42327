import type { Service, UpdateStatus } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { failedTask } from "../../causes.ts"
import { withRevision } from "../revisions.ts"
import { rolledBackByFailure } from "../spec-versions.ts"

export const withStatus = (tx: Transaction, service: Service, UpdateStatus: UpdateStatus): Service =>
  tx.update("services", { ...service, UpdateStatus })

const isRollback = (service: Service): boolean => service.UpdateStatus?.State === "rollback_started"

export const isPaused = (service: Service): boolean =>
  service.UpdateStatus?.State === "paused" || service.UpdateStatus?.State === "rollback_paused"

export const isUnderWay = (service: Service): boolean =>
  service.UpdateStatus?.State === "updating" || isRollback(service)

export const started = (tx: Transaction, service: Service): Service =>
  withStatus(tx, service, { State: "updating", StartedAt: tx.timestamp, Message: "update in progress" })

export function completed(tx: Transaction, service: Service): void {
  if (!service.UpdateStatus) return
  const rollback = isRollback(service)
  withStatus(tx, service, {
    ...service.UpdateStatus,
    State: rollback ? "rollback_completed" : "completed",
    Message: rollback ? "rollback completed" : "update completed",
    CompletedAt: tx.timestamp,
  })
}

export function paused(tx: Transaction, service: Service, message: string): void {
  if (!service.UpdateStatus) return
  withStatus(tx, service, {
    ...service.UpdateStatus,
    State: isRollback(service) ? "rollback_paused" : "paused",
    Message: message,
  })
}

/** Rolls a service back to its previous spec; undefined if there is none. */
export function rolledBackIn(tx: Transaction, service: Service, message: string, failed: Task): Service | undefined {
  const back = rolledBackByFailure(service, message)
  const how = { Action: "rollback", Failed: failedTask(tx, service.Spec.Name, failed) } as const
  return back && tx.update("services", withRevision(tx, service, back, how))
}
