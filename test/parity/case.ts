import type { ContainerSpec } from "../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"

export type HostName = "manager1" | "worker1"

/** A service that is deployed to both swarms, and what is compared of it. */
export interface Case {
  /** As sent to the API, except that references to secrets and configs get their IDs first. */
  readonly spec: ServiceSpec
  /** Shell commands that run in the service's first container, by name. What they print is compared. */
  readonly probes: Readonly<Record<string, string>>
  /** Probes that run after the service has been updated once, and its old task has stopped. */
  readonly probesAfterUpdate?: Readonly<Record<string, string>>
}

/** What a swarm did with a case: whether it was accepted, how its tasks ended up, and the output of each probe. */
export type Observations = Readonly<Record<string, string>>

export interface CaseOptions extends Partial<Pick<Case, "probes" | "probesAfterUpdate">> {
  /** Default: the manager. */
  readonly on?: HostName | "any"
  readonly container?: ContainerSpec
  readonly task?: TaskSpec
  readonly service?: Partial<ServiceSpec>
}

export const seconds = (count: number): number => count * 1e9

/** A service that sleeps and is never restarted, unless the options say otherwise. */
export function serviceCase(name: string, options: CaseOptions): Case {
  const { on = "manager1", container, task, service, probes = {}, probesAfterUpdate } = options
  const TaskTemplate: TaskSpec = {
    ContainerSpec: { Image: "busybox:1.36", Args: ["sleep", "1d"], StopGracePeriod: 0, ...container },
    RestartPolicy: { Condition: "none" },
    ...(on !== "any" && { Placement: { Constraints: [`node.hostname==${on}`] } }),
    ...task,
  }
  return { spec: { Name: name, TaskTemplate, ...service }, probes, ...(probesAfterUpdate && { probesAfterUpdate }) }
}

/** A service without tasks. Only the API's answer is compared. */
export const requestCase = (name: string, options: CaseOptions): Case =>
  serviceCase(name, { ...options, service: { Mode: { Replicated: { Replicas: 0 } }, ...options.service } })

export interface FileOptions {
  readonly UID?: string
  readonly GID?: string
  readonly Mode?: number
}

const fileTarget = (Name: string, options: FileOptions) => ({ Name, UID: "0", GID: "0", Mode: 0o444, ...options })

export const secret = (name: string, target: string, options: FileOptions = {}) => ({
  SecretID: name,
  SecretName: name,
  File: fileTarget(target, options),
})

export const config = (name: string, target: string, options: FileOptions = {}) => ({
  ConfigID: name,
  ConfigName: name,
  File: fileTarget(target, options),
})

/** Stands for a folder that both hosts have, in the sources of bind mounts. */
export const hostFolder = "/HOST_FOLDER"

/** The environment of the container's main process. */
export const environment = "tr '\\0' '\\n' < /proc/1/environ | sort"
