import { expect, it } from "vitest"
import { render } from "../../../cli/watch/app/render.ts"
import { opening } from "../../../cli/watch/app/state.ts"
import { plainText } from "../../../cli/watch/text.ts"
import { ClusterMetrics } from "../../../nodes/daemon/metrics/cluster-metrics.ts"
import { statusOf } from "../../../sim/cluster/status.ts"
import type { Cluster } from "../../../sim/index.ts"
import { file, database as serviceWithData, Troubled } from "../../nodes/diagnosis/problems/troubled.ts"
import { database, unprotected } from "../../scheduler/volumes/volume-cluster.ts"

function screenOf({ world, journal }: Cluster) {
  const status = statusOf(world, journal, world.mostUpToDateManager(), { speed: 1, hostOf: () => undefined })
  const screen = render(opening({ size: { columns: 160, rows: 40 }, unicode: false, status, view: "cluster" }))
  return screen.map(plainText).join("\n")
}

it("the screen shows the progress of a move at its service", () => {
  const { cluster, move, reaches } = database("follow")
  move("worker2")
  reaches("finishing")
  expect(screenOf(cluster)).toMatch(/db .*moving data.*data: copying the rest to worker2/s)
})

it("the health line and the metrics report a service that runs without its data", async () => {
  const { cluster, runsOn } = unprotected()
  cluster.drain("worker1")
  runsOn("worker2")
  expect(screenOf(cluster)).toMatch(/1 service without data.*volume data is on worker1/s)
  expect(await new ClusterMetrics(0).render(cluster.world.bestStore() ?? expect.unreachable(), true)).toContain(
    'drydock_service_without_data{service="db",volume="data",data_node="worker1"} 1',
  )
})

it.for([
  ["follow", true],
  ["stay", false],
] as const)("whether the question before a drain names the move of a volume with %s is %s", async ([policy, moves]) => {
  const world = new Troubled()
  await world.release(file(serviceWithData(policy)))
  const { home } = world
  const other = home === "worker1" ? "worker2" : "worker1"

  const frame = await world.screen(...`:drain ${home}`, "enter")
  expect(frame).toContain("1 would stop")
  expect(frame.includes(`Volume shop_data would move from ${home} to ${other} first.`), frame).toBe(moves)
})
