import { drawGroups } from "../../actions/cluster-row.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { timeElections } from "../election-times.ts"
import { type Check, type ClusterRun, type ClusterSchedule, type ClusterStep, runSchedule } from "../index.ts"
import { type ChaosSuite, type Run, splitByTested } from "../suite.ts"
import { allCheckers } from "./checkers/all.ts"
import { applyLoad, describeLongStep } from "./load.ts"
import { Monitor } from "./monitor.ts"
import type { Checker } from "./observation.ts"
import { describeOperation, type Operations, operationsIn } from "./operation.ts"
import { checkOutage, outageProperty } from "./outages.ts"
import { type ClusterPlan, drawPlan, withConditions, withOutage, withRepeatedRequests, withShutdowns } from "./plan.ts"
import { checkEventually } from "./settle.ts"

export interface Figures {
  readonly virtual_ms: number
  readonly events: number
  readonly entries: number
  readonly leaderships: number
  readonly steps: number
  /** The kind of each step. */
  readonly kinds: ReadonlyArray<string>
  /** The kinds of the steps that were possible at their moment. */
  readonly performed: ReadonlyArray<string>
  /** The properties that the run has put to the test. */
  readonly tested: ReadonlyArray<string>
  readonly elections_ms: ReadonlyArray<number>
}

const failover = "failover while hosts stay dead"
const convergence = "convergence"

export const clusterSuite: ChaosSuite<ClusterPlan, Figures> = {
  script: "chaos:cluster",
  draw: (seed) => withOutage(withShutdowns(withRepeatedRequests(withConditions(drawPlan(seed))))),
  play: runPlan,
  describe: ({ managers, workers, spares, load, steps, outage }) => [
    `  ${managers} managers, ${workers} workers, ${spares} spares${load ? ", under load" : ""}`,
    ...steps.map(describeOperation),
    ...(outage ? [`  then an outage: ${outage.cause}, and ${outage.attempt} is tried`] : []),
  ],
  account(runs) {
    const steps = runs.flatMap(({ performed }) => performed)
    const skipped = runs.reduce((sum, run) => sum + run.steps, 0) - steps.length
    return {
      virtual_ms: runs.reduce((sum, run) => sum + run.virtual_ms, 0),
      steps,
      ...splitByTested(
        [...allCheckers().map(({ name }) => name), failover, convergence, outageProperty],
        runs.flatMap(({ tested }) => tested),
      ),
      elections_ms: runs.flatMap(({ elections_ms }) => elections_ms),
      remarks: skipped > 0 ? [`Steps that were skipped, because they had nothing to act on: ${skipped}`] : [],
    }
  },
  summarize: (runs) => {
    const sum = (name: Exclude<keyof Figures, "kinds" | "performed" | "tested" | "elections_ms">): number =>
      runs.reduce((all, run) => all + run[name], 0)
    const drawn = runs.flatMap(({ kinds }) => kinds)
    const count = (...kinds: ReadonlyArray<string>): number => drawn.filter((kind) => kinds.includes(kind)).length
    return [
      `clusters ${runs.length}, virtual seconds ${Math.round(sum("virtual_ms") / 1_000)}, events ${sum("events")}, steps ${sum("steps")}, entries ${sum("entries")}, leaders ${sum("leaderships")}`,
      ...drawGroups.map((group) => {
        const kinds = Object.keys(operationsIn(group))
        return `${group}: ${count(...kinds)} (${kinds.map((kind) => `${kind} ${count(kind)}`).join(", ")})`
      }),
    ]
  },
}

const shortSteps: Check<ClusterRun> = {
  name: "short steps",
  watch: ({ cluster }) => ({ event: () => describeLongStep(cluster.world) }),
}

const acceptedMessages: Check<ClusterRun> = {
  name: "nodes accept every message",
  watch({ cluster }) {
    let first: string | undefined
    cluster.world.wire.refused = (text) => {
      first ??= text
    }
    return { event: () => first }
  },
}

export interface RunOptions {
  readonly checkers?: ReadonlyArray<Checker>
  /** The checks that a suite adds to the usual ones. */
  readonly checks?: ReadonlyArray<Check<ClusterRun>>
  readonly operations?: Operations
  /** Ends the faults after the last step, and returns what does not settle. */
  readonly settle?: typeof checkEventually
  /** Prepares the cluster once it has formed. It is not called for a plan with a load. */
  readonly setup?: (cluster: Cluster, monitor: Monitor) => void
  /** Receives a line for each step and its result. */
  readonly log?: (at_ms: number, line: string) => void
}

/**
 * Runs a plan: its operations, with every checker after every event, then what must settle without faults.
 * Deterministic.
 */
export function runPlan(plan: ClusterPlan, options: RunOptions = {}): Run<Figures> {
  const { checkers = allCheckers(), checks = [], settle = checkEventually, operations, setup, log } = options
  let monitor: Monitor | undefined
  // The invariants and the end share one monitor, whose store is that of the committed entries.
  const settles: Check<ClusterRun> = {
    name: "eventually",
    watch(run) {
      const own = new Monitor(run.cluster.world, checkers)
      monitor = own
      return {
        early: () => void own.check(),
        finish(runUntil) {
          log?.(run.now, "- peace")
          return settle(run.cluster, own, runUntil)
        },
      }
    },
  }
  const steps = plan.steps.map(({ act, run_ms }): ClusterStep => ({ do: "operation", operation: act, wait_ms: run_ms }))
  const { load, outage, ...rest } = plan
  const reportsOutage: Check<ClusterRun> = {
    name: outageProperty,
    watch: ({ cluster }) => ({ finish: (runUntil) => outage && checkOutage(cluster, outage, runUntil) }),
  }
  const schedule: ClusterSchedule = { ...rest, target: "cluster", steps }
  const elections_ms: Array<number> = []
  const all = [settles, acceptedMessages, ...checks, timeElections(elections_ms), reportsOutage]
  const { failure, run } = load
    ? runSchedule(schedule, [shortSteps, ...all], {
        log,
        operations,
        setup: (cluster) => applyLoad(cluster, load),
      })
    : runSchedule(schedule, all, {
        log,
        operations,
        setup: (cluster) => monitor && setup?.(cluster, monitor),
      })
  return {
    failure,
    figures: {
      virtual_ms: run.now,
      events: run.queue.processed,
      entries: monitor?.entries ?? 0,
      leaderships: monitor?.leaderships ?? 0,
      steps: plan.steps.length,
      performed: run.performed,
      tested: [
        ...checkers.filter(({ isTested }) => isTested).map(({ name }) => name),
        ...(monitor?.hasTestedFailover ? [failover] : []),
        ...(run.performed.length > 0 ? [convergence] : []),
        ...(outage ? [outageProperty] : []),
      ],
      elections_ms,
      kinds: plan.steps.map(({ act }) => act.kind),
    },
  }
}
