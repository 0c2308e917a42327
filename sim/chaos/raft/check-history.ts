import { drawTimeline } from "../timeline.ts"
import { type ClientHistory, describeOutcome, type Operation } from "./history.ts"
import { checkLinearizable } from "./linearizability.ts"
import { registerOfUniqueValues } from "./registers.ts"

/** How many calls a timeline shows before the impossible ones. */
const context_max = 6

export interface HistoryVerdict {
  /** Why the history is not linearizable, with a timeline. */
  readonly violation?: string
  /** The number of registers whose search took too many steps. */
  readonly undecided: number
}

/** Checks each register by itself, as they are independent. */
export function checkHistory({ operations }: ClientHistory): HistoryVerdict {
  let undecided = 0
  for (const key of new Set(operations.map((operation) => operation.key))) {
    const own = operations.filter((operation) => operation.key === key)
    const verdict = checkLinearizable(registerOfUniqueValues, own)
    if (verdict.outcome === "undecided") undecided++
    if (verdict.outcome !== "not linearizable") continue
    const rowOf = (operation: Operation) => ({
      client: `client ${operation.client}`,
      text: describeOutcome(operation),
      call: operation.call,
      end: operation.end,
      isSuspect: operation.end !== undefined && verdict.stuck.includes(operation),
    })
    const timeline = drawTimeline([...verdict.order.slice(-context_max), ...verdict.stuck].map(rowOf))
    return { undecided, violation: `no order of the calls explains all results of x${key}\n  ${timeline.join("\n  ")}` }
  }
  return { undecided }
}
