import { expect, it } from "vitest"
import { Cluster } from "../../../../sim/cluster/cluster.ts"

it.each([1, 2, 3])("a late copy of a refused request stays refused when its manager leads again: seed %i", (seed) => {
  const cluster = new Cluster({ seed, managers: 3, workers: 0 })
  for (let i = 0; i < 3; i++)
    cluster.act({ do: "messages", message: "request", effect: "duplicate", count: 10, late_ms: 20_000 })
  const leader = cluster.leader()
  const spec = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx" } } }
  const create = () =>
    cluster.request({ op: "service.create", spec }, { at: leader === "manager1" ? "manager2" : "manager1" })
  create()
  expect(create).toThrow()
  cluster.removeService("web")
  for (let transfers = 0; transfers < 4 && (transfers === 0 || cluster.leader() !== leader); transfers++) {
    cluster.transferLeadership()
    cluster.run("500ms")
  }
  cluster.run("1m")
  expect(cluster.services()).toEqual([])
})
