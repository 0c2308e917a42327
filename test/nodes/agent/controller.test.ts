// The commands that a task's controller gives its engine.

import { describe, expect, it } from "vitest"
import { hooksLabel } from "../../../core/model/carried/hooks.ts"
import { allowances, labelsFor } from "../../../core/model/carried/offer.ts"
import { offeredFeatures } from "../../../core/model/features.ts"
import { earlyNamesLabel } from "../../../core/model/project-labels.ts"
import { TaskController } from "../../../nodes/agent/task-controller.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"
import type { EngineCommand } from "../../../nodes/engine/engine.ts"
import { describeHost } from "../../../sim/docker/engine/description.ts"

const description = describeHost("node1", { labels: labelsFor({ features: offeredFeatures, allowed: allowances }) })
const options = { node: { id: "node1", description }, timing: defaultAgentTiming, asksForDrain: false }

const replies = {
  pull: {},
  create: { containerId: "c1" },
  start: { pid: 7 },
  hook: { exitCode: 0, output: "" },
  stop: { exitCode: 0 },
  remove: {},
}

function assigned(container: object = {}, serviceLabels = {}) {
  const assignment = (DesiredState: string) =>
    ({
      task: { ID: "t1", ServiceID: "s1", Slot: 1, DesiredState, Status: { State: "assigned", Timestamp: "" } },
      spec: { ContainerSpec: { Image: "app:1", ...container } },
      serviceName: "web",
      serviceLabels,
      networks: [],
      secrets: [],
      configs: [],
    }) as never
  const controller = TaskController.assigned(
    { ...options, controllers: new Map() },
    0,
    assignment("running"),
    undefined,
  )

  /** Answers commands, and returns them. The command `open` gets no answer. */
  function drive(now: number, open?: string): ReadonlyArray<EngineCommand> {
    const commands: Array<EngineCommand> = []
    for (let command = controller.next(now); command; command = controller.next(now)) {
      commands.push(command)
      if (command.op !== open) controller.done(now, { op: command.op, ...Object(replies)[command.op] })
    }
    return commands
  }
  const ops = (now: number, open?: string) => drive(now, open).map(({ op }) => op)
  return { controller, drive, ops, shutDown: () => controller.assign(assignment("shutdown")) }
}

const withHooks = (hooks: object, more: object = {}) =>
  assigned({ Labels: { [hooksLabel.name]: JSON.stringify(hooks) }, ...more })

const hook = { Cmd: ["true"] }

describe("a start", () => {
  const Mounts = [{ Type: "volume", Source: "data", Target: "/data" }]
  const project = { [earlyNamesLabel]: "true" }

  it.each([
    ["a project's replica with data", true, { Mounts }, project],
    ["a project's replica without data", undefined, {}, project],
    ["a stack's replica with data", undefined, { Mounts }, {}],
  ])("of %s asks whether a first import follows: %s", (_, mayImport, container, labels) => {
    expect(assigned(container, labels).drive(0).at(-1)).toEqual({ op: "start", containerId: "c1", mayImport })
  })
})

describe("hooks", () => {
  it("run after the start and before the stop, one after the other", () => {
    const { controller, ops, shutDown } = withHooks({ PostStart: [hook, hook], PreStop: [hook] })
    expect([ops(0), controller.status.State]).toEqual([["pull", "create", "start", "hook", "hook"], "running"])
    shutDown()
    expect([ops(1), controller.status.State, controller.status.Err]).toEqual([["hook", "stop"], "shutdown", undefined])
  })

  it("fail the task if post_start fails, and pre_stop is then skipped", () => {
    const { controller, ops } = withHooks({ PostStart: [hook, hook], PreStop: [hook] })
    ops(0, "hook")
    controller.done(1, { op: "hook", exitCode: 3, output: "no table" })
    expect(ops(1)).toEqual(["stop"])
    expect(controller.status).toMatchObject({ State: "failed", Err: "post_start hook exited with code 3: no table" })
  })

  it("do not keep a task from stopping while post_start hangs", () => {
    const { ops, shutDown } = withHooks({ PostStart: [hook], PreStop: [hook] })
    ops(0, "hook")
    shutDown()
    expect(ops(1)).toEqual(["stop"])
  })

  it.each([
    [10e9, 10_000],
    [0, 1_000],
  ])(
    "give up a pre_stop that hangs at the end of a grace period of %i ns, after %i ms",
    (StopGracePeriod, after_ms) => {
      const { controller, ops, shutDown } = withHooks({ PreStop: [hook] }, { StopGracePeriod })
      ops(0)
      shutDown()
      expect([ops(0, "hook"), controller.nextWake(), ops(after_ms - 1)]).toEqual([["hook"], after_ms, []])
      expect(ops(after_ms)).toEqual(["stop"])
      expect(controller.status.Err).toBe("pre_stop hook did not end within the stop grace period")
    },
  )

  it("report a pre_stop that the engine refuses, and stop the container", () => {
    const { controller, ops, shutDown } = withHooks({ PreStop: [hook] })
    ops(0)
    shutDown()
    ops(1, "hook")
    controller.failed(2, "hook", "no such user")
    expect([ops(2), controller.status.Err]).toEqual([["stop"], "pre_stop hook failed: no such user"])
  })
})

describe("a task that is removed", () => {
  it.each([
    [[false], undefined],
    [[true], true],
    [[true, false], true],
  ])("with the requests to keep volumes %j keeps them: %s", (requests, keepsVolumes) => {
    const { controller, drive } = assigned()
    drive(0)
    for (const keeps of requests) controller.remove(keeps)
    expect([drive(1).at(-1), controller.isGone]).toEqual([{ op: "remove", containerId: "c1", keepsVolumes }, true])
  })
})
