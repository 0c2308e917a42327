import { describe, expect, it } from "vitest"
import { Cluster } from "../../../sim/cluster/cluster.ts"
import { ProjectCluster } from "./project.ts"

const file = (image: string, keys = ""): string =>
  `services: { app: { image: "${image}", ${keys} } }\nvolumes: { data: {} }`

const containers = (world: ProjectCluster): ReadonlyArray<string> =>
  world.started("app").flatMap(({ Id, State }) => (State.Status === "running" ? Id : []))

describe("an update to an image that cannot be pulled", () => {
  it.each([
    ["one replica", 3, ""],
    ["host ports on all nodes", 3, "ports: [{ target: 80, published: 80, mode: host }], deploy: { replicas: 2 }"],
    ["a global service", 3, "deploy: { mode: global, update_config: { parallelism: 0 } }"],
    ["a volume with a home", 3, 'volumes: ["data:/data"], deploy: { labels: { drydock.volume: stay } }'],
    ["a service that rolls back", 4, "deploy: { replicas: 2, update_config: { failure_action: rollback } }"],
    ["a service that continues", 3, "deploy: { replicas: 2, update_config: { failure_action: continue } }"],
    [
      "a service that starts first and continues",
      3,
      "deploy: { update_config: { order: start-first, failure_action: continue } }",
    ],
  ])("keeps the containers of %s and exits with %i, also when it is retried", async (_, code, keys) => {
    const world = new ProjectCluster()
    expect((await world.deploy(file("nginx:1.27", keys))).code).toBe(0)
    const before = containers(world)
    for (let attempt = 0; attempt < 2; attempt++) {
      const outcome = await world.deploy(file("nosuch/app:2", keys))
      expect(outcome).toMatchObject({ code, text: expect.stringContaining("could not pull") })
      expect(containers(world)).toEqual(before)
    }
    expect((await world.deploy(file("nginx:1.28", keys))).code).toBe(0)
    expect(containers(world).filter((id) => !before.includes(id))).toHaveLength(before.length)
  })

  it("restarts a crashed task with its old image, however often it crashes", async () => {
    const world = new ProjectCluster()
    await world.deploy(file("nginx:1.27"))
    await world.deploy(file("nosuch/app:2"))
    for (let crash = 0; crash < 7; crash++) {
      world.cluster.act({ do: "exit", service: "shop_app" })
      world.cluster.run(20_000)
      expect(containers(world)).toHaveLength(1)
    }
  })

  it("stops the old task on Docker's swarm", async () => {
    const world = new ProjectCluster({ orchestrator: "swarm" })
    await world.deploy(file("nginx:1.27"))
    expect((await world.deploy(file("nosuch/app:2"))).code).toBe(3)
    world.cluster.run(10_000)
    expect(containers(world)).toEqual([])
  })
})

it.each([
  ["nosuch/app:2", "paused", 1],
  ["nginx:1.28", "completed", 2],
])("an update to %s is %s by a leader that was elected during the pull", async (image, State, started) => {
  const world = new ProjectCluster({ managers: 3 })
  const { cluster } = world
  const onWorker = "deploy: { placement: { constraints: [node.role==worker] } }"
  await world.deploy(file("nginx:1.27", onWorker))
  await world.deploy(file(image, onWorker), "--detach")
  cluster.act({ do: "crash", host: cluster.leader() ?? "" })
  cluster.run(40_000)
  expect(cluster.service("shop_app").UpdateStatus?.State).toBe(State)
  expect(world.started("app")).toHaveLength(started)
  expect(containers(world)).toHaveLength(1)
})

it.each([1, 2, 3])("a replacement goes to the node that has pulled its image: seed %d", (seed) => {
  const cluster = new Cluster({ seed, managers: 1, workers: 1 })
  cluster.deploy({ text: file("nginx:1.27") }, "shop")
  cluster.converge()
  const host = cluster.containers("shop_app")[0]?.host
  cluster.setRegistry(host === "worker1" ? "manager1" : "worker1", { reachable: false })
  cluster.deploy({ text: file("nginx:1.28") }, "shop")
  cluster.converge()
  expect(cluster.containers("shop_app")).toMatchObject([{ host }])
})
