import type { Service } from "../../../../core/model/service.ts"
import { slotKey } from "../../../../core/store/tables.ts"
import type { Checker, CommittedEntry } from "../observation.ts"
import { describeSlot, isKept, isWanted } from "./tasks.ts"

/**
 * Checks the entry in which an update stops a running task: its replacement must wait (stop-first) or already run
 * (start-first).
 */
export class UpdateOrder implements Checker {
  readonly name = "update order"
  isTested = false

  committed({ changes, after: store }: CommittedEntry): string | undefined {
    for (const { table, before, after: old } of changes) {
      if (table !== "tasks" || !before || !old || !isWanted(before) || old.DesiredState !== "shutdown") continue
      const service = store.get("services", old.ServiceID)
      if (!service?.Spec.Mode?.Replicated || old.Status.State !== "running" || !isKept(store, old)) continue

      const wanted = store.find("tasks", "slot", slotKey(old)).filter(isWanted)
      const created = wanted.find(({ ID }) => changes.some((change) => change.id === ID && !change.before))
      // Several wanted tasks mean that an earlier update has left one in the slot.
      if (created === undefined || wanted.length > 1 || created.SpecVersion.Index === old.SpecVersion.Index) continue

      // Two tasks must not write to one volume, whatever the order.
      const mayHaveData =
        old.Status.Volumes ||
        [service.Spec, service.PreviousSpec].some((spec) => spec?.TaskTemplate.ContainerSpec?.Mounts?.length)
      const order = orderOf(service)
      this.isTested ||= order !== undefined
      if (order === "start-first" && !mayHaveData)
        return `task ${old.ID} of ${service.Spec.Name} was stopped before its replacement ran${describeSlot(store, old)}`
      if (order === "stop-first" && created.DesiredState === "running")
        return `task ${created.ID} of ${service.Spec.Name} may run before ${old.ID} has stopped${describeSlot(store, old)}`
    }
    return undefined
  }
}

function orderOf({ Spec, UpdateStatus }: Service): string | undefined {
  if (UpdateStatus?.State === "updating") return Spec.UpdateConfig?.Order || "stop-first"
  return UpdateStatus?.State === "rollback_started" ? Spec.RollbackConfig?.Order || "stop-first" : undefined
}
