import { spawn } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { processContext } from "../../../cli/process.ts"
import { main as run } from "../../../cli/run.ts"
import * as api from "../../../client/api/index.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { until } from "../../support/eventually.ts"
import { main, mustBeBuilt } from "../../support/processes.ts"

/** Starts a simulation. Returns the address that it prints, and the command for that address. */
async function simulate(...flags: ReadonlyArray<string>) {
  mustBeBuilt()
  const child = spawn(process.execPath, [main, "sim", "--port=0", "--no-screen", "--seed=a", ...flags])
  onTestFinished(() => void child.kill())
  let printed = ""
  child.stdout.on("data", (chunk) => {
    printed += chunk
  })
  await until(() => printed.includes("docker node ls"))
  const host = /DOCKER_HOST=(\S+)/.exec(printed)?.[1]
  if (host === undefined) throw new Error(`no address in: ${printed}`)
  const drydock = async (line: string) => {
    let text = ""
    const write = (more: string | Uint8Array): void => {
      text += more
    }
    const code = await run(["-H", host, ...line.split(" ")], { ...processContext, out: write, err: write })
    return { code, text }
  }
  return { host, drydock }
}

it.each(["crash", "cut"])("a deploy finds a simulation's other managers after a %s of the named one", async (fault) => {
  const { drydock } = await simulate("--workers=1")
  await drydock(`machine ${fault} manager1`)
  const deployed = await drydock("stack deploy -d --resolve-image never -c examples/rolling-web.yml site")
  expect(deployed).toEqual({ code: 0, text: expect.stringContaining("continuing on") })
})

it("the demo's address serves the cluster to any client after its manager's crash, but not another host's containers", async () => {
  const { host, drydock } = await simulate("--workers=1", "--demo")
  await drydock("machine crash manager1")
  const engine = httpEngine(host, "test")
  expect(await api.listNodes(engine)).toHaveLength(4)
  await expect(api.listContainers(engine)).rejects.toThrow("manager1 is down")
})

it("a copy of a cluster whose snapshot lists a worker first prints a manager's address", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-like-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const snapshot = readFileSync("test/releases/0.6.0/snapshot.yml", "utf8")
  const path = join(folder, "snapshot.yml")
  writeFileSync(path, snapshot.replaceAll("role: worker", "role: manager").replace("role: manager", "role: worker"))
  const { host } = await simulate("--like", path)
  expect(await api.listNodes(httpEngine(host, "test"))).not.toEqual([])
})
