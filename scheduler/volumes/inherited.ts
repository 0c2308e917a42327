// Passes anonymous volumes on to replacement tasks outside the projects. A database gets the one with its data. And when
// a recovery is undone, the tasks that it has stopped leave all theirs to their replacements.

import { hasKeepLabel, namedAnonymousLabel } from "../../core/model/data/kept-volumes.ts"
import { imageVolume, useOf } from "../../core/model/mounts.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import type { Reader } from "../../core/store/reader.ts"
import { keepsVolumes, keptMounts, mayKeepVolumes } from "./project-files/mounts.ts"

/** When the managers were last recovered, if ever. */
export const restoredAtOf = (reader: Reader): number | undefined => [...reader.all("clusters")][0]?.RestoredAt

/**
 * The anonymous volumes that a task's replacement takes over. Undefined unless the managers were recovered at some
 * time, and also if the task has ended by itself, as in Docker's swarm.
 */
export function inheritanceOf(reader: Reader, service: Service, { NodeID, Status }: Task): Task["Inherited"] {
  const Volumes = Status.Volumes?.filter(({ Target }) => Target !== undefined) ?? []
  // The volumes of jobs are disposable, and those of `drydock deploy` have records.
  if (Volumes.length === 0 || service.JobStatus || hasKeepLabel(service.Spec.Labels)) return undefined
  if (NodeID === undefined || restoredAtOf(reader) === undefined) return undefined

  // Only a task that was stopped or removed without an order from these managers passes its volumes on.
  const wasRemoved = Status.Failure?.Type === "node-restarted" && !Status.ContainerStatus?.ContainerID
  return wasRemoved || Status.State === "shutdown" ? { NodeID, Volumes } : undefined
}

/** Adds the unnamed volumes that a task takes over to its spec's mounts, if it was placed on their node. */
export function withUnnamedData(reader: Reader, spec: TaskSpec, task: Task): TaskSpec {
  const { Inherited, NodeID, Slot = 1 } = task
  const service = reader.get("services", task.ServiceID)
  const isOfStack = service && mayKeepVolumes(reader, service) && !keepsVolumes(reader, service)
  const volumes = [
    ...(isOfStack ? keptMounts(reader, service, spec, Slot) : []).flatMap(({ record, mount }) =>
      record.Home === NodeID ? { Name: record.ID, Target: useOf(mount).target } : [],
    ),
    ...(Inherited && Inherited.NodeID === NodeID ? Inherited.Volumes : []),
  ]
  if (volumes.length === 0) return spec

  let Mounts = spec.ContainerSpec?.Mounts ?? []
  for (const { Name: Source, Target = "" } of volumes) {
    const mount = Mounts.find((own) => useOf(own).target === Target) ?? imageVolume(Target)
    if (useOf(mount).kind !== "anonymous") continue
    const Labels = { ...mount.VolumeOptions?.Labels, [namedAnonymousLabel]: Target }
    const named = { ...mount, Source, VolumeOptions: { ...mount.VolumeOptions, Labels } }
    Mounts = [...Mounts.filter((other) => other !== mount), named]
  }
  return { ...spec, ContainerSpec: { ...spec.ContainerSpec, Mounts } }
}
