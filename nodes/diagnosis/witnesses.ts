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

/** Logs that a client reads for one check. */
const witnesses_max = 10

/** A check's output says that requests fail, and other services may log why. One task speaks for each service. */
export function witnessesOf(reader: Reader, { Spec }: Service, check: Task): ReadonlyArray<Witness> {
  // A check counts as failing only after so many runs. The defaults are Docker's.
  const { Interval = 0, Timeout = 0, Retries } = Spec.TaskTemplate.ContainerSpec?.Healthcheck ?? {}
  const run_ms = (nanosToMillis(Interval) || seconds(30)) + (nanosToMillis(Timeout) || seconds(30))
  const Since = toRfc3339(fromRfc3339(check.UpdatedAt) - (Retries || 3) * run_ms)

  const runs = (task: Task): boolean => task.Status.State === "running" && isDesiredRunning(task)
  return reader
    .find("services", "stack", stackNameOf(Spec) ?? "")
    .filter((service) => !isCheck(service.Spec))
    .map(({ ID, Spec: { Name } }) => ({
      Name,
      depth: depthOf(reader, Name),
      task: reader.find("tasks", "service", ID).find(runs),
    }))
    .sort((a, b) => a.depth - b.depth)
    .flatMap(({ Name, task }) => (task ? { Service: Name, Task: task.ID, Since } : []))
    .slice(0, witnesses_max)
    .filter(({ Task }) => secretsOfTask(reader, Task) !== undefined)
}
