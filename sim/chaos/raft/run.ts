import { createHash } from "node:crypto"
import { InvariantViolation } from "../../../raft/index.ts"
import { SafetyViolation } from "../../raft/observation.ts"
import { Trace } from "../../trace.ts"
import type { ChaosSuite, Failure, Run } from "../suite.ts"
import { type ClientHistory, describe, type Operation } from "./history.ts"
import { checkLinearizable } from "./linearizability.ts"
import { checkLiveness } from "./liveness.ts"
import { describePlan } from "./log.ts"
import { drawPlan, type RaftPlan } from "./plan.ts"
import { registerOfUniqueValues } from "./registers.ts"
import { describeStatistics, Statistics } from "./statistics.ts"
import { World, type WorldOptions } from "./world.ts"

export interface RaftRun extends Run<Statistics> {
  readonly operations: ReadonlyArray<Operation>
}

export const raftSuite: ChaosSuite<RaftPlan, Statistics> = {
  script: "chaos",
  draw: drawPlan,
  play,
  describe: describePlan,
  summarize: (runs) => {
    const sum = new Statistics()
    for (const figures of runs) sum.add(figures)
    return [describeStatistics(sum).join(", ")]
  },
}

/** Time for the first election, in virtual milliseconds. */
const calm_ms = 1_500

/**
 * Plays a plan: safety under faults, then liveness of a healed quorum, then linearizability of all clients' histories.
 */
export function play(plan: RaftPlan, options: WorldOptions = {}): RaftRun {
  const world = new World(plan, options)
  const { cluster, figures, history } = world
  const failure = attempt(world) ?? checkHistory(world.history, cluster.now, figures)
  figures.runs = 1
  figures.virtual_ms = cluster.now
  figures.events = cluster.queue.processed
  figures.operations = history.operations.length
  figures.unknown = history.operations.filter(({ end }) => end === undefined).length
  return { failure, figures, operations: history.operations }
}

function attempt(world: World): Failure | undefined {
  const { cluster, plan } = world
  try {
    cluster.runFor(calm_ms)
    for (const { fault, run_ms } of plan.steps) {
      world.inject(fault)
      cluster.runFor(run_ms)
    }
    const what = checkLiveness(world)
    return what === undefined ? undefined : { kind: "liveness", at_ms: cluster.now, what }
  } catch (error) {
    const what = error instanceof Error ? error.message : String(error)
    return { kind: kindOf(error), at_ms: cluster.now, what }
  }
}

function kindOf(error: unknown): string {
  if (error instanceof SafetyViolation) return error.checker
  return error instanceof InvariantViolation ? "assertion" : "error"
}

/** Checks each register by itself, as they are independent. */
function checkHistory(history: ClientHistory, at_ms: number, figures?: Statistics): Failure | undefined {
  const keys = new Set(history.operations.map(({ key }) => key))
  for (const key of keys) {
    const verdict = checkLinearizable(
      registerOfUniqueValues,
      history.operations.filter((operation) => operation.key === key),
    )
    if (verdict.outcome === "undecided" && figures) figures.undecided++
    if (verdict.outcome !== "not linearizable") continue
    const last = verdict.order.slice(-6).map(describe).join("\n    ")
    const stuck = verdict.stuck.map(describe).join("\n    ")
    const what = `register ${key}: no order explains all results. The best one ends with\n    ${last}\n  and then none of these may come\n    ${stuck}`
    return { kind: "linearizability", at_ms, what }
  }
  return undefined
}

/** A hash of all events of a run, to compare runs. */
export function traceOf(plan: RaftPlan): string {
  const trace = new Trace()
  const run = play(plan, {
    trace: (at, { member, ...event }) => trace.record(at, `member ${member.id}`, event, []),
  })
  const { failure, operations } = run
  return createHash("sha256")
    .update(`${trace.digest()} ${JSON.stringify({ failure, operations })}`)
    .digest("hex")
}
