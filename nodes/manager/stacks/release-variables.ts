// Keeps the names of the variables with which each service was deployed. The client judges the next deploy by them.

import type { ServiceSpec } from "../../../core/model/service.ts"
import type { RecordedVariables, UsedVariables } from "../../../core/model/stack.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import { isEqualSpec } from "../../../scheduler/spec-equality.ts"
import { specWork } from "./plan-services.ts"
import { deployedBy, isSameButForScale, releasesOf } from "./records.ts"

/**
 * Each service with the variables of the last deploy that gave it its present spec. A service that was changed by hand
 * has those of its last deploy, except for the blank ones, which may have a value now.
 */
export function* variablesOf(
  tx: Transaction,
  stack: string,
  specs: ReadonlyArray<ServiceSpec>,
): Work<ReadonlyArray<readonly [string, UsedVariables]>> {
  const records = releasesOf(tx, stack)
  const found: Array<readonly [string, UsedVariables]> = []
  for (const spec of records.some(({ Variables }) => Variables) ? specs : []) {
    yield specWork
    const deploys = records.filter((record) => deployedBy(record).includes(spec.Name))
    const exact = deploys.findLast(({ Services }) =>
      Services.some((other) => other.Name === spec.Name && isSameButForScale(other, spec)),
    )
    const recorded = (exact ?? deploys.at(-1))?.Variables
    if (recorded === undefined) continue
    const { Services: _, ...variables } = recorded
    found.push([spec.Name, exact ? variables : { ...variables, Blank: [] }])
  }
  return found
}

/** Records the variables of a deploy that changes nothing in the last release, unless that was for more services. */
export function updateVariables(tx: Transaction, stack: string, Variables: RecordedVariables): void {
  const last = releasesOf(tx, stack).at(-1)
  if (last === undefined || isEqualSpec(last.Variables, Variables)) return
  if (deployedBy(last).every((name) => Variables.Services?.includes(name)))
    tx.update("releases", { ...last, Variables })
}
