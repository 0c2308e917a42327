// What a node reports of a task. Every new status is a log entry, so the same news must not make one.

import { describe, expect, it } from "vitest"
import type { TaskState } from "../../../core/model/task.ts"
import { TaskProgress } from "../../../nodes/agent/task-progress.ts"

const facts = { container: undefined, ports: undefined }
const progressIn = (State: TaskState) => new TaskProgress("t1", { State, Timestamp: "" })

describe.each<readonly [string, (progress: TaskProgress) => void, object]>([
  ["a check's verdict", (progress) => progress.showCheck({ IsFailing: true } as never), { Check: { Number: 1 } }],
  ["an unhealthy container", (progress) => progress.showUnhealthy(), { IsUnhealthy: true }],
])("%s", (_, show, expected) => {
  it("is reported once for a running task", () => {
    const progress = progressIn("running")
    show(progress)
    const first = progress.status
    show(progress)
    expect(first).toMatchObject(expected)
    expect(progress.status).toBe(first)
  })

  it("is not reported for a task that starts", () => {
    const progress = progressIn("starting")
    show(progress)
    expect(progress.status).toEqual({ State: "starting", Timestamp: "" })
  })
})

it("each change of a verdict, a revival or a grace period gets the next number", () => {
  const progress = progressIn("running")
  for (const isSo of [true, true, false]) {
    progress.showCheck({ IsFailing: isSo } as never)
    progress.showRevival(isSo)
    progress.showSpared(isSo ? "then" : undefined)
  }
  const { Check, Revived, Spared } = progress.status
  expect([Check, Revived, Spared]).toEqual([
    { Number: 2, IsFailing: false },
    { Number: 2, IsRunning: false },
    { Number: 2 },
  ])
})

it.each([
  ["preparing", "rejected"],
  ["ready", "rejected"],
  ["starting", "failed"],
  ["running", "failed"],
] as const)("an error of a task that is %s makes it %s", (state, end) => {
  const progress = progressIn(state)
  progress.fail(0, "broken", facts)
  expect(progress.status).toMatchObject({ State: end, Err: "broken" })
})

it("what is known about a failure is reported only once the task has ended", () => {
  const progress = Object.assign(progressIn("starting"), { gap: "a gap", wasStopped: true, wasNeverHealthy: true })
  progress.failure = { Type: "unhealthy" }
  const known = { Failure: { Type: "unhealthy" }, Gap: "a gap", WasStopped: true, NeverHealthy: true }
  progress.move(0, "running", "started", facts)
  expect(Object.keys(progress.status).filter((key) => key in known)).toEqual([])
  progress.fail(1, "broken", facts)
  expect(progress.status).toMatchObject(known)
})

it("a state never goes back", () => {
  expect(() => progressIn("running").move(0, "running", "", facts)).toThrow("running -> running")
})
