import { expect, test } from "vitest"
import { Cluster } from "../../../sim/index.ts"

test("followers share the same objects in memory, and the leader has equal copies", () => {
  const cluster = new Cluster({ seed: 5, managers: 3, workers: 1 })
  cluster.createService({ Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx" } } })
  cluster.converge()
  cluster.run(1_000)
  const tasks = cluster.world.managers.map((host) => [...(host.manager?.store.all("tasks") ?? [])][0])
  expect(tasks.map((task) => task?.Status.State)).toEqual(["running", "running", "running"])
  expect(new Set(tasks).size).toBe(2)
  expect(tasks[1]).toEqual(tasks[0])
  expect(tasks[2]).toEqual(tasks[0])
})
