import { expect, it } from "vitest"
import { replicas, World } from "../world.ts"

it.each([
  ["no task of an overlay network while another node has capacity", { Networks: [{ Target: "back" }] }, 0],
  ["the tasks that fit nowhere else", { Networks: [{ Target: "back" }], Placement: { MaxReplicas: 3 } }, 1],
  ["its share of the tasks that need no overlay", {}, 2],
])("a host without overlay networks gets %s", (_, template, expected) => {
  const world = new World()
  world.node("lacking", { engineLabels: { "drydock.networks": "host" } })
  world.node("complete")
  world.network("back")

  const id = world.create("web", { ...replicas(4), TaskTemplate: { ContainerSpec: { Image: "app:1" }, ...template } })

  const countOn = (node: string) => world.tasks(id).filter(({ NodeID }) => NodeID === node).length
  expect([countOn("lacking"), countOn("complete")]).toEqual([expected, 4 - expected])
})
