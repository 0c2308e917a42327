// The expected verdicts are those of docs/reference/release-reference.md, "Releases and exit codes" and "When is a service well?".

import { describe, expect, it } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import { complete } from "../../../../core/work.ts"
import { Judge, type JudgedTask } from "../../../../nodes/manager/stacks/judge.ts"
import type { SeenService } from "../../../../scheduler/condition/condition.ts"
import { job, ms, replicas } from "../../../scheduler/world.ts"
import { at, crashed, lookAt, never, service, task, updated, waiting } from "./seen.ts"

/** What the judge sees at a second. */
type Scene = readonly [second: number, tasks: ReadonlyArray<JudgedTask>]

function verdictAfter(judge: Judge<JudgedTask>, seen: SeenService, scenes: ReadonlyArray<Scene>): string {
  const outcomes = scenes.map(([second, tasks]) => complete(judge.see(seen, tasks, lookAt(second))))
  return outcomes.at(-1)?.verdict ?? "none"
}

/** The same tasks at each of these seconds. */
const during = (tasks: ReadonlyArray<JudgedTask>, ...times: ReadonlyArray<number>): ReadonlyArray<Scene> =>
  times.map((second) => [second, tasks])

const running = [task("running", 0)]
const finished = [task("complete", 0, { DesiredState: "shutdown" })]
const unplaced = [task("pending", 0, {}, "no suitable node")]
const crashLoop = [crashed(0, 10), crashed(10, 20), waiting(20)]
const monitored = service({ UpdateConfig: { Parallelism: 1, Monitor: ms(30_000) } })
const batch = { ...service({ ...job(1), ...never }), JobStatus: { JobIteration: { Index: 0 }, LastExecution: at(0) } }
const server = service({ ...never, EndpointSpec: { Ports: [{ TargetPort: 80 }] } })

describe("the judge's verdict on a service", () => {
  it.each<readonly [string, string, SeenService, ReadonlyArray<Scene>]>([
    ["whose task starts", "none", service(), during([task("starting", 0)], 0, 600)],
    ["whose task has run for 4 s", "none", service(), during(running, 0, 4)],
    ["whose task has run for 5 s", "converged", service(), during(running, 0, 5)],
    ["whose task ran long before the first look", "converged", service(), during(running, 60)],
    ["within its own monitor period", "none", monitored, during(running, 0, 29)],
    ["after its own monitor period", "converged", monitored, during(running, 0, 30)],
    ["whose task has a date in the future", "converged", service(), during([task("running", 900)], 0, 5)],
    ["with one of two replicas", "none", service(replicas(2)), during(running, 0, 60)],
    ["without replicas", "converged", service(replicas(0)), during([], 0)],
    ["whose node is down", "none", service(), during([task("running", 0, { NodeID: "down" })], 0, 60)],
    [
      "that had converged and has crashed",
      "none",
      service(),
      [...during(running, 5), [9, [crashed(0, 9), waiting(9)]]],
    ],
    ["whose replacement is new", "none", service(), [...during(running, 0), [6, [crashed(0, 3), task("running", 4)]]]],
    ["that is being updated", "none", updated("updating"), during(running, 0, 60)],
    ["whose update is paused", "paused", updated("paused"), during(running, 0)],
    ["that is being rolled back", "none", updated("rollback_started"), during(running, 0, 60)],
    ["whose rollback is paused", "paused", updated("rollback_paused"), during(running, 0)],
    ["that was rolled back", "rolled back", updated("rollback_completed"), during(running, 0)],
    ["that is a job at work", "none", batch, during(running, 0, 600)],
    ["that is a finished job", "completed", batch, during(finished, 0)],
    ["that is a failed job", "failed", batch, during([crashed(0, 0)], 0, 2)],
    ["that is a finished script", "completed", service(never), during(finished, 0)],
    ["that publishes a port and has exited with 0 for good", "failed", server, during(finished, 0, 2)],
    ["that has crashed for good", "failed", service(never), during([crashed(0, 0)], 0, 2)],
    ["that is down, while an update may still begin", "none", service(never), during([crashed(0, 0)], 0, 1)],
    ["between the crashes of a loop", "none", service(), during([...crashLoop.slice(0, 2), task("running", 20)], 30)],
    ["that has outlived its loop", "converged", service(), during([...crashLoop.slice(0, 2), task("running", 20)], 31)],
  ])("%s is: %s", (_, verdict, seen, scenes) => {
    expect(verdictAfter(new Judge(), seen, scenes)).toBe(verdict)
  })
})

describe("a degraded service", () => {
  const refused = (error: string) => [task("rejected", 0, { DesiredState: "shutdown" }, error), waiting(1)]

  it.each<readonly [string, string, ReadonlyArray<Scene>]>([
    ["has kept crashing for two minutes", "failed", during(crashLoop, 20, 140)],
    ["has kept crashing for less", "none", during(crashLoop, 20, 139)],
    ["has crashed once", "none", during([crashed(0, 10), waiting(10)], 20, 600)],
    ["pulls an image after two crashes", "none", during([...crashLoop.slice(0, 2), task("preparing", 20)], 20, 600)],
    ["fits on no node", "none", during(unplaced, 0, 600)],
    ["mounts a path that its node lacks", "failed", during(refused("bind source path does not exist: /srv"), 1)],
    ["is refused for another reason", "none", during(refused("no space left on device"), 1)],
  ])("that %s gets from `drydock deploy`: %s, and from `stack deploy` none", (_, verdict, scenes) => {
    expect(verdictAfter(new Judge(true), service(), scenes)).toBe(verdict)
    expect(verdictAfter(new Judge(false), service(), scenes)).toBe("none")
  })

  it.each([
    ["before its last crash began", 5, "failed"],
    ["only later", 15, "none"],
  ])("that had converged, and for which all others had started %s, gets: %s", (_, second, verdict) => {
    const judge = new Judge()
    verdictAfter(judge, service(), during(running, 5))
    judge.leaveAlone(lookAt(second))
    expect(verdictAfter(judge, service(), during(crashLoop, 20))).toBe(verdict)
  })
})

describe("with a timeout of 60 s, a service", () => {
  it.each<readonly [string, string, ReadonlyArray<Scene>]>([
    ["that is degraded at 59 s", "none", during(unplaced, 0, 59)],
    ["that is degraded at 60 s", "timed out", during(unplaced, 0, 60)],
    ["that is only slow", "none", during([task("starting", 0)], 0, 600)],
    ["that has recovered and starts", "none", [...during(unplaced, 0), [60, [task("starting", 50)]]]],
    ["that became degraded after it", "none", during(unplaced, 70, 189)],
    ["that became degraded after it, two minutes ago", "timed out", during(unplaced, 70, 190)],
  ])("%s gets: %s", (_, verdict, scenes) => {
    const judge = new Judge()
    verdictAfter(judge, service(), scenes)
    const [second = 0] = scenes.at(-1) ?? []
    expect(judge.timeOut(lookAt(second), seconds(60))?.verdict ?? "none").toBe(verdict)
  })
})

it("a copy of a judge knows how long a service has been degraded, and its looks leave the original alone", () => {
  const judge = new Judge(true)
  verdictAfter(judge, service(), during(crashLoop, 20))
  expect(verdictAfter(judge.copy(), service(), during(crashLoop, 140))).toBe("failed")
  expect(verdictAfter(judge, service(), during(crashLoop, 21))).toBe("none")
})
