import { beforeEach, expect, it, vi } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import { limits } from "../../../../core/limits.ts"
import { drawPlan } from "../../../../sim/chaos/cluster/plan.ts"
import { runPlan } from "../../../../sim/chaos/cluster/run.ts"
import { Cluster } from "../../../../sim/cluster/cluster.ts"
import { randomRuns } from "../../../support/runs.ts"

// As if entries held three changes and a cycle had room for two new tasks: what only the largest clusters see happens all the time.
beforeEach(() => {
  const numbers: Record<string, number> = limits
  vi.spyOn(numbers, "changesPerEntry", "get").mockReturnValue(3)
  vi.spyOn(numbers, "tasksMadePerCycle", "get").mockReturnValue(2)
})

it.each([
  { what: "three changes", entry_bytes: limits.entryBytes, runs: 60 },
  { what: "2,000 bytes", entry_bytes: 2_000, runs: 30 },
])(
  "a cycle that is split into entries of $what keeps every invariant, also when a leader is lost between them",
  (entry) => {
    const numbers: Record<string, number> = limits
    vi.spyOn(numbers, "entryBytes", "get").mockReturnValue(entry.entry_bytes)
    const seeds = randomRuns(entry.runs)
    const first = Number(process.env.DRYDOCK_SEED ?? 1)
    for (let seed = first; seed < first + seeds; seed++) {
      const { failure } = runPlan({ ...drawPlan(seed), load: undefined })
      if (failure) expect.fail(`seed ${seed}: ${failure.kind}, at ${failure.at_ms} ms: ${failure.what}`)
    }
  },
)

it("work that is interrupted after every few objects keeps every property", () => {
  const numbers: Record<string, number> = limits
  vi.spyOn(numbers, "workPerPortion", "get").mockReturnValue(30)
  vi.spyOn(numbers, "reportsPerCycle", "get").mockReturnValue(2)
  vi.spyOn(numbers, "registrationsPerCycle", "get").mockReturnValue(2)
  for (let seed = 1; seed <= randomRuns(20); seed++) {
    // Steps take time, so that faults and messages fall between the portions of a cycle.
    const { failure } = runPlan({ ...drawPlan(seed), load: { services: 0, work_us: 25 } })
    if (failure) expect.fail(`seed ${seed}: ${failure.kind}, at ${failure.at_ms} ms: ${failure.what}`)
  }
})

it("a request is answered once what it asked for is committed, and its tasks are made over several cycles", () => {
  const cluster = new Cluster({ seed: "small entries", managers: 3, workers: 5 })
  const sizes: Array<number> = []
  const made: Array<number> = []
  let index = 0
  cluster.world.observe((_host, output) => {
    if (output.type !== "applied" || output.index <= index) return
    index = output.index
    sizes.push(output.changes.length)
    made.push(output.changes.filter((change) => change.table === "tasks" && !change.before).length)
  })
  cluster.createService({
    Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "busybox:1", Args: ["sleep", "1d"] } },
    Mode: { Replicated: { Replicas: 40 } },
  })
  cluster.converge({ within: seconds(60) })
  expect(cluster.running("web")).toHaveLength(40)
  expect(Math.max(...made)).toBe(2)
  cluster.removeService("web")
  cluster.runUntil(() => cluster.tasks().length === 0, { what: "the end of its tasks" })
  expect(Math.max(...sizes)).toBe(3)
})
