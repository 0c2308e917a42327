import { expect, it } from "vitest"
import { keepLabel } from "../../core/model/data/kept-volumes.ts"
import { keptHostname } from "../../scheduler/hostnames.ts"
import { World } from "./world.ts"

it("a replica keeps the name of the last container that its node has started before its upgrade", () => {
  const world = new World()
  world.node("node1")
  const TaskTemplate = { ContainerSpec: { Image: "queue", Mounts: [{ Source: "/srv/queue", Target: "/data" }] } }
  const id = world.create("queue", { Labels: { [keepLabel]: "true" }, TaskTemplate })
  const running = () => world.running(id)[0] ?? expect.unreachable()

  for (const [ForceUpdate, ContainerID] of ["first", "second"].entries()) {
    world.update(id, (spec) => ({ ...spec, TaskTemplate: { ...TaskTemplate, ForceUpdate } }))
    world.run(60_000)
    const task = running()
    const ContainerStatus = { ContainerID, PID: 1, ExitCode: 0 }
    world.commit((tx) => tx.update("tasks", { ...task, Status: { ...task.Status, ContainerStatus } }))
  }
  world.changeNode("node1", (node) => ({ ...node, Features: ["hostnames"] }))
  expect(keptHostname(world.service(id), TaskTemplate, running())).toBe("second")
})
