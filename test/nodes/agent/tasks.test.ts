import { describe, expect, it } from "vitest"
import { policies } from "../../../core/store/policy.ts"
import { StatusReporter } from "../../../nodes/agent/status-reporter.ts"
import { Tasks } from "../../../nodes/agent/tasks.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"
import { describeHost } from "../../../sim/docker/engine/description.ts"

const assignment = {
  task: { ID: "t1", ServiceID: "s1", Slot: 1, DesiredState: "running", Status: { State: "assigned", Timestamp: "" } },
  spec: { ContainerSpec: { Image: "app:1" } },
  serviceName: "web",
  networks: [],
  secrets: [],
  configs: [],
} as never

const replies = { create: { containerId: "c1" }, start: { pid: 7 }, stop: { exitCode: 0 } }

/** The task t1 runs. `settle` answers the open commands, and returns them. */
function running() {
  const open: Array<[{ op: string }, unknown]> = []
  const timing = defaultAgentTiming
  const tasks = new Tasks({
    controller: {
      node: { id: "node1", description: describeHost("node1") },
      timing,
      policy: policies.drydock,
      asksForDrain: false,
    },
    reports: new StatusReporter(timing),
    now: () => 0,
    wallOffset: () => 0,
    command: (command, controller) => open.push([command, controller]),
    output: () => {},
  })
  function settle(): ReadonlyArray<{ op: string }> {
    for (const [{ op }, controller] of open)
      tasks.replied(controller as never, op as never, {
        type: "done",
        command: 0,
        reply: { op, ...Object(replies)[op] },
      })
    return open.splice(0).map(([command]) => command)
  }
  tasks.listed([])
  tasks.assign(assignment, true)
  settle()
  return { tasks, settle }
}

describe("a node that leaves its swarm", () => {
  it.each([
    ["before it has heard a leader", true, undefined],
    ["under an ordinary leader", undefined, {}],
    ["after a recovery", true, { restoredAt: 1 }],
  ])("%s keeps its tasks' anonymous volumes: %s", (_, keepsVolumes, message) => {
    const { tasks, settle } = running()
    if (message) tasks.replaceAll({ assign: [assignment], ...message } as never)
    tasks.removeAll()
    expect(settle().at(-1)).toEqual({ op: "remove", containerId: "c1", keepsVolumes })
  })
})

describe("a task that is assigned again during its removal", () => {
  it("starts once the removal is done", () => {
    const { tasks, settle } = running()
    tasks.remove("t1")
    tasks.assign(assignment, false)
    expect(settle().map(({ op }) => op)).toEqual(["stop", "remove", "pull", "create", "start"])
  })

  it("does not start if it is then removed once more", () => {
    const { tasks, settle } = running()
    tasks.remove("t1")
    tasks.assign(assignment, false)
    tasks.remove("t1")
    expect([settle().map(({ op }) => op), tasks.controllers.size]).toEqual([["stop", "remove"], 0])
  })
})
