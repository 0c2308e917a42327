import { differences, type Orchestrator, type SimulatedDifference } from "../model/differences.ts"
import type { Reader } from "./reader.ts"

/** For each simulated row of the table of differences, whether a cluster takes Drydock's side. Real ones always do. */
export type Policy = Readonly<Record<SimulatedDifference, boolean>> & { readonly orchestrator: Orchestrator }

function policyFor(orchestrator: Orchestrator): Policy {
  const sides = Object.entries(differences)
    .filter(([, row]) => row.isSimulated)
    .map(([key]) => [key, orchestrator === "drydock"])
  return { ...Object.fromEntries(sides), orchestrator }
}

export const policies: Readonly<Record<Orchestrator, Policy>> = {
  drydock: policyFor("drydock"),
  swarm: policyFor("swarm"),
}

/** The policy of a cluster in which a manager still runs the previous release, and of that release's recordings. */
export const previousPolicy: Policy = { ...policies.drydock, guardsStackData: false, waitsForGracePeriod: false }

/** The policy of the cluster in this store. Code without a store gets the same from the node's `Platform`. */
export function policyOf(reader: Reader): Policy {
  for (const { Imitates, HasSafeDefaults } of reader.all("clusters"))
    return Imitates ? policies[Imitates] : HasSafeDefaults ? policies.drydock : previousPolicy
  return policies.drydock
}
