import { Cluster } from "../../cluster/cluster.ts"
import type { ChaosSuite, Failure, Run } from "../suite.ts"
import { allCheckers } from "./checkers/all.ts"
import { inputsOf } from "./inputs.ts"
import { Monitor } from "./monitor.ts"
import { type Checker, OrchestrationViolation } from "./observation.ts"
import { type OperationKind, operationGroups } from "./operation.ts"
import { type ClusterPlan, drawPlan } from "./plan.ts"
import { checkEventually, type RunUntil } from "./settle.ts"

export interface Figures {
  readonly virtual_ms: number
  readonly events: number
  readonly entries: number
  readonly leaderships: number
  readonly steps: number
  /** Of its steps. */
  readonly kinds: ReadonlyArray<OperationKind>
}

export const clusterSuite: ChaosSuite<ClusterPlan, Figures> = {
  script: "chaos:cluster",
  draw: drawPlan,
  play: runPlan,
  describe: ({ managers, workers, spares, steps }) => [
    `  ${managers} managers, ${workers} workers, ${spares} spares`,
    ...steps.map(({ act, run_ms }) => `  ${act.kind} ${act.n} ${act.m} and then ${run_ms} ms`),
  ],
  summarize: (runs) => {
    const sum = (name: Exclude<keyof Figures, "kinds">): number => runs.reduce((all, run) => all + run[name], 0)
    const drawn = runs.flatMap(({ kinds }) => kinds)
    const count = (...kinds: ReadonlyArray<OperationKind>): number => drawn.filter((one) => kinds.includes(one)).length
    return [
      `clusters ${runs.length}, virtual hours ${(sum("virtual_ms") / 3_600_000).toFixed(1)}, events ${sum("events")}, steps ${sum("steps")}, entries ${sum("entries")}, leaders ${sum("leaderships")}`,
      ...Object.entries(operationGroups).map(
        ([group, kinds]) =>
          `${group}: ${count(...kinds)} (${kinds.map((kind) => `${kind} ${count(kind)}`).join(", ")})`,
      ),
    ]
  },
}

export interface RunOptions {
  readonly checkers?: ReadonlyArray<Checker>
  /** Told of each line: what was done, and what came of it. */
  readonly log?: (at_ms: number, line: string) => void
}

/**
 * Runs a plan: its operations, with every checker after every event, then what must settle without faults.
 * Deterministic.
 */
export function runPlan(plan: ClusterPlan, options: RunOptions = {}): Run<Figures> {
  const { seed, managers, workers, spares, raftLimits, network } = plan
  const cluster = new Cluster({ seed, managers, workers, raftLimits, cold: true })
  for (let n = 1; n <= spares; n++) cluster.addHost(`spare${n}`)
  const { queue } = cluster.world
  const watch = new Monitor(cluster.world, options.checkers ?? allCheckers())
  const { log } = options
  const start = cluster.world.start
  if (log) cluster.journal.listen(({ at, text }) => log(at - start, text))
  const runUntil: RunUntil = (condition, within) => {
    const end = queue.now + within
    while (!condition()) {
      if (queue.nextAt === undefined || queue.nextAt > end) {
        queue.runFor(end - queue.now)
        return false
      }
      queue.runNext()
      watch.check()
    }
    return true
  }
  let failure: Failure | undefined
  try {
    runUntil(() => cluster.hasFormed(), 30_000)
    cluster.apply({ type: "conditions", ...network })
    for (const { act, run_ms } of plan.steps) {
      log?.(queue.now - start, `- ${act.kind} ${act.n} ${act.m}`)
      for (const input of inputsOf(cluster.world, act)) cluster.apply(input)
      runUntil(() => false, run_ms)
    }
    log?.(queue.now - start, "- peace")
    const what = checkEventually(cluster, watch, runUntil)
    if (what !== undefined) failure = { kind: "eventually", at_ms: queue.now - start, what }
  } catch (error) {
    const what =
      error instanceof Error
        ? error instanceof OrchestrationViolation
          ? error.message
          : (error.stack ?? error.message)
        : String(error)
    failure = { kind: kindOf(error), at_ms: queue.now - start, what }
  }
  const { entries, leaderships } = watch
  return {
    failure,
    figures: {
      virtual_ms: queue.now - start,
      events: queue.processed,
      entries,
      leaderships,
      steps: plan.steps.length,
      kinds: plan.steps.map(({ act }) => act.kind),
    },
  }
}

function kindOf(error: unknown): string {
  if (error instanceof OrchestrationViolation) return error.checker
  return error instanceof Error && error.name === "InvariantViolation" ? "assertion" : "error"
}
