// Recognizes one-shots, which are services that finish. No spec distinguishes a slow script from a server that is never
// restarted, so this goes by what the service did last time.

import { type Millis, minutes } from "../../../core/instant.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import { hasWorked } from "../../../core/model/worked.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import { conditionIn } from "../../../scheduler/condition/in-store.ts"
import { lifeOf } from "../../../scheduler/condition/slot.ts"
import { newestOf } from "../../../scheduler/tasks.ts"
import { releasesOf } from "./records.ts"

/** A service that runs for longer than this counts as a server, unless the release has a timeout of its own. */
export const oneShot_ms_max = minutes(10)

export function mayBeOneShot({ Spec, JobStatus }: Pick<Service, "Spec" | "JobStatus">): boolean {
  const { Condition = "any" } = Spec.TaskTemplate.RestartPolicy ?? {}
  return Condition !== "any" && !JobStatus && !Spec.EndpointSpec?.Ports?.length
}

/**
 * Whether tasks ran for so long that they were a server. A server can exit with 0 too, so a last run that took longer
 * than this deploy would wait is no reason to wait.
 */
function hasServed(tasks: ReadonlyArray<Task>, timeout_ms: Millis): boolean {
  const last = newestOf(tasks)
  if (last && lifeOf(last) > Math.max(oneShot_ms_max, timeout_ms)) return true
  return tasks.some((task) => task.Status.State === "shutdown" && lifeOf(task) > oneShot_ms_max)
}

/** Names of the services that should finish in the next release. Call it before that release changes them. */
export function* knownOneShots(
  tx: Transaction,
  stack: string,
  restores?: number,
  timeout_ms: Millis = 0,
): Work<ReadonlyArray<string>> {
  const records = releasesOf(tx, stack)
  // A rollback takes the list of the release that it restores: its reason may be that a server has begun to exit at
  // once.
  if (restores !== undefined) return records.find(({ Release }) => Release.Number === restores)?.Trial.OneShots ?? []

  // The lists of deploys since the last working one are inherited, because a failed or unfinished run says nothing new.
  const settled = records.findLastIndex((record) => record.Release.Action === "deploy" && hasWorked(record))
  const deploys = records.slice(settled + 1).filter(({ Release }) => Release.Action === "deploy")
  const names = new Set(deploys.flatMap(({ Trial }) => Trial.OneShots ?? []))

  for (const service of tx.find("services", "stack", stack).filter(mayBeOneShot)) {
    const { state } = yield* conditionIn(tx, service, tx.wallTime)
    const wasServer = hasServed(tx.find("tasks", "service", service.ID), timeout_ms)
    if (state === "completed" && !wasServer) names.add(service.Spec.Name)
  }
  return [...names]
}
