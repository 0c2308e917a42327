import { afterEach, expect, it, vi } from "vitest"
import { type Outage, outageProperty } from "../../../../sim/chaos/cluster/outages.ts"
import { drawPlan } from "../../../../sim/chaos/cluster/plan.ts"
import { runPlan } from "../../../../sim/chaos/cluster/run.ts"

const planted = vi.hoisted(() => ({ bug: "" }))

vi.mock(import("../../../../scheduler/condition/readiness.ts"), async (load) => {
  const module = await load()
  const isReady: typeof module.isReady = (task) => {
    if (planted.bug === "a task that starts counts as ready") return task.DesiredState === "running"
    return planted.bug !== "no task counts as ready" && module.isReady(task)
  }
  return { ...module, isReady }
})

vi.mock(import("../../../../nodes/manager/dispatcher/task-status.ts"), async (load) => {
  const module = await load()
  const applyReport: typeof module.applyReport = (tx, nodeId, taskId, status) => {
    module.applyReport(tx, nodeId, taskId, status)
    const task = tx.get("tasks", taskId)
    if (planted.bug !== "each attempt starts the time again" || !task?.WasNeverReady) return
    const { WasNeverReady: _, ...forgetful } = task
    tx.update("tasks", forgetful)
  }
  return { ...module, applyReport }
})

afterEach(() => {
  planted.bug = ""
})

it.each<readonly [string, Outage, string]>([
  ["a task that starts counts as ready", { cause: "a migration hangs", attempt: "nothing" }, "no failure names it"],
  ["each attempt starts the time again", { cause: "a hook hangs", attempt: "a reboot" }, "no failure names it"],
  ["no task counts as ready", { cause: "no node suits", attempt: "nothing" }, "the site answers, but"],
])("the cluster's chaos finds it if %s", (bug, outage, what) => {
  const plan = { ...drawPlan(1), managers: 1, workers: 1, network: {}, steps: [], outage }
  expect(runPlan(plan).failure).toBeUndefined()
  planted.bug = bug
  expect(runPlan(plan).failure).toMatchObject({ kind: outageProperty, what: expect.stringContaining(what) })
})
