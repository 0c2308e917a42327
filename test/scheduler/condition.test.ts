// Which tasks count for a service's condition, and the state that follows.

import { expect, it } from "vitest"
import { complete } from "../../core/work.ts"
import { conditionOf, type SeenService } from "../../scheduler/condition/condition.ts"
import { crashed, lookAt, never, service, task, updated, waiting } from "../nodes/manager/stacks/seen.ts"
import { globally, replicas } from "./world.ts"

const running = task("running", 0)
const stopped = task("shutdown", 0, { DesiredState: "shutdown" })
const on = (NodeID: string, seen: typeof running) => ({ ...seen, Slot: undefined, NodeID })
const limited = { TaskTemplate: { RestartPolicy: { MaxAttempts: 2 } } }

it.each<readonly [string, string, SeenService, ReadonlyArray<object>]>([
  ["whose task runs", "running 1/1", service(), [running]],
  ["with more tasks than replicas", "starting 2/1", service(), [running, { ...running, Slot: 2 }]],
  [
    "whose surplus task is being removed",
    "running 1/1",
    service(),
    [running, { ...running, Slot: 2, DesiredState: "remove" }],
  ],
  ["whose task was stopped, and will be replaced", "starting 0/1", service(), [stopped]],
  ["whose task was stopped, and is never restarted", "down 0/1 given-up", service(never), [stopped]],
  ["whose task was stopped, with limited attempts", "down 0/1 given-up", service(limited), [stopped]],
  ["whose task has crashed, and waits for its restart", "degraded 0/1 failing", service(), [crashed(0, 1), waiting(1)]],
  ["whose task is on a node that is down", "degraded 0/1 lost", service(), [{ ...running, NodeID: "down" }]],
  ["whose task fits nowhere", "degraded 0/1 unplaced", service(), [task("pending", 0, {}, "no suitable node")]],
  [
    "that has just crashed twice",
    "degraded 1/1 crash-loop",
    service(),
    [crashed(30, 40), crashed(45, 55), task("running", 58)],
  ],
  ["that has outlived two crashes", "running 1/1", service(), [crashed(0, 10), crashed(15, 25), task("running", 30)]],
  ["that is scaled to zero", "running 0/0", service(replicas(0)), []],
  ["that is being updated", "updating 1/1", updated("updating"), [running]],
  ["that is rolling back", "rolling-back 1/1", updated("rollback_started"), [running]],
  ["whose rollback is paused", "paused 1/1", updated("rollback_paused"), [task("running", 58)]],
  ["whose paused rollback has a steady task", "running 1/1", updated("rollback_paused"), [running]],
  ["that is global, without a node", "degraded 0/0 no-eligible-node", service(globally), []],
  [
    "that is global, and has left a node",
    "running 1/1",
    service({ ...globally, ...never }),
    [on("a", running), on("b", stopped)],
  ],
  [
    "that is global, and gave up on a node",
    "down 1/2 given-up",
    service({ ...globally, ...never }),
    [on("a", running), on("b", crashed(0, 1))],
  ],
  [
    "that is global, and failed on a lost node",
    "running 1/1",
    service({ ...globally, ...never }),
    [on("a", running), on("down", crashed(0, 1))],
  ],
])("a service %s is %s", (_, expected, seen, tasks) => {
  const look = lookAt(60)
  const facts = { ...look, now: look.clusterNow, isCurrent: () => true }
  const { state, running, desired, reasons } = complete(conditionOf(seen, tasks as never, facts))
  expect([state, `${running}/${desired}`, ...reasons.map(({ type }) => type)].join(" ")).toBe(expected)
})
