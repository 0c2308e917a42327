import { spawn } from "node:child_process"
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { createServer } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { StateFolder } from "../../../cli/up/state.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Task } from "../../../core/model/task.ts"
import { eventually, hang_ms, until } from "../../support/eventually.ts"
import { main, mustBeBuilt, runDrydock } from "../../support/processes.ts"

const drydock = (...args: ReadonlyArray<string>) => runDrydock(args, { timeout: hang_ms })

describe("drydock up and down, with processes and simulated engines", () => {
  const parent = mkdtempSync(join(tmpdir(), "drydock-up-"))
  const folder = new StateFolder(join(parent, "cluster"))
  const here = ["--state-dir", folder.path]

  beforeAll(mustBeBuilt)
  afterAll(async () => {
    await drydock("down", ...here)
    rmSync(parent, { recursive: true, force: true })
  })

  const machine = (name: string) => {
    const found = folder.read()?.machines.find((one) => one.name === name)
    if (found?.pid === undefined) throw new Error(`${name} was not started`)
    return { ...found, pid: found.pid }
  }
  const at = (name: string) => httpEngine(`unix://${folder.socketPath(name)}`, "test")
  const nodes = (name: string) => at(name).get<ReadonlyArray<Node>>("/nodes")
  const leader = async (asked: string): Promise<string | undefined> => {
    const found = (await nodes(asked)).find(({ ManagerStatus }) => ManagerStatus?.Leader === true)
    return found?.Description.Hostname
  }
  const gone = (pid: number): Promise<void> =>
    until(() => {
      try {
        return !process.kill(pid, 0)
      } catch {
        return true
      }
    })
  const allReady = async (name: string) => {
    const all = await nodes(name)
    return all.length === 4 && all.every(({ Status }) => Status.State === "ready")
  }

  it("start a cluster, and say how to use it", async () => {
    const { status, stdout, stderr } = await drydock("up", "--engine", "sim:", "--workers", "1", ...here)
    expect(status, stderr).toBe(0)
    const rows = stderr.split("\n").map((line) => line.split(/ +/))
    const row = (name: string, role: string, address: string, database: string) => [
      name,
      role,
      String(machine(name).pid),
      address,
      folder.socketPath(name),
      database,
    ]
    expect(rows).toContainEqual(
      row("manager2", "manager", folder.address(1), join(folder.dataDir("manager2"), "manager.db")),
    )
    expect(rows).toContainEqual(row("worker1", "worker", folder.address(3), "-"))
    expect(stdout.match(/\.sock\b/g)).toHaveLength(1)
    expect(stdout).toContain(`export DOCKER_HOST=unix://${folder.socketPath("manager1")}`)
    expect(stdout).toContain(`drydock down --state-dir ${folder.path}`)
    await eventually("four ready nodes", () => allReady("manager1"))
    const found = await nodes("manager2")
    expect(found.map(({ Description, Spec }) => `${Description.Hostname} ${Spec.Role}`).sort()).toEqual([
      "manager1 manager",
      "manager2 manager",
      "manager3 manager",
      "worker1 worker",
    ])
  })

  it("report a cluster that is already running, and refuse to change its size", async () => {
    expect((await drydock("up", ...here)).stdout).toContain("The cluster is already running.")
    const other = await drydock("up", "--managers", "5", ...here)
    expect(other.status).toBe(1)
    expect(other.stderr).toContain("a cluster of 3 managers and 1 workers on sim: already exists")
  })

  it("restart a killed leader, which keeps its tasks and every acknowledged write", async () => {
    const first = (await leader("manager1")) ?? ""
    const [second = "", third = ""] = ["manager1", "manager2", "manager3"].filter((name) => name !== first)
    // On a slow host the daemon is away for longer than a node may be before its tasks are replaced.
    const swarm = await at(second).get<{ Version: { Index: number }; Spec: object }>("/swarm")
    const patient = { ...swarm.Spec, Dispatcher: { HeartbeatPeriod: 60_000_000_000 } }
    await at(second).post(`/swarm/update?version=${swarm.Version.Index}`, { body: patient })
    await at(second).post("/configs/create", { body: { Name: "before", Data: "eA==" } })
    const Spec = { Image: "busybox", Command: ["sleep", "1d"] }
    const service = { Name: "each", Mode: { Global: {} }, TaskTemplate: { ContainerSpec: Spec } }
    await at(second).post("/services/create", { body: service })
    const running = async () =>
      (await at(second).get<ReadonlyArray<Task>>("/tasks"))
        .filter(({ Status }) => Status.State === "running")
        .map(({ ID, Status }) => `${ID} ${Status.ContainerStatus?.ContainerID}`)
        .sort()
    await eventually("four running tasks", async () => (await running()).length === 4)
    const before = await running()
    const { pid } = machine(first)
    process.kill(pid, "SIGKILL")
    await gone(pid)
    await at(third).post("/configs/create", { body: { Name: "after", Data: "eA==" } })
    const advice = `${first} is not running. Restart it with 'drydock up --state-dir ${folder.path}', or use ${second} at ${folder.host(second)}`
    for (const command of [["ps"], ["watch", "--once"]])
      expect(await drydock("-H", folder.host(first), ...command)).toMatchObject({
        status: 1,
        stderr: expect.stringContaining(advice),
      })
    expect((await drydock("up", ...here)).stdout).toContain(`Restarted: ${first}.`)
    await eventually("four ready nodes", () => allReady(first))
    // The containers of the one that was killed went on meanwhile, as a real engine's do.
    expect(await running()).toEqual(before)
    const configs = await at(first).get<ReadonlyArray<{ Spec: { Name: string } }>>("/configs")
    expect(configs.map(({ Spec }) => Spec.Name).sort()).toEqual(["after", "before"])
  })

  it("hand over leadership when the leader gets SIGTERM, without failing a write", async () => {
    const first = (await leader("manager1")) ?? ""
    const [second = ""] = ["manager1", "manager2", "manager3"].filter((name) => name !== first)
    const { pid } = machine(first)
    process.kill(pid, "SIGTERM")
    await at(second).post("/configs/create", { body: { Name: "meanwhile", Data: "eA==" } })
    await gone(pid)
    const lines = readFileSync(folder.logFile(first), "utf8")
    expect(lines).toMatch(/INFO {2}ending signal=SIGTERM leads="handing over"\n[\s\S]*INFO {2}ended\n$/)
    expect(await leader(second)).not.toBe(first)
  })

  it("say at once how to unlock managers that were restarted with autolock", async () => {
    expect((await drydock("up", ...here)).status).toBe(0)
    const swarm = await at("manager1").get<{ Version: { Index: number }; Spec: object }>("/swarm")
    const EncryptionConfig = { AutoLockManagers: true }
    await at("manager1").post(`/swarm/update?version=${swarm.Version.Index}`, {
      body: { ...swarm.Spec, EncryptionConfig },
    })
    const { UnlockKey } = await at("manager1").get<{ UnlockKey: string }>("/swarm/unlockkey")
    const isSealed = () => readFileSync(join(folder.dataDir("manager2"), "node.json"), "utf8").includes('"box"')
    await eventually("its keys are encrypted", async () => isSealed())
    const { pid } = machine("manager2")
    process.kill(pid, "SIGKILL")
    await gone(pid)
    const { status, stderr } = await drydock("up", ...here)
    expect(status).toBe(1)
    expect(stderr).toContain(`docker -H unix://${folder.socketPath("manager2")} swarm unlock`)
    await at("manager2").post("/swarm/unlock", { body: { UnlockKey } })
    expect((await drydock("up", ...here)).status).toBe(0)
  })

  it("stop all daemons, and remove the state folder", async () => {
    const pids = (folder.read()?.machines ?? []).flatMap(({ pid }) => pid ?? [])
    const { status, stdout } = await drydock("down", ...here)
    expect({ status, stdout }).toEqual({ status: 0, stdout: "Removed a cluster of 4 nodes\n" })
    for (const pid of pids) await gone(pid)
    expect(existsSync(folder.path)).toBe(false)
    expect((await drydock("down", ...here)).stdout).toContain("No cluster found in")
  })

  it("start nothing without an engine, and suggest --engine sim:", async () => {
    const { status, stderr } = await drydock("up", "--engine", `unix://${parent}/none.sock`, ...here)
    expect(status).toBe(1)
    expect(stderr).toContain("drydock up --engine sim:")
    expect(existsSync(folder.path)).toBe(false)
  })

  it.each([
    ["of a later release", '{"format":9,"release":"9.0.0"}', "written by Drydock 9.0.0"],
    ["damaged", '{"format":1,"engi', "it is damaged"],
  ])("leave a cluster alone whose state is %s, and say so in a line", async (_, content, words) => {
    const path = join(parent, "unreadable")
    mkdirSync(path, { recursive: true })
    writeFileSync(join(path, "cluster.json"), content)
    for (const command of ["up", "down"]) {
      const { status, stderr } = await drydock(command, "--state-dir", path)
      expect(status).toBe(1)
      expect(stderr).toContain(words)
      expect(stderr.trim().split("\n")).toHaveLength(1)
    }
    expect(readFileSync(join(path, "cluster.json"), "utf8")).toBe(content)
    rmSync(path, { recursive: true })
  })

  it("refuse an invalid engine, a non-empty or too long state folder, and a taken port, before creating anything", async () => {
    const refused = async (words: string, ...args: ReadonlyArray<string>) => {
      const { status, stderr } = await drydock("up", ...args)
      expect(stderr).toContain(words)
      expect(status).not.toBe(0)
      expect(readdirSync(parent)).toEqual(["used"])
    }
    const used = join(parent, "used")
    mkdirSync(used)
    writeFileSync(join(used, "mine"), "mine")
    await refused(
      "invalid --engine nonsense: expected unix:///path/to/docker.sock or sim:",
      "--engine",
      "nonsense",
      ...here,
    )
    await refused(`${used} is not empty: choose another --state-dir`, "--engine", "sim:", "--state-dir", used)
    expect((await drydock("down", "--state-dir", used)).stdout).toContain("No cluster found in")
    expect(readFileSync(join(used, "mine"), "utf8")).toBe("mine")
    await refused("is too long for the sockets in it", "--engine", "sim:", "--state-dir", join(parent, "x".repeat(100)))
    const holder = createServer()
    await new Promise<void>((resolve) => holder.listen(2377, folder.address(1), resolve))
    await refused(`manager2 cannot listen on ${folder.address(1)}:2377`, "--engine", "sim:", ...here)
    holder.close()
  })

  it("stop and remove the partly started cluster when they are interrupted", async () => {
    const inner = new StateFolder(join(parent, "outer", "inner"))
    for (const [signal, expected] of [
      ["SIGINT", 130],
      ["SIGTERM", 143],
    ] as const) {
      const small = ["--engine", "sim:", "--managers", "1", "--workers", "1"]
      const child = spawn(process.execPath, [main, "up", ...small, "--state-dir", inner.path], {
        stdio: ["ignore", "ignore", "pipe"],
      })
      let said = ""
      child.stderr.setEncoding("utf8").on("data", (text: string) => {
        said += text
      })
      const ended = new Promise((resolve) => child.on("close", resolve))
      await eventually("a manager in the swarm", async () =>
        (inner.read()?.machines ?? []).some(({ nodeId }) => nodeId !== undefined),
      )
      const pids = (inner.read()?.machines ?? []).flatMap(({ pid }) => pid ?? [])
      child.kill(signal)
      expect({ status: await ended, said }).toEqual({ status: expected, said: "interrupted\n" })
      expect(pids).toHaveLength(2)
      for (const pid of pids) await gone(pid)
      expect(existsSync(join(parent, "outer"))).toBe(false)
    }
  })
})
