import { execFile } from "node:child_process"
import { rmSync } from "node:fs"
import { dirname, join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { membership, rejoin, switchOff } from "../../testbed/chaos/long-outage.ts"
import { answering, LiveCluster, post } from "../../testbed/cluster.ts"
import { missingFakeClock } from "../../testbed/fake-clock.ts"
import { main, type NodeProcess } from "../../testbed/node-process.ts"
import { nodesOf, type TaskView, tasksOf } from "../../testbed/views.ts"
import { eventually } from "../support/eventually.ts"

const cannot = missingFakeClock()
if (cannot) process.stderr.write(`skipped: tests of wall clocks: ${cannot}\n`)

describe.skipIf(cannot !== undefined)("daemons whose wall clocks are set", () => {
  let cluster: LiveCluster
  const at = (index: number): NodeProcess => cluster.nodes[index] ?? expect.unreachable("there is no such node")
  const manager = () => at(0)
  const worker = () => at(3)

  beforeAll(async () => {
    cluster = await LiveCluster.start({ managers: 3, workers: 1, place: () => ({ engine: "sim:", fakeClock: true }) })
    const TaskTemplate = { ContainerSpec: { Image: "nginx:alpine" } }
    await post(manager(), "/services/create", { Name: "everywhere", TaskTemplate, Mode: { Global: {} } })
  })

  afterAll(() => cluster?.end())

  /** Waits until so many tasks run on ready nodes. */
  const running = (count: number): Promise<ReadonlyArray<TaskView>> =>
    eventually(`${count} tasks run`, async () => {
      const ready = nodesOf(await manager().get("/nodes")).filter(({ Status }) => Status.State === "ready")
      const tasks = tasksOf(await manager().get("/tasks")).filter(
        ({ DesiredState, NodeID }) => DesiredState === "running" && ready.some(({ ID }) => ID === NodeID),
      )
      expect(tasks.map(({ Status }) => Status.State)).toEqual(Array(count).fill("running"))
      return tasks.toSorted((a, b) => a.ID.localeCompare(b.ID))
    })

  /** Does something, and waits until the node has logged this. Returns what it has logged meanwhile. */
  async function logging(node: NodeProcess, text: string, act: () => unknown): Promise<string> {
    const start = node.log().length
    await act()
    await eventually(`${node.name} logs "${text}"`, () => node.log().includes(text, start))
    return node.log().slice(start)
  }

  it("keep their tasks through steps forward and back on leader, followers and worker, and log each step", async () => {
    const before = await running(4)
    const stepAll = (seconds: number, text: string) =>
      Promise.all(cluster.nodes.map((node) => logging(node, text, () => node.clock?.step(seconds))))
    await stepAll(86_400, "the wall clock stepped forward")
    await stepAll(-86_400 - 1_800, "the wall clock stepped back")
    expect(await running(4)).toEqual(before)
    for (const node of cluster.managers) expect(node.log()).not.toContain("node is down")
  })

  it("write timestamps by the clock as it is now", async () => {
    const known = (await running(4)).map(({ ID }) => ID)
    const earliest = Date.now() - 1_800_000 - 1_000
    await post(manager(), "/services/create", { Name: "later", TaskTemplate: { ContainerSpec: { Image: "nginx" } } })
    const task = (await running(5)).find(({ ID }) => !known.includes(ID))
    expect(Date.parse(task?.Status.Timestamp ?? "")).toBeGreaterThan(earliest)
    expect(Date.parse(task?.Status.Timestamp ?? "")).toBeLessThan(Date.now() - 1_800_000 + 1_000)
    await manager().call("DELETE", "/services/later")
  })

  it("come back after 100 days: the managers by themselves, the worker as its error message advises", async () => {
    await switchOff(cluster, 100)
    expect(await membership(worker())).toMatchObject({
      LocalNodeState: "error",
      Error: expect.stringMatching(/certificate expired at .*"docker swarm leave --force" here and join again/),
    })
    await eventually("the worker logs it", () => /ERROR This node's certificate expired/.test(worker().log()))
    await rejoin(worker(), manager())
    await running(4)
  })

  it("come back from one manager's data of that age with --force-new-cluster, and hosts can join", async () => {
    await switchOff(cluster, 100, [manager(), worker()])
    await post(manager(), "/swarm/init", { ListenAddr: `${manager().address}:2377`, ForceNewCluster: true })
    await rejoin(worker(), manager())
    await running(2)
  })

  it("come back from a backup of that age on a host without data", async () => {
    const file = join(cluster.folder, "swarm.backup")
    const drydock = (...args: ReadonlyArray<string>) =>
      promisify(execFile)(process.execPath, [main, "--host", `unix://${manager().socketPath}`, "swarm", ...args, file])
    await drydock("backup", "--no-encrypt")
    await manager().end("SIGKILL")
    rmSync(dirname(manager().databasePath), { recursive: true })
    await switchOff(cluster, 100, [manager(), worker()])
    expect((await drydock("restore")).stdout).toContain("is its only manager, in place of manager1.")
    await rejoin(worker(), manager())
    await running(2)
  })

  it("lose no task when the only manager is paused for longer than a node may be silent", async () => {
    const before = await running(2)
    const start = manager().log().length
    await logging(worker(), "session manager=", async () => {
      manager().signal("SIGSTOP")
      await pause(17_000)
      await logging(manager(), "the daemon did not run for a while", () => manager().signal("SIGCONT"))
    })
    expect(await running(2)).toEqual(before)
    expect(manager().log().slice(start)).not.toMatch(/node is down node=(worker1|manager1)/)
  })

  it("announce a clean stop, which the leader logs, as it does the return", async () => {
    await logging(manager(), "node's daemon is shutting down", () => worker().end("SIGTERM"))
    await logging(manager(), "node is ready again node=worker1", async () => {
      worker().start()
      await answering(worker())
    })
  })

  it("say in docker info and in the log why a manager cannot renew its certificate", async () => {
    await logging(manager(), "the root certificate is valid only from", () => switchOff(cluster, 21 * 365, [manager()]))
    expect(await manager().get("/info")).toMatchObject({
      Warnings: expect.arrayContaining([expect.stringContaining("This node's certificate expired at")]),
    })
  })
})
