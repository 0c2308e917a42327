import { readFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeEach, describe, expect, it } from "vitest"
import { drydockVersion } from "../../../core/version.ts"
import { action, stepEnvironment } from "../../support/action.ts"
import { EmptyProject } from "../project.ts"
import { released, stack } from "../testbed.ts"
import { FakeGitHub } from "./github.ts"

describe("the action", () => {
  const project = new EmptyProject()
  const checkout = project.clone()
  project.write("event.json", JSON.stringify({ pull_request: { number: 7 } }))
  project.write("broken.yml", "services: [")
  afterAll(() => project.remove())

  let github: FakeGitHub
  beforeEach(async () => {
    github = new FakeGitHub()
    await github.start()
    return () => github.stop()
  })

  /** Runs the step as a runner does. */
  async function run(inputs: Readonly<Record<string, string>>, ref = `v${drydockVersion}`, env = {}) {
    const context = { token: github.token, action_repository: "maker/drydock", action_ref: ref }
    const outcome = await project.try(`: >summary >outputs; ${action.runs.steps[0].run}`, {
      ...stepEnvironment({ file: "stack.yml", managers: "1", workers: "1", offline: "true", ...inputs }, context),
      CI: "true",
      RUNNER_TEMP: project.home,
      GITHUB_ACTION_PATH: checkout,
      GITHUB_REPOSITORY: "user/shop",
      GITHUB_SERVER_URL: github.url,
      GITHUB_API_URL: github.url,
      GITHUB_EVENT_PATH: "event.json",
      GITHUB_STEP_SUMMARY: "summary",
      GITHUB_OUTPUT: "outputs",
      ...env,
    })
    const read = (name: string) => readFileSync(join(project.folder, name), "utf8")
    return { ...outcome, summary: read("summary"), outputs: read("outputs") }
  }

  it("uses the release of its tag, and reports in summary, outputs, files and a comment", async () => {
    const { status, stdout, summary, outputs } = await run({ junit: "new/my $(report).xml" })
    expect(stdout).toContain("Using release")
    expect(status).toBe(1)
    expect(summary).toMatch(/stack\.yml.*web/s)
    expect(outputs).toContain("result=problems\n")
    expect(await project.run("cat 'new/my $(report).xml'")).toContain("<testsuite")
    expect(github.comments.map(({ body }) => body)).toEqual([expect.stringContaining(summary)])
  })

  it("renews its own comment among many, and has another for another stack", async () => {
    for (let i = 0; i < 120; i++) github.comment("User", "looks good")
    project.write("changing.yml", "services: [")
    await run({ file: "changing.yml" })
    const first = github.comments[120]?.body
    expect(first).toContain("did not run")
    const copy = Object.assign(github.comments[0] ?? {}, { body: first })
    project.write("changing.yml", stack)
    const { summary } = await run({ file: "changing.yml" })
    expect(github.comments.slice(120).map(({ body }) => body)).toEqual([expect.stringContaining(summary)])
    expect(copy.body).toBe(first)
    await run({ file: "broken.yml" })
    expect(github.comments).toHaveLength(122)
  })

  it("only warns where it may not comment, and passes with problems if it is asked to", async () => {
    const { status, stdout } = await run({ token: "of-a-fork", "fail-on-problems": "false" })
    expect({ status, stdout }).toEqual({
      status: 0,
      stdout: expect.stringMatching(/^::warning::.*pull-requests: write/m),
    })
  })

  it("fails for a stack that cannot be read", async () => {
    const { status, summary } = await run({ file: "broken.yml", "fail-on-problems": "false", comment: "false" })
    expect({ status, summary }).toEqual({ status: 1, summary: expect.stringContaining("did not run") })
    expect(github.comments).toEqual([])
  })

  it("names a working directory that is not there", async () => {
    expect(await run({ "working-directory": "deploy" })).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("::error::there is no working-directory deploy"),
    })
  })

  it("keeps the token from the stack", async () => {
    project.write(
      "curious.yml",
      `services:\n  web:\n    image: nginx\n    deploy:\n      replicas: \${INPUT_TOKEN:-1}\n`,
    )
    expect((await run({ file: "curious.yml" })).outputs).toContain("result=problems\n")
  })

  it("uses the release of the commit that it is pinned to, or the one that is named", async () => {
    const commit = await project.run(`tar -xOf ${released(".tgz")} package/dist/COMMIT`)
    expect((await run({ file: "broken.yml" }, commit.trim())).stdout).toContain("Using release")
    expect((await run({ file: "broken.yml", version: drydockVersion }, "main")).stdout).toContain("Using release")
  })

  it("refuses a version that does not exist, and a damaged download", async () => {
    expect(await run({ version: "9.9.9" })).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("::error::release 9.9.9"),
    })
    github.assets.set(`drydock-${drydockVersion}.tgz`, Buffer.from("damaged"))
    expect(await run({})).toMatchObject({ status: 1, stdout: expect.stringMatching(/::error::.*checksum/) })
  })

  it("builds once per job if the release is another commit's or is unavailable", async () => {
    const { stdout, summary } = await run({}, "0".repeat(40), { NODE_ENV: "production" })
    expect(stdout).toContain("Building Drydock")
    expect(summary).toMatch(/stack\.yml.*web/s)
    github.assets.clear()
    const second = await run({ file: "broken.yml" })
    expect(second.stdout).not.toMatch(/Building|Using/)
    expect(second.summary).toContain("broken.yml")
  })
})
