// DRYDOCK_PROJECTS=20 runs more projects.
import { expect, it, onTestFinished } from "vitest"
import { sampleProjects } from "../../testbed/beside-compose/project.ts"
import { ComposeSide } from "../../testbed/beside-compose/real/compose-side.ts"
import { importProjectImages } from "../../testbed/beside-compose/real/engine.ts"
import { describeResult, summarize, verdictOf } from "../../testbed/beside-compose/report.ts"
import { runBatch } from "../../testbed/beside-compose/run.ts"
import { missingDockerd, startDockerd } from "../../testbed/dockerd.ts"
import { SimulatedSide } from "../sim/fidelity/simulated-side.ts"
import { randomRuns } from "../support/runs.ts"

const seed = 1
const count = Math.min(20, Number(process.env.DRYDOCK_PROJECTS ?? randomRuns(3)))
// The simulated side has neither the laptop's images nor the hosts' ports, and starts no containers by hand.
const projects = sampleProjects(seed, count).map((project) => ({
  ...project,
  proxy: undefined,
  isBuilt: false,
  hasStandalone: false,
}))

it.skipIf(missingDockerd() !== undefined)(
  "what works or survives in generated projects under real compose does so on a simulated cluster",
  { timeout: 1_800_000 },
  async () => {
    const laptop = await startDockerd()
    onTestFinished(() => laptop.stop(), 300_000)
    await importProjectImages(laptop, "local")

    const results = await runBatch(
      { compose: new ComposeSide(laptop), cluster: new SimulatedSide() },
      projects,
      () => {},
    )
    process.stderr.write(
      `${[...results.map((result) => describeResult(result, seed)), summarize(results)].join("\n")}\n`,
    )
    expect(results.map(verdictOf)).not.toContain("different")
    expect(results.filter(({ ended }) => !ended).length).toBeGreaterThanOrEqual(projects.length / 2)
  },
)
