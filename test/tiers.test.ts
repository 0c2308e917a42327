import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { divide, filesOf, gateList, listTestFiles, quickList, tierOf, times } from "./tiers.ts"

// In recorded CPU seconds. README.md says what they come to on the clock.
const quickBudget_s = 90
const gateBudget_s = 800

const files = listTestFiles()
const tiers = [...new Set(files.map((path) => tierOf(path)))]
const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((total, number) => total + number, 0)
const secondsOf = (paths: ReadonlyArray<string>): number => sum(paths.map((path) => times.get(path) ?? 0))

// A run that records times has to pass before they are saved.
describe.skipIf(process.env.DRYDOCK_TIMES)("the recorded times", () => {
  it("are those of all test files", () => {
    const unrecorded = files.filter((path) => !times.has(path))
    const own = [...new Set(unrecorded.map((path) => tierOf(path)))].join()
    expect(unrecorded, `run: npm test -- --record --tier ${own} ${unrecorded.join(" ")}`).toEqual([])
    expect([...times].filter(([, seconds]) => !(seconds >= 0))).toEqual([])
  })

  it("of the quick tests fit their budget", () => {
    expect(secondsOf(filesOf(["quick"])), "remove a line from test/quick.txt").toBeLessThanOrEqual(quickBudget_s)
  })

  it("of the gate fit its budget", () => {
    expect(secondsOf(filesOf(tiers, "gate")), "remove a line from test/gate.txt").toBeLessThanOrEqual(gateBudget_s)
  })
})

describe("the lists of tests", () => {
  it("name only files and folders that exist", () => {
    expect(quickList.filter((path) => !files.includes(path))).toEqual([])
    expect(gateList.filter((line) => !files.some((path) => path.startsWith(line)))).toEqual([])
  })

  it("name only tiers that their jobs run", () => {
    expect(quickList.filter((path) => tierOf(path) !== "quick")).toEqual([])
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
