import { describe, expect, test } from "vitest"
import { Random } from "../../../core/random.ts"
import { policies } from "../../../core/store/policy.ts"
import { TaskController } from "../../../nodes/agent/task-controller.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"
import type { EngineOp } from "../../../nodes/engine/engine.ts"
import { describeHost } from "../../../sim/docker/engine/description.ts"
import { runs, SmallWorld, start } from "./small-world.ts"

function readyWorld(): SmallWorld {
  const world = new SmallWorld()
  world.addHost("w1", "worker")
  world.addTask("t1", "w1", runs("nginx"), "ready")
  world.runUntil(() => world.state("t1") === "ready")
  return world
}

/** Runs a task against an engine that refuses some commands. Returns the commands and the task's status. */
function runRefusing(refusal: (op: EngineOp, count: number) => string | undefined, image = "nginx") {
  const known = readyWorld().task("t1") ?? expect.fail("no task")
  const task = { ...known, DesiredState: "running", Status: { ...known.Status, State: "assigned" } } as const
  const node = { id: "w1", description: describeHost("w1") }
  const options = {
    node,
    timing: defaultAgentTiming,
    policy: policies.drydock,
    asksForDrain: false,
    controllers: new Map(),
  }
  const assignment = { task, spec: runs(image), serviceName: "web" }
  const controller = TaskController.assigned(options, start, assignment, undefined)
  const random = new Random(1)
  const ops: Array<EngineOp> = []
  for (let command = controller.next(start); command && ops.length < 50; command = controller.next(start)) {
    const { op } = command
    ops.push(op)
    const error = refusal(op, ops.filter((one) => one === op).length)
    if (error !== undefined) controller.failed(start, op, error)
    else if (op === "create") controller.done(start, { op, containerId: String(random.uint32()) })
    else if (op === "start") controller.done(start, { op, pid: 1 })
    else if (op === "pull" || op === "remove") controller.done(start, { op })
  }
  return { ops: ops.join(" "), status: controller.status }
}

describe("a task that loses something to a prune before it starts", () => {
  test("gets a new container, and runs", () => {
    const world = readyWorld()
    const containerId = world.container("w1", "t1")?.Id ?? ""
    world.host("w1").engineDriver.input({ type: "command", number: 0, command: { op: "remove", containerId } })
    world.runUntil(() => world.container("w1", "t1") === undefined)
    world.desire("t1", "running")
    world.runUntil(() => world.state("t1") === "running")
    expect(world.task("t1")?.Status.ContainerStatus?.ContainerID).toBe(world.container("w1", "t1")?.Id)
  })

  test.each([
    "No such container: 4f2a",
    "container is marked for removal and cannot be started",
    "network 7c1d not found",
    "failed to set up container networking: network 7c1d not found",
  ])("is created again if its start fails with: %s", (error) => {
    const { ops, status } = runRefusing((op, count) => (op === "start" && count === 1 ? error : undefined))
    expect(ops).toBe("pull create start remove create start")
    expect(status.State).toBe("running")
  })

  test("pulls its image again", () => {
    const { ops, status } = runRefusing((op, count) =>
      op === "create" && count === 1 ? "No such image: x" : undefined,
    )
    expect(ops).toBe("pull create pull create start")
    expect(status.State).toBe("running")
  })

  test("fails if that keeps happening, and at once for other errors", () => {
    const always = runRefusing((op) => (op === "start" ? "network 7c1d not found" : undefined))
    expect(always.status).toMatchObject({ State: "failed", Err: "starting container failed: network 7c1d not found" })
    const other = runRefusing((op) => (op === "start" ? 'exec: "x": executable file not found' : undefined))
    expect(other).toMatchObject({ ops: "pull create start", status: { State: "failed" } })
  })
})

test("a shipped image from which no container can be created is loaded again, but only once", () => {
  const { ops, status } = runRefusing(
    (op) => (op === "create" ? "parent snapshot does not exist" : undefined),
    "drydock.invalid/shop/web:1",
  )
  expect([ops, status.State]).toEqual(["pull create pull create", "rejected"])
})
