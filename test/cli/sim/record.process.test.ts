import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process"
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { fetchPast, fetchStatus } from "../../../cli/watch/fetch.ts"
import { replayFile } from "../../../cli/watch/replay.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import type { ClusterStatus } from "../../../nodes/protocol/status.ts"
import { main, runDrydock, succeeded } from "../../support/processes.ts"

/** What a simulation tells that a replay of it cannot know: where APIs listened, how fast the clock went, how many lines were asked for. */
const comparable = ({ managers, events, simulation, ...status }: ClusterStatus) => ({
  ...status,
  managers: managers.map(({ host: _, ...manager }) => manager),
  events: events.slice(-100),
  event: simulation?.event,
})

/** The body of a picture: the title says how fast the clock goes, and managers where they listen. */
const body = (picture: string): string => picture.slice(picture.indexOf(" NODES"))

const noDocker = spawnSync("docker", ["--version"]).status !== 0
if (noDocker) process.stderr.write("skipped: a session of the docker CLI needs docker\n")
if (noDocker && process.env.CI === "true") throw new Error("a session of the docker CLI needs docker")

class Simulation {
  readonly child: ChildProcess
  readonly host: string
  readonly engine

  private constructor(child: ChildProcess, host: string) {
    this.child = child
    this.host = host
    this.engine = httpEngine(host, "test")
  }

  static start(...flags: ReadonlyArray<string>): Promise<Simulation> {
    const argv = [main, "sim", "--port", "0", "--no-screen", ...flags]
    const child = spawn(process.execPath, argv, { stdio: ["ignore", "pipe", "pipe"] })
    return new Promise((resolve, reject) => {
      let said = ""
      const hear = (chunk: Buffer) => {
        said += chunk.toString()
        const host = /DOCKER_HOST=(tcp:\S+)/.exec(said)?.[1]
        if (host !== undefined) resolve(new Simulation(child, host))
      }
      child.stdout.on("data", hear)
      child.stderr.on("data", hear)
      child.on("exit", () => reject(new Error(said)))
    })
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    const ended = new Promise((resolve) => this.child.once("exit", resolve))
    this.child.kill(signal)
    await ended
  }
}

const drydock = (...args: ReadonlyArray<string>) => runDrydock(args)

const service = (Name: string, Replicas: number) => ({
  Name,
  TaskTemplate: { ContainerSpec: { Image: "busybox", Command: ["sh", "-c", "echo ahoy; exec sleep 1d"] } },
  Mode: { Replicated: { Replicas } },
})

