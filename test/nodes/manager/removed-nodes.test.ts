import { afterEach, expect, it, vi } from "vitest"
import { limits } from "../../../core/limits.ts"
import { Cluster } from "../../../sim/index.ts"

afterEach(() => vi.restoreAllMocks())

it("a removed node stays out after its ID has dropped off the list, and a new manager does not", () => {
  vi.spyOn(limits as { removedNodes: number }, "removedNodes", "get").mockReturnValue(2)
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 4 })
  cluster.converge()
  const manager = cluster.world.host("manager1")?.manager
  const [first = "", second, third, kept = ""] = [1, 2, 3, 4].map(
    (number) => cluster.world.host(`worker${number}`)?.nodeId,
  )
  expect(manager?.isRemoved("new", { id: "new", role: "worker" })).toBe(false)

  for (const name of ["worker1", "worker2", "worker3"]) cluster.removeNode(name, { force: true })
  cluster.run("5m")
  cluster.converge()

  expect([...(manager?.store.all("clusters") ?? [])].map(({ RemovedNodes }) => RemovedNodes)).toEqual([[second, third]])
  expect(cluster.nodes()).toHaveLength(2)
  expect(manager?.isRemoved(first, { id: first, role: "worker" })).toBe(true)
  expect(manager?.isRemoved(first, { id: first, role: "manager", member: 1 })).toBe(true)
  expect(manager?.isRemoved(kept, { id: kept, role: "worker" })).toBe(false)
  expect(manager?.isRemoved("new", { id: "new", role: "manager", member: 2 })).toBe(false)
})
