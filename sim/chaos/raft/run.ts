import { createHash } from "node:crypto"
import { allCheckers } from "../../raft/checkers/all.ts"
import { Trace } from "../../trace.ts"
import { timeElections } from "../election-times.ts"
import { type Check, type RaftSchedule, runSchedule } from "../index.ts"
import { RaftTarget } from "../property/raft-target.ts"
import { type ChaosSuite, type Run, splitByTested } from "../suite.ts"
import type { Operation } from "./history.ts"
import { checkLiveness } from "./liveness.ts"
import { describePlan } from "./log.ts"
import { drawPlan, type RaftPlan } from "./plan.ts"
import { describeStatistics, Statistics } from "./statistics.ts"
import { testedProperties } from "./tested.ts"
import type { WorldOptions } from "./world.ts"

export interface RaftRun extends Run<Statistics> {
  readonly operations: ReadonlyArray<Operation>
}

export const raftSuite: ChaosSuite<RaftPlan, Statistics> = {
  script: "chaos",
  draw: drawPlan,
  play,
  describe: describePlan,
  account(runs) {
    const undecided = runs.reduce((sum, run) => sum + run.undecided, 0)
    return {
      virtual_ms: runs.reduce((sum, run) => sum + run.virtual_ms, 0),
      steps: runs.flatMap(({ kinds }) => kinds),
      ...splitByTested(
        [...allCheckers(), liveness, linearizability].map(({ name }) => name),
        runs.flatMap(testedProperties),
      ),
      elections_ms: runs.flatMap(({ elections_ms }) => elections_ms),
      remarks:
        undecided > 0 ? [`Histories with too many overlapping calls to judge their linearizability: ${undecided}`] : [],
    }
  },
  summarize: (runs) => {
    const sum = new Statistics()
    for (const figures of runs) sum.add(figures)
    return [describeStatistics(sum).join(", ")]
  },
}

/**
 * The event limit of a seed, which has far more load than a property. With one entry in each append, a link that
 * reorders them causes large bursts.
 */
const maxEvents = 10_000_000

/** Checks that a random quorum recovers alone once it is healed, and then that the others do. */
const liveness: Check = {
  name: "liveness",
  watch: (_, target) => ({ finish: () => (target instanceof RaftTarget ? checkLiveness(target.world) : undefined) }),
}

/**
 * Checks linearizability. Unlike `linearizable`, it counts a search that gives up instead of failing, because seeds
 * have far longer histories than properties.
 */
const linearizability: Check = {
  name: "linearizability",
  watch: (_, target) => ({
    finish() {
      const { violation, undecided } = target.checkHistory()
      if (target instanceof RaftTarget) target.world.figures.undecided += undecided
      return violation
    },
  }),
}

/** Runs a plan: safety under faults, then liveness of a healed quorum, then linearizability of all clients' histories. */
export function play(plan: RaftPlan, { checkers, log, ...raft }: WorldOptions = {}): RaftRun {
  const safety: Check = { name: "safety", raftCheckers: () => checkers ?? allCheckers(), watch: () => ({}) }
  const schedule: RaftSchedule = { ...plan, target: "raft" }
  const times: Array<number> = []
  const checks = [safety, liveness, linearizability, timeElections(times)]
  const { failure, run } = runSchedule(schedule, checks, { raft, log, maxEvents })
  const { cluster, figures, history } = run.world
  figures.elections_ms.push(...times)
  figures.runs = 1
  figures.virtual_ms = cluster.now
  figures.events = cluster.queue.processed
  figures.operations = history.operations.length
  figures.unknown = history.operations.filter(({ end }) => end === undefined).length
  return { failure, figures, operations: history.operations }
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
