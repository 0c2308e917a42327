import { expect, it } from "vitest"
import type { Task } from "../../../core/model/task.ts"
import { DelayedStarts } from "../../../scheduler/orchestrator/starts.ts"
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

it("a start-first update that begins again keeps the old task until the new one runs", () => {
  const world = new World()
  world.nodes(2)
  world.behaviours.set("app:slow", { start: 20_000 })
  const id = world.create("web", { UpdateConfig: { Parallelism: 1, Order: "start-first" } })
  world.run(10_000)
  world.image(id, "app:slow")
  world.run(1_000)
  // This begins the update again, while the slot has both tasks.
  world.update(id, (spec) => ({ ...spec, UpdateConfig: { ...spec.UpdateConfig, Parallelism: 2 } }))

  const counts = Array.from({ length: 30 }, () => {
    world.run(1_000)
    return world.running(id).length
  })
  expect([Math.min(...counts), world.tasks(id).length]).toEqual([1, 2])
})

it("a start-first update that begins again stops at once an old task that does not run", () => {
  const world = new World()
  world.nodes(2)
  for (const image of ["app:1", "app:2"]) world.behaviours.set(image, { start: 20_000 })
  const id = world.create("web", { UpdateConfig: { Parallelism: 1, Order: "start-first" } })
  world.run(1_000)
  world.image(id, "app:2")
  world.run(1_000)
  world.update(id, (spec) => ({ ...spec, UpdateConfig: { ...spec.UpdateConfig, Parallelism: 2 } }))
  expect(world.tasks(id).map(({ DesiredState }) => DesiredState)).toEqual(["shutdown", "running"])
})

it("a delayed task is reported as started only once", () => {
  const world = new World()
  world.nodes(1)
  const [task] = world.tasks(world.create("web"))
  const tx = world.store.begin(world.now)
  const starts = new DelayedStarts()
  starts.add(tx, world.now, tx.update("tasks", { ...(task as Task), DesiredState: "ready" }), 0)
  expect([starts.takeStarted(), starts.takeStarted()]).toEqual([[task?.ID], []])
})

it("two delayed tasks of one slot both start once its old task has stopped", () => {
  const world = new World()
  world.nodes(1)
  const id = world.create("web")
  world.run(10_000)
  const old = world.running(id)[0] as Task
  const tx = world.store.begin(world.now)
  tx.update("tasks", { ...old, DesiredState: "shutdown" })
  const starts = new DelayedStarts()
  const Status = { ...old.Status, State: "ready" } as const
  for (const ID of ["a", "b"])
    starts.add(tx, world.now, tx.create("tasks", { ...old, ID, DesiredState: "ready", Status }), 0)
  expect(starts.takeStarted()).toEqual([])

  const after = tx.update("tasks", { ...old, DesiredState: "shutdown", Status: { ...old.Status, State: "shutdown" } })
  starts.observe(tx, world.now, { table: "tasks", id: old.ID, before: old, after })
  expect(starts.takeStarted()).toEqual(["a", "b"])
})
