// What the releases of a project say about the version that one task runs.

import { isCheck } from "../../../core/model/check.ts"
import type { Service } from "../../../core/model/service.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import type { Task } from "../../../core/model/task.ts"
import { hasWorked, verdictOn } from "../../../core/model/worked.ts"
import { type Reader, specOf } from "../../../core/store/reader.ts"
import { hasLatestVersion } from "../../../scheduler/current-task.ts"
import { isPaused, isUnderWay } from "../../../scheduler/orchestrator/update/status.ts"
import { isEqualSpec } from "../../../scheduler/spec-equality.ts"
import { releasesOf } from "./records.ts"

/** Whether an update or a release is waiting to see how this task fares. */
export function isOnTrial(reader: Reader, service: Service, task: Task): boolean {
  if (!hasLatestVersion(service, task)) return false
  const last = releasesOf(reader, stackNameOf(service.Spec) ?? "").at(-1)
  const isJudged = last?.Release.Outcome?.State === "deploying" && last.Trial.Unproven.includes(service.Spec.Name)
  return isJudged || isUnderWay(service)
}

/**
 * Whether a task's version has worked. Also true if its trial is over without a verdict against it, as after a manual
 * change or another service's failure.
 */
export function hasVersionWorked(reader: Reader, service: Service, task: Task): boolean {
  const { Name } = service.Spec
  // A restart makes no new version.
  const own = { ...specOf(reader, task), ForceUpdate: 0 }
  const releases = releasesOf(reader, stackNameOf(service.Spec) ?? "").filter(({ Services }) =>
    Services.some((spec) => spec.Name === Name && isEqualSpec({ ...spec.TaskTemplate, ForceUpdate: 0 }, own)),
  )
  if (releases.some(hasWorked)) return true
  if (isOnTrial(reader, service, task) || isPaused(service)) return false
  const checks = releases.flatMap(({ Services }) => Services.filter(isCheck)).map((check) => check.Name)
  return typeof task.Cause === "object" && verdictOn(Name, releases, checks) !== false
}
