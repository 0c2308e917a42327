import * as Effect from "effect/Effect"
import { afterAll, beforeAll, expect, it } from "vitest"
import * as api from "../../client/api/index.ts"
import { httpEngine } from "../../client/connection/http.ts"
import type { Input } from "../../sim/world/input.ts"
import { acrossNodesContract, clusterUsage, createServices, type Hosts } from "../cli/container/across-nodes.ts"
import { drydockAt, openCat, Session } from "../cli/container/session.ts"
import { eventually } from "../support/eventually.ts"
import { type ServedSimulation, serveSimulation } from "../support/served-simulation.ts"

let simulation: ServedSimulation

const leaderName = (): string => simulation.cluster.leader() ?? ""
const followerName = (): string => (leaderName() === "manager1" ? "manager2" : "manager1")
const hostOf = (name: string): string => simulation.hosts.get(name) ?? ""
const hosts = (): Hosts => ({
  leader: hostOf(leaderName()),
  follower: hostOf(followerName()),
  worker: hostOf("worker1"),
  workerName: "worker1",
})
const apply = (input: Input): Promise<void> => Effect.runPromise(simulation.paced.apply(input))
const workerUsage = async () =>
  (await clusterUsage(httpEngine(hosts().leader, "test")))[simulation.cluster.world.host("worker1")?.nodeId ?? ""]

beforeAll(async () => {
  simulation = await serveSimulation("exec", 10, {}, { managers: 3, workers: 1 })
  await createServices(hosts())
})
afterAll(() => simulation.close())

acrossNodesContract(hosts)

it("a host uses what the stats of its containers add up to", async () => {
  await drydockAt(hosts().leader, ["exec", "-d", "db.1", "sh", "-c", "while true; do :; done"])
  const nodeId = simulation.cluster.world.host("worker1")?.nodeId ?? ""
  await eventually("one CPU is busy", async () => {
    const tasks = await api.getTaskStats(httpEngine(hosts().leader, "test"), nodeId)
    const usage = await workerUsage()
    expect(usage?.MemoryBytes).toBe(tasks.reduce((sum, { MemoryBytes }) => sum + MemoryBytes, 0))
    expect((usage?.NanoCPUs ?? 0) / 1e9).toBeCloseTo(1, 1)
    expect(tasks.reduce((sum, { CPUPercent }) => sum + CPUPercent, 0) / 100).toBeCloseTo(1, 1)
  })
})

it("the detach keys leave the command running, and exit with 1", async () => {
  const session = new Session(hosts().follower, ["exec", "-it", "db.2", "sh"], { isTerminal: true })
  session.input.write("\x10\x11")
  expect(await session.ended).toMatchObject({ code: 1, stderr: expect.stringContaining("it is still running") })
})

it("a session outlasts a minute of silence and a change of leader", async () => {
  const before = leaderName()
  const session = await openCat(hosts().follower, "db.2")
  await Effect.runPromise(simulation.paced.pause)
  simulation.paced.step(60_000)
  await Effect.runPromise(simulation.paced.run(10))
  await apply({ type: "transfer-leadership", host: before })
  await eventually("another manager leads", () => ![before, ""].includes(leaderName()))
  session.input.end("second\n")
  expect(await session.ended).toEqual({ code: 0, stdout: "first\nsecond\n", stderr: "" })
})

it("a node that is cut off ends its sessions with an error, and its use is unknown", async () => {
  const session = await openCat(hosts().leader, "db.2")
  await apply({ type: "isolate", host: "worker1" })
  expect(await session.ended).toMatchObject({ code: 1, stderr: expect.stringContaining("lost the connection") })
  expect(await workerUsage()).toEqual({ Unknown: "node worker1 is unreachable" })
  expect((await drydockAt(hosts().leader, ["exec", "db.2", "true"])).code).toBe(1)
})
