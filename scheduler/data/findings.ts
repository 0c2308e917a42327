import type { ServiceSpec } from "../../core/model/service.ts"
import type { DataFinding } from "./finding.ts"
import type { DataFacts } from "./known-data.ts"
import { separatedHomes, separatedWriters, surplusWriters } from "./separated-data.ts"
import { takenData } from "./taken-data.ts"

/**
 * Finds what a change of a stack does to its data.
 *
 * @param staying - The stack's present services, without those that the change removes.
 */
export function dataFindings(
  wanted: ReadonlyArray<ServiceSpec>,
  staying: ReadonlyArray<ServiceSpec>,
  facts: DataFacts,
): ReadonlyArray<DataFinding> {
  const names = new Set(wanted.map(({ Name }) => Name))
  const untouched = staying.filter(({ Name }) => !names.has(Name))
  return [
    ...takenData(staying, [...wanted, ...untouched], facts),
    ...separatedHomes(wanted, facts),
    ...separatedWriters(wanted, facts),
    ...surplusWriters(wanted, facts),
  ]
}
