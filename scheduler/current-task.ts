// Whether a task is current. All code that judges a release, a service or a dependency uses these functions.

import type { Service } from "../core/model/service.ts"
import type { Task } from "../core/model/task.ts"
import type { Reader } from "../core/store/reader.ts"
import { isTaskDirty } from "./orchestrator/update/dirty.ts"
import { isOfIteration } from "./tasks.ts"

/**
 * Whether a task is one that its service wants: of a job's latest run, or one that no update has to replace. Specs are
 * compared by content, because a rollback gives an unchanged spec a new version.
 */
export const isCurrentTask = (reader: Reader, service: Service, task: Task): boolean =>
  service.JobStatus ? isOfIteration(task, service) : !isTaskDirty(reader, service, task)

/**
 * Whether a task has its service's latest spec version. This is for callers such as `drydock watch`, which have only
 * the versions of specs and not their content.
 */
export const hasLatestVersion = (service: Pick<Service, "SpecVersion">, task: Pick<Task, "SpecVersion">): boolean =>
  task.SpecVersion.Index === service.SpecVersion.Index

/**
 * Whether a task has the spec version that new tasks get. While a new spec is held back, that is the version that
 * serves.
 */
export const hasServingVersion = ({ Hold, SpecVersion }: Service, task: Task): boolean =>
  hasLatestVersion({ SpecVersion: Hold?.Serving ?? SpecVersion }, task)
