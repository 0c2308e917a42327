import { afterAll, beforeAll, expect, it } from "vitest"
import * as api from "../../../../client/api/index.ts"
import { httpEngine } from "../../../../client/connection/http.ts"
import { requestType } from "../../../../nodes/daemon/remote/requests.ts"
import { encodeExecFrame } from "../../../../nodes/protocol/exec-session.ts"
import type { StreamHeader } from "../../../../nodes/transport/links/links.ts"
import { acrossNodesContract, clusterUsage, createServices, type Hosts } from "../../../cli/container/across-nodes.ts"
import { drydockAt, openCat } from "../../../cli/container/session.ts"
import { eventually } from "../../../support/eventually.ts"
import { type LiveMachine, LiveWorld } from "../live-world.ts"

const world = new LiveWorld(4)
const managers = world.machines.slice(0, 3)
const worker = world.machines[3] ?? expect.unreachable()

const idOf = (machine: LiveMachine): string => machine.daemon.node.identity?.nodeId ?? ""
const findManager = (isLeader: boolean): LiveMachine =>
  managers.find((one) => one.isUp && one.daemon.node.isLeader === isLeader) ?? expect.unreachable("no such manager")
const leader = (): Promise<LiveMachine> => eventually("a manager leads", () => findManager(true))
let hosts: Hosts

beforeAll(async () => {
  await world.start()
  const [first = worker, second = worker] = managers
  await drydockAt(first.host, ["swarm", "init"])
  const { JoinTokens } = await api.inspectSwarm(httpEngine(first.host, "test"))
  for (const machine of world.machines.slice(1)) {
    const token = (machine === worker ? JoinTokens?.Worker : JoinTokens?.Manager) ?? ""
    await drydockAt(machine.host, ["swarm", "join", "--token", token, `${first.address}:2377`])
  }
  await eventually("three managers vote", () => findManager(true).daemon.node.manager?.status().voters.length === 3)
  hosts = { leader: first.host, follower: second.host, worker: worker.host, workerName: worker.name }
  await createServices(hosts)
})
afterAll(() => world.end())

acrossNodesContract(() => hosts)

/** Opens a stream with a node's own certificate. Returns what comes back, or "refused". */
async function request(from: LiveMachine, via: LiveMachine, header: StreamHeader): Promise<string> {
  const { links } = from.daemon
  await eventually("the two have a link", () => links.peers().some(({ id }) => id === idOf(via)))
  const stream = links.openStream(idOf(via), { type: requestType, ...header }) ?? expect.unreachable()
  stream.write(encodeExecFrame({ type: "start", request: { Cmd: ["echo", "ran"] } }))
  return stream.toArray().then(
    (chunks) => Buffer.concat(chunks).toString(),
    () => "refused",
  )
}

async function execHeader(on: LiveMachine): Promise<StreamHeader> {
  const [{ Id = "", Labels } = {}] = await api.listContainers(httpEngine(on.host, "test"))
  return { op: "exec", to: idOf(on), taskId: Labels?.["com.docker.swarm.task.id"], containerId: Id, by: "someone" }
}

it("a worker's certificate is refused, by the node itself and by the relay", async () => {
  const via = await leader()
  const other = managers.find((one) => one !== via) ?? via
  for (const target of [via, other]) {
    const to = idOf(target)
    const headers = [
      await execHeader(target),
      { op: "usage", to },
      { op: "cluster-usage", to },
      { op: "task-stats", to, serviceIds: [] },
    ]
    for (const header of headers) expect(await request(worker, via, header)).toBe("refused")
  }
  // The same request from a manager is served.
  expect(await request(other, via, await execHeader(via))).toContain("ran\n")
})

it("a manager reaches no container that is not the task it names", async () => {
  const header = { ...(await execHeader(worker)), taskId: "another" }
  expect(await request(await leader(), worker, header)).toContain("is not task another")
})

it("a worker's refusal to kill a container reaches the client with its status", async () => {
  const killing = api.killOnNode(httpEngine(hosts.follower, "test"), idOf(worker), "0".repeat(64))
  await expect(killing).rejects.toMatchObject({ status: 404 })
})

it("a node measures only the tasks that it is asked for", async () => {
  const engine = httpEngine(hosts.follower, "test")
  const { taskId, containerId } = await execHeader(worker)
  const measure = (id: string) => api.getTaskStats(engine, idOf(worker), [], { taskIds: [id] })
  expect(await measure(String(taskId))).toMatchObject([{ ID: containerId }])
  expect(await measure("another")).toEqual([])
})

it("the task's node logs who ran a command, but not the command", async () => {
  await drydockAt(hosts.follower, ["exec", "db", "echo", "hunter2"])
  const manager = managers.find(({ host }) => host === hosts.follower) ?? worker
  expect(worker.lines.findLast((line) => line.includes("exec in a task"))).toContain(`manager=${idOf(manager)}`)
  expect(worker.lines.filter((line) => line.includes("exec in a task")).join()).not.toContain("hunter2")
})

it("a session outlasts a change of leader", async () => {
  const before = await leader()
  const session = await openCat(findManager(false).host, "db")
  await eventually("another manager leads", () => {
    if (before.daemon.node.isLeader) before.daemon.node.runtime.handOver(0, () => {})
    return findManager(true) !== before
  })
  session.input.end("second\n")
  expect(await session.ended).toEqual({ code: 0, stdout: "first\nsecond\n", stderr: "" })
})

it("a node that stops ends its sessions with an error, and its use is unknown", async () => {
  const { host } = findManager(false)
  const id = idOf(worker)
  const session = await eventually("a session opens", () => openCat(host, "db"))
  await worker.crash()
  expect(await session.ended).toMatchObject({ code: 1, stderr: expect.stringContaining("lost the connection") })
  const Unknown = `node ${worker.name} is unreachable`
  const engine = httpEngine(host, "test")
  await expect(api.getTaskStats(engine, id)).rejects.toThrow(Unknown)
  await eventually("it is unknown", async () => expect((await clusterUsage(engine))[id]).toEqual({ Unknown }))
})
