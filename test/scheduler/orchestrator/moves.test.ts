import { expect, it } from "vitest"
import { World } from "../world.ts"

it("a task that fails after it was only moved pauses the update, and rolls back no spec", () => {
  const world = new World()
  world.nodes(2)
  const id = world.create("web", { UpdateConfig: { Parallelism: 1, FailureAction: "rollback" } })
  world.run(10_000)
  world.image(id, "app:2")
  world.run(60_000)

  world.behaviours.set("app:2", { reject: "the new node lacks a device" })
  world.commit((tx) => {
    for (const task of world.running(id)) tx.update("tasks", { ...task, Moving: true })
  })
  world.run(4_000)
  const { Spec, UpdateStatus } = world.service(id)
  expect([Spec.TaskTemplate.ContainerSpec?.Image, UpdateStatus?.State]).toEqual(["app:2", "paused"])
})
