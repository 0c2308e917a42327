import type { Labels } from "../model/common.ts"
import { differences, type Orchestrator, type SimulatedDifference } from "../model/differences.ts"
import { isOfProject } from "../model/labels/project-labels.ts"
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

/** The policy of the cluster in this store. Code without a store gets the same from the node's `Platform`. */
export function policyOf(reader: Reader): Policy {
  for (const { Imitates } of reader.all("clusters")) return policies[Imitates ?? "drydock"]
  return policies.drydock
}

/** Whether the rules for databases apply to a service with these labels. Under Drydock's policy they apply to all. */
export const isGuarded = ({ guardsStackData }: Policy, labels: Labels | undefined): boolean =>
  guardsStackData || isOfProject(labels)
