import { execFile, execFileSync, spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { isDaemonOf } from "../../../cli/up/process.ts"
import { StateFolder } from "../../../cli/up/state.ts"
import { eventually } from "../../support/eventually.ts"
import { main } from "../../support/processes.ts"
import { hasRequirement } from "../../support/requirement.ts"

const hasNamespaces = hasRequirement("root and iproute2", spawnSync("unshare", ["--net", "ip", "link"]).status === 0)

describe.runIf(hasNamespaces)("drydock up on a host with only 127.0.0.1", () => {
  const namespace = `ddu${process.pid}`
  let folder: StateFolder

  async function node(...args: Array<string>): Promise<string> {
    const env = { ...process.env, DOCKER_HOST: folder.host("manager1") }
    const command = ["netns", "exec", namespace, process.execPath, ...args]
    return (await promisify(execFile)("ip", command, { env })).stdout.trim()
  }
  const drydock = (line: string) => node(main, ...line.split(" "))
  const up = () => drydock(`up --engine sim: --managers 2 --workers 2 --state-dir ${folder.path}`)

  beforeAll(() => {
    folder = new StateFolder(mkdtempSync(join(tmpdir(), "drydock-up-")))
    execFileSync("ip", ["netns", "add", namespace])
    const input = "link set lo up\naddr del 127.0.0.1/8 dev lo\naddr add 127.0.0.1/32 dev lo\n"
    execFileSync("ip", ["-n", namespace, "-batch", "-"], { input })
  })
  afterAll(async () => {
    await drydock(`down --state-dir ${folder.path}`)
    execFileSync("ip", ["netns", "del", namespace])
    rmSync(folder.path, { recursive: true, force: true })
  })

  it("starts a cluster whose published port reaches a task on a worker, and no node finds that port taken", async () => {
    expect(await up()).toContain("only manager1 opens published ports")
    await drydock("service create --name web --constraint node.role==worker --publish 8080:80 nginx:1.27")
    expect(await node("-e", "fetch('http://127.0.0.1:8080').then(({ status }) => console.log(status))")).toBe("200")
    for (const { name } of folder.read()?.machines ?? [])
      expect(readFileSync(folder.logFile(name), "utf8")).not.toContain("cannot be opened")
  })

  it("restarts a manager at its port, which restores the quorum", async () => {
    const pid = folder.read()?.machines[1]?.pid ?? expect.unreachable()
    process.kill(pid, "SIGKILL")
    await eventually("manager2 has exited", () => !isDaemonOf(pid, folder.dataDir("manager2")))
    expect(await up()).toContain("Restarted: manager2.")
    await eventually("a write succeeds", () =>
      drydock("node update --label-add back=yes worker1").then(Boolean, () => false),
    )
  })
})
