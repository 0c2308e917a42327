import type { VolumeOperation } from "../../../../testbed/suites/volumes/operations.ts"
import { runVolumePlan } from "../../../../testbed/suites/volumes/run.ts"

/** Runs steps of volume chaos on one protected writer, without other faults. */
export function runSteps(kinds: ReadonlyArray<VolumeOperation>): ReturnType<typeof runVolumePlan> {
  // These numbers select a writer that follows its volume, is slow to stop, and runs on workers.
  const steps = ["deploy with label", ...kinds].map((kind) => ({ act: { kind, n: 3, m: 41 }, run_ms: 15_000 }))
  return runVolumePlan({
    seed: 1,
    managers: 3,
    workers: 2,
    spares: 0,
    raftLimits: {},
    network: {},
    steps,
  })
}
