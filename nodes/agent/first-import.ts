import { checksOverTcp, type ImportEnd, type LoggedImport, logsEndOfImport } from "../../core/model/data/databases.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { TaskStatus } from "../../core/model/task.ts"

/** The first container of a database, which has exited. */
export interface FirstContainer {
  readonly spec: ServiceSpec
  readonly status: TaskStatus
  /** What its log shows. */
  readonly logged: LoggedImport
  /** Whether it has exited with an error, and nobody has stopped it. */
  readonly hasFailed: boolean
}

/**
 * How a first import has ended. A health check over TCP passes only after the scripts, so it decides where the log does
 * not. A container that was stopped before such a check passed proves nothing, since the check may be wrong.
 */
export function importEndOf({ spec, status, logged, hasFailed }: FirstContainer): ImportEnd {
  const isOverTcp = checksOverTcp(spec.TaskTemplate.ContainerSpec)
  if (logged === "done" || logged === "served" || (isOverTcp && status.State === "running")) return "done"
  if (logged === "cut" || (logged === "begun" && logsEndOfImport(spec))) return "cut"
  const hasFailedAtStart = hasFailed && status.State === "starting"
  return hasFailedAtStart && (isOverTcp || logged === "begun") ? "cut" : "unknown"
}
