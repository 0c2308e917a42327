import type { Incident } from "../../core/model/history.ts"
import { hooksOf } from "../../core/model/labels/values/hooks.ts"
import type { Service } from "../../core/model/service.ts"
import { specId, type Task } from "../../core/model/task.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { knownErrorOf } from "./engine-errors.ts"
import type { Suspect } from "./rollback.ts"

/**
 * What is at fault for a task's failure. "unknown" means that one engine has refused the task, and nothing shows
 * whether another would.
 */
export type Blame = Suspect | "host" | "unknown"

/** Decides what is at fault for a task that has failed by itself: a part of its spec, or its host. */
export function blameFor(reader: Reader, service: Service, incident: Incident, task: Task | undefined): Blame {
  const known = knownErrorOf(incident.Detail ?? "")?.blames
  if (incident.Type === "pull-failed") return known === "host" ? known : "image"
  if (incident.Type !== "error" || (task && !wasRefused(reader, task))) return "container"
  if (known !== undefined || task === undefined) return known ?? "unknown"

  // If an engine has started the same spec, the spec is not at fault.
  const siblings = reader.find("tasks", "spec", specId(service.ID, task.SpecVersion))
  const runsElsewhere = siblings.some(({ Status, NodeID }) => Status.State === "running" && NodeID !== task.NodeID)
  if (runsElsewhere || (failedToStart(task) && siblings.some(hasRun))) return "host"
  return siblings.some((other) => other.NodeID !== task.NodeID && wasRefused(reader, other)) ? "container" : "unknown"
}

/** Whether the task's container failed to start, by Docker's error message. */
const failedToStart = ({ Status }: Task): boolean => Status.Err?.startsWith("starting container failed") === true

const hasRun = (task: Task): boolean =>
  ["running", "complete", "failed"].includes(task.Status.State) && !failedToStart(task)

/**
 * Whether a task was refused by its engine. An error alone does not show that: a task also has one if a hook fails, or
 * if somebody stops its container.
 */
function wasRefused(reader: Reader, task: Task): boolean {
  const hasOwnSteps = Boolean(hooksOf(specOf(reader, task)).PreStart?.length || task.CopyFirst)
  return failedToStart(task) || (task.Status.State === "rejected" && !hasOwnSteps)
}
