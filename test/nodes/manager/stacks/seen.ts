// Services and tasks as a judge sees them. Times are seconds since the deploy.

import { seconds, toRfc3339 } from "../../../../core/instant.ts"
import type { ServiceSpec, UpdateState } from "../../../../core/model/service.ts"
import type { TaskState } from "../../../../core/model/task.ts"
import type { JudgedTask, Look } from "../../../../nodes/manager/stacks/judge.ts"
import type { SeenService } from "../../../../scheduler/condition/condition.ts"
import { serviceSpec } from "../../../scheduler/world.ts"

const start = Date.UTC(2030, 0, 1)

export const at = (second: number): string => toRfc3339(start + seconds(second))

/** The node "down" is down. */
export const lookAt = (second: number): Look => ({
  now: seconds(second),
  clusterNow: start + seconds(second),
  managerNow: start + seconds(second),
  isDown: (id) => id === "down",
  nodeOf: () => undefined,
})

export const service = (spec: Partial<ServiceSpec> = {}): SeenService => ({ Spec: serviceSpec("web", spec) })

export const updated = (State: UpdateState): SeenService => ({ ...service(), UpdateStatus: { State, Message: State } })

export const never: Partial<ServiceSpec> = { TaskTemplate: { RestartPolicy: { Condition: "none" } } }

export const task = (State: TaskState, since: number, more: Partial<JudgedTask> = {}, Err?: string): JudgedTask => ({
  ID: `task of ${since}`,
  CreatedAt: at(since),
  UpdatedAt: at(since),
  Slot: 1,
  NodeID: "node1",
  DesiredState: "running",
  Status: { State, Timestamp: at(since), ...(Err && { Err }) },
  ...more,
})

export const crashed = (from: number, to: number): JudgedTask =>
  task("failed", to, { ID: `task of ${from}`, CreatedAt: at(from), DesiredState: "shutdown" }, "exit 1")

/** A replacement during the restart delay. */
export const waiting = (since: number): JudgedTask => task("ready", since, { DesiredState: "ready" })
