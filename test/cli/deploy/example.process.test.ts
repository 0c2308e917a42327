import { expect, it, onTestFinished } from "vitest"
import { openRehearsal } from "../../../rehearsal/open.ts"
import { AsyncCluster } from "../../../sim/async/index.ts"
import { Checkout } from "../../client/deploy/project.ts"
import { main, mustBeBuilt } from "../../support/processes.ts"

/** Without the progress lines, which depend on how fast this host is. */
const lastingLines = (text: string) =>
  text
    .trim()
    .split("\n")
    .filter((line) => !/: (building$|waiting for )/.test(line))

it("a test deploys examples/guestbook to a simulated cluster with the command, and it answers", async () => {
  mustBeBuilt()
  const cluster = new AsyncCluster({ seed: 1, managers: 3, workers: 2, allow: ["process", "race"] })
  onTestFinished(() => cluster.close())
  const { exitCode, stdout, stderr } = await cluster.command(process.execPath, [main, "deploy"], {
    cwd: "examples/guestbook",
    within: "10m",
  })
  expect(exitCode, stdout + stderr).toBe(0)
  const [proxy] = cluster.running("guestbook_proxy")
  expect(cluster.exec(proxy, "wget -qO- 127.0.0.1").stdout).toBe("Hello, visitor 1\n")

  const again = await cluster.command(process.execPath, [main, "deploy"], { cwd: "examples/guestbook", within: "10m" })
  expect(lastingLines(stdout + stderr).length, stdout + stderr).toBeLessThanOrEqual(23)
  expect(lastingLines(again.stdout + again.stderr)).toHaveLength(6)
})

it("a rehearsal of the deploy has its defaults, and misses neither files nor data", async () => {
  const { services } = openRehearsal("examples/guestbook/compose.yaml", { as: "deploy" }).stack.specs
  expect(services.find(({ Name }) => Name === "stack_app")?.UpdateConfig).toMatchObject({
    Order: "start-first",
    FailureAction: "rollback",
  })
  const { text } = await new Checkout().run(
    "rehearse",
    "--offline",
    "--as",
    "deploy",
    "examples/guestbook/compose.yaml",
  )
  expect(text).toContain("a project for drydock deploy")
  expect(text).not.toMatch(/loses-volume|needs-host-path|ignored-key/)
})
