import { resolve } from "node:path"
import { describe, expect, it } from "vitest"
import { planOf } from "./plan.ts"

const testsFor = (line: string) => planOf(line.split(" ")).runs.flatMap(({ tests }) => tests)

describe("npm run mutate", () => {
  it.each([
    ["in the folder that mirrors the file", "raft/roles.ts", "raft/elections"],
    ["in a folder below that", "raft/roles.ts", "raft/golden/golden"],
    ["in the nearest folder above", "scheduler/orchestrator/update/slot-update.ts", "scheduler/orchestrator/update"],
    ["above a mirror that has few tests", "raft/snapshot/outgoing.ts", "raft/golden/golden"],
    ["with one simulated engine", "nodes/agent/agent.ts", "nodes/agent/task-life"],
    ["that --tests names", "scheduler/placement/placer.ts --tests test/scheduler/", "scheduler/plan"],
  ])("runs a test %s", (_, line, test) => {
    expect(testsFor(line)).toContain(`test/${test}.test.ts`)
  })

  it.each([
    ["of another folder", "scheduler/placement/placer.ts", "scheduler/plan"],
    ["that does not load the file", "raft/roles.ts", "raft/codec/numbers"],
    ["with a whole Raft cluster", "raft/roles.ts", "raft/simulation"],
    ["whose helper starts a whole cluster", "nodes/manager/leader.ts", "nodes/manager/history/why"],
    ["with processes", "raft/roles.ts", "raft/storage/sqlite/machine/serve.process"],
  ])("leaves out a test %s", (_, line, test) => {
    expect(testsFor(line)).not.toContain(`test/${test}.test.ts`)
  })

  it("gives files one run if they have the same tests", () => {
    const placer = "scheduler/placement/placer.ts"
    expect(planOf(["./raft/roles.ts:1-9", resolve(placer), "raft/roles.ts:20-20", "--jobs", "2"])).toMatchObject({
      runs: [{ targets: ["raft/roles.ts:1-9", "raft/roles.ts:20-20"] }, { targets: [placer] }],
      jobs: 2,
    })
  })

  it.each([
    ["--jobs 2", "name at least one source file"],
    ["raft/role.ts", "raft/role.ts: no such file"],
    ["raft", "raft is a folder; name its files"],
    ["README.md", "is not a TypeScript source file"],
    ["test/tiers.ts", "is not a TypeScript source file"],
    ["raft/roles.ts:7", "lines must be FROM-TO"],
    ["raft/roles.ts:0-7", "lines must be FROM-TO"],
    ["raft/roles.ts:9-7", "lines must be FROM-TO"],
    ["raft/roles.ts:1-9000", "lines must be FROM-TO"],
    ["raft/roles.ts --jobs 0", "--jobs must be a number"],
    ["raft/roles.ts --fast", "Unknown option '--fast'"],
    ["raft/roles.ts --tests test/raf", "--tests test/raf: no such test file or folder"],
    ["raft/roles.ts --tests test/mutants", "no test in test/mutants loads raft/roles.ts"],
    ["sim/world/world.ts", "no test in test/sim loads sim/world/world.ts"],
  ])("refuses %s", (line, message) => {
    expect(() => testsFor(line)).toThrow(message)
  })
})
