import type { ServiceSpec } from "../../core/model/service.ts"
import { isOnNode } from "../../core/model/task-state.ts"
import type { Service, Task } from "../types.ts"

/** A service of the stack before the deploy, with what its tasks show. */
export interface PresentService {
  readonly spec: ServiceSpec
  /** Whether one of the service's tasks has had a container. */
  readonly hasStarted: boolean
  /** Whether a node has rejected one of the service's tasks, as it does without the image or a mounted path. */
  readonly wasRejected: boolean
  /** Whether the service keeps exiting with code 0 and being restarted. */
  readonly isLooping: boolean
  readonly isRunning?: boolean
  /** When a container has completed a job's present run, by the clock of its node. */
  readonly completedAt?: number | undefined
}

/**
 * How recently a completed task must have been created to count towards `isLooping`. A server exits with code 0 too
 * when its host reboots, but its task is then older.
 */
const script_ms_max = 600_000

export function presentService(
  { ID, Spec, JobStatus }: Service,
  all: ReadonlyArray<Task>,
  now: number,
): PresentService {
  const tasks = all.filter(({ ServiceID }) => ServiceID === ID)
  const recentRuns = tasks.filter(
    ({ Status, CreatedAt }) => Status.State === "complete" && now - Date.parse(CreatedAt) < script_ms_max,
  )
  const ends = tasks
    .filter(({ JobIteration }) => JobStatus && JobIteration?.Index === JobStatus.JobIteration.Index)
    .flatMap(({ Status }) =>
      Status.State === "complete" && Status.ContainerStatus?.ContainerID ? Date.parse(Status.Timestamp) : [],
    )
  return {
    spec: Spec,
    hasStarted: tasks.some(({ Status }) => Status.ContainerStatus?.ContainerID),
    wasRejected: tasks.some(({ Status }) => Status.State === "rejected"),
    isLooping: new Set(recentRuns.map(({ Slot, NodeID }) => Slot ?? NodeID)).size < recentRuns.length,
    isRunning: tasks.some(({ Status }) => isOnNode(Status.State)),
    completedAt: ends.length > 0 ? Math.max(...ends) : undefined,
  }
}

/**
 * Whether a service may have run, so that its mounts may hold data. It is false only if a task was rejected, and none
 * has had a container.
 */
export const mayHaveRun = ({ hasStarted, wasRejected }: PresentService): boolean => hasStarted || !wasRejected
