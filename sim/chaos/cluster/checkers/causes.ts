import type { Task } from "../../../../core/model/task.ts"
import { isDesiredRunning } from "../../../../scheduler/tasks.ts"
import type { Checker, CommittedEntry } from "../observation.ts"

/**
 * Checks that every task has its cause in the entry that creates it, and in the one that tells it to stop. Services
 * without a revision are skipped.
 */
export class CausesRecorded implements Checker {
  readonly name = "causes recorded"
  isTested = false

  committed({ changes, after: store }: CommittedEntry): string | undefined {
    // Services without a revision have no history: those of tests, and those from before an upgrade.
    const hasHistory = (task: Task): boolean => store.get("services", task.ServiceID)?.Deploy !== undefined
    for (const { table, before, after } of changes) {
      if (table !== "tasks" || after === undefined || !hasHistory(after)) continue
      this.isTested = true
      if (before === undefined && after.Cause === undefined) return `task ${after.ID} was created without a cause`
      const isStopped = before !== undefined && isDesiredRunning(before) && !isDesiredRunning(after)
      if (isStopped && after.StopCause === undefined) return `task ${after.ID} was stopped without a cause`
    }
    return undefined
  }
}
