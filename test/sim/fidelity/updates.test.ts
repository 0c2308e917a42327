import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"
import { type UpdateResult, updateHosts, updateScenarios } from "../../../testbed/fidelity/updates.ts"

const recorded: Readonly<Record<string, UpdateResult>> = JSON.parse(
  readFileSync("testbed/fidelity/recorded-updates.json", "utf8"),
)

it.each(updateScenarios)("an update loses requests if and only if it did on real engines: $name", ({ name, text }) => {
  const real = recorded[name] ?? expect.unreachable("it is not recorded")
  const cluster = new Cluster({ seed: 1, ...updateHosts, strict: true })
  cluster.deploy({ text }, "site", { env: { VERSION: "1" } })
  cluster.converge()
  expect(cluster.fetch("http://localhost:8080/").body.trim()).toBe("1")

  const traffic = cluster.traffic("http://localhost:8080/")
  cluster.deploy({ text }, "site", { env: { VERSION: "2" } })
  cluster.converge({ allowRollback: true })
  const { good, failed } = traffic.stop()

  expect(good).toBeGreaterThan(0)
  expect(cluster.service("site_web").UpdateStatus?.State).toBe(real.state)
  expect(failed > 0, `${failed} requests failed, and ${real.failed} on real engines`).toBe(real.failed > 0)
  expect(readFileSync("docs/internals/reliability.md", "utf8")).toContain(`| ${name} | ${real.failed} |`)
})
