// docs/reference/volumes.md, "Reserved capacity beside the data": a drain frees capacity on the node that a volume moves to.

import * as fc from "fast-check"
import { describe, expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { isServing } from "../../../scheduler/tasks.ts"
import { answerOrders } from "../../../scheduler/volumes/planned.ts"
import { fewestMoves, type HostLoad } from "../../../testbed/suites/stacks/capacity.ts"
import { on, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"

const GiB = 2 ** 30
const hostPort = { ports: [{ target: 80, published: 80, mode: "host" }] }
const reserving = (memory_GiB: number) => ({ resources: { reservations: { memory: `${memory_GiB}G` } } })

interface Shape {
  readonly memory: number
  /** The node on which the service starts. */
  readonly node?: string
  readonly volume?: string
  readonly hasPort?: boolean
  readonly deploy?: object
}

/** Nodes with this much memory, on which the services have started where they are told to. Nothing pins them there. */
function clusterOf(memories_GiB: ReadonlyArray<number>, shapes: Readonly<Record<string, Shape>>): StackWorld {
  const world = new StackWorld([])
  for (const [at, memory] of memories_GiB.entries())
    world.join(`node${at + 1}`).changeNode(`node${at + 1}`, (node) => ({
      ...node,
      Description: { ...node.Description, Resources: { NanoCPUs: 4e9, MemoryBytes: memory * GiB } },
    }))
  const serviceOf = ({ memory, node, volume, hasPort, deploy }: Shape, isPinned: boolean) => ({
    image: volume ? "db:1" : "web:1",
    ...(volume && { volumes: [`${volume}:/data`] }),
    ...(hasPort && hostPort),
    deploy: { ...reserving(memory), ...(isPinned && node && on(node)), ...deploy },
  })
  for (const isPinned of [true, false]) {
    const services = Object.entries(shapes).map(([key, shape]) => [key, serviceOf(shape, isPinned)])
    world.deployStack(Object.fromEntries(services)).after(10)
  }
  return world
}

/** Lets time pass, while the nodes copy the volumes that they are told to. */
function copyFor(world: StackWorld, span_s: number): StackWorld {
  for (let second = 0; second < span_s; second++) {
    const moving = world.store.find("volumes", "state", "moving")
    for (const { ID } of moving) world.commit((tx) => answerOrders(tx, ID))
    world.after(1)
  }
  return world
}

const drain = (world: StackWorld, span_s = 40): StackWorld => copyFor(world.availability("node1", "drain"), span_s)
const nodesOf = (world: StackWorld, key: string) => world.runningOf(key).map(({ NodeID }) => NodeID)

it("in every placement of a small cluster, a drained database runs if some node can be freed for it", () => {
  const names = ["node2", "node3", "node4"]
  const capacities = [8, 5, 3]
  const replicas = [
    { memory: 3, hasPort: false },
    { memory: 2, hasPort: false },
    { memory: 2, hasPort: true },
    { memory: 2, hasPort: false },
  ]
  const demandOf = ({ memory, hasPort }: Shape) => ({ memoryBytes: memory * GiB, hostPorts: hasPort ? [80] : [] })
  const outcomes = new Set<number>()

  for (let placement = 0; placement < names.length ** replicas.length; placement++) {
    const places = replicas.map((_, at) => Math.floor(placement / names.length ** at) % names.length)
    const hosts = capacities.map(
      (memory, node): HostLoad => ({
        memoryBytes: memory * GiB,
        tasks: replicas.flatMap((shape, at) => (places[at] === node ? { ...demandOf(shape), mayMove: true } : [])),
      }),
    )
    if (hosts.some((host) => host.tasks.reduce((sum, one) => sum + one.memoryBytes, 0) > host.memoryBytes)) continue

    for (const wanted of [
      { memory: 5, hasPort: true },
      { memory: 7, hasPort: false },
    ]) {
      const others = replicas.map((shape, at) => [`web${at}`, { ...shape, node: names[places[at] ?? 0] }])
      const db = { ...wanted, node: "node1", volume: "data" }
      const world = clusterOf([8, ...capacities], { db, ...Object.fromEntries(others) })
      const tasks = () => replicas.flatMap((_, at) => world.runningOf(`web${at}`).map(({ ID }) => ID))
      const before = tasks()
      const movesTo = hosts.map((host, at) => fewestMoves(host, hosts.toSpliced(at, 1), demandOf(wanted)))
      const fewest = Math.min(...movesTo)
      outcomes.add(fewest)

      const [node = ""] = nodesOf(drain(world), "db")
      const moved = tasks().filter((id) => !before.includes(id)).length
      expect({ places, runs: node !== "", replicas: tasks().length, moved }).toEqual({
        places,
        runs: Number.isFinite(fewest),
        replicas: replicas.length,
        moved: Number.isFinite(fewest) ? fewest : 0,
      })
    }
  }
  expect([...outcomes].sort()).toEqual([0, 1, 2, Number.POSITIVE_INFINITY])
})

describe("a drain that has to evict a replica for a database", () => {
  const db = { memory: 6, node: "node1", volume: "data" }
  const crowded = (more: Partial<Shape> = {}) =>
    clusterOf([8, 8, 4], { db, web: { memory: 4, node: "node2", ...more } })

  it("keeps the database running until the capacity is free, under any leader", () => {
    const world = crowded({ deploy: { update_config: { order: "start-first" } } })
    drain(world.behave("web:1", { start: seconds(60) }), 20)
    expect(nodesOf(copyFor(world.changeLeader(), 30), "db")).toEqual(["node1"])
    copyFor(world, 40)
    expect([nodesOf(world, "db"), nodesOf(world, "web")]).toEqual([["node2"], ["node3"]])
    expect(world.runningOf("web")[0]?.Cause).toEqual({ Type: "rebalance", Node: "node2", Detail: "shop_db" })
  })

  it.each<readonly [string, Partial<Shape>]>([
    ["has data", { volume: "other" }],
    ["is pinned", { deploy: on("node2") }],
    ["is never restarted", { deploy: { restart_policy: { condition: "none" } } }],
  ])("leaves one alone that %s", (_, more) => {
    const world = crowded(more)
    const before = world.runningOf("web").map(({ ID }) => ID)
    expect([nodesOf(drain(world), "db"), world.runningOf("web").map(({ ID }) => ID)]).toEqual([[], before])
  })

  it("is like a change of constraints, but a move on request evicts nobody", () => {
    const world = crowded()
    expect(() => world.request({ op: "volume.move", name: "shop_data", verify: false })).toThrow("cannot move")
    const Placement = { Constraints: ["node.hostname!=node1"] }
    world.edit("db", (spec) => ({ ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } }))
    expect(nodesOf(copyFor(world, 60), "db")).toEqual(["node2"])
  })

  it("finds a node for the largest volume's service first", () => {
    const small = { memory: 3, node: "node1", volume: "a" }
    const world = clusterOf([12, 8, 4], { a: small, db, web: { memory: 1, node: "node3" } })
    expect([nodesOf(drain(world), "db"), nodesOf(world, "a")]).toEqual([["node2"], ["node3"]])
  })

  it("leaves a majority of the evicted service serving, wherever its replicas are", () => {
    const property = fc.property(
      fc.record({
        replicas: fc.integer({ min: 2, max: 6 }),
        spare_GiB: fc.integer({ min: 0, max: 4 }),
        start_s: fc.integer({ min: 1, max: 20 }),
        electionAt_s: fc.nat(30),
      }),
      ({ replicas, spare_GiB, start_s, electionAt_s }) => {
        const web = { memory: 1, deploy: { replicas } }
        const world = clusterOf([12, 6, Math.ceil((2 * replicas) / 3) + spare_GiB], { db, web })
        let fewest = replicas
        world.onCommit = () => {
          fewest = Math.min(fewest, world.runningOf("web").filter(isServing).length)
        }
        drain(world.behave("web:1", { start: seconds(start_s) }), electionAt_s)
        copyFor(world.changeLeader(), 150)
        expect(2 * fewest > replicas || replicas - fewest <= 1).toBe(true)
        expect(nodesOf(world, "db")).toEqual([expect.stringMatching(/node[23]/)])
      },
    )
    fc.assert(property, { numRuns: 40 })
  })
})
