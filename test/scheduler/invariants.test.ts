import { expect, it } from "vitest"
import { ClusterStore } from "../../core/store/store.ts"
import { checkWrite } from "../../scheduler/invariants.ts"
import { add } from "../../scheduler/placement/node-info.ts"

const before = Object({ ServiceID: "s", Slot: 1, NodeID: "a", DesiredState: "running", Status: { State: "running" } })
const write = (change: object) =>
  checkWrite(new ClusterStore().begin(0), "loop", { table: "tasks", id: "t", before, after: { ...before, ...change } })

it.each([
  [{ DesiredState: "ready" }, "has an earlier desired state"],
  [{ Status: { State: "pending" } }, "has an earlier state"],
  [{ Slot: 2 }, "has left its slot"],
  [{ NodeID: "b" }, "has left its node"],
])("a control loop may not write %j to a running task", (change, message) => {
  expect(() => write(change)).toThrow(`loop: task t ${message}`)
})

it("a control loop may stop a running task", () => {
  expect(() => write({ DesiredState: "shutdown" })).not.toThrow()
})

it("the scheduler cannot release what it has not reserved", () => {
  expect(() => add(new Map(), "tcp/80", -1)).toThrow("more was released")
})
