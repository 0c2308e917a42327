import { readFileSync } from "node:fs"
import { describe, expect, it } from "vitest"
import { clusterSuite } from "../../../sim/chaos/cluster/run.ts"
import { raftSuite } from "../../../sim/chaos/raft/run.ts"
import { drydock } from "../helper.ts"

describe("drydock chaos", () => {
  it("runs as many seeds as --seeds gives, and reports the number of runs", async () => {
    const { exitCode, stdout } = await drydock(["chaos", "--seeds", "3"])
    expect(exitCode).toBe(0)
    expect(stdout).toMatch(/no violation\. .*runs 3,/)
  })

  it.each([
    [[], "election safety"],
    [["--cluster"], "failover while hosts stay dead"],
  ])("%j shows its progress in a terminal, and then what it has tested", async (flags, property) => {
    const { stdout } = await drydock(["chaos", "--seeds", "2", ...flags], {}, { isTerminal: true })
    expect(stdout).toMatch(/1 of 2 seeds.*Faults and other steps.*Properties that held.*no violation\. 2 seeds/s)
    expect(stdout).toContain(property)
    expect(stdout).toContain("\r\x1b[KFaults")

    const bars = [...stdout.matchAll(/^ {2}(?:under \S+ s|longer) +(\d+)/gm)].map(([, count]) => Number(count))
    const elections = bars.reduce((sum, count) => sum + count)
    const forScripts = await drydock(["chaos", "--seeds", "2", ...flags])
    expect(forScripts.stdout).toMatch(new RegExp(`(elections|leaders) ${elections}\\b`))
  })

  it.each([
    [[], "removed stays removed"],
    [["--cluster"], "update pace"],
  ])("%j does not list a property that no step has tested", async (flags, property) => {
    const { stdout } = await drydock(["chaos", "--seed", "7", "--steps", "0", ...flags], {}, { isTerminal: true })
    expect(stdout).toContain("No step has tested the other")
    expect(stdout).not.toContain(property)
  })

  it("names only steps and properties that the manual explains", () => {
    const seeds = Array.from({ length: 300 }, (_, i) => i + 1)
    const names = new Set([
      ...seeds.flatMap((seed) => raftSuite.draw(seed).steps.map(({ fault }) => fault.type)),
      ...seeds.flatMap((seed) => clusterSuite.draw(seed).steps.map(({ act }) => act.kind)),
      ...[raftSuite, clusterSuite].flatMap((suite) => suite.account?.([]).untested ?? []),
    ])
    const pages = ["docs/internals/chaos-suites.md", "docs/reference/faults.md"]
    const manual = pages.map((page) => readFileSync(page, "utf8")).join()
    expect([...names].filter((name) => !manual.includes(`\`${name}\``))).toEqual([])
  })

  it("runs one seed with --seed, and prints its events with --log", async () => {
    const quiet = await drydock(["chaos", "--seed", "7"])
    const told = await drydock(["chaos", "--seed", "7", "--log"])
    expect(quiet.stdout).toMatch(/runs 1,/)
    expect(told.stdout).toContain("leader in term")
    expect(quiet.stdout).not.toContain("leader in term")
  })

  it("takes the steps and clients of a shrunk run, as a failure prints them", async () => {
    const { exitCode, stdout } = await drydock(["chaos", "--seed", "7", "--steps", "0,1,2", "--clients", "0"])
    expect(exitCode).toBe(0)
    expect(stdout).toMatch(/runs 1,/)
  })

  it.each([
    [["--steps", "999"], "--steps names 999"],
    [["--cluster", "--clients", "0"], "--clients names 0, but it has 0 clients"],
  ])("fails instead of passing without what %s names", async (args, message) => {
    const { exitCode, stdout } = await drydock(["chaos", "--seed", "7", ...args])
    expect([exitCode, stdout]).toEqual([1, expect.stringContaining(`seed 7 was not run: ${message}`)])
  })

  it("refuses invalid options before it runs anything", async () => {
    expect(await drydock(["chaos", "--minutes", "0"])).toMatchObject({
      exitCode: 125,
      stdout: "",
      stderr: "--minutes must be more than 0\n",
    })
    expect(await drydock(["chaos", "--steps", "a"])).toMatchObject({ exitCode: 125, stdout: "" })
  })
})
