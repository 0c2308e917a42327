import { expect, it } from "vitest"
import { hooksLabel } from "../../../core/model/labels/values/hooks.ts"
import { policies } from "../../../core/store/policy.ts"
import { InitSteps } from "../../../nodes/agent/hooks/init-steps.ts"
import { TaskController } from "../../../nodes/agent/task-controller.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"
import { describeHost } from "../../../sim/docker/engine/description.ts"
import { runs, SmallWorld, start } from "./small-world.ts"

const world = new SmallWorld()
world.addHost("w1", "worker")
world.addTask("t1", "w1", runs("nginx"))
world.runUntil(() => world.state("t1") === "assigned")
const task = world.task("t1") ?? expect.fail("no task")
const assignment = { task, spec: runs("nginx"), serviceName: "web" }
const node = { id: "w1", description: describeHost("w1") }

it("a task waits for its subnet while another task is being removed, and is rejected if it stays taken", () => {
  const controllers = new Map<string, TaskController>()
  const options = { node, timing: defaultAgentTiming, policy: policies.drydock, asksForDrain: false, controllers }
  const leaving = TaskController.assigned(options, start, assignment, undefined)
  leaving.remove()
  controllers.set("leaving", leaving)

  const controller = TaskController.assigned(options, start, assignment, undefined)
  function stateAfterRefusals(): string {
    for (let attempt = 0; attempt < 20; attempt++) {
      const now = controller.nextWake() ?? start
      const op = controller.next(now)?.op
      if (op === "pull") controller.done(now, { op })
      if (op === "create") controller.failed(now, op, "Pool overlaps with other one on this address space")
    }
    return controller.status.State
  }
  expect(stateAfterRefusals()).toBe("preparing")
  controllers.clear()
  expect(stateAfterRefusals()).toBe("rejected")
})

it.each([
  ["registry.example/app", "registry.example/tools", "login"],
  ["drydock.invalid/shop/app:1", "registry.example/tools", "login"],
  ["registry.example/app", "other.example/tools", undefined],
])("a task of %s pulls its pre_start image %s with: %s", (Image, image, auth) => {
  const PreStart = [{ Image: image, Cmd: ["true"] }]
  const Labels = hooksLabel.written({}, { PreStart })
  const spec = { ContainerSpec: { Image, Labels, PullOptions: { RegistryAuth: "login" } } }
  const command = new InitSteps(PreStart).next({ assignment: { ...assignment, spec }, node, containerId: "c1" })
  expect(command).toEqual({ op: "pull", image, auth })
})
