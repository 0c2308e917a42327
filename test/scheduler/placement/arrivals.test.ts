import { describe, expect, it } from "vitest"
import { on, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"
import { globally, replicas, World } from "../world.ts"

function threeNodes(): World {
  const world = new World()
  world.nodes(3)
  return world
}

const nodesOf = (world: World, id: string) =>
  world.tasks(id).map(({ NodeID, Status }) => (Status.State === "pending" ? "pending" : NodeID))

describe("after an election, new tasks", () => {
  it("wait for the nodes to register, and are then spread over all of them", () => {
    const world = threeNodes()
    world.elect()
    const id = world.create("web", replicas(3))
    world.register("node1", "node2")
    expect(nodesOf(world, id)).toEqual(["pending", "pending", "pending"])
    expect(world.tasks(id).map(({ Status }) => Status.Err)).toEqual([undefined, undefined, undefined])

    world.register("node3")
    expect(nodesOf(world, id).toSorted()).toEqual(["node1", "node2", "node3"])
  })

  it("wait until five seconds after the election at most", () => {
    const world = threeNodes()
    world.elect()
    world.register("node1")
    world.run(3_000)
    const id = world.create("web")
    world.run(1_999)
    expect(nodesOf(world, id)).toEqual(["pending"])
    world.run(1)
    expect(nodesOf(world, id)).toEqual(["node1"])
    expect(nodesOf(world, world.create("later"))).toEqual(["node1"])
  })

  it.each<readonly [string, (world: World) => void]>([
    ["the lost leader", (world) => world.elect("node3")],
    ["a paused node", (world) => [world.availability("node3", "pause"), world.elect()]],
    ["a node that is drained meanwhile", (world) => [world.elect(), world.availability("node3", "drain")]],
    ["a node that is removed meanwhile", (world) => [world.elect(), world.removeNode("node3")]],
    ["a node that is down", (world) => [world.down("node3"), world.elect()]],
    [
      "a node whose daemon has announced its stop",
      (world) => {
        world.changeNode("node3", (node) => ({ ...node, Status: { State: "unknown", IsStopped: true } }))
        world.elect()
      },
    ],
    ["any node, in a simulation of Docker's swarm", (world) => [world.imitateSwarm(), world.elect()]],
  ])("do not wait for %s", (_, elect) => {
    const world = threeNodes()
    elect(world)
    world.register("node1", "node2")
    expect(nodesOf(world, world.create("web", replicas(2))).toSorted()).toEqual(["node1", "node2"])
  })

  it("do not wait if they have only one node to go to", () => {
    const world = threeNodes()
    world.elect()
    world.register("node1")
    const TaskTemplate = { ContainerSpec: { Image: "app:1" }, Placement: { Constraints: ["node.hostname==node1"] } }
    expect(nodesOf(world, world.create("db", { TaskTemplate }))).toEqual(["node1"])
    expect(nodesOf(world, world.create("agent", globally))).toEqual(["node1", "pending", "pending"])
  })

  it("leave running tasks where they are", () => {
    const world = threeNodes()
    const id = world.create("web", replicas(3))
    world.run(1_000)
    const before = world.running(id)
    world.elect()
    world.register("node1")
    world.run(10_000)
    expect(world.running(id)).toEqual(before)
  })
})

describe("after an election, a new group of services", () => {
  const member = (key: string, deploy = {}) => ({
    image: "app:1",
    deploy: { labels: { [`drydock.together.${key}`]: "true" }, ...deploy },
  })
  const hostsOf = (world: StackWorld, ...keys: ReadonlyArray<string>) =>
    keys.flatMap((key) => nodesOf(world, world.named(key).ID))

  function deployed(deploy = {}): StackWorld {
    const world = new StackWorld()
    world.elect()
    world.register("node1")
    return world.deployStack({ a1: member("a", deploy), a2: member("a"), b1: member("b"), b2: member("b") })
  }

  it("chooses its node once all have registered", () => {
    const world = deployed()
    expect(hostsOf(world, "a1", "b1")).toEqual(["pending", "pending"])
    world.register("node2")
    expect(hostsOf(world, "a1", "a2", "b1", "b2")).toEqual(["node1", "node1", "node2", "node2"])
  })

  it("stays together when the wait runs out", () => {
    const world = new StackWorld(["node1", "node2", "node3"])
    world.elect()
    world.register("node1", "node2")
    world.deployStack({ a1: member("a"), a2: member("a") }).after(5)
    expect(hostsOf(world, "a1", "a2")).toEqual(["node1", "node1"])
  })

  it("does not wait if a member is pinned to a registered node", () => {
    expect(hostsOf(deployed(on("node1")), "a1", "a2", "b1")).toEqual(["node1", "node1", "pending"])
  })
})
