import { expect, test } from "vitest"
import type { ContainerInspect } from "../../../../nodes/engine/docker/api-types.ts"
import { summaryOf } from "../../../../nodes/engine/docker/summary.ts"

test("a container that a reboot has stopped is unhealthy only if its checks were failing", () => {
  const health = (FailingStreak: number) => {
    const State = { Status: "exited", Running: false, ExitCode: 137, Health: { Status: "unhealthy", FailingStreak } }
    const container = { Id: "c1", State, Config: { Labels: {} }, HostConfig: {}, NetworkSettings: { Networks: {} } }
    return summaryOf(container as unknown as ContainerInspect).health
  }
  expect(health(0)).toBeUndefined()
  expect(health(3)).toBe("unhealthy")
})

test.each([
  ["paused", 1, "starting"],
  ["running", 0, "starting"],
  ["running", 3, "unhealthy"],
])("a %s container that the engine calls unhealthy after %d failed checks is %s", (Status, FailingStreak, health) => {
  const State = { Status, Running: true, Health: { Status: "unhealthy", FailingStreak } }
  const container = { Id: "c1", State, Config: { Labels: {} }, HostConfig: {}, NetworkSettings: { Networks: {} } }
  expect(summaryOf(container as unknown as ContainerInspect).health).toBe(health)
})
