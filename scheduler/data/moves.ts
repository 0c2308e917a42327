// Whether a task's data survives a move to another node.

import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { anchorTarget, mountsOf } from "../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumePolicy } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { foldersOf } from "../folders/rules.ts"
import { isDesiredRunning } from "../tasks.ts"
import { boundClaims, type Claim, claimsOfService, claimsOfSpec } from "../volumes/claims.ts"
import { hasAnonymousData } from "../volumes/project-files/mounts.ts"
import type { ShownVolume } from "../volumes/view.ts"
import { localVolumes, writesToHost, writtenFolders } from "./holdings.ts"
import type { PastData } from "./past-tasks.ts"
import { requiredVolumes, type Whereabouts, whereabouts } from "./whereabouts.ts"

/**
 * Whether a service has data on its nodes, so that a new task either has to return to the old one's node or starts
 * without that data.
 */
export function hasDataOnNodes(reader: Reader, service: Service): boolean {
  const { TaskTemplate } = service.Spec
  if (localVolumes(TaskTemplate).length > 0 || claimsOfService(reader, service, 1).length > 0) return true
  // A host folder counts only if each replica has its own. If all replicas name the same folder, as they do for logs,
  // any node's folder will do.
  const hasFolderForEach = writtenFolders(TaskTemplate).some((path) => path.includes(".Task.Slot"))
  const hasFolder = writesToHost(TaskTemplate) || foldersOf(service.Spec).length > 0
  if (hasFolderForEach || (replicasOf(service.Spec) === 1 && hasFolder)) return true
  // Even an empty anonymous volume counts, since it may be written at any time. Written project paths have claims.
  return reader.find("tasks", "service", service.ID).some((task) => isDesiredRunning(task) && hasAnonymousData(task))
}

/**
 * The data that a task has left on other nodes. Its required volumes are never included, because they move with it or
 * it waits for them. Neither is a volume that has moved to the task's node with another service.
 */
export function leftBy(reader: Reader, task: Task, past: PastData): ReadonlyArray<Whereabouts> {
  const bound = requiredVolumes(reader, task).map(({ ID }) => ID)
  const hasArrived = (name: string): boolean => {
    const { Result, To } = reader.get("volumes", name)?.LastMove ?? {}
    return Result === "moved" && To === task.NodeID
  }
  return whereabouts(reader, task, { strength: "none", past }).filter(
    ({ source, data, nodes }) =>
      source === "past tasks" && !nodes.includes(task.NodeID ?? "") && !bound.includes(data) && !hasArrived(data),
  )
}

/** Whether the user has said that each node has its own copy of the volume. */
export const mayBeLeft = (spec: ServiceSpec, slot: number | undefined, volume: string): boolean =>
  claimsOfSpec(spec, slot).some(({ name, label }) => name === volume && label === "per-node")

/** What a drain does with each local volume of a slot, for a client that has no plan. */
export function policiesOf(
  spec: ServiceSpec,
  slot: number | undefined,
  known: ReadonlyArray<ShownVolume>,
): ReadonlyArray<readonly [volume: string, policy: VolumePolicy]> {
  const claims = claimsOfSpec(spec, slot)
  return localVolumes(spec.TaskTemplate).map((source) => {
    const claim = claims.find(({ mount }) => mount.Source === source)
    const record = claim?.label === "per-node" ? undefined : known.find(({ Name }) => Name === claim?.name)
    return [claim?.name ?? source, record?.Policy ?? "per-node"]
  })
}

/** The host folders that a service writes to, and that have no anchor to keep the service on their node. */
export const looseFolders = (spec: ServiceSpec): ReadonlyArray<string> =>
  writtenFolders(spec.TaskTemplate).filter(
    (path) => !mountsOf(spec).some(({ Target }) => Target === anchorTarget(path)),
  )

/**
 * The volumes that a service will own through implied protection: it writes to them, and no service of its stack has a
 * label for them. This is a prediction from the specs. The leader decides in `bindingOf`.
 */
export function impliedClaims(spec: ServiceSpec, stack: ReadonlyArray<ServiceSpec>): ReadonlyArray<Claim> {
  if (modeOf(spec) !== "replicated") return []
  const labelled = stack.flatMap((other) => boundClaims(other)).map(({ name }) => name)
  return claimsOfSpec(spec).filter(({ name, isWritable, label }) => isWritable && !label && !labelled.includes(name))
}
