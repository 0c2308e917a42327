import { expect, it } from "vitest"
import { keepLabel } from "../../core/model/data/kept-volumes.ts"
import { keptHostname } from "../../scheduler/hostnames.ts"
import { World } from "./world.ts"

it("a replica keeps the name of its first container", () => {
  const world = new World()
  world.node("node1")
  const TaskTemplate = { ContainerSpec: { Image: "queue", Mounts: [{ Source: "/srv/queue", Target: "/data" }] } }
  const id = world.create("queue", { Labels: { [keepLabel]: "true" }, TaskTemplate })
  const running = (now: World) => now.running(id)[0] ?? expect.unreachable()

  const first = running(world.after(10))
  world.update(id, (spec) => ({ ...spec, TaskTemplate: { ...TaskTemplate, ForceUpdate: 1 } }))
  const second = running(world.after(60))
  expect(second.ID).not.toBe(first.ID)
  expect(keptHostname(world.service(id), TaskTemplate, second)).toBe(
    first.Status.ContainerStatus?.ContainerID?.slice(0, 12),
  )
})
