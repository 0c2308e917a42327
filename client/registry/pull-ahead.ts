// Makes nodes pull a service's images before they get its tasks. They use the service's login.

import { refusedLogin } from "../../core/registry-errors.ts"
import { shownLine } from "../../core/shown-text.ts"
import { loginAdvice } from "../../nodes/diagnosis/engine-errors.ts"
import * as api from "../api/index.ts"
import { CliError, isUnknownRoute, ResponseError, reasonOf } from "../errors.ts"
import type { Deadline } from "../release/deadline.ts"
import type { Service } from "../types.ts"

export interface PullFailure {
  readonly reason: string
  /** Whether a node or a manager is too old to pull ahead, so that the task may still get the image. */
  readonly isUntried: boolean
}

/** Tries the nodes in turn, until one has the images. `slots` are the replicas that a drain would move there. */
export async function pullAhead(
  deadline: Deadline,
  spec: Service["Spec"],
  nodeIds: ReadonlyArray<string>,
  slots: ReadonlyArray<number> = [],
): Promise<PullFailure | undefined> {
  const errors: Array<CliError> = []
  for (const node of nodeIds) {
    try {
      await api.pullOnNode(deadline.caller.engine, spec.Name, node, slots)
      return undefined
    } catch (error) {
      deadline.checkInterrupt()
      if (!(error instanceof CliError)) throw error
      if (deadline.isOver) return { reason: "the pull has not finished in time", isUntried: false }
      errors.push(error)
    }
  }

  const reason = errors[0] ? shownLine(reasonOf(errors[0])) : "no node can run it"
  const advice = reason.includes(refusedLogin) ? `. To renew it, ${loginAdvice(spec)}` : ""
  return { reason: reason + advice, isUntried: errors.some(isTooOld) }
}

const isTooOld = (error: CliError): boolean =>
  isUnknownRoute(error) || (error instanceof ResponseError && error.status === 501)
