// docs/reference/volumes.md, "Reserved capacity beside the data".

import { describe, expect, it } from "vitest"
import { specOf } from "../../../core/store/reader.ts"
import { fewestMoves } from "../../../testbed/suites/stacks/capacity.ts"
import { problemsOf } from "../../nodes/diagnosis/diagnosed.ts"
import { on, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"

const GiB = 2 ** 30
const reserving = (memory_GiB: number) => ({ resources: { reservations: { memory: `${memory_GiB}G` } } })
const hostPort = { ports: [{ target: 80, published: 80, mode: "host" }] }
const db = (memory_GiB: number, deploy: object = {}, mount = "data:/data") => ({
  image: "app:1",
  volumes: [mount],
  deploy: { ...reserving(memory_GiB), ...deploy },
})
const web = (memory_GiB: number, deploy: object = {}) => ({
  image: "web:1",
  deploy: { ...reserving(memory_GiB), ...deploy },
})

const nodesOf = (world: StackWorld, key: string) =>
  world
    .runningOf(key)
    .filter(({ DesiredState }) => DesiredState === "running")
    .map(({ NodeID }) => NodeID)
    .sort()

function withMemory(world: StackWorld, name: string, memory_GiB: number): StackWorld {
  world.join(name).changeNode(name, (node) => ({
    ...node,
    Description: { ...node.Description, Resources: { NanoCPUs: 4e9, MemoryBytes: memory_GiB * GiB } },
  }))
  return world
}

/** The services have started on node1, which has 8 GiB. The other nodes have joined since. */
function startedOnFirst(services: Record<string, object>, ...others_GiB: ReadonlyArray<number>): StackWorld {
  const world = withMemory(new StackWorld([]), "node1", 8).deployStack(services).after(10)
  for (const [at, memory] of others_GiB.entries()) withMemory(world, `node${at + 2}`, memory)
  return world.after(1)
}

it("in every placement of a small cluster, a replica with data runs if it can, and the fewest others are evicted", () => {
  const names = ["node1", "node2", "node3"]
  const capacities = [8, 4, 3]
  const stateless = [
    { memory: 3, hasPort: false },
    { memory: 2, hasPort: false },
    { memory: 2, hasPort: true },
    { memory: 1, hasPort: false },
  ]
  const demandOf = ({ memory, hasPort }: (typeof stateless)[number]) => ({
    memoryBytes: memory * GiB,
    hostPorts: hasPort ? [80] : [],
  })
  const outcomes = new Set<number>()

  for (let placement = 0; placement < names.length ** stateless.length; placement++) {
    const places = stateless.map((_, at) => Math.floor(placement / names.length ** at) % names.length)
    const [home, ...others] = capacities.map((memory, node) => ({
      memoryBytes: memory * GiB,
      tasks: stateless.flatMap((other, at) => (places[at] === node ? { ...demandOf(other), mayMove: true } : [])),
    }))
    const isFull = (host: NonNullable<typeof home>) =>
      host.tasks.reduce((sum, one) => sum + one.memoryBytes, 0) > host.memoryBytes
    if (home === undefined || others.some(isFull)) continue

    for (const wanted of [
      { memory: 4, hasPort: true },
      { memory: 7, hasPort: false },
    ]) {
      const data = { ...db(wanted.memory, { labels: { "drydock.volume": "stay" } }), ...(wanted.hasPort && hostPort) }
      const world = startedOnFirst({ data }, 4, 3).setReplicas("data", 0).after(5)
      const stack = (pins: boolean) => ({
        data: { ...data, deploy: { ...data.deploy, replicas: 0 } },
        ...Object.fromEntries(
          stateless.map(({ memory, hasPort }, at) => [
            `t${at}`,
            { ...web(memory, pins ? on(names[places[at] ?? 0] ?? "") : {}), ...(hasPort && hostPort) },
          ]),
        ),
      })
      world.deployStack(stack(true)).after(10).deployStack(stack(false)).after(10)
      const tasks = () => stateless.flatMap((_, at) => world.runningOf(`t${at}`).map(({ ID }) => ID))
      const before = tasks()

      world.setReplicas("data", 1).after(60)
      const moves = fewestMoves(home, others, demandOf(wanted))
      outcomes.add(moves)
      expect({
        places,
        runs: nodesOf(world, "data"),
        stateless: tasks().length,
        moved: tasks().filter((id) => !before.includes(id)).length,
      }).toEqual({
        places,
        runs: Number.isFinite(moves) ? ["node1"] : [],
        stateless: stateless.length,
        moved: Number.isFinite(moves) ? moves : 0,
      })
    }
  }
  expect([...outcomes].sort()).toEqual([0, 1, 2, 3, Number.POSITIVE_INFINITY])
})

describe("the capacity of a replica with data", () => {
  const postgres = (mount: string) => ({ ...db(4, {}, mount), image: "postgres:17" })

  it.each([
    ["a volume", db(4)],
    ["a volume that stays", db(4, { labels: { "drydock.volume": "stay" } })],
    ["a database's volume", postgres("data:/var/lib/postgresql/data")],
  ])("with %s stays its own while it restarts, and while its node is away", (_, data) => {
    const world = startedOnFirst({ data, web: web(2, { replicas: 2 }) })
      .setReplicas("web", 4)
      .after(5)
    expect(nodesOf(world.exit("data").after(30), "data")).toEqual(["node1"])
    world.down("node1").after(60).changeLeader().up("node1").after(30)
    expect([nodesOf(world, "data"), nodesOf(world, "web").length]).toEqual([["node1"], 2])
  })

  it("includes its host port", () => {
    const world = startedOnFirst({ data: { ...db(0), ...hostPort } })
    world.deployStack({ data: { ...db(0), ...hostPort }, web: { ...web(0), ...hostPort } }).after(5)
    world.exit("data").after(30)
    expect([nodesOf(world, "data"), nodesOf(world, "web")]).toEqual([["node1"], []])
  })

  it("includes its place among max_replicas_per_node", () => {
    const world = startedOnFirst({ data: db(0, { placement: { max_replicas_per_node: 1 } }) })
    world.setReplicas("data", 2).after(10).exit("data").after(30)
    expect(world.runningOf("data").map(({ Slot }) => Slot)).toEqual([1])
  })

  it("is not taken by another replica with data that has been waiting for it", () => {
    const stays = { labels: { "drydock.volume": "stay" } }
    const second = db(6, stays, "other:/data")
    const world = startedOnFirst({ second }).setReplicas("second", 0).after(5)
    world
      .deployStack({ second: { ...second, deploy: { ...second.deploy, replicas: 0 } }, data: db(4, stays) })
      .after(10)
    world.setReplicas("second", 1).after(10).exit("data").after(30)
    expect([nodesOf(world, "data"), nodesOf(world, "second")]).toEqual([["node1"], []])
  })

  it("is kept on a node for a new volume, before others of the deploy spread", () => {
    const world = withMemory(withMemory(new StackWorld([]), "node1", 8), "node2", 8)
    world.deployStack({ web: web(2, { replicas: 6 }), data: db(7) }).after(30)
    expect([nodesOf(world, "data").length, nodesOf(world, "web").length]).toEqual([1, 4])
  })

  it.each([
    ["it has no replicas", (world: StackWorld) => world.setReplicas("data", 0)],
    ["its task has finished", (world: StackWorld) => world.exit("data")],
  ])("is free for others if %s", (_, end) => {
    const world = startedOnFirst({
      data: db(4, { restart_policy: { condition: "none" } }),
      web: web(2, { replicas: 2 }),
    })
    expect(nodesOf(end(world.setReplicas("web", 4).after(5)).after(30), "web")).toHaveLength(4)
  })

  it("is not kept while it is too small anyway", () => {
    const world = startedOnFirst({ data: db(6), web: web(2) })
      .setReplicas("data", 0)
      .setReplicas("web", 3)
      .after(10)
    world.setReplicas("data", 1).after(10)
    expect(
      problemsOf(world)
        .map(({ Advice }) => Advice)
        .join(),
    ).toContain("free capacity on node1, which has its data")
    expect(nodesOf(world.setReplicas("web", 4).after(10), "web")).toHaveLength(4)
  })
})

describe("eviction", () => {
  const stays = { labels: { "drydock.volume": "stay" } }
  function crowded(other: object): StackWorld {
    const world = startedOnFirst({ data: db(4, stays) })
    world.deployStack({ data: db(4, { ...stays, replicas: 0 }), other }).after(10)
    return withMemory(world, "node2", 8).setReplicas("data", 1).after(30)
  }

  it.each<readonly [string, object, boolean]>([
    ["a replica without data", web(6), true],
    ["one that starts first", web(6, { update_config: { order: "start-first" } }), true],
    ["one that is pinned", web(6, on("node1")), false],
    ["a job", web(6, { mode: "replicated-job" }), false],
    ["a one-shot", web(6, { restart_policy: { condition: "none" } }), false],
    ["a global service", web(6, { mode: "global" }), false],
    ["another replica with data", db(6, {}, "other:/data"), false],
  ])("by %s (%j) happens: %s", (_, other, leaves) => {
    const world = crowded(other)
    const stays = world
      .tasks(world.named("other").ID)
      .some(({ NodeID, Status }) => NodeID === "node1" && Status.State === "running")
    expect([nodesOf(world, "data").length, stays]).toEqual(leaves ? [1, false] : [0, true])
  })

  it("names the service that needed the capacity", () => {
    const [task] = crowded(web(6)).runningOf("other")
    expect(task?.Cause).toEqual({ Type: "rebalance", Node: "node1", Detail: "shop_data" })
  })
})

describe("an update that reserves more", () => {
  const reservedBy = (world: StackWorld) =>
    world.runningOf("data").map((task) => (specOf(world.store, task)?.Resources?.Reservations?.MemoryBytes ?? 0) / GiB)

  it("gets its capacity from others, and leaves the data where it is", () => {
    const world = startedOnFirst({ data: db(2), web: web(2, { replicas: 3 }) }, 16)
    world.deployStack({ data: db(5), web: web(2, { replicas: 3 }) }).after(60)
    expect([nodesOf(world, "data"), reservedBy(world), nodesOf(world, "web")]).toEqual([
      ["node1"],
      [5],
      ["node1", "node2", "node2"],
    ])
  })

  it("moves the volume if its home cannot free enough, while the old task runs", () => {
    const world = startedOnFirst({ data: db(2) }, 8, 16)
      .deployStack({ data: db(12) })
      .after(5)
    expect([reservedBy(world), world.store.get("volumes", "shop_data")?.Move]).toMatchObject([
      [2],
      { Reason: "resources", To: "node3" },
    ])
  })

  it.each([
    ["no node is large enough", {}, 8, "volume shop_data cannot move: no other node can take it"],
    ["the volume stays", { labels: { "drydock.volume": "stay" } }, 16, "volume shop_data has the policy stay"],
  ])("keeps the old task and says why if %s, and restarts that after a crash", (_, deploy, other_GiB, reason) => {
    const world = startedOnFirst({ data: db(2, deploy) }, other_GiB)
    const [old] = world.runningOf("data")
    world.deployStack({ data: db(12, deploy) }).after(30)
    expect([world.runningOf("data").map(({ ID }) => ID), world.named("data").UpdateStatus?.State]).toEqual([
      [old?.ID],
      "paused",
    ])
    const rejected = world.tasks(world.named("data").ID).find(({ Status }) => Status.State === "rejected")
    expect(rejected?.Status.Err).toContain(`cannot hold the new task (insufficient resources on 1 node), and ${reason}`)
    expect(world.store.get("volumes", "shop_data")?.Stuck).toBeUndefined()

    expect(reservedBy(world.exit("data").after(30))).toEqual([2])
  })

  it("of two services that fit only one at a time leaves both running", () => {
    const stack = (memory: number) => ({ data: db(memory), second: db(memory, {}, "other:/data") })
    const world = startedOnFirst(stack(2)).deployStack(stack(5)).after(60)
    expect([nodesOf(world, "data"), nodesOf(world, "second")]).toEqual([["node1"], ["node1"]])
  })
})

describe("new writers without a label", () => {
  const writers = (count: number, memory_GiB: number) =>
    Object.fromEntries(Array.from({ length: count }, (_, at) => [`w${at}`, { ...db(memory_GiB), image: `app:${at}` }]))
  const twoNodes = () => withMemory(withMemory(new StackWorld([]), "node1", 8), "node2", 8)
  const placesOf = (world: StackWorld, count: number) =>
    Array.from({ length: count }, (_, at) => nodesOf(world, `w${at}`)).flat()

  it("all run if no node holds them all, whether they come together or one by one", () => {
    expect(placesOf(twoNodes().deployStack(writers(3, 3)).after(30), 3)).toHaveLength(3)
    const world = twoNodes()
    for (const count of [1, 2, 3]) world.deployStack(writers(count, 3)).after(10)
    expect([placesOf(world, 3).length, world.store.get("volumes", "shop_data")?.Fixed]).toEqual([3, true])
  })

  it("stay together once they have shared a copy", () => {
    const world = twoNodes().deployStack(writers(2, 3)).after(10).deployStack(writers(2, 5)).after(60)
    const [first, second] = placesOf(world, 2)
    expect([first !== undefined, second]).toEqual([true, first])
  })
})
