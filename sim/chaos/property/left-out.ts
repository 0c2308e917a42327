import type { SimulatedDifference } from "../../../core/model/differences.ts"
import type { Policy } from "../../../core/store/policy.ts"

/** The invariants that only hold on Drydock's side of a difference, by name. All others hold for Docker's swarm too. */
const needs: Readonly<Record<string, SimulatedDifference>> = {
  "progress in a partial partition": "usesPreVote",
  "update pace": "resumesUpdates",
  "stop first": "waitsForAllOldTasks",
  "one per slot": "sharesReplacements",
}

export const leftOutOf = (policy: Policy): ReadonlyArray<string> =>
  Object.entries(needs).flatMap(([name, difference]) => (policy[difference] ? [] : name))
