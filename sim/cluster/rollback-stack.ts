import { descope } from "../../core/model/stack.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import { takesData } from "../../scheduler/data/finding.ts"
import { describeTaken } from "../../scheduler/data/taken-data.ts"
import { checkOptionNames, shown } from "./arguments.ts"
import { type ClusterRequest, StackError } from "./stack.ts"

export interface RollbackOptions {
  /** The number of the release to return to. Default: the last good one that differs. */
  readonly to?: number
  /** Runs the jobs of that release again. */
  readonly rerunJobs?: boolean
  /** Allows a service to be put on a different volume. */
  readonly changeVolumes?: boolean
}

/** Asks the managers for a rollback, as the command does. Throws if it is refused; nothing has changed then. */
export function rollbackStack(name: string, ask: ClusterRequest, options: RollbackOptions): void {
  checkOptionNames("rollbackStack", options, ["to", "rerunJobs", "changeVolumes"])
  const { changeVolumes, ...wanted } = options
  if (wanted.to !== undefined && !(Number.isSafeInteger(wanted.to) && wanted.to >= 1))
    throw new TypeError(`${shown(wanted.to)} is not the number of a release`)
  const request = { op: "stack.rollback", name, ...wanted } as const

  const { Findings = [] } = accepted(ask({ ...request, preview: "steps" }))
  const taken = Findings.filter(takesData).map((finding) => describeTaken(finding, descope(name, finding.Service)))
  if (taken.length > 0 && !changeVolumes)
    throw new StackError(`${taken.join("\n")}\nTo roll back onto other volumes, pass changeVolumes: true`)

  accepted(ask(request))
}

function accepted(plan: Deployed): Deployed {
  if (plan.Refusals.length > 0) throw new StackError(plan.Refusals.map(({ Message }) => Message).join("\n"))
  return plan
}
