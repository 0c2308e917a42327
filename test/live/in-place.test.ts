import { execFileSync } from "node:child_process"
import { cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { pathKey } from "../../core/model/data/project-files.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { drydockIn } from "../../testbed/guestbook.ts"
import { mustBeBuilt } from "../support/processes.ts"

describe.skipIf(missingDockerd() !== undefined)("a project on a real engine", () => {
  let fleet: Fleet

  beforeAll(async () => {
    mustBeBuilt()
    fleet = await startFleet({ managers: 1, workers: 0 })
  })
  afterAll(() => fleet?.end())

  it("switches to its own folder as the manual says, and keeps its rows there", async () => {
    const folder = join(fleet.cluster.folder, "shop")
    const env = { DOCKER_HOST: `unix://${fleet.cluster.nodes[0]?.socketPath}` }
    const drydock = async (line: string): Promise<string> => {
      const { code, text } = await drydockIn(folder, env, ...line.split(" "))
      expect(code, text).toBe(0)
      return text
    }
    const volumes = ["./data:/data", "./conf:/conf:ro"]
    const app = { image: "busybox", pull_policy: "never", command: "sleep 1d", stop_signal: "SIGKILL", volumes }
    mkdirSync(join(folder, "data"), { recursive: true })
    writeFileSync(join(folder, "compose.yaml"), JSON.stringify({ name: "shop", services: { app } }))
    writeFileSync(join(folder, "conf"), "one")
    await drydock("deploy --build-on manager")
    await drydock("compose exec -T app cp /conf /data/first")

    await drydock("compose stop --yes")
    const unpack = `"$0" "$1" volume export shop_${pathKey("./data")} | tar -x --numeric-owner -C data`
    const args = ["-o", "pipefail", "-c", unpack, process.execPath, resolve("dist/cli/main.js")]
    execFileSync("bash", args, { cwd: folder, env: { ...process.env, ...env }, stdio: "pipe" })
    await drydock("deploy --build-on manager --in-place --path ./data=detach")
    expect(await drydock("compose exec -T app cat /data/first")).toBe("one")

    // An editor replaces the file, which a running container does not see.
    writeFileSync(join(folder, "conf.new"), "two")
    renameSync(join(folder, "conf.new"), join(folder, "conf"))
    await drydock("compose restart")
    await drydock("compose exec -T app cp /conf /data/second")
    await drydock("compose down --volumes --yes")
    expect(readFileSync(join(folder, "data/second"), "utf8")).toBe("two")

    cpSync(folder, `${folder}-copy`, { recursive: true })
    const fromCopy = await drydockIn(`${folder}-copy`, env, "deploy", "--in-place")
    expect(fromCopy).toMatchObject({ code: 1, text: expect.stringContaining(`runs in place, in ${folder} on`) })
  })
})
