// docs/reference/volumes.md, "Keep a service with its data": a later database that cannot run at the volume's home.

import { describe, expect, it } from "vitest"
import { on, placed, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"

const elsewhere = placed("node.hostname!=node1")
const follow = { labels: { "drydock.volume": "follow" } }
const app = (deploy: object = on("node1")) => ({ image: "app:1", volumes: ["data:/data"], deploy })
const postgres = (deploy: object = elsewhere, image = "postgres:17") => ({
  image,
  volumes: ["data:/var/lib/postgresql/data"],
  deploy,
})

/** The application has made node1 the home, and the database has started on node2. */
function apart(db: object = postgres(), first: object = app()): StackWorld {
  const world = new StackWorld(["node1"]).deployStack({ first }).after(10).join("node2").after(1)
  return world.deployStack({ first, db }).after(10).join("node3").after(1)
}

const nodesOf = (world: StackWorld, key = "db") => world.runningOf(key).map(({ NodeID }) => NodeID)
const reasonOf = (world: StackWorld): string => [...world.store.all("tasks")].map(({ Status }) => Status.Err).join()
const remove = (world: StackWorld, key: string) =>
  world.request({ op: "service.remove", name: `shop_${key}` }).after(30)

describe("a database that has its own copy of a protected volume", () => {
  it.each<readonly [string, (world: StackWorld) => unknown]>([
    ["is scaled up", (world) => world.setReplicas("db", 2)],
    ["is scaled up from 0", (world) => world.setReplicas("db", 0).after(30).setReplicas("db", 2)],
    [
      "loses its constraint, and is scaled up and down",
      (world) =>
        world
          .deployStack({ first: app(), db: postgres({ replicas: 2 }) })
          .after(30)
          .setReplicas("db", 1),
    ],
    ["gets the label follow", (world) => world.deployStack({ first: app(), db: postgres(follow) })],
    [
      "sees the owner get that label",
      (world) => world.deployStack({ first: app({ ...on("node1"), ...follow }), db: postgres({}) }),
    ],
    [
      "comes under the default follow",
      (world) =>
        world.deployStack({ first: app(), db: postgres({}) }).request({ op: "volume.default", policy: "follow" }),
    ],
  ])("starts on no other copy if it %s", (_, change) => {
    const world = apart()
    world.availability("node2", "drain")
    change(world.after(30))
    expect(nodesOf(world.after(60))).toEqual([])

    world.availability("node2", "active")
    expect(nodesOf(world.after(60))).toEqual(["node2"])
  })

  it("waits for it with an image of its own, too", () => {
    const world = apart(postgres(elsewhere, "acme/store:1"))
    world.availability("node2", "drain")
    expect(nodesOf(world.after(60))).toEqual([])
  })

  it("waits for it under a new name", () => {
    const world = remove(apart(), "db")
    world.availability("node2", "drain")
    expect(nodesOf(world.deployStack({ first: app(), pg: postgres() }).after(60), "pg")).toEqual([])

    world.availability("node2", "active")
    expect(nodesOf(world.after(60), "pg")).toEqual(["node2"])
  })

  it("restarts there while that node is paused", () => {
    const world = apart()
    world.availability("node2", "pause")
    expect(nodesOf(world.after(5).exit("db").after(60))).toEqual(["node2"])
  })

  it("keeps a move from replacing it while it is stopped", () => {
    const ports = [{ target: 80, published: 80, mode: "host" }]
    const world = apart({ ...postgres({}), ports }, { ...app({}), ports })
    world.setReplicas("db", 0).after(30)
    expect(() => world.request({ op: "volume.move", name: "shop_data", node: "node2", verify: false })).toThrow(
      "shop_db writes to the copy there",
    )
  })

  it("takes it along after the advice that it gets once the owner is removed", () => {
    const world = remove(apart(), "first")
    world.availability("node2", "drain")
    expect(reasonOf(world.after(30))).toContain("'drydock volume use shop_data node2'")

    world.request({ op: "volume.use", name: "shop_data", node: "node2", empty: false }).after(30)
    expect(world.store.get("volumes", "shop_data")?.Move).toMatchObject({ From: "node2", To: "node3" })
  })
})
