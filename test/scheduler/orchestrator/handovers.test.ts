import { describe, expect, it } from "vitest"
import { minutes, seconds } from "../../../core/instant.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { isDesiredRunning } from "../../../scheduler/tasks.ts"
import { replicas, World } from "../world.ts"

const startFirst = { UpdateConfig: { Parallelism: 1, Order: "start-first" } } as const

/** A service on node1, and a free node2. */
function started(spec: Partial<ServiceSpec> = {}) {
  const world = new World()
  world.node("node1")
  const id = world.create("web", { ...startFirst, ...spec })
  world.run(seconds(10))
  world.node("node2")
  const places = () => world.running(id).map(({ NodeID }) => NodeID)
  const wanted = () => world.tasks(id).filter(isDesiredRunning)
  let fewest = places().length
  world.onCommit = () => {
    fewest = Math.min(fewest, places().length)
  }
  return { world, id, places, wanted, fewest: () => fewest }
}

/** The same, but node2 takes no tasks for now. */
function withoutFreeNode() {
  const scene = started()
  scene.world.availability("node2", "pause")
  return scene
}

describe("the drain of a start-first service", () => {
  it("stops each task only when its replacement runs, all at the same time, without an update", () => {
    const { world, id, places, wanted, fewest } = started(replicas(3))
    world.availability("node1", "drain")
    expect(wanted()).toHaveLength(6)
    world.run(seconds(10))
    expect([places(), fewest()]).toEqual([["node2", "node2", "node2"], 3])
    expect(world.service(id).UpdateStatus).toBeUndefined()
  })

  it("stops a task that fits nowhere else after five minutes, whoever leads", () => {
    const { world, id, places, wanted } = withoutFreeNode()
    world.availability("node1", "drain")
    world.run(minutes(3))
    world.changeLeader()
    world.run(minutes(2) - 1)
    expect(places()).toEqual(["node1"])
    world.run(1)
    expect(wanted().map(({ Status }) => Status.State)).toEqual(["pending"])
    expect(world.tasks(id)[0]?.StopCause).toEqual({
      Type: "node-drained",
      Node: "node1",
      Detail: "no replacement was running after 5 minutes",
    })
  })

  it("does not take a step of the clock for the deadline", () => {
    const { world, places } = withoutFreeNode()
    world.availability("node1", "drain")
    world.stepClock(minutes(60))
    world.changeLeader()
    world.run(minutes(4))
    expect(places()).toEqual(["node1"])
  })

  it("keeps the task when the node is made active again in time", () => {
    const { world, id, wanted } = withoutFreeNode()
    const before = wanted().map(({ ID }) => ID)
    world.availability("node1", "drain")
    world.run(minutes(1))
    world.availability("node1", "active")
    world.run(minutes(10))
    expect(world.running(id).map(({ ID }) => ID)).toEqual(before)
    expect(wanted()).toHaveLength(1)
  })

  it("needs no second replacement when the drained node goes down", () => {
    const { world, id, places } = started()
    world.availability("node1", "drain")
    world.down("node1")
    world.run(seconds(10))
    expect([places(), world.tasks(id).length]).toEqual([["node2"], 2])
  })

  it("keeps the old task while the replacement's node is drained too", () => {
    const { world, places, fewest } = started()
    world.availability("node1", "drain")
    world.node("node3")
    world.availability("node2", "drain")
    world.run(seconds(10))
    expect([places(), fewest()]).toEqual([["node3"], 1])
  })

  it("ends with one up-to-date task when an update comes in between", () => {
    const { world, id, wanted, fewest } = started()
    world.availability("node1", "drain")
    world.image(id, "app:2")
    world.run(minutes(1))
    const { Index } = world.service(id).SpecVersion
    expect(wanted().map(({ NodeID, SpecVersion }) => [NodeID, SpecVersion.Index])).toEqual([["node2", Index]])
    expect([fewest(), world.service(id).UpdateStatus?.State]).toEqual([1, "completed"])
  })
})

describe("a drain stops a task at once, as Swarm does", () => {
  it.each([
    ["with the order stop-first", { UpdateConfig: { Parallelism: 1, Order: "stop-first" } }],
    [
      "that is never restarted",
      { TaskTemplate: { ContainerSpec: { Image: "app:1" }, RestartPolicy: { Condition: "none" } } },
    ],
  ] as const)("for a service %s", (_, spec) => {
    const { world, places } = started(spec)
    world.availability("node1", "drain")
    expect(places()).toEqual([])
  })

  it("in a cluster that imitates Swarm", () => {
    const { world, places } = started()
    world.commit((tx) => {
      for (const cluster of [...tx.all("clusters")]) tx.update("clusters", { ...cluster, Imitates: "swarm" })
    })
    world.availability("node1", "drain")
    expect(places()).toEqual([])
  })
})
