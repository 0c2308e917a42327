import { execFileSync } from "node:child_process"
import { readdirSync, readFileSync } from "node:fs"
import { basename, join } from "node:path"
import { describe, expect, it } from "vitest"
import { parse } from "yaml"
import { filesOf, repeats } from "./tiers.ts"

/** The jobs of a level, with a name for each tier of those that share a run. */
const jobsOf = (...level: ReadonlyArray<string>): Array<string> =>
  execFileSync("bash", [".ci/run", "--list", ...level], { encoding: "utf8" })
    .trim()
    .split(/[\n,]/)

const workflow = (name: string) => parse(readFileSync(`.github/workflows/${name}.yml`, "utf8"))

const sources = readdirSync("test", { recursive: true, encoding: "utf8" })
  .filter((name) => name.endsWith(".ts"))
  .map((name) => join("test", name))
const testFiles = sources.filter((path) => path.endsWith(".test.ts"))

describe("the levels of CI", () => {
  it("run every test file", () => {
    expect(filesOf(jobsOf("full"))).toEqual(testFiles)
  })

  it("leave only repeats, planted bugs, other installers and other hosts to the full level", () => {
    const short = new Set(filesOf(jobsOf()))
    const later = /\/planted-|^test\/install\/(installers|hosts)\//
    expect(testFiles.filter((path) => !short.has(path))).toEqual(
      testFiles.filter((path) => later.test(path) || repeats.has(path)),
    )
  })

  it("keep in the short level the tests that a repeat names", () => {
    const short = new Set(filesOf(jobsOf()))
    for (const [path, others] of repeats) {
      expect(testFiles).toContain(path)
      expect(others, path).not.toEqual([])
      expect(
        others.filter((other) => !short.has(other)),
        path,
      ).toEqual([])
    }
  })

  it("repeat with all seeds every file that depends on their number", () => {
    expect(jobsOf("full")).toContain("seeds")
    const repeated = filesOf(["seeds"])
    expect(repeated).toContain("test/sim/chaos/cluster/chaos.test.ts")
    // Other tiers need other arguments of vitest.
    expect(filesOf(["in-process", "processes", "slow", "engines", "repeats"])).toEqual(expect.arrayContaining(repeated))

    // The tier does not follow imports, so a helper must get its number of runs from the test file.
    const importers = sources.filter((path) => /from "[./]+(\/support)?\/runs\.ts"/.test(readFileSync(path, "utf8")))
    expect(importers.filter((path) => !repeated.includes(path))).toEqual(["test/support/timeouts.ts"])
  })

  it("both run on GitHub, and before a release is published", () => {
    expect(workflow("ci").jobs.check.strategy.matrix.job.sort()).toEqual(jobsOf("full").sort())
    const { jobs } = workflow("release")
    expect(jobs.full).toEqual({ uses: "./.github/workflows/ci.yml" })
    expect(jobs.publish.needs).toContain("full")
  })

  it.each(readdirSync(".github/workflows"))(
    "run in the containers of %s only after their cgroups are ready",
    (file) => {
      const jobs: Array<{ steps?: Array<{ run?: string }> }> = Object.values(workflow(basename(file, ".yml")).jobs)
      for (const { steps = [] } of jobs.filter((job) => "container" in job))
        expect(steps.map(({ run }) => run).join("\n")).toMatch(/^tools\/container-cgroups\.sh$.*\.ci\/run/ms)
    },
  )
})

it("the release workflow bundles the newest Node 24", () => {
  const { node, hosts } = workflow("release").jobs
  expect(node.steps[0].with).toMatchObject({ "node-version": 24, "check-latest": true })
  expect(JSON.stringify(hosts.steps)).toMatch(/"node-version":"\S+ needs\.node\.outputs\.version /)
})
