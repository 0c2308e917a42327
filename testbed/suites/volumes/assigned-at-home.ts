import { isAssignment } from "../../../sim/chaos/cluster/checkers/tasks.ts"
import type { Checker } from "../../../sim/chaos/cluster/observation.ts"
import { mountedVolumes, policyLabel } from "./services.ts"

/**
 * Checks that a labelled service's task is assigned only to the recorded home, and not during the last steps of a move.
 * Agents refuse to start on a wrong copy, so the disks alone would not show such a mistake of the scheduler.
 */
export const assignedAtHome: Checker = {
  name: "assigned at home",
  committed({ changes, after: store }) {
    for (const { after: task } of changes.filter(isAssignment)) {
      const spec = store.get("services", task.ServiceID)?.Spec
      if (spec === undefined || (spec.Labels?.[policyLabel] ?? "per-node") === "per-node") continue
      for (const name of mountedVolumes(spec, task.Slot)) {
        const { Home, Move } = store.get("volumes", name) ?? {}
        if (Home !== task.NodeID) return `task ${task.ID} got a node that is not the home of volume ${name}`
        if (Move && ["stopping", "finishing", "installing"].includes(Move.State))
          return `task ${task.ID} got a node while the move of volume ${name} is ${Move.State}`
      }
    }
    return undefined
  },
}
