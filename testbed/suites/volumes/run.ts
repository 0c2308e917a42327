import { minutes } from "../../../core/instant.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import type { Choice } from "../../../sim/actions/cluster-row.ts"
import { allCheckers } from "../../../sim/chaos/cluster/checkers/all.ts"
import { Monitor } from "../../../sim/chaos/cluster/monitor.ts"
import type { ClusterPlan } from "../../../sim/chaos/cluster/plan.ts"
import { clusterSuite, type Figures, type RunOptions, runPlan } from "../../../sim/chaos/cluster/run.ts"
import { checkEventually } from "../../../sim/chaos/cluster/settle.ts"
import type { RunUntil } from "../../../sim/chaos/property/target.ts"
import type { ChaosSuite, Run } from "../../../sim/chaos/suite.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { assignedAtHome } from "./assigned-at-home.ts"
import { folderKinds, runFolderSteps } from "./folders.ts"
import { volumeOperations } from "./operations.ts"
import { Operator } from "./operator.ts"
import { drawVolumePlan } from "./plan.ts"
import { resolveWaits } from "./resolve-waits.ts"
import { toolImage } from "./services.ts"

const counts = {
  writes: "writes",
  protectedWrites: "to protected volumes",
  installedCopies: "copies moved or set aside",
  chosenCopies: "copies chosen by the operator",
  recoveries: "recoveries",
  olderDisks: "older disks",
  clones: "clones",
  rejoins: "rejoins",
  exports: "exports",
  imports: "imports",
  followedAdvice: "printed commands run",
  folderSteps: "steps on a bind mount",
}
type Count = keyof typeof counts

export type VolumeFigures = Figures & Readonly<Record<Count, number>>

export const volumeSuite: ChaosSuite<ClusterPlan, VolumeFigures> = {
  script: "chaos:volumes",
  draw: drawVolumePlan,
  play: runVolumePlan,
  describe: clusterSuite.describe,
  summarize(runs) {
    const totals = Object.entries(counts).map(
      ([name, title]) => `${title} ${runs.reduce((sum, run) => sum + run[name as Count], 0)}`,
    )
    return [[clusterSuite.summarize(runs)[0], ...totals].join(", ")]
  },
}

/** Runs a plan with the ledger and all checkers of a cluster. */
export function runVolumePlan(plan: ClusterPlan, options: Pick<RunOptions, "log"> = {}): Run<VolumeFigures> {
  let operator: Operator | undefined
  const operations = Object.entries(volumeOperations).map(([kind, aim]) => {
    const pick = (choice: Choice) => operator && aim(choice, operator)
    return [kind, { weight: 1, pick }] as const
  })
  const ofFolder = plan.steps.filter(({ act }) => folderKinds.includes(act.kind))
  const ofVolumes = { ...plan, steps: plan.steps.filter((step) => !ofFolder.includes(step)) }
  const { failure, figures } = runPlan(ofVolumes, {
    ...options,
    operations: Object.fromEntries(operations),
    checkers: [...allCheckers(), assignedAtHome],
    checks: [{ name: "ledger", watch: () => ({ event: () => void operator?.ledger.check() }) }],
    setup(cluster, monitor) {
      operator = new Operator(cluster, monitor)
      for (const { name } of cluster.world.hosts)
        cluster.apply({ type: "engine", host: name, request: { op: "pull", image: toolImage } })
    },
    settle(cluster, monitor, runUntil) {
      const unsettled = operator?.recoveries
        ? settleAfterRecovery(cluster, runUntil)
        : checkEventually(cluster, monitor, runUntil)
      return unsettled ?? (operator && resolveWaits(cluster.world, operator, runUntil))
    },
  })

  const { ledger, chosenCopies = 0, recoveries = 0, followedAdvice = 0 } = operator ?? {}
  const writes = ledger?.copies.writes ?? 0
  const protectedWrites = ledger?.protectedWrites ?? 0
  const installedCopies = ledger?.copies.installed ?? 0
  const ofHosts = operator?.hosts.counts ?? { olderDisks: 0, clones: 0, rejoins: 0 }
  const folders = ofFolder.length > 0 && !failure ? runFolderSteps({ ...plan, steps: ofFolder }, options) : undefined
  return {
    failure: failure ?? folders?.failure,
    figures: {
      ...figures,
      ...ofHosts,
      ...(operator?.archives.counts ?? { exports: 0, imports: 0 }),
      followedAdvice,
      folderSteps: folders?.figures.steps ?? 0,
      writes,
      protectedWrites,
      installedCopies,
      chosenCopies,
      recoveries,
    },
  }
}

/**
 * Runs the final checks with a new monitor, which starts from the remaining manager's state. The recovery has ended the
 * first monitor's log.
 */
function settleAfterRecovery(cluster: Cluster, runUntil: RunUntil): string | undefined {
  const { world } = cluster
  runUntil(() => !world.hosts.some(({ isStopping }) => isStopping), minutes(1))
  cluster.recover()
  runUntil(() => world.leader() !== undefined, minutes(1))
  const store = world.leader()?.manager?.store
  if (store === undefined) return "no manager leads after the recovery"
  return checkEventually(cluster, new Monitor(world, [], ClusterStore.decode(store.encode())), runUntil)
}
