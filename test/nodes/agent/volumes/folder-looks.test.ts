import { expect, it } from "vitest"
import { minutes } from "../../../../core/instant.ts"
import { VolumeController } from "../../../../nodes/agent/volumes/controller.ts"
import { inspectedFolder } from "../../../../nodes/engine/folders.ts"
import type { FolderJob } from "../../../../nodes/engine/volumes.ts"

it.each([
  [1, 12],
  [60, 60],
])("an idle node that watches %i folders takes %i looks a minute", (length, expected) => {
  const asked: Array<FolderJob> = []
  const controller = new VolumeController({
    nodeId: "node1",
    command: (command) => command.op === "inspect" && asked.push(command),
    engine: () => 0,
    isActive: () => true,
    serviceOf: () => undefined,
    resume: () => {},
  })
  controller.assign(
    0,
    Array.from({ length }, (_, n) => ({ type: "look", name: `/srv/${n}`, id: "task", repeats: true })),
  )

  let looks = 0
  for (let now = 0; now < minutes(4); now += 500) {
    controller.wake(now)
    if (now >= minutes(3)) looks += asked.length
    for (const job of asked.splice(0)) controller.handle(now, inspectedFolder(job, { state: "missing" }))
  }
  expect(looks).toBe(expected)
})
