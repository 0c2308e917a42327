import fc from "fast-check"
import { describe, expect, test } from "vitest"
import type { AssignmentMessage } from "../../../nodes/protocol/dispatcher.ts"
import { runs, SmallWorld } from "./small-world.ts"

/** A worker with two running tasks and one that has failed. */
function busyWorld(): SmallWorld {
  const world = new SmallWorld({ managers: ["m1", "m2"] })
  world.addHost("w1", "worker")
  world.addTask("t1", "w1", runs("nginx"))
  world.addTask("t2", "w1", runs("nginx"))
  world.addTask("failed", "w1", { ContainerSpec: { Image: "busybox", Command: ["false"] } })
  world.runUntil(() => world.state("t1") === "running" && world.state("t2") === "running")
  world.runUntil(() => world.state("failed") === "failed")
  // The node is not notified of this.
  world.desire("failed", "shutdown")
  world.runFor(1_000)
  return world
}

/** The first assignments that the worker gets after `act`. */
function nextComplete(world: SmallWorld, act: () => void): AssignmentMessage {
  const received: Array<AssignmentMessage> = []
  const { network } = world
  const send = network.send.bind(network)
  network.send = (from, to, wire) => {
    if (to === "w1" && "dispatch" in wire && wire.dispatch.type === "assignments") received.push(wire.dispatch)
    return send(from, to, wire)
  }
  act()
  world.runUntil(() => received.some(({ complete }) => complete))
  return received.find(({ complete }) => complete) ?? expect.fail("no assignments")
}

describe("a node that registers with a new leader", () => {
  test("is not sent the tasks that it has, and keeps them", () => {
    const world = busyWorld()
    const before = world.container("w1", "t1")?.Id
    expect(nextComplete(world, () => world.lead("m2"))).toMatchObject({ keepsTasks: true, assign: [] })
    world.runFor(30_000)
    expect(world.container("w1", "t1")?.Id).toBe(before)
    expect(world.differences()).toEqual([])
  })

  test("gets all of them if its agent has restarted", () => {
    const world = busyWorld()
    const { assign, keepsTasks } = nextComplete(world, () => world.restartAgent("w1"))
    expect(assign).toHaveLength(3)
    expect(keepsTasks).toBeUndefined()
  })

  test.each([
    ["t1", "assigned", "running"],
    ["t2", "running", "shutdown"],
    ["failed", "running", "failed"],
  ] as const)("reports again that %s is no longer %s, which a restored leader has forgotten", (id, State, actual) => {
    const world = busyWorld()
    world.desire("t2", "shutdown")
    world.runUntil(() => world.state("t2") === "shutdown")
    world.runFor(1_000)
    world.lead(undefined)
    world.change((tx) => {
      const task = tx.get("tasks", id) ?? expect.fail("no task")
      tx.update("tasks", { ...task, DesiredState: "running", Status: { Timestamp: task.Status.Timestamp, State } })
    })
    world.lead("m2")
    world.runFor(30_000)
    expect([world.state(id), world.differences()]).toEqual([actual, []])
  })

  test("runs a task that a restored leader assigns again while its container is being removed", () => {
    const world = busyWorld()
    const ignoresSignals = runs("busybox", ["sleep", "1000"])
    world.addTask("t3", "w1", ignoresSignals)
    world.runUntil(() => world.state("t3") === "running")
    world.deleteTask("t3")
    world.runFor(1_000)
    expect(world.container("w1", "t3")).toBeDefined()

    world.addTask("t3", "w1", ignoresSignals)
    world.runFor(60_000)
    expect([world.state("t3"), world.container("w1", "t3")?.State.Status]).toEqual(["running", "running"])
  })

  test("learns of whatever changed while it had no session", () => {
    const changes = {
      stop: (world: SmallWorld) => world.desire("t1", "shutdown"),
      remove: (world: SmallWorld) => world.deleteTask("t2"),
      removeEnded: (world: SmallWorld) => world.deleteTask("failed"),
      add: (world: SmallWorld) => world.addTask("t3", "w1", runs("nginx")),
    }
    const property = fc.property(fc.subarray(Object.values(changes), { minLength: 1 }), (chosen) => {
      const world = busyWorld()
      const first = nextComplete(world, () => {
        world.lead(undefined)
        for (const change of chosen) change(world)
        world.lead("m2")
      })
      expect(first.keepsTasks).toBeUndefined()
      world.runFor(30_000)
      expect(world.differences()).toEqual([])
    })
    fc.assert(property, { numRuns: 15 })
  })
})
