// The rules of docs/guides/jobs.md.

import { describe, expect, it } from "vitest"
import { minutes } from "../../../core/instant.ts"
import type { JobRun, JobRuns } from "../../../core/model/job-runs.ts"
import { type Triggers, triggersLabel } from "../../../core/model/labels/values/triggers.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Task, TaskState } from "../../../core/model/task.ts"
import {
  decideDueTimes,
  type Job,
  resultOfRun,
  stepAfterOutage,
  stepOfQueued,
  stepOfRun,
} from "../../../scheduler/triggers/decisions.ts"
import type { DueTimes } from "../../../scheduler/triggers/due-times.ts"

function job(Runs: JobRuns, triggers: Partial<Triggers> = {}, labels: Record<string, string> = {}): Job {
  const Labels = triggersLabel.written(labels, { Cron: "0 3 * * *", ...triggers })
  return { Spec: { Name: "dump", Labels, TaskTemplate: {} }, SpecVersion: { Index: 1 }, Runs }
}

const paused = (Runs: JobRuns): Job => job(Runs, {}, { "drydock.stopped": "true" })
const Current: JobRun = { Number: 1, StartedAt: 0, Due: 0 }
const late: JobRun = { ...Current, Delay: minutes(3) }
const queue = { Concurrency: "queue" }
const skip = { MissedFires: "skip" }

describe("a due time", () => {
  it.each<readonly [string, Job, DueTimes, string]>([
    ["that has not come does nothing", job({}), {}, ""],
    ["gets a run", job({}), { onTime: 2 }, "queue 2"],
    ["is dropped during a run", job({ Current }), { onTime: 2 }, "overlap 2"],
    ["waits for a run with concurrency: queue", job({ Current }, queue), { onTime: 2 }, "queue 2"],
    ["is dropped if another waits already", job({ Current, Queued: 1 }, queue), { onTime: 2 }, "overlap 2"],
    ["is made up after an outage", job({}), { late: 1 }, "queue 1"],
    ["is made up by the one of this minute", job({}), { late: 1, onTime: 2 }, "queue 2"],
    ["that is made up waits for a run from before the outage", job({ Current }), { late: 1 }, "queue 1"],
    ["that is made up does not displace a waiting one", job({ Current, Queued: 0 }), { late: 1 }, "overlap 1"],
    ["is not made up with missed_fires: skip", job({}, skip), { late: 1 }, "outage 1"],
    ["of this minute runs after a skipped one", job({}, skip), { late: 1, onTime: 2 }, "outage 1, queue 2"],
    ["after a skipped one does not wait", job({ Current }, skip), { late: 1, onTime: 2 }, "outage 1, overlap 2"],
    ["waits for a run that has started late", job({ Current: late }), { onTime: 2 }, "defer 2"],
    ["waits for such a run only once", job({ Current: { ...late, Dropped: 1 } }), { onTime: 2 }, "overlap 2"],
  ])("%s", (_, given, times, expected) => {
    const decisions = decideDueTimes(given, times).map(({ action, due }) => `${action} ${due}`)
    expect(decisions.join(", ")).toBe(expected)
  })
})

