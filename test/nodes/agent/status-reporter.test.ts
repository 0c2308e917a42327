import { describe, expect, it } from "vitest"
import type { TaskState, TaskStatus } from "../../../core/model/task.ts"
import { StatusReporter } from "../../../nodes/agent/status-reporter.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"

const status = (State: TaskState): TaskStatus => ({ State, Message: "", Timestamp: "2026-01-01T00:00:00Z" })

/** What is sent at this moment, as "task state". */
const sent = (reports: StatusReporter, now: number): ReadonlyArray<string> | undefined => {
  const message = reports.take(now, "s1")
  if (message === undefined) return undefined
  if (message.type !== "statuses") throw new Error(message.type)
  return message.statuses.map((report) => `${report.taskId} ${report.status.State}`)
}

describe("the reports of an agent", () => {
  it("are sent at once after an idle period, and then batched for 100 ms, the newest of each task", () => {
    const reports = new StatusReporter(defaultAgentTiming)
    reports.put("t1", status("preparing"))
    expect(sent(reports, 1_000)).toEqual(["t1 preparing"])
    reports.confirmed(1)
    reports.put("t1", status("starting"))
    reports.put("t2", status("preparing"))
    expect(reports.nextWake()).toBe(1_100)
    expect(sent(reports, 1_099)).toBeUndefined()
    reports.put("t1", status("running"))
    expect(sent(reports, 1_100)).toEqual(["t1 running", "t2 preparing"])
    reports.confirmed(2)
    expect(reports.nextWake()).toBeUndefined()
  })

  it("gather for 500 ms while many tasks start, but the last tasks do not wait that long", () => {
    const reports = new StatusReporter(defaultAgentTiming)
    for (let task = 1; task <= 6; task++) reports.put(`t${task}`, status("starting"))
    expect(sent(reports, 1_000)).toHaveLength(6)
    reports.confirmed(1)
    reports.put("t1", status("running"))
    expect(reports.nextWake()).toBe(1_500)
    expect(sent(reports, 1_200)).toBeUndefined()
    reports.put("t2", status("running"))
    expect(sent(reports, 1_200)).toEqual(["t1 running", "t2 running"])
  })

  it("include a crash after 100 ms, however many tasks start", () => {
    const reports = new StatusReporter(defaultAgentTiming)
    for (let task = 1; task <= 6; task++) reports.put(`t${task}`, status("starting"))
    sent(reports, 1_000)
    reports.confirmed(1)
    reports.put("t7", status("failed"))
    expect(sent(reports, 1_100)).toEqual(["t7 failed"])
  })

  it("do not wait longer because the tasks of another service are slow to start", () => {
    const reports = new StatusReporter(defaultAgentTiming)
    for (let task = 1; task <= 6; task++) reports.put(`t${task}`, status("starting"), "slow")
    reports.put("t7", status("starting"), "web")
    sent(reports, 1_000)
    reports.confirmed(1)
    reports.put("t7", status("running"), "web")
    expect(sent(reports, 1_100)).toEqual(["t7 running"])
  })

  it("wait for the batch before to be confirmed, however long that takes", () => {
    const reports = new StatusReporter(defaultAgentTiming)
    reports.put("t1", status("preparing"))
    sent(reports, 0)
    reports.put("t1", status("running"))
    expect(reports.nextWake()).toBe(defaultAgentTiming.resend)
    expect(sent(reports, 500)).toBeUndefined()
    expect(sent(reports, defaultAgentTiming.resend)).toEqual(["t1 preparing"])
    reports.confirmed(1)
    expect(sent(reports, 1_500)).toEqual(["t1 running"])
  })

  it("are resent at once in a new session if the old one did not acknowledge them", () => {
    const reports = new StatusReporter(defaultAgentTiming)
    reports.put("t1", status("running"))
    sent(reports, 0)
    reports.restart()
    expect(sent(reports, 10)).toEqual(["t1 running"])
  })
})
