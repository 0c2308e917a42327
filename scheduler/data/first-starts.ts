// Decides whether a database starts on existing data for the first time. It then waits for more kinds of container than
// at later starts: see nodes/agent/writers/rules.ts.

import { shareOf } from "../../core/model/data/network-data.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import { oneOffLabel } from "../../core/model/lifecycle.ts"
import { type MountUse, usesOf } from "../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { wasReady } from "../condition/readiness.ts"

/** Whether a service has run before on the data that this spec has on a node. A `compose run` counts as the service that it copies. */
export function hasRunOnData(reader: Reader, spec: ServiceSpec, nodeId: string): boolean {
  const [service] = reader.find("services", "name", spec.Labels?.[oneOffLabel] ?? spec.Name)
  if (service === undefined) return false
  const server = serverOfService(spec)
  // The leader does not recognize a database in this spec, but the node may find one in the image. So a recorded run on
  // any writable mount counts.
  if (server === undefined)
    return usesOf(spec).some((use) => use.isWritable && isRecorded(reader, service, use, nodeId))

  const started = reader.find("tasks", "service", service.ID).filter(hasRun)
  const onDirectory = started.filter(
    (task) => serverOfService({ ...spec, TaskTemplate: specOf(reader, task) ?? {} })?.directory === server.directory,
  )
  // A record names only the volume or folder, and not the directory in it. So it proves nothing if all past tasks had
  // their data in another directory, as after a change of PGDATA.
  if (started.length > 0 && onDirectory.length === 0) return false
  if (isRecorded(reader, service, server.mount, nodeId)) return true

  // Runs of global services, and runs on volumes with driver options, are not recorded, so past tasks decide.
  const { Name, Options } = server.mount.mount.VolumeOptions?.DriverConfig ?? {}
  return onDirectory.some(({ NodeID }) => NodeID === nodeId || shareOf(Name, Options) !== undefined)
}

/**
 * Whether a task's program has run. Having a container is no proof, since a task that waits for its data has one too.
 * Nor is being orphaned, since nobody has reported how such a task ended.
 */
const hasRun = (task: Task): boolean =>
  (task.Status.ContainerStatus?.PID ?? 0) > 0 || (wasReady(task) && task.Status.State !== "orphaned")

function isRecorded(reader: Reader, service: Service, { folder, volume = "" }: MountUse, nodeId: string): boolean {
  if (folder !== undefined)
    return Object.values(service.FolderHomes ?? {}).some(
      ({ Node, Paths, Filled, WasRemoved }) =>
        !WasRemoved && Paths.includes(folder) && (Node === nodeId || Filled?.[folder]?.Storage === "network"),
    )
  const record = reader.get("volumes", volume)
  const { Node, HasRun } = record?.Users.find((user) => user.Service === service.Spec.Name) ?? {}
  return HasRun === true && Node !== undefined && (Node === nodeId || record?.Share !== undefined)
}
