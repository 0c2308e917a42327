import type { Reason } from "../../../scheduler/condition/condition.ts"
import type { SeenTask } from "../../../scheduler/condition/slot.ts"
import { describeIncident } from "./words.ts"

/** A reason for a service's condition, in words. */
export function describeReason(reason: Reason<SeenTask>): string {
  if ("message" in reason) return reason.message
  if (reason.type === "no-eligible-node") return "no node is eligible for it"
  const { type, tasks } = reason
  if (type === "lost") return tasks.length === 1 ? "the node of a task is down" : "the nodes of its tasks are down"
  const error = tasks[0] ? describeFailure(tasks[0]) : ""
  if (type === "crash-loop") return `it keeps failing: ${error}`
  return type === "given-up" ? `not restarted: ${error}` : error
}

function describeFailure({ Status: { Failure, Err, State } }: SeenTask): string {
  if (Failure) return describeIncident(Failure, "a task")
  if (Err) return Err
  if (State === "complete") return "a task exited with code 0"
  if (State === "rejected") return "a task was rejected"
  return State === "failed" ? "a task failed" : "a task lost its node"
}
