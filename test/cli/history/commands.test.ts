import { afterAll, beforeAll, describe, expect, it } from "vitest"
import type { Cli } from "../../../cli/cli.ts"
import { jsonText } from "../../../cli/history/format.ts"
import { main } from "../../../cli/run.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { type ServedSimulation, serveSimulation } from "../../support/served-simulation.ts"
import { drydock } from "../helper.ts"

let simulation: ServedSimulation
beforeAll(async () => {
  simulation = await serveSimulation("history", 20)
})
afterAll(() => simulation.close())

/** Runs a command on the cluster's clock, so that its timeouts do not depend on how fast this host is. */
async function run(line: string, stdin = "") {
  const host = simulation.hosts.get("manager1") ?? ""
  const printed = { stdout: "", stderr: "" }
  const out = (text: string | Uint8Array) => {
    printed.stdout += text
  }
  const err = (text: string | Uint8Array) => {
    printed.stderr += text
  }
  const connect = (): Cli => ({
    engine: httpEngine(host, "drydock/0.4.0"),
    host,
    out,
    err,
    isTerminal: false,
    columns: 120,
    env: {},
    cwd: "/",
    stdin: async () => Buffer.from(stdin),
    now: () => simulation.cluster.now,
    sleep: () => new Promise((resolve) => setTimeout(resolve, 10)),
    onInterrupt: () => () => {},
  })
  const exitCode = await main(line.split(" "), { out, err, connect })
  return { exitCode, ...printed }
}

describe("a deploy", () => {
  it("reports a failing health check as it happens, as text, and starts its timeout with it", async () => {
    const test = `printf 'no \\\\033[2J page'; exit 1`
    const file = `services: { web: { image: nginx, healthcheck: { test: "${test}", interval: 1s, retries: 1 } } }`
    const { exitCode, stdout, stderr } = await run("stack deploy -c - --timeout 60s shop", file)
    const cause = /shop_web.1 .* because it failed its health check on \w+: no page/
    expect(exitCode).toBe(5)
    expect(
      stdout.split("\n").filter((line) => cause.test(line)),
      stdout,
    ).toHaveLength(1)
    expect(stderr).toMatch(/^shop_web: timed out.*\nshop_web keeps failing: .*health check on \w+: no page/m)
    await run("stack rm shop")
  })

  it("starts a timeout without a failure with the task that is stuck", async () => {
    const file = "services: { web: { image: nginx, deploy: { placement: { constraints: [node.labels.a == b] } } } }"
    const { stderr } = await run("stack deploy -c - --timeout 5s stuck", file)
    expect(stderr).toMatch(
      /^stuck_web: timed out.*\nstuck_web has no node: none meets the constraint node.labels.a==b/m,
    )
  })
})

it("an update reports why it was paused; history lists it with its changes, and rollback --to undoes it", async () => {
  await run("service create -q --name api --env TOKEN=first-secret nginx:1.26")
  await run("service update -q --image nginx:1.27 --env-add TOKEN=second-secret --stop-grace-period 2s api")
  const failed = await run("service update --entrypoint false api")
  expect(failed.stderr).toMatch(/the update of api was paused because api.1 exited with code 1 on/)

  const { stdout, stderr } = await run("history api")
  expect(
    stdout
      .replace(/^.{21}/gm, "")
      .split("\n")
      .slice(0, 5),
  ).toEqual([
    "api was created with nginx:1.26 and 1 replica (revision 1) by a drydock user on manager1",
    "api was updated to nginx:1.27 (revision 2) by a drydock user on manager1",
    "  TaskTemplate.ContainerSpec.Env.TOKEN: changed (hidden)",
    expect.stringMatching(/^ {2}TaskTemplate.ContainerSpec.Image: nginx:1.26\S* -> nginx:1.27/),
    "  TaskTemplate.ContainerSpec.StopGracePeriod: 10s -> 2s",
  ])
  expect(stderr).toBe("To return to one of revisions 1 to 2: drydock service rollback --to N api\n")

  expect(await run("service rollback -q --to 1 api")).toMatchObject({ exitCode: 0, stdout: "api\n" })
  expect((await run("why api")).stdout).toMatch(
    /^api has 1 of 1 task running\n.*because api was rolled back \(revision 4\)/s,
  )
  for (const line of ["why --json api", "history --json api", "history --json --since 1h"]) {
    const json = (await run(line)).stdout
    expect(JSON.stringify(JSON.parse(json))).toContain('"Revision":4')
    expect(json).not.toContain("-secret")
  }
})

it("--json escapes what a terminal would act on, and keeps the value", () => {
  const value = { Because: "a\u001b\u007f\u009b\u202e\u2028\n\\\u009bb" }
  expect(jsonText(value)).toMatch(/^[ -~\n]+$/)
  expect(JSON.parse(jsonText(value))).toEqual(value)
})

it.each([["why", "web"], ["history"], ["service", "rollback", "--to", "1", "web"]])(
  "%s says that Docker's swarm has no history",
  async (...argv) => {
    expect(await drydock(argv)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("keeps no history") })
  },
)
