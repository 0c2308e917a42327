import { commandLine } from "../../core/shell-word.ts"
import type { Problem, RepairAction } from "../protocol/problem.ts"

/* Commands are made of the names of objects, never of a log line or an error. */

export type Remedy = Pick<Problem, "Advice" | "Repair">

export const repairedBy = (Advice: string, Action: RepairAction): Remedy => ({
  Advice,
  Repair: { Command: commandOf(Action), Action },
})

function commandOf(action: RepairAction): string {
  switch (action.Type) {
    case "activate-node":
      return commandLine(["node", "update", "--availability", "active"], action.Node)
    case "remove-node":
      return commandLine(["node", "rm"], action.Node)
    case "label-node": {
      const flags = Object.entries(action.Labels).flatMap(([key, value]) => ["--label-add", `${key}=${value}`])
      return commandLine(["node", "update", ...flags], action.Node)
    }
    case "restart-service":
      return commandLine(["service", "update", "--force"], action.Service)
    // Without --to, a second run would bring the failure back.
    case "roll-back-service":
      return commandLine(["service", "rollback", "--to", String(action.Revision)], action.Service)
    case "roll-back-stack":
      return commandLine(["stack", "rollback", "--to", String(action.Release)], action.Stack)
    case "use-volume":
      return commandLine(["volume", "use"], action.Volume, action.Node)
    case "start-hosts":
      return commandLine(["machine", "start"], ...action.Hosts)
    case "start-engine":
      return commandLine(["machine", "fail"], action.Host, "engine-up")
    case "reconnect-hosts":
      return commandLine(["machine", "heal"])
  }
}
