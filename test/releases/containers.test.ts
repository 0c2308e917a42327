import { expect, it } from "vitest"
import { clusterOf, readContainerState } from "../../cli/up/containers/state.ts"
import { StateFolder } from "../../cli/up/state.ts"
import { labelsOf } from "../../client/container-nodes/objects.ts"

it("finds the containers of a cluster whose state has format 1", () => {
  const state = readContainerState(new StateFolder("test/releases/containers-1")) ?? expect.unreachable()
  expect(state.machines).toEqual([{ name: "manager1", role: "manager" }])
  expect(labelsOf(clusterOf(state))).toEqual({ "drydock.up": "3f9c0a7be214" })
})

it.each(["0.8.0", "0.9.0", "0.10.0", "0.11.0"])(
  "reads the nodes and the base image of a cluster that %s started",
  (release) => {
    const state = readContainerState(new StateFolder(`test/releases/${release}`)) ?? expect.unreachable()
    expect(state.machines.map(({ name }) => name)).toEqual(["manager1", "manager2", "manager3", "worker1"])
    expect(state.baseImage).toBe("debian:13-slim")
  },
)
