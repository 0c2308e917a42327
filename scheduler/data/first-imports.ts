// Warns of interrupted first imports. A database's image runs its init scripts once, on empty data. If that is cut
// short, the next start skips the rest.

import { fromRfc3339, hours, type Instant } from "../../core/instant.ts"
import { initFolder } from "../../core/model/data/databases.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { scan, type Work } from "../../core/work.ts"
import type { DataWarning } from "../folders/advice.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning } from "../tasks.ts"

/**
 * How long the warning about an interrupted import lasts. Nothing shows that a user has checked the data, so it has to
 * end by itself.
 */
const warning_ms = hours(24)

function importOf(task: Task | undefined): "running" | "cut" | undefined {
  if (task?.Status.ImportingSince === undefined) return undefined
  return task.Status.State === "starting" && isDesiredRunning(task) ? "running" : "cut"
}

/** Records an interrupted import on its service, because the task is soon deleted. A new import clears the record. */
export class ImportRecorder implements ControlLoop {
  readonly name = "record first imports"

  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, changes }: CycleInput): Work<void> {
    yield* scan(changes, ({ table, before, after }) => {
      if (table !== "tasks" || after === undefined || importOf(before) === importOf(after)) return
      const service = tx.get("services", after.ServiceID)
      if (service === undefined) return
      const { ImportCutAt, ...cleared } = service
      if (importOf(after) === "cut") tx.update("services", { ...service, ImportCutAt: tx.timestamp })
      else if (ImportCutAt) tx.update("services", cleared)
    })
  }
}

export const cutImportWarning = (service: string): DataWarning => ({
  key: "import",
  cause: `the first import of ${service} may be incomplete: its first container failed or was stopped, and later starts skip ${initFolder}`,
  advice: "check its data. To import again, start it on an empty volume or folder",
})

export const cutImports = ({ Spec, ImportCutAt }: Service, now: Instant): ReadonlyArray<DataWarning> =>
  ImportCutAt && now - fromRfc3339(ImportCutAt) < warning_ms ? [cutImportWarning(Spec.Name)] : []
