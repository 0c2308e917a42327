import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { divide, filesOf, gateList, isOptional, listTestFiles, quickFiles, ruleFolders, tierOf } from "./tiers.ts"

const files = listTestFiles()
const tiers = [...new Set(files.map((path) => tierOf(path)))]
const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((total, number) => total + number, 0)

it.each([
  ["test/raft/new.test.ts", "quick", false],
  ["test/nodes/agent/volumes/new.test.ts", "quick", false],
  ["test/cli/new.test.ts", "slow", false],
  ["test/live/new.unit.test.ts", "slow", false],
  ["test/raft/new.process.test.ts", "slow", true],
  ["test/raft/new.chaos.test.ts", "slow", true],
  ["test/scheduler/volumes/chaos.test.ts", "slow", true],
  ["test/scheduler/groups/scenarios/new.test.ts", "slow", false],
  ["test/raft/planted-new.test.ts", "planted", true],
  ["test/compose/new.docker.test.ts", "engines", true],
])("%s is in the tier %s, and whether the gate may leave it out is %s", (path, tier, optional) => {
  expect([tierOf(path), isOptional(path)]).toEqual([tier, optional])
})

it("the gate runs every test that needs no process, engine or long chaos, and each once", () => {
  const run = [...filesOf(["quick"]), ...filesOf(tiers, "gate")]
  expect(run.filter((path) => !isOptional(path)).sort()).toEqual(files.filter((path) => !isOptional(path)))
})

describe("the lists of tests", () => {
  const unused = (lines: ReadonlyArray<string>, paths: ReadonlyArray<string>) =>
    lines.filter((line) => !paths.some((path) => path.startsWith(line)))

  it("have no line without an effect", () => {
    expect(unused([...ruleFolders, ...quickFiles], filesOf(["quick"]))).toEqual([])
    expect(unused(gateList, files.filter(isOptional))).toEqual([])
  })

  it("name only tiers that their jobs run", () => {
    expect(new Set(filesOf(tiers, "gate").map((path) => tierOf(path)))).toEqual(new Set(["slow", "engines", "install"]))
  })
})

describe("the shares of a full run", () => {
  it("have every test file exactly once", () => {
    expect(["1/3", "2/3", "3/3"].flatMap((share) => filesOf(tiers, share)).sort()).toEqual(files)
  })

  it("differ by at most the time of the longest file", () => {
    fc.assert(
      fc.property(fc.array(fc.nat(1_000)), fc.integer({ min: 1, max: 9 }), (seconds, count) => {
        const totals = divide(seconds.map(String), count, Number).map((share) => sum(share.map(Number)))
        expect(sum(totals)).toBe(sum(seconds))
        expect(Math.max(...totals) - Math.min(...totals)).toBeLessThanOrEqual(Math.max(0, ...seconds))
      }),
    )
  })
})
