import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { isTerminal, isToRun } from "../../core/model/task-state.ts"
import { complete } from "../../core/work.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { conditionOf, type ServiceCondition } from "../../scheduler/condition/condition.ts"
import { isNodeDown } from "../../scheduler/condition/in-store.ts"
import { hasServingVersion } from "../../scheduler/current-task.ts"
import { type Outage, outagesOf } from "./outages.ts"

/** A cluster's tasks, counted in one pass, since there can be a hundred thousand. */
export interface TaskCounts {
  readonly conditions: ReadonlyMap<Service, ServiceCondition<Task>>
  /** By node ID: the tasks on the node, and the last failed task of each slot in which nothing runs. */
  readonly onNode: ReadonlyMap<string, ReadonlyArray<Task>>
  /** The tasks that should run, and have no node. */
  readonly waiting: ReadonlyArray<Task>
  /** IDs of the nodes whose tasks are not known to run: they are down, have an outage, or have lost their engine. */
  readonly down: ReadonlySet<string>
  readonly outages: ReadonlyMap<string, Outage>
}

export const hasEnded = ({ Status }: Task): boolean => isTerminal(Status.State)

/** Whether a task should be running or, for jobs, complete. */
export const isDesiredRunning = ({ DesiredState }: Task): boolean => isToRun(DesiredState)

export const hasFailed = ({ Status }: Task): boolean => Status.State === "failed" || Status.State === "rejected"

/**
 * Whether a task that should have kept running ended with exit code 0, as nginx does when it is stopped for being
 * unhealthy.
 */
export const hasExited = ({ Status, DesiredState, JobIteration }: Task): boolean =>
  Status.State === "complete" && DesiredState !== "complete" && JobIteration === undefined

export function countTasks(status: ClusterStatus): TaskCounts {
  const outages = outagesOf(status)
  const down = new Set(outages.keys())
  for (const node of status.nodes) if (isNodeDown(node)) down.add(node.ID)
  const onNode = new Map<string, Task[]>()
  const waiting: Task[] = []
  const place = (task: Task, nodeId: string) => {
    const known = onNode.get(nodeId)
    if (known) known.push(task)
    else onNode.set(nodeId, [task])
  }
  const tasks = withoutEarlierRuns(status)
  for (const task of tasks) {
    const { State } = task.Status
    if (hasEnded(task) && !(State === "complete" && task.DesiredState === "complete")) continue
    if (task.NodeID !== undefined) place(task, task.NodeID)
    else if (isDesiredRunning(task)) waiting.push(task)
  }
  const conditions = conditionsOf(status, down)
  for (const { slots } of conditions.values())
    for (const {
      state,
      failures: [last],
    } of slots)
      if ((state === "failing" || state === "unplaced") && last?.NodeID !== undefined && hasFailed(last))
        place(last, last.NodeID)
  return { conditions, onNode, waiting, down, outages }
}

/** Leaves out the ended tasks of a job's earlier runs, which say nothing about its present state. */
function withoutEarlierRuns({ services, tasks }: ClusterStatus): ReadonlyArray<Task> {
  const runs = new Map<string, number>()
  for (const { ID, JobStatus } of services) if (JobStatus) runs.set(ID, JobStatus.JobIteration.Index)
  if (runs.size === 0) return tasks
  const isEarlier = ({ ServiceID, JobIteration }: Task): boolean =>
    JobIteration !== undefined && JobIteration.Index < (runs.get(ServiceID) ?? 0)
  return tasks.filter((task) => !(isEarlier(task) && hasEnded(task)))
}

export function conditionsOf(
  { nodes, services, tasks, now, volumes = [] }: ClusterStatus,
  down: ReadonlySet<string>,
): TaskCounts["conditions"] {
  const byService = new Map(services.map(({ ID }): [string, Array<Task>] => [ID, []]))
  for (const task of tasks) byService.get(task.ServiceID)?.push(task)
  const left = volumes.flatMap(({ WithoutData = [] }) => WithoutData)
  return new Map(
    services.map((service) => {
      const condition = conditionOf(service, byService.get(service.ID) ?? [], {
        now,
        isDown: (id) => down.has(id),
        nodeOf: (id) => nodes.find(({ ID }) => ID === id),
        isCurrent: (task) => hasServingVersion(service, task),
        withoutData: left.find(({ Service }) => Service === service.Spec.Name)?.Message,
      })
      return [service, complete(condition)]
    }),
  )
}
