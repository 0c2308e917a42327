import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { useOf } from "../../core/model/mounts.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { newestOf } from "../tasks.ts"

export const writesToHost = (spec: TaskSpec | undefined): boolean =>
  (spec?.ContainerSpec?.Mounts ?? [])
    .map((mount) => useOf(mount))
    .some(({ isOnHostDisk, isWritable }) => isOnHostDisk && isWritable)

/** The node on which the only replica of a service last ran, if it can write to a folder of its host. */
export function nodeWithFolder(reader: Reader, task: Task): string | undefined {
  if (!writesToHost(specOf(reader, task)) || !policyOf(reader).knowsVolumes) return undefined
  const spec = reader.get("services", task.ServiceID)?.Spec
  if (spec === undefined || modeOf(spec) !== "replicated" || replicasOf(spec) !== 1) return undefined

  // A node that has rejected the last task may lack the folder.
  const earlier = reader.find("tasks", "service", task.ServiceID)
  const last = newestOf(earlier.filter(({ Status }) => Status.ContainerStatus?.ContainerID || lacksPath(Status.Err)))
  return last && !lacksPath(last.Status.Err) ? last.NodeID : undefined
}

const lacksPath = (error = ""): boolean => error.includes("invalid mount config")
