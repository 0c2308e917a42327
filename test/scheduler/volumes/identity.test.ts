import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { database } from "./volume-cluster.ts"

describe("a volume of the right name is not the data", () => {
  it("if it was pruned while its service was stopped, and somebody has looked for it", () => {
    const { cluster, prune, byHand, seen, waiting, use } = database("stay")
    cluster.scale("db", 0)
    seen()
    prune("worker1")
    byHand("worker1")
    cluster.scale("db", 1)
    expect(seen()).toEqual([])
    expect(waiting()).toMatch(/\(missing\); the volume of that name there was created later; .*drydock volume use/)
    use("worker1", true)
    expect(seen()).toEqual(["worker1: "])
  })

  it("until the user says so, after restoring files into it", () => {
    const { cluster, prune, byHand, seen, use } = database("stay")
    cluster.scale("db", 0)
    seen()
    prune("worker1")
    cluster.scale("db", 1)
    byHand("worker1", "restored")
    expect(seen()).toEqual([])
    use("worker1")
    expect(seen()).toEqual(["worker1: restored"])
  })

  it("if it was pruned after the task was assigned, even while its node is cut off from the managers", () => {
    const { cluster, move, prune, seen, use } = database("follow")
    move("worker2")
    const host = cluster.world.host("worker2")
    cluster.runUntil(() => host?.engine.containers().length === 1)
    cluster.isolate("worker2")
    prune("worker2")
    cluster.run(seconds(5))
    expect(host?.engine.containers().map(({ State }) => State.Status)).toEqual(["created"])
    cluster.heal()
    cluster.drain("worker2")
    expect(seen()).toEqual([])
    use("worker1")
    expect(seen()).toEqual(["worker1: first"])
  })
})

it("a move back sets aside a kept copy that has changed, and lists it until it is removed", () => {
  const { cluster, move, seen, byHand, disk, volume } = database("follow")
  move("worker2")
  seen()
  byHand("worker1", "invoice")
  move("worker1")
  expect(seen()).toEqual(["worker1: first"])
  const name = volume()?.LastMove?.SetAside ?? ""
  expect(disk("worker1")).toEqual({ data: "first\n", [name]: "invoice" })
  expect(volume(name)).toMatchObject({
    Home: "worker1",
    Status: expect.stringContaining("set aside by a move or import of data"),
  })
  cluster.apply({ type: "engine", host: "worker1", request: { op: "remove-volume", name } })
  seen()
  expect(volume(name)).toBeUndefined()
})
