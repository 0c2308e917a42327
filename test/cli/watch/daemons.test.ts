import { dirname, join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { run } from "../../../cli/watch/command.ts"
import { fetchStatus } from "../../../cli/watch/fetch.ts"
import * as api from "../../../client/api/index.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { otherManagers } from "../../../client/managers/addresses.ts"
import { LiveWorld } from "../../nodes/daemon/live-world.ts"
import { eventually, until } from "../../support/eventually.ts"
import { fakeIo } from "./fake-terminal.ts"
import { manager, node, votingApp } from "./fixture.ts"

describe("the screen on three real managers", () => {
  const world = new LiveWorld(3, (at, folder) => ({
    apiHosts: [{ type: "unix", path: join(folder, `machine${at}.sock`) }],
  }))
  const hostOf = (at: number) => `unix://${join(dirname(world.machines[0]?.folder ?? ""), `machine${at}.sock`)}`
  const engine = (at: number) => httpEngine(hostOf(at), "test")
  const io = fakeIo({ columns: 140, rows: 40 })
  const screen = () => io.stdout.screen.lines().join("\n")
  const shows = (...texts: ReadonlyArray<string | RegExp>) =>
    eventually(
      texts.join(", "),
      () => texts.every((text) => (typeof text === "string" ? screen().includes(text) : text.test(screen()))),
      { context: screen },
    )
  /** The number of the manager that the screen is connected to. */
  const watched = () => Number(/via machine(\d)/.exec(screen())?.[1])
  let watching: Promise<number> | undefined

  beforeAll(async () => {
    await world.start()
    const address = world.machines[0]?.address
    await engine(0).post("/swarm/init", { body: { ListenAddr: "0.0.0.0:2377", AdvertiseAddr: address, Spec: {} } })
    const JoinToken = (await api.inspectSwarm(engine(0))).JoinTokens.Manager
    for (const at of [1, 2]) {
      await engine(at).post("/swarm/join", {
        body: { ListenAddr: "0.0.0.0:2377", RemoteAddrs: [`${address}:2377`], JoinToken },
      })
    }
    await until(() =>
      world.machines.every(({ daemon }) => daemon.node.manager?.status().configuration.voters.length === 3),
    )
    const body = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx" } }, Mode: { Global: {} } }
    await api.createService(engine(0), { body })
    watching = run({ host: hostOf(0), once: false, format: "text", view: undefined, interval_ms: 100 }, io)
  })

  afterAll(async () => {
    io.keyboard.write("\u0003")
    await watching
    await world.end()
  })

  it("shows health, the leader, and what the log's entries did", async () => {
    await shows("✓ all tasks run", "via machine0", /machine\d +leader ◆ +ready .*\d% .*\d\w?\/\d/, /web +3\/3 +running/)
    io.keyboard.write("2")
    await shows(/web running on machine\d/)
    io.keyboard.write("1")
  })

  it("lists an election once on the leader and on each follower", async () => {
    const leader = () => world.machines.find(({ daemon }) => daemon.node.isLeader)
    const before = await eventually("a manager leads", leader)
    await eventually("another one leads", () => {
      if (leader() === before) before?.daemon.node.runtime.handOver(0, () => {})
      return (leader() ?? before) !== before
    })
    await eventually("all list that", async () => {
      const expected = `${leader()?.name} leads in term ${leader()?.daemon.node.manager?.status().term}`
      for (const at of [0, 1, 2])
        expect((await fetchStatus(engine(at), "")).events.filter(({ text }) => text === expected)).toHaveLength(1)
    })
  })

  it("shows the last log line of a crash, without the task's secret", async () => {
    const { ID: SecretID } = await engine(0).post<{ ID: string }>("/secrets/create", {
      body: { Name: "key", Data: btoa("hunter22") },
    })
    const Secrets = [{ SecretID, SecretName: "key", File: { Name: "key", UID: "0", GID: "0", Mode: 0o444 } }]
    const ContainerSpec = {
      Image: "busybox",
      Command: ["sh", "-c", "echo bad key $(cat /run/secrets/key); exit 1"],
      Secrets,
    }
    await api.createService(engine(0), { body: { Name: "api", TaskTemplate: { ContainerSpec } } })
    await shows(/▸✗ api .* exited with code 1/, "in its log: bad key ***")

    await engine(0).delete("/services/api")
    await shows("✓ all tasks run")
  })

  it("goes on with another manager when the watched one dies, and sends commands there", async () => {
    await world.machines[0]?.crash()
    await shows(/via machine[12]/, /machine[12] +leader ◆/)
    io.keyboard.write(":pause machine2\r")
    await shows("Pause machine2? y yes")
    io.keyboard.write("y")
    await shows(/‖ machine2 .* paused/, "machine2 was paused by ")
    io.keyboard.write(":why machine2\r")
    await shows(/machine2 was paused at \d\d:\d\d:\d\d/)
    io.keyboard.write("1")
    await shows("Latest events")
  })

  it("says that the quorum is lost, and draws neither the dead managers nor their tasks as running", async () => {
    const other = 3 - watched()
    await world.machines[other]?.crash()
    await shows(
      "quorum lost: 1 of 3 managers reachable",
      /[≠✗] machine0 .*\?web/,
      new RegExp(`≠ machine${other} .*\\?web`),
    )
    expect(screen()).not.toContain("leader ◆")
    io.keyboard.write("2")
    await shows(/✗ machine0 +stopped/, new RegExp(`✗ machine${other} +stopped`))
    io.keyboard.write("1")
    await shows("[1 Cluster]")
  })

  it("dims and dates its picture when no manager answers, and recovers when any two return", async () => {
    const last = watched()
    const written = io.stdout.writes.length
    await world.machines[last]?.crash()
    await shows(/no manager answers: last seen \d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC/, "machine0")
    const frame = io.stdout.writes.slice(written).find((text) => text.includes("no manager answers")) ?? ""
    const rows = frame.split("\u001b[2K").filter((line) => line.includes("web"))
    expect(new Set(rows.join("").match(/\d8;5;\d+/g))).toEqual(new Set(["38;5;245"]))
    expect(screen()).not.toContain("drydock sim")
    for (const at of [0, 3 - last]) await world.machines[at]?.start()
    await shows("leader ◆", /via machine\d/)
    expect(watched()).not.toBe(last)
  })
})

describe("the addresses of the other managers", () => {
  const at = (name: string, Addr: string) => {
    const one = node(name, { raftId: 1 })
    return { ...one, ManagerStatus: { Reachability: "reachable" as const, Addr, RaftID: 1 } }
  }
  const { simulation: _, ...status } = votingApp({
    managers: [
      manager("m1", "leader"),
      manager("m2", "follower", { partial: true }),
      manager("../x", "follower", { partial: true }),
    ],
    nodes: [at("m1", "192.0.2.1:2377"), at("m2", "[2001:db8::2]:2377")],
  })

  it.each([
    ["tcp://192.0.2.1:2376", ["tcp://[2001:db8::2]:2376"]],
    ["tcp://m1:2376", ["tcp://m2:2376"]],
    ["tcp://m1.example.com:2376", ["tcp://m2.example.com:2376"]],
    ["unix:///state/m1.sock", ["unix:///state/m2.sock"]],
    ["unix:///run/drydock.sock", []],
    ["tcp://127.0.0.1:2375", []],
    ["tcp://balancer.example.com:2376", []],
    ["ssh://admin@m1", []],
  ])("follow from %s only if it names its manager", (host, others) => {
    expect(otherManagers(host, status).map((other) => other.host)).toEqual(others)
  })
})