describe("a session that drydock sim records", () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-record-"))
  const path = join(folder, "session.jsonl")
  let picture = ""
  let status: ClusterStatus
  let past: { readonly at: number; readonly event: number; readonly status: ClusterStatus }

  beforeAll(async () => {
    if (!existsSync(main)) throw new Error("not built: node tools/build.mjs")
    const sim = await Simulation.start("--seed", "recorded", "--workers", "2", "--speed", "20", "--record", path)
    const { engine, host } = sim
    try {
      const { ID } = await engine.post<{ ID: string }>("/services/create", { body: service("web", 3) })
      const logs = await fetch(`${host.replace("tcp", "http")}/services/${ID}/logs?stdout=1&follow=1`)
      const reader = logs.body?.getReader()
      await reader?.read()
      await engine.post("/drydock/machines", { body: { Name: "spare" } })
      await engine.post("/drydock/machines/worker2/crash")
      await engine.get("/tasks")
      await reader?.cancel()
      await engine.post("/services/create", { body: service("more", 2) })
      await engine.post("/drydock/network/cut", { body: { A: "manager1" } })
      await pause(200)
      await engine.post("/drydock/time", { body: { Paused: true } })
      for (let i = 0; i < 5; i++) await engine.post("/drydock/time", { body: { Step: "event" } })
      // In the midst of an instant, events of which are still to come.
      await engine.post("/drydock/network/heal")
      await engine.post("/drydock/machines/worker2/start")
      await engine.post("/drydock/time", { body: { Step: 5_000 } })
      status = await fetchStatus(engine, host)
      picture = (await drydock("--host", host, "watch", "--once")).stdout
      past = await fetchPast(engine, { at: (status.simulation?.started ?? 0) + 3_000 })
    } finally {
      await sim.end("SIGINT")
    }
  })
  afterAll(() => rmSync(folder, { recursive: true, force: true }))

  it("replays to the same final status and screen", async () => {
    const { end } = await replayFile(path)
    expect(comparable(end.status)).toEqual(comparable(status))
    const stdout = succeeded(await drydock("watch", "--replay", path, "--once"))
    expect(body(stdout)).toBe(body(picture))
    expect(stdout).toContain("recorded")
  })

  it("replays to the status that the simulation reported at an earlier time", async () => {
    const { readHistory } = await replayFile(path)
    const then = await readHistory({ at: past.at })
    expect(comparable(then.status)).toEqual(comparable(past.status))
    const one = await readHistory({ event: past.event - 100 })
    expect(one.event).toBe(past.event - 100)
    const once = await drydock("watch", "--replay", path, "--once", "--at", "3s")
    expect(once.stdout).toMatch(/^ drydock .* \+3s /)
    const late = await drydock("watch", "--replay", path, "--once", "--at", "10h")
    expect(late).toMatchObject({ status: 1, stderr: expect.stringMatching(/^--at: the recording is only \S+ ?s long/) })
  })

  it("can be read by its owner alone, and is never written over", async () => {
    expect(statSync(path).mode & 0o777).toBe(0o600)
    const again = await drydock("sim", "--record", path, "--port", "0", "--no-screen")
    expect(again).toMatchObject({ status: 1, stderr: `${path} already exists: a recording needs a new file\n` })
    const nowhere = await drydock("sim", "--record", join(folder, "no/such"), "--port", "0", "--no-screen")
    expect(nowhere.stderr).toMatch(/^cannot record to .*no\/such: ENOENT\n$/)
  })

  it("is refused if it is damaged or not a recording, with the line number", async () => {
    writeFileSync(join(folder, "damaged"), readFileSync(path, "utf8").replace('"host":"spare"', '"host":"spate"'))
    const damaged = await drydock("watch", "--replay", join(folder, "damaged"), "--once")
    expect(damaged).toMatchObject({ status: 1, stdout: "" })
    expect(damaged.stderr).toMatch(/^\S+damaged:\d+: the recording is damaged here: .*\n$/)
    writeFileSync(join(folder, "foreign"), "services:\n")
    await expect(replayFile(join(folder, "foreign"))).rejects.toThrow(/foreign:1: not a recording of drydock sim$/)
    await expect(replayFile(join(folder, "missing"))).rejects.toThrow(/^open \S+missing: no such file or directory$/)
    const piped = await drydock("watch", "--replay", path)
    expect(piped.stderr).toMatch(/^replaying a recording requires a terminal/)
  })

  it.skipIf(noDocker)(
    "replays to the same status after docker has created and changed a swarm of bare machines",
    async () => {
      const swarm = join(folder, "swarm.jsonl")
      const flags = ["--managers", "0", "--workers", "4", "--seed", "swarm", "--speed", "10", "--record", swarm]
      const sim = await Simulation.start(...flags)
      try {
        const machines = await sim.engine.get<ReadonlyArray<{ Name: string; Port: number }>>("/drydock/machines")
        const host = (name: string) => `tcp://127.0.0.1:${machines.find(({ Name }) => Name === name)?.Port}`
        const docker = async (name: string, ...args: ReadonlyArray<string>) => {
          const { stdout } = await promisify(execFile)("docker", ["-H", host(name), ...args])
          return stdout.trim()
        }
        await docker("node1", "swarm", "init")
        const address = `${await docker("node1", "info", "--format", "{{.Swarm.NodeAddr}}")}:2377`
        for (const [name, role] of [
          ["node2", "manager"],
          ["node3", "manager"],
          ["node4", "worker"],
        ] as const) {
          await docker(
            name,
            "swarm",
            "join",
            "--token",
            await docker("node1", "swarm", "join-token", "-q", role),
            address,
          )
        }
        await docker("node1", "service", "create", "-d", "--name", "web", "--replicas", "5", "nginx")
        await docker("node2", "swarm", "join-token", "--rotate", "-q", "worker")
        await docker("node1", "node", "demote", "node3")
        await docker("node4", "swarm", "leave")
        await docker("node1", "volume", "create", "data")
        await docker("node1", "pull", "redis")
        await docker("node1", "swarm", "update", "--autolock=true")
        await docker("node2", "service", "scale", "-d", "web=7")
        await pause(500)
        await sim.engine.post("/drydock/time", { body: { Paused: true } })
        status = await fetchStatus(sim.engine, sim.host)
      } finally {
        await sim.end("SIGTERM")
      }
      const { end } = await replayFile(swarm)
      expect(comparable(end.status)).toEqual(comparable(status))
      expect(end.status.nodes).toHaveLength(4)
    },
  )

  it("keeps every acknowledged request when the process is killed", async () => {
    const killed = join(folder, "killed.jsonl")
    const sim = await Simulation.start("--seed", "killed", "--workers", "1", "--speed", "5", "--record", killed)
    await sim.engine.post("/services/create", { body: service("last", 1) })
    await sim.end("SIGKILL")
    const { end } = await replayFile(killed)
    expect(end.status.services.map(({ Spec }) => Spec.Name)).toEqual(["last"])
  })
})
