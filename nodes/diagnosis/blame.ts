import type { Incident } from "../../core/model/history.ts"
import type { Service } from "../../core/model/service.ts"
import { specId, type Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { knownErrorOf } from "./engine-errors.ts"
import type { Suspect } from "./rollback.ts"
import { incidentOf } from "./task-end.ts"

/** "unknown": one engine has refused the task, and nothing shows whether another would. */
export type Blame = Suspect | "host" | "unknown"

/** What has made a task fail by itself. */
export function blameFor(reader: Reader, service: Service, incident: Incident, task: Task | undefined): Blame {
  const { Type, Detail = "" } = incident
  if (Type !== "error" && Type !== "pull-failed") return "container"
  const known = knownErrorOf(Detail)?.blames
  if (Type === "pull-failed") return known === "host" ? known : "image"
  if (known !== undefined || task === undefined) return known ?? "unknown"

  const twins = reader.find("tasks", "spec", specId(service.ID, task.SpecVersion))
  const isRefused = (twin: Task): boolean => incidentOf(reader, twin).Type === "error"
  // An engine has started the same spec, so the spec is not at fault.
  if (twins.some((twin) => twin.Status.State === "running" || (ranToItsEnd(twin) && !isRefused(twin)))) return "host"
  return twins.some((twin) => twin.NodeID !== task.NodeID && isRefused(twin)) ? "container" : "unknown"
}

const ranToItsEnd = ({ Status }: Task): boolean => Status.State === "complete" || Status.State === "failed"
