import type { ClusterStatus } from "../../nodes/protocol/status.ts"

const lists = ["managers", "nodes", "services", "tasks", "events"] as const

/** Whether an answer is a cluster's status. It checks only that the parts are there, and trusts their content. */
export function isStatus(answer: unknown): answer is ClusterStatus {
  if (typeof answer !== "object" || answer === null) return false
  const parts: Readonly<Record<string, unknown>> = { ...answer }
  return typeof parts.now === "number" && lists.every((name) => Array.isArray(parts[name]))
}
