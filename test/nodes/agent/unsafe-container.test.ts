import { expect, it } from "vitest"
import type { TaskVolume } from "../../../core/model/data/kept-volumes.ts"
import { policies } from "../../../core/store/policy.ts"
import { type ControllerOptions, TaskController } from "../../../nodes/agent/task-controller.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"
import type { Assignment } from "../../../nodes/protocol/dispatcher.ts"

function found(volumes: TaskVolume[], tracked: string[]) {
  const options = {
    node: { id: "n1", description: { Engine: {} } },
    timing: defaultAgentTiming,
    policy: policies.drydock,
    controllers: new Map(),
    volumes: { isTracked: (name: string) => tracked.includes(name) },
  } as unknown as ControllerOptions
  const task = { ID: "t1", Slot: 1, DesiredState: "running", Status: { State: "running" } }
  const assignment = { task, serviceName: "db", spec: { ContainerSpec: {} } } as Assignment
  const container = { containerId: "c1", labels: {}, state: "running", isUnsafe: true, volumes } as const
  return TaskController.assigned(options, 0, assignment, container)
}

it("fails a task whose container 0.5.0 has mounted unsafely, so that it is replaced", () => {
  const controller = found([], [])
  expect([controller.next(0)?.op, controller.status.State]).toEqual(["stop", "failed"])
})

it("lets such a task run until the managers keep its anonymous volume", () => {
  const tracked: string[] = []
  const controller = found([{ Name: "rows", Target: "/data" }], tracked)
  expect(controller.next(0)).toBeUndefined()
  tracked.push("rows")
  expect(controller.next(controller.nextWake() ?? 0)?.op).toBe("stop")
})
