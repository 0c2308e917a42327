/** What a node uses, in the units of its `Description.Resources`. A value that is absent is unknown. */
export interface NodeUsage {
  /** The CPU in use, where 1e9 is one busy CPU. */
  readonly NanoCPUs?: number
  readonly MemoryBytes?: number
  /** Why neither `NanoCPUs` nor `MemoryBytes` is known. */
  readonly Unknown?: string
}

/** What every node of the cluster uses, by ID. */
export type ClusterUsage = Readonly<Record<string, NodeUsage>>

export const notMeasuredYet: NodeUsage = { Unknown: "not measured yet" }

/** What a container uses: the columns of `docker stats` as numbers. */
export interface ContainerUsage {
  readonly ID: string
  readonly Name: string
  /** The CPU in use, where 100 is one busy CPU. */
  readonly CPUPercent: number
  readonly MemoryBytes: number
  readonly MemoryLimitBytes: number
  readonly ReceivedBytes: number
  readonly SentBytes: number
  readonly ReadBytes: number
  readonly WrittenBytes: number
  readonly PIDs: number
}

/** Selects the tasks to measure. An empty list of IDs matches every task. */
export interface MeasuredTasks {
  readonly serviceIds: ReadonlyArray<string>
  /** The IDs of the tasks to measure. */
  readonly taskIds: ReadonlyArray<string>
}

export const isMeasured = ({ serviceIds, taskIds }: MeasuredTasks, serviceId: string, taskId: string): boolean =>
  (serviceIds.length === 0 || serviceIds.includes(serviceId)) && (taskIds.length === 0 || taskIds.includes(taskId))
