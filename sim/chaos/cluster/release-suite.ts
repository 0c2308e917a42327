// What is shared by the suites that release one stack on a small cluster.
import type { ChaosSuite } from "../suite.ts"
import { describeOperation } from "./operation.ts"
import type { ClusterPlan } from "./plan.ts"
import { type RunOptions, runPlan } from "./run.ts"

export type ReleasePlan = Pick<ClusterPlan, "seed" | "steps">

/** The operations and checks of one run. `count` is called at its end. */
export interface ReleaseRun<Count extends string> extends RunOptions {
  readonly count: () => Readonly<Record<Count, number>>
}

export type ReleaseSuite<Count extends string> = ChaosSuite<
  ReleasePlan,
  Readonly<Record<Count, number>> & { readonly leaderships: number }
>

interface Definition<Count extends string> extends Pick<ReleaseSuite<Count>, "script" | "draw"> {
  /** The counts that the summary adds up. */
  readonly counts: ReadonlyArray<Count>
  readonly prepare: (seed: number) => ReleaseRun<Count>
}

const smallCluster = { managers: 3, workers: 1, spares: 0, raftLimits: {}, network: {} }

export function releaseSuite<Count extends string>({
  script,
  draw,
  counts,
  prepare,
}: Definition<Count>): ReleaseSuite<Count> {
  return {
    script,
    draw,
    play(plan, options) {
      const run = prepare(plan.seed)
      const { failure, figures } = runPlan({ ...plan, ...smallCluster }, { ...options, ...run })
      return { failure, figures: { ...run.count(), leaderships: figures.leaderships } }
    },
    describe: ({ steps }) => steps.map(describeOperation),
    summarize(runs) {
      const sum = (name: Count | "leaderships"): number => runs.reduce((all, run) => all + run[name], 0)
      const totals = counts.map((name) => `${name} ${sum(name)}`)
      return [`clusters ${runs.length}, ${totals.join(", ")}, leaders ${sum("leaderships")}`]
    },
  }
}
