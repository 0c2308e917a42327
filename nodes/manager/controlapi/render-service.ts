import type { Version } from "../../../core/model/common.ts"
import type { Privileges } from "../../../core/model/container-spec.ts"
import { defaultRestartPolicy, defaultStopGracePeriod, defaultUpdateConfig } from "../../../core/model/defaults.ts"
import type { ApiService } from "../../../core/model/responses.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { policyOf } from "../../../core/store/policy.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { isDesiredRunning, isOfIteration } from "../../../scheduler/tasks.ts"
import { withShownVersion } from "./context.ts"

/** A service in the form of the Engine API, without internal version numbers. */
export function renderService(
  service: Service,
  more: { readonly spec?: ServiceSpec; readonly status?: ServiceStatus } = {},
): ApiService {
  return {
    ID: service.ID,
    Version: withShownVersion(service).Version,
    CreatedAt: service.CreatedAt,
    UpdatedAt: service.UpdatedAt,
    Spec: renderServiceSpec(more.spec ?? service.Spec),
    ...(service.PreviousSpec && { PreviousSpec: renderServiceSpec(service.PreviousSpec) }),
    Endpoint: { Spec: {}, ...service.Endpoint },
    ...(service.UpdateStatus && { UpdateStatus: service.UpdateStatus }),
    ...(service.Hold && { Hold: { For: service.Hold.For } }),
    ...(service.Runs && { Runs: service.Runs }),
    ...(more.status && { ServiceStatus: more.status }),
    ...(service.JobStatus && {
      JobStatus: { ...service.JobStatus, JobIteration: renderIteration(service.JobStatus.JobIteration) },
    }),
  }
}

/** Renders a job's iteration. The first is number 0, which Go leaves out. */
export const renderIteration = (iteration: Version): Version => (iteration.Index === 0 ? ({} as Version) : iteration)

/**
 * A service spec in the form of the Engine API: registry logins are hidden, and `Privileges`, if present, always has
 * CredentialSpec, SELinuxContext and NoNewPrivileges.
 */
export const renderServiceSpec = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: renderTaskSpec(spec.TaskTemplate),
})

export function renderTaskSpec(spec: TaskSpec): TaskSpec {
  if (spec.ContainerSpec === undefined) return spec
  const { PullOptions, ...container } = spec.ContainerSpec
  const { Privileges } = container
  if (PullOptions === undefined && Privileges === undefined) return spec
  const privileges = Privileges && { Privileges: renderPrivileges(Privileges) }
  return { ...spec, ContainerSpec: { ...container, ...privileges } }
}

function renderPrivileges({ CredentialSpec, SELinuxContext, NoNewPrivileges, ...rest }: Privileges): object {
  return {
    CredentialSpec: CredentialSpec ?? null,
    SELinuxContext: SELinuxContext ?? null,
    ...rest,
    NoNewPrivileges: NoNewPrivileges ?? false,
  }
}

/** Task counts of a service, shown by `service ls` as 2/3. */
export interface ServiceStatus {
  readonly RunningTasks: number
  readonly DesiredTasks: number
  readonly CompletedTasks: number
  /** How many of the running tasks are on lost nodes, if any. Swarm has no such field. */
  readonly LostTasks?: number
}

/**
 * Counts tasks as Swarm does (swarmkit ListServiceStatuses). The desired number is the replicas, a replicated job's
 * MaxConcurrent, or for a global service or job the tasks that are to run.
 */
export function serviceStatus(reader: Reader, service: Service): ServiceStatus {
  const mode = service.Spec.Mode
  const iteration = service.JobStatus?.JobIteration.Index
  const isGlobal = mode?.Global !== undefined || mode?.GlobalJob !== undefined
  let RunningTasks = 0
  let CompletedTasks = 0
  let LostTasks = 0
  let made = 0
  for (const task of reader.find("tasks", "service", service.ID)) {
    if (!isOfIteration(task, service)) continue
    const state = task.Status.State
    if (state === "running") RunningTasks += 1
    if (state === "running" && !isDesiredRunning(task) && isOnLostNode(reader, task)) LostTasks += 1
    if (iteration !== undefined && state === "complete") CompletedTasks += 1
    if (task.DesiredState === "running" || (task.DesiredState === "complete" && state !== "complete")) made += 1
  }
  const wanted = mode?.ReplicatedJob?.MaxConcurrent ?? mode?.Replicated?.Replicas ?? 1
  const lost = LostTasks > 0 && policyOf(reader).listsWhatRuns && { LostTasks }
  return { RunningTasks, DesiredTasks: isGlobal ? made : wanted, CompletedTasks, ...lost }
}

const isOnLostNode = (reader: Reader, { NodeID = "" }: Task): boolean =>
  (reader.get("nodes", NodeID)?.Status.State ?? "down") === "down"

/** The spec with all of Swarm's defaults: GET /services/{id}?insertDefaults=true. */
export const withDefaults = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: taskWithDefaults(spec.TaskTemplate),
  UpdateConfig: { ...defaultUpdateConfig, ...spec.UpdateConfig },
  RollbackConfig: { ...defaultUpdateConfig, ...spec.RollbackConfig },
  ...(spec.EndpointSpec && { EndpointSpec: { Mode: "vip", ...spec.EndpointSpec } }),
})

const taskWithDefaults = (task: TaskSpec): TaskSpec => ({
  ...task,
  ContainerSpec: { StopGracePeriod: defaultStopGracePeriod, DNSConfig: {}, ...task.ContainerSpec },
  Resources: task.Resources ?? {},
  RestartPolicy: { ...defaultRestartPolicy, ...task.RestartPolicy },
  Placement: task.Placement ?? {},
})
