import { spawn } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { beforeAll, expect, it, onTestFinished } from "vitest"
import { until } from "../../support/eventually.ts"
import { main, mustBeBuilt, runDrydock } from "../../support/processes.ts"

beforeAll(mustBeBuilt)

async function simulate(...args: Array<string>) {
  const child = spawn(process.execPath, [main, "sim", "--port", "0", "--speed", "20", ...args])
  onTestFinished(() => void child.kill())
  let output = ""
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += data))
  await until(() => output.includes("It behaves like"))
  const env = { ...process.env, DOCKER_HOST: /DOCKER_HOST=(\S+)/.exec(output)?.[1], COLUMNS: "160" }
  const drydock = async (words: string) => {
    const { stdout, stderr } = await runDrydock(words.split(" "), { env })
    return stdout + stderr
  }
  return { output, drydock }
}

it("sim --as swarm names Docker Swarm, and keeps a removed network while its task is stopping", async () => {
  const { output, drydock } = await simulate("--as", "swarm", "--managers", "1", "--workers", "0")
  expect(output).toContain("It behaves like Docker Swarm.")
  expect(await drydock("watch --once")).toContain("as Swarm")

  await drydock("network create --driver overlay back")
  await drydock("service create --quiet --name db --network back --stop-grace-period 24h alpine sleep 9999999")
  expect((await drydock("service rm db")) + (await drydock("network rm back"))).toBe("db\nback\n")
  expect((await drydock("network ls --quiet --filter name=back")).trim().split("\n")).toHaveLength(1)
  expect(await drydock("network create --driver overlay back")).toContain("network with name back already exists")
})

it.each([
  ["suggests --as swarm for a copy of Docker's swarm", {}, [], true],
  ["suggests nothing for a copy of Drydock", { "drydock.features": "hooks" }, [], false],
  ["suggests nothing if the user has chosen", {}, ["--as", "drydock"], false],
])("sim --like %s", async (_, labels, args, isSuggested) => {
  const folder = mkdtempSync(join(tmpdir(), "like-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const nodes = [{ name: "one", role: "manager", labels }]
  writeFileSync(
    join(folder, "swarm.yml"),
    JSON.stringify({ nodes, networks: [], secrets: [], configs: [], services: [] }),
  )
  const { output } = await simulate("--like", join(folder, "swarm.yml"), ...args)
  expect(output.includes("Note: this swarm runs Docker Swarm")).toBe(isSuggested)
})
