import type { Incident } from "../../core/model/history.ts"
import type { Service } from "../../core/model/service.ts"
import { specId, type Task } from "../../core/model/task.ts"
import { isDesiredRunning } from "../../scheduler/tasks.ts"
import { knownErrorOf } from "./engine-errors.ts"
import { type ClusterFacts, isLost } from "./facts.ts"
import type { Suspect } from "./rollback.ts"
import { incidentOf } from "./task-end.ts"

/** "unknown": one engine has refused the task, and nothing shows whether another would. */
export type Blame = Suspect | "host" | "unknown"

/** What has made a task fail by itself. */
export function blameFor(facts: ClusterFacts, service: Service, incident: Incident, task: Task | undefined): Blame {
  const { Type, Detail = "" } = incident
  if (Type !== "error" && Type !== "pull-failed") return "container"
  const known = knownErrorOf(Detail)?.blames
  if (Type === "pull-failed") return known === "host" ? known : "image"
  if (known !== undefined || task === undefined) return known ?? "unknown"

  const elsewhere = facts.reader
    .find("tasks", "spec", specId(service.ID, task.SpecVersion))
    .filter(({ NodeID }) => NodeID !== undefined && NodeID !== task.NodeID)
  const runs = (other: Task): boolean =>
    other.Status.State === "running" && isDesiredRunning(other) && !isLost(facts, other.NodeID ?? "")
  if (elsewhere.some(runs)) return "host"
  return elsewhere.some((other) => incidentOf(facts.reader, other).Type === "error") ? "container" : "unknown"
}
