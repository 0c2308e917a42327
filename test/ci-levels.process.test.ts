import { execFileSync } from "node:child_process"
import { readdirSync, readFileSync } from "node:fs"
import { basename } from "node:path"
import { describe, expect, it } from "vitest"
import { parse } from "yaml"

const jobsOf = (...level: ReadonlyArray<string>): Array<string> =>
  execFileSync("bash", [".ci/run", "--list", ...level], { encoding: "utf8", stdio: "pipe" })
    .trim()
    .split("\n")

const workflow = (name: string) => parse(readFileSync(`.github/workflows/${name}.yml`, "utf8"))

const sharesOf = (count: number): Array<string> => Array.from({ length: count }, (_, at) => `${at + 1}/${count}`)

describe("the levels of CI", () => {
  it("have a job in the gate for the quick tests, and for each tier of its list", () => {
    expect(jobsOf().sort()).toEqual(["journeys", "lint", "package", "scenarios", "user"])
  })

  it.each([2, 3, 7])("run tests in each of %i shares, and every other job in exactly one", (count) => {
    const others = jobsOf("full").filter((job) => job !== "tests")
    const dealt = sharesOf(count).flatMap((share) => jobsOf("full", share))
    expect(dealt.sort()).toEqual([...others, ...Array(count).fill("tests")].sort())
  })

  it.each(["full 0/4", "full 5/4", "full 2", "full 1/2 lint", "slow"])("refuse %s", (line) => {
    expect(() => jobsOf(...line.split(" "))).toThrow(/usage|unknown job/)
  })

  it("run every share on GitHub, and before a release is published", () => {
    const { share } = workflow("ci").jobs.check.strategy.matrix
    expect(share).toEqual(sharesOf(share.length))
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
