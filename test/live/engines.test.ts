import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { answering } from "../../testbed/cluster.ts"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import type { NodeProcess } from "../../testbed/node-process.ts"
import { request } from "../../testbed/request.ts"
import { tasksOf } from "../../testbed/views.ts"
import { acrossNodesContract, createServices, type Hosts } from "../cli/container/across-nodes.ts"
import { drydockAt, Session } from "../cli/container/session.ts"
import { eventually, hang_ms } from "../support/eventually.ts"

const cannot = missingDockerd()
const port = 8080
const managers = 3
const replicas = 4

describe.skipIf(cannot !== undefined)("five machines, each with a real engine and a daemon", () => {
  let fleet: Fleet

  beforeAll(async () => {
    fleet = await startFleet({ managers, workers: 2 })
  })

  afterAll(() => fleet?.end())

  const at = (index: number): NodeProcess => fleet.cluster.nodes[index] ?? expect.unreachable("there is no such node")
  const leader = (): Promise<NodeProcess> =>
    eventually("somebody leads", async () => (await fleet.cluster.leader()) ?? false)

  /** The page of one of the tasks, asked for on a machine at its own published port. */
  const page = (node: NodeProcess): Promise<string> => {
    const engine = fleet.engines[fleet.cluster.nodes.indexOf(node)] ?? expect.unreachable("no engine")
    return request(engine, `${node.address}:${port}`, 3)
  }

  const answersOn = (nodes: ReadonlyArray<NodeProcess>) =>
    eventually("every one of the machines answers", async () => {
      for (const node of nodes) expect(await page(node)).toMatch(/^[0-9a-f]{12}/)
    })

  const running = async (engine: Dockerd): Promise<number> =>
    (await engine.docker("ps", "-q")).split("\n").filter((id) => id !== "").length

  /** As many containers run on these engines as the service is to have, and the managers know it. */
  const settled = (nodes: ReadonlyArray<NodeProcess>, ask: NodeProcess) =>
    eventually("all replicas run", async () => {
      const tasks = tasksOf(await ask.get("/tasks")).filter(({ DesiredState }) => DesiredState === "running")
      expect(tasks.map(({ Status }) => Status.State)).toEqual(Array(replicas).fill("running"))
      let found = 0
      for (const node of nodes)
        found += await running(fleet.engines[fleet.cluster.nodes.indexOf(node)] ?? expect.unreachable())
      expect(found).toBe(replicas)
    })

  it("answer on a published port everywhere, wherever the containers are", async () => {
    const body = {
      Name: "web",
      TaskTemplate: {
        ContainerSpec: { Image: "nginx:alpine", StopGracePeriod: 0 },
        Placement: { Constraints: ["node.role == worker"] },
      },
      Mode: { Replicated: { Replicas: replicas } },
      EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: port }] },
    }
    expect((await at(0).call("POST", "/services/create", { body, timeout_ms: hang_ms })).status).toBe(201)
    await settled(fleet.cluster.nodes, at(0))
    await answersOn(fleet.cluster.nodes)
    // A host has rules for the last task later than the managers know that it runs.
    await eventually("every task answers in turn", async () => {
      const seen = new Set<string>()
      for (let i = 0; i < 2 * replicas; i++) seen.add(await page(at(0)))
      expect(seen.size).toBe(replicas)
    })
  })

  it("keep running when the leader is killed", async () => {
    const lost = await leader()
    await lost.end("SIGKILL")
    const rest = fleet.cluster.nodes.filter((node) => node !== lost)
    await eventually("another leads", async () => {
      const body = { Name: `after-${Date.now()}`, Data: "eA==" }
      expect((await (rest[0] ?? lost).call("POST", "/configs/create", { body })).status).toBe(201)
    })
    await answersOn(rest)
    lost.start()
    await answering(lost)
    await answersOn(fleet.cluster.nodes)
  })

  it("replace the tasks of a partitioned machine, and stop the old ones once it is back", async () => {
    const lost = at(4)
    const rest = fleet.cluster.nodes.slice(0, 4)
    const pairs = rest.flatMap((node) =>
      node.machine && lost.machine ? [{ here: node.machine, there: lost.machine }] : [],
    )
    for (const { here, there } of pairs) fleet.lan.dropFrom(here, there)
    for (const { here, there } of pairs) fleet.lan.dropFrom(there, here)
    await settled(rest, at(0))
    await answersOn(rest)
    // It cannot know that it is not wanted any more.
    expect(await running(fleet.engines[4] ?? expect.unreachable())).toBeGreaterThan(0)
    for (const { here, there } of pairs) fleet.lan.acceptFrom(here, there)
    for (const { here, there } of pairs) fleet.lan.acceptFrom(there, here)
    await settled(fleet.cluster.nodes, at(0))
    await answersOn(fleet.cluster.nodes)
  })

  describe("exec and stats across nodes", () => {
    let hosts: Hosts

    beforeAll(async () => {
      const first = await leader()
      const second = fleet.cluster.managers.find((node) => node !== first) ?? first
      const hostOf = ({ socketPath }: NodeProcess): string => `unix://${socketPath}`
      hosts = { leader: hostOf(first), follower: hostOf(second), worker: hostOf(at(3)), workerName: at(3).name }
      await createServices(hosts)
    })

    acrossNodesContract(() => hosts)

    it("a command waits for a reader that takes nothing, and delays no other session", async () => {
      const size = 32 * 2 ** 20
      const write = `head -c ${size} /dev/zero`
      const slow = new Session(hosts.follower, ["exec", "db", "sh", "-c", `echo begun; ${write}; touch /written`])
      let read = (): void => {}
      slow.reader = new Promise((resolve) => {
        read = resolve
      })
      await slow.shows("begun")
      // It began later, so without back pressure the first would be done by its end.
      const other = await drydockAt(hosts.follower, ["exec", "db", "sh", "-c", `${write}; test -e /written`])
      expect([other.code, other.stdout.length]).toEqual([1, size])
      read()
      expect([(await slow.ended).code, slow.output.length]).toEqual([0, size + "begun\n".length])
    })
  })
})
