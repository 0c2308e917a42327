import { afterEach, expect, it, vi } from "vitest"
import { Tasks } from "../../../../nodes/agent/tasks.ts"
import { servingSuite } from "../../../../testbed/suites/serving/run.ts"

const planted = vi.hoisted(() => ({ dropsLostTasks: false }))

vi.mock(import("../../../../core/model/task.ts"), async (load) => {
  const module = await load()
  return { ...module, servesOnDownNode: (task) => !planted.dropsLostTasks && module.servesOnDownNode(task) }
})

afterEach(() => {
  planted.dropsLostTasks = false
  vi.restoreAllMocks()
})

function firstFailure(): string | undefined {
  for (let seed = 1; seed <= 10; seed++) {
    const { failure } = servingSuite.play(servingSuite.draw(seed))
    if (failure) return failure.what
  }
  return undefined
}

it("chaos finds that a node which is down loses its traffic, although its containers run", () => {
  planted.dropsLostTasks = true
  expect(firstFailure()).toContain("still runs")
})

it("chaos finds that an engine's return restarts the containers that have outlived it", () => {
  vi.spyOn(Tasks.prototype, "mayBeAdopted").mockReturnValue(false)
  expect(firstFailure()).toContain("was stopped, although only its daemon or engine was away")
})