describe("a queued due time", () => {
  const waiting = { Queued: 1, Next: minutes(60), Waiting: { Due: 1, Since: 0, For: ["db"] } }

  it.each<readonly [string, Job, ReadonlyArray<string>, number, string]>([
    ["starts after the run before it", job({ Queued: 1 }), [], 0, "start"],
    ["stays queued during a run", job({ Queued: 1, Current }), [], 99, "none"],
    ["does not start in a pause", paused({ Queued: 1 }), [], 0, "none"],
    ["does not start after a recovery", job({ Queued: 1, IsRecovered: true }), [], 0, "none"],
    ["waits for a dependency", job({ Queued: 1 }), ["db"], 0, "wait"],
    ["that is made up hours later waits too", job({ Queued: 1, Next: minutes(999) }), ["db"], 300, "wait"],
    ["starts when the dependency is ready", job(waiting), [], 1, "start"],
    ["still waits after nine minutes", job(waiting), ["db"], 9, "wait"],
    ["starts after ten minutes anyway", job(waiting), ["db"], 10, "start"],
    ["starts when the next one is due", job({ ...waiting, Next: minutes(5) }), ["db"], 5, "start"],
    ["outlasts a run by hand", job({ ...waiting, Current: { Number: 1, StartedAt: 0 } }), [], 20, "none"],
    ["gives a late run the time that it has lost", job({ ...waiting, Current: late }), [], 2, "none"],
    ["is dropped if that run takes longer still", job({ ...waiting, Current: late }), [], 3, "drop"],
  ])("%s", (_, given, unready, minute, step) => {
    expect(stepOfQueued(given, unready, { wallTime: minutes(minute), steadyTime: minutes(minute) })).toBe(step)
  })

  it.each<readonly [string, Job, number, string]>([
    ["keeps its wait through an election", job(waiting), 5, "none"],
    ["keeps it through an election at its end", job(waiting), 10.5, "none"],
    ["waits again after an outage", job(waiting), 30, "wait again"],
    ["is missed after an outage with missed_fires: skip", job(waiting, skip), 30, "miss"],
    ["leaves making up to a later due time", job(waiting), 90, "miss"],
    ["that waits for a run is not touched by an outage", job({ ...waiting, Current: late }, skip), 30, "none"],
  ])("%s", (_, given, minute, step) => {
    expect(stepAfterOutage(given, { wallTime: minutes(minute), steadyTime: minutes(minute) })).toBe(step)
  })
})

const node = (State: Node["Status"]["State"]) =>
  ({ Description: { Hostname: "a" }, Spec: {}, Status: { State } }) as Node
const [ready, down] = [node("ready"), node("down")]

function task(State: TaskState, more: Partial<Task> = {}): Task {
  const placed = State !== "pending" && { NodeID: "a" }
  return { SpecVersion: { Index: 1 }, DesiredState: "complete", Status: { State }, ...placed, ...more } as Task
}

const cancelled: JobRun = { ...Current, IsCancelled: true }
const manual: JobRun = { Number: 1, StartedAt: 0 }
const stopping = task("running", { DesiredState: "shutdown" })
const older = { SpecVersion: { Index: 0 } }

describe("a run", () => {
  it.each<readonly [string, Job, JobRun, Task | undefined, Node | undefined, string]>([
    ["goes on", job({}), Current, task("running"), ready, "keep"],
    ["goes on in a pause", paused({}), Current, task("running"), ready, "keep"],
    ["goes on with an older spec", job({}), Current, task("running", older), ready, "keep"],
    ["counts while its node is down", job({}), Current, stopping, down, "keep"],
    ["that is cancelled counts until it has stopped", job({}), cancelled, stopping, ready, "keep"],
    ["that is cancelled ends if its node is down", job({}), cancelled, stopping, down, "end"],
    ["ends with its task", job({}), Current, task("failed"), ready, "end"],
    ["ends if its task is gone", job({}), Current, undefined, undefined, "end"],
    ["waits for a node", job({}), Current, task("pending"), undefined, "keep"],
    ["without a node gets the latest spec", job({}), Current, task("pending", older), undefined, "renew"],
    [
      "gets another node if its own was removed",
      job({}),
      Current,
      task("pending", { NodeID: "a" }),
      undefined,
      "renew",
    ],
    ["without a node is cancelled by a pause", paused({}), Current, task("pending"), undefined, "cancel"],
    ["by hand is not cancelled by a pause", paused({}), manual, task("pending"), undefined, "keep"],
  ])("%s", (_, given, run, own, where, step) => expect(stepOfRun(given, run, own, where)).toBe(step))

  const cutShort = task("complete", { Status: { Timestamp: "", State: "complete", Failure: { Type: "engine-down" } } })

  it.each<readonly [string, JobRun, Task, string]>([
    ["that exits with 0 has succeeded", Current, task("complete"), "succeeded"],
    ["that was done before it was cancelled has succeeded", cancelled, task("complete"), "succeeded"],
    ["that exits with 0 because its engine stops has failed", Current, cutShort, "failed"],
    ["that exits with an error has failed", Current, task("failed"), "failed"],
    ["that a user stops is cancelled", cancelled, task("shutdown"), "cancelled"],
  ])("%s", (_, run, own, result) => expect(resultOfRun(run, own, ready).Result).toBe(result))
})
