// DRYDOCK_PROJECTS=100 runs more projects, DRYDOCK_PROPERTY_SEED others, and DRYDOCK_ONLY=p7,p12 only those.
import { describe, expect, it } from "vitest"
import { sampleProjects } from "../../testbed/beside-compose/project.ts"
import { withRealSides } from "../../testbed/beside-compose/real/sides.ts"
import { describeResult, summarize, verdictOf } from "../../testbed/beside-compose/report.ts"
import { type Result, runBatch } from "../../testbed/beside-compose/run.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { randomRuns } from "../support/runs.ts"

const seed = Number(process.env.DRYDOCK_PROPERTY_SEED ?? 1)
const only = process.env.DRYDOCK_ONLY?.split(",").map((name) => Number(name.replace(/^p/, "")))
const count = only ? Math.max(...only) : Number(process.env.DRYDOCK_PROJECTS ?? randomRuns(4))
const projects = sampleProjects(seed, count).filter((_, index) => only?.includes(index + 1) ?? true)

/** An engine has addresses for 30 networks. */
const batchSize = 20
const batches = Array.from({ length: Math.ceil(projects.length / batchSize) }, (_, index) => index)

const print = (text: string) => process.stderr.write(`${text}\n`)

describe.skipIf(missingDockerd() !== undefined)(
  "generated projects, under docker compose and on two real nodes",
  () => {
    const all: Array<Result> = []

    it.each(batches)(
      "what works or survives under compose does so on the cluster, or is refused beforehand (batch %i)",
      { timeout: 1_800_000 },
      async (index) => {
        const batch = projects.slice(index * batchSize, (index + 1) * batchSize)
        const began = performance.now()
        const showProgress = (step: string) => print(`${Math.round((performance.now() - began) / 1000)} s: ${step}`)
        const results = await withRealSides((sides) => runBatch(sides, batch, showProgress))

        all.push(...results)
        for (const result of results) print(describeResult(result, seed))
        print(summarize(all))
        const different = results.filter((result) => verdictOf(result) === "different")
        expect(different.map(({ project }) => project.name)).toEqual([])
      },
    )

    it.skipIf(only)("at least half of the projects go through all steps, so that refusing is no way to pass", () => {
      expect(all.filter(({ ended }) => !ended).length).toBeGreaterThanOrEqual(projects.length / 2)
    })
  },
)
