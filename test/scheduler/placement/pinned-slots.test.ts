import { expect, it } from "vitest"
import { replicas, World } from "../world.ts"

function migrated(change: (world: World) => void) {
  const world = new World()
  world.node("node1", { labels: { "drydock.slot.db": "2/2" } })
  world.node("node2", { labels: { "drydock.slot.db": "1/2" } })
  world.node("node3")
  change(world)
  const Mounts = [{ Type: "volume", Source: "data", Target: "/data" }] as const
  const id = world.create("db", { ...replicas(3), TaskTemplate: { ContainerSpec: { Image: "app:1", Mounts } } })
  return world.tasks(id).map(({ NodeID, Status }) => NodeID ?? Status.Err)
}

it("a replica runs on the node whose label has its slot, and further ones run anywhere", () => {
  expect(migrated(() => {})).toEqual(["node2", "node1", "node3"])
})

it("a replica waits for its drained node", () => {
  expect(migrated((world) => world.availability("node2", "drain"))[0]).toMatch(
    /^waiting for node2, whose label drydock.slot.db=1\/2 keeps this replica with its data/,
  )
})

it("a replica whose node was removed waits for another with its label", () => {
  expect(migrated((world) => world.removeNode("node2"))[0]).toBe(
    "waiting for a node with this replica's data and the label drydock.slot.db=1/2",
  )
})
