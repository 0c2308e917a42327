// Decides whether the services that a job depends on are ready for it.

import { isSpared } from "../../core/model/health.ts"
import { dependenciesOf } from "../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { isReady, shouldRun } from "../condition/readiness.ts"

/** The names of the required dependencies that should run, and have no replica that is known to be ready. */
export function unreadyDependencies(reader: Reader, job: Service): ReadonlyArray<string> {
  // The states of a node's tasks are stale until it has registered with this leader.
  const serves = (task: Task): boolean =>
    isReady(task) && !isSpared(task) && reader.get("nodes", task.NodeID ?? "")?.Status.State === "ready"

  return dependenciesOf(job.Spec)
    .flatMap(({ Service, Optional }) => (Optional ? [] : reader.find("services", "name", Service)))
    .filter((service) => !reader.find("tasks", "service", service.ID).some(serves) && shouldRun(reader, service))
    .map(({ Spec }) => Spec.Name)
}

/**
 * Marks the running tasks that a node's registration does not list as missing. After a boot, a node registers before it
 * reports that its tasks have ended, and the mark bridges that moment. Only dependencies of jobs with triggers are
 * marked, to save writes.
 */
export function markMissingTasks(tx: Transaction, nodeId: string, running: ReadonlyArray<string>): void {
  const listed = new Set(running)
  for (const task of tx.find("tasks", "node", nodeId)) {
    if (task.Status.State !== "running" || listed.has(task.ID) === !task.IsMissing) continue
    const { IsMissing, ...found } = task
    const name = tx.get("services", task.ServiceID)?.Spec.Name ?? ""
    if (IsMissing) tx.update("tasks", found)
    else if (tx.find("services", "dependency", name).some(({ Spec }) => hasTriggers(Spec)))
      tx.update("tasks", { ...task, IsMissing: true })
  }
}
