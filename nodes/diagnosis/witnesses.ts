import { fromRfc3339, nanosToMillis, seconds, toRfc3339 } from "../../core/instant.ts"
import { isCheck } from "../../core/model/check.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { isDesiredRunning } from "../../scheduler/tasks.ts"
import type { Witness } from "../protocol/problem.ts"
import { depthOf } from "./dependencies.ts"
import { secretsOfTask } from "./log-lines.ts"

/** The number of logs that a client reads for one check. */
const witnesses_max = 40

/**
 * When a failing check last passed. The time is an estimate if its node runs an older release, or its engine no longer
 * had that run.
 */
export function lastPassOf({ Spec }: Service, { Status, UpdatedAt }: Task): string {
  if (Status.Check?.PassedAt) return Status.Check.PassedAt

  // A check counts as failing only after its retries. The defaults are Docker's.
  const { Interval = 0, Timeout = 0, Retries } = Spec.TaskTemplate.ContainerSpec?.Healthcheck ?? {}
  const run_ms = (nanosToMillis(Interval) || seconds(30)) + (nanosToMillis(Timeout) || seconds(30))
  return toRfc3339(fromRfc3339(UpdatedAt) - (Retries || 3) * run_ms)
}

/**
 * The tasks whose logs may explain a failing check. The check's own output only says that requests fail, and any
 * replica of the stack's other services may log why.
 */
export function witnessesOf(reader: Reader, { Spec }: Service, Since: string): ReadonlyArray<Witness> {
  const runs = (task: Task): boolean => task.Status.State === "running" && isDesiredRunning(task)
  const replicas = reader
    .find("services", "stack", stackNameOf(Spec) ?? "")
    .filter((service) => !isCheck(service.Spec))
    .flatMap(({ ID, Spec: { Name } }) => {
      const depth = depthOf(reader, Name)
      const tasks = reader.find("tasks", "service", ID).filter(runs).slice(0, witnesses_max)
      return tasks.map((task, turn) => ({ turn, depth, witness: { Service: Name, Task: task.ID, Since } }))
    })

  // The services take turns, so that a large one does not crowd out the others.
  return replicas
    .sort((a, b) => a.turn - b.turn || a.depth - b.depth)
    .slice(0, witnesses_max)
    .sort((a, b) => a.depth - b.depth)
    .map(({ witness }) => witness)
    .filter(({ Task }) => secretsOfTask(reader, Task) !== undefined)
}

/** Witnesses for the whole logs of those tasks whose containers run. Their last lines may say what they wait for. */
export const witnessesAmong = (reader: Reader, tasks: ReadonlyArray<Task>): ReadonlyArray<Witness> =>
  tasks
    .filter(({ Status }) => Status.State === "starting" || Status.State === "running")
    .slice(0, witnesses_max)
    .filter(({ ID }) => secretsOfTask(reader, ID) !== undefined)
    .map(({ ID, ServiceID, CreatedAt }) => ({
      Service: reader.get("services", ServiceID)?.Spec.Name ?? "",
      Task: ID,
      Since: CreatedAt,
    }))
