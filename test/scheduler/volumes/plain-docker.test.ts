import { afterAll, beforeAll, expect, it } from "vitest"
import { planPrune } from "../../../nodes/api/guards/volume-guards.ts"
import { drydockAt } from "../../cli/container/session.ts"
import { eventually } from "../../support/eventually.ts"
import { type ServedSimulation, serveSimulation } from "../../support/served-simulation.ts"

let simulation: ServedSimulation
beforeAll(async () => {
  simulation = await serveSimulation("plain docker", 20, {}, { managers: 1, workers: 1 })
})
afterAll(() => simulation.close())

const on = (host: string, line: string) => drydockAt(simulation.hosts.get(host) ?? "", line.split(" "))
const worker = () => simulation.cluster.world.host("worker1") ?? expect.unreachable()
const volumes = () =>
  worker()
    .engine.volumes()
    .map(({ Name }) => Name)

/** The client watches a new service for this long by the wall clock, whatever the simulation's speed. */
const create = "service create --update-monitor 10ms"

async function createOnWorker(name: string, volume: string): Promise<void> {
  await on("manager1", "node update --availability pause manager1")
  await on("manager1", `${create} --name ${name} --label drydock.volume=follow --mount src=${volume},dst=/data nginx:1`)
  await on("manager1", "node update --availability active manager1")
}

it("a prune spares the data of a stopped service, and takes that of a removed one only with --all", async () => {
  const adopted = "a".repeat(64)
  await createOnWorker("db", adopted)
  await on("manager1", "service scale db=0")
  await eventually("the container is removed", () => worker().engine.containers().length === 0)
  await on("worker1", "volume create scratch")
  expect((await on("worker1", "volume prune -af")).stderr).toContain("was not pruned: it has the data of db")
  expect(volumes()).toEqual([adopted])

  await on("manager1", "service rm db")
  await eventually("the node learns of the removal", async () =>
    (await on("worker1", "system prune -f --volumes")).stderr.includes("like a named volume"),
  )
  expect(volumes()).toEqual([adopted])
  await on("worker1", "volume prune -af")
  expect(volumes()).toEqual([])
})

it("a prune spares the data that an import is about to replace", () => {
  const order = { type: "import", name: "data", id: "1", tasks: [], labels: {}, isEmpty: false } as const
  expect(planPrune({ volumeOrders: () => [order] }, [{ name: "data", mark: "none" }], true).remove).toEqual([])
})

it("run -v on a former home fails and names the home, also once the old copy is gone", async () => {
  await createOnWorker("web", "files")
  await on("manager1", "volume move files manager1")
  const run = (host: string, options = "--rm") => on(host, `run ${options} -v files:/data busybox true`)
  expect(await run("worker1")).toMatchObject({ code: 125, stderr: expect.stringContaining("has moved to manager1") })
  expect((await run("worker1", "--rm --label drydock.volume=per-node")).code).toBe(0)
  expect((await run("manager1")).code).toBe(0)

  await on("worker1", "container prune -f")
  await on("worker1", "volume rm files")
  await eventually(
    "the copy is no longer listed",
    async () => !(await on("manager1", "volume ls --cluster")).stdout.includes("kept"),
  )
  expect((await run("worker1")).stderr).toContain("has moved to manager1")
})

it("run -v creates no empty namesake on a manager or a worker, but mounts one that the node has", async () => {
  await createOnWorker("far", "far")
  const protect = "--label drydock.volume=follow --mount src=near,dst=/data"
  await on("manager1", `${create} --name near --constraint node.role==manager ${protect} nginx:1`)
  expect((await on("manager1", "run --rm --mount src=far,dst=/data busybox true")).stderr).toContain("is on worker1")

  const run = (options = "--rm") => on("worker1", `run ${options} -v near:/data busybox true`)
  expect(await run()).toMatchObject({ code: 125, stderr: expect.stringContaining("is on manager1") })
  expect(volumes()).not.toContain("near")
  expect((await run("--rm --label drydock.volume=per-node")).code).toBe(0)
  expect((await run()).code).toBe(0)
})
