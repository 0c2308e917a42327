import type { Labels } from "../model/common.ts"
import type { Orchestrator, SimulatedDifference } from "../model/differences.ts"
import { isOfProject } from "../model/labels/project-labels.ts"
import type { Reader } from "./reader.ts"

/** For each simulated row of the table of differences, whether a cluster takes Drydock's side. Real ones always do. */
export type Policy = Readonly<Record<SimulatedDifference, boolean>> & { readonly orchestrator: Orchestrator }

/** The keys are repeated here, so that the web page's first load does without the table's texts. The type checks them. */
function policyFor(orchestrator: Orchestrator): Policy {
  const isDrydock = orchestrator === "drydock"
  return {
    orchestrator,
    electsQuickly: isDrydock,
    announcesStop: isDrydock,
    outlivesEngine: isDrydock,
    usesPreVote: isDrydock,
    judgesSilenceByCause: isDrydock,
    adoptsTasks: isDrydock,
    routesToLostTasks: isDrydock,
    listsWhatRuns: isDrydock,
    honoursComposeKeys: isDrydock,
    recordsReleases: isDrydock,
    deploysAtomically: isDrydock,
    skipsUnchangedServices: isDrydock,
    keepsUpdateStatus: isDrydock,
    guardsRollbackFiles: isDrydock,
    forgetsRemovedNetworks: isDrydock,
    unlistsLostTasks: isDrydock,
    pullsBeforeStop: isDrydock,
    updatesSlotsInOrder: isDrydock,
    waitsForAllOldTasks: isDrydock,
    waitsForGracePeriod: isDrydock,
    dropsUnstartedTasks: isDrydock,
    reactsToFailuresAtOnce: isDrydock,
    keepsOneServingTask: isDrydock,
    sharesReplacements: isDrydock,
    followsReplacements: isDrydock,
    resumesUpdates: isDrydock,
    excusesMoves: isDrydock,
    acceptsOneShots: isDrydock,
    asksNodes: isDrydock,
    knowsVolumes: isDrydock,
    guardsStackData: isDrydock,
    reservesCapacity: isDrydock,
    waitsForOldWriter: isDrydock,
    breaksTiesInTurn: isDrydock,
    avoidsOverdueNodes: isDrydock,
    awaitsNodes: isDrydock,
    drainsStartFirst: isDrydock,
    drainsKeepMajority: isDrydock,
    keepsSpread: isDrydock,
    givesUpJobs: isDrydock,
    resolvesIdleServices: isDrydock,
    routesToLastTask: isDrydock,
    probesNodes: isDrydock,
    dialsAdvertisedAddress: isDrydock,
  }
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
