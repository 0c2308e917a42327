import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { answering } from "../../testbed/cluster.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { runDrydock, runProgram, succeeded } from "../support/processes.ts"
import { managerCli, quick } from "./manager-cli.ts"

/** Prints the addresses of a name. It always asks from one port, as nginx does, and is also a name server on 127.0.0.1. */
const lookUpScript = `
  const dns = require("dns-packet")
  const socket = (port, hear) =>
    require("node:dgram").createSocket("udp4", (message, from) => hear(dns.decode(message), from)).bind(port, "127.0.0.1")
  const questions = [{ type: "A", name: process.argv[1] }]
  const server = socket(53, ({ id }, from) => {
    const answers = [{ ...questions[0], data: "192.0.2.53" }]
    server.send(dns.encode({ id, type: "response", flags: dns.RECURSION_AVAILABLE, questions, answers }), from.port, from.address)
  })
  const client = socket(5353, ({ answers }) => {
    console.log(answers.map(({ data }) => data).join())
    process.exit()
  })
  client.send(dns.encode({ flags: dns.RECURSION_DESIRED, questions }), 53, "127.0.0.11")
  setTimeout(process.exit, 10_000, 1)`

const lookUp = async (pid: string, name: string): Promise<string> =>
  succeeded(await runProgram("nsenter", ["--target", pid, "--net", process.execPath, "-e", lookUpScript, name])).trim()

const resolves = (pid: string, name: string) =>
  eventually(`${name} resolves`, async () => (await lookUp(pid, name)) !== "", { every_ms: 200 })

describe.skipIf(missingDockerd() !== undefined)("a worker's pinned task", () => {
  let fleet: Fleet
  const { swarm, create } = managerCli(() => fleet)
  const engineAt = (index: number) => fleet.engines[index] ?? expect.unreachable("there is no such engine")
  const worker = () => fleet.cluster.nodes[1] ?? expect.unreachable("there is no worker")
  const containerOf = (index: number, service: string) =>
    engineAt(index).docker("ps", "-q", "--filter", `label=com.docker.swarm.service.name=${service}`)
  const pidOf = async (index: number, service: string) =>
    await engineAt(index).docker("inspect", "--format", "{{.State.Pid}}", await containerOf(index, service))
  /** Without the container's engine. */
  const inside = async (pid: string, ...command: ReadonlyArray<string>) =>
    succeeded(await runProgram("nsenter", ["--target", pid, "--net", "--mount", "/bin/sh", "-c", command.join(" ")]))
  const becomes = (state: string) =>
    eventually(
      `the worker is ${state}`,
      async () => (await swarm("node", "inspect", "--format", "{{.Status.State}}", "worker1")) === state,
      { every_ms: 500 },
    )
  const pids = { db: "", app: "", mixed: "" }

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1, engineFlags: ["--live-restore"] })
    await swarm("network", "create", "--driver", "overlay", "--attachable", "back")
    const on = (role: string) => [...quick, "--network", "back", "--constraint", `node.role==${role}`]
    await create("db", ...on("worker"), "nginx:alpine")
    await create("mixed", ...on("worker"), "busybox", "sleep", "1d")
    await create("app", ...on("manager"), "nginx:alpine")
    Object.assign(pids, { db: await pidOf(1, "db"), app: await pidOf(0, "app"), mixed: await pidOf(1, "mixed") })
    await eventually("the database answers", () => inside(pids.app, "request db 3"))
  })

  afterAll(() => fleet?.end())

  it("resolves the names of a local network to which somebody connects it", async () => {
    await resolves(pids.mixed, "app")
    await engineAt(1).docker("network", "create", "local")
    await engineAt(1).docker("run", "-d", "--name", "neighbour", "--network", "local", "nginx:alpine")
    await engineAt(1).docker("network", "connect", "local", await containerOf(1, "mixed"))
    await eventually("its neighbour answers", () => inside(pids.mixed, "request neighbour 3"))
    await resolves(pids.mixed, "neighbour")
  })

  it("asks a name server on its own loopback for external names", async () => {
    await create(
      "own",
      ...quick,
      "--network",
      "back",
      "--constraint",
      "node.role==manager",
      "--dns",
      "127.0.0.1",
      "nginx:alpine",
    )
    // The rules of this one come after those of the first.
    await swarm("run", "-d", "--network", "back", "nginx:alpine")
    const pid = await pidOf(0, "own")
    await resolves(pid, "db")
    expect(await lookUp(pid, "www.example.org")).toBe("192.0.2.53")
  })

  it("no longer finds a neighbour under the name that it had before a rename", async () => {
    await swarm("run", "-d", "--name", "before", "--network", "back", "nginx:alpine")
    await resolves(pids.app, "before")
    await swarm("rename", "before", "after")
    await resolves(pids.app, "after")
    await eventually("the old name is gone", async () => (await lookUp(pids.app, "before")) === "", { every_ms: 200 })
  })

  it("serves while its daemon is dead, and why says so", async () => {
    await worker().end("SIGKILL")
    await becomes("down")
    const env = { ...process.env, DOCKER_HOST: `unix://${fleet.cluster.nodes[0]?.socketPath}` }
    await eventually("why knows that the host answers", async () => {
      const { stdout } = await runDrydock(["why"], { env })
      expect(stdout).toContain("worker1 is down, but its host still answers")
      expect(stdout).toContain("db.1 still gets traffic")
    })
    await inside(pids.app, "request db")
    worker().start()
    await answering(worker())
    await becomes("ready")
    expect(await pidOf(1, "db")).toBe(pids.db)
  })

  it("serves and resolves names while its engine is down, and is kept when that returns", async () => {
    await resolves(pids.mixed, "neighbour")
    await engineAt(1).terminate()
    await becomes("down")
    await inside(pids.app, "request db")
    for (const pid of [pids.db, pids.mixed]) await inside(pid, "request app")
    expect(await lookUp(pids.mixed, "app")).not.toBe("")
    await engineAt(1).start()
    await becomes("ready")
    expect(await swarm("service", "ps", "db", "--format", "{{.DesiredState}}")).toBe("Running")
    expect(await pidOf(1, "db")).toBe(pids.db)
    await eventually("the engine answers for local names again", () => inside(pids.mixed, "request neighbour 3"))
    await resolves(pids.mixed, "neighbour")
  })
})
