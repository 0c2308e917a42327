import type { Mount } from "../../core/model/container-spec.ts"
import {
  checkoutOwnerLabel,
  dataFolderLabel,
  sharedPathOf,
  type TaskVolume,
} from "../../core/model/data/kept-volumes.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { useOf } from "../../core/model/mounts.ts"
import { namespaceLabel } from "../../core/model/stack.ts"
import type { Policy } from "../../core/store/policy.ts"
import { dataFoldersIn } from "../../scheduler/data/holdings.ts"
import type { KeptVolumes } from "../engine/engine.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import { serviceSpecOf } from "./service-spec.ts"

/**
 * What the engine needs in order to keep a task's unnamed volumes. A job gets no `prefix`, because its volumes are
 * disposable.
 */
export function keptVolumes({ task, volumes, serviceName, serviceLabels = {} }: Assignment): KeptVolumes | undefined {
  if (volumes === undefined) return undefined
  const stack = serviceLabels[namespaceLabel]
  const keys = Object.keys(serviceLabels).filter((key) => key.startsWith(dataFolderLabel))
  return {
    volumes,
    ownerUid: Number(serviceLabels[checkoutOwnerLabel]) || 0,
    labels: stack === undefined ? {} : { [namespaceLabel]: stack },
    dataFolders: keys.map((key) => key.slice(dataFolderLabel.length)),
    ...(task.JobIteration === undefined && { prefix: `${serviceName}.${task.Slot ?? "global"}` }),
  }
}

/** A spec's mounts, plus a mount for each of the task's data volumes that the spec does not name. */
export function withUnnamed(mounts: ReadonlyArray<Mount>, volumes: ReadonlyArray<TaskVolume>): ReadonlyArray<Mount> {
  const data = volumes.filter(({ Path, Written }) => Path === undefined || Written !== undefined)
  const isReader = (path: string): boolean =>
    mounts.every((mount) => sharedPathOf(mount) !== path || !useOf(mount).isWritable)
  return [
    ...mounts,
    ...data.map(({ Name, Path }) => ({ Source: Name, ReadOnly: Path !== undefined && isReader(Path) })),
  ]
}

/** The data that only one container of a slot may write to: a project's host folders, and a database's directory. */
export function ownDataOf(assignment: Assignment, mounts: ReadonlyArray<Mount>, policy: Policy): ReadonlyArray<string> {
  const folders = isOfProject(assignment.serviceLabels) ? dataFoldersIn(mounts) : []
  const server = mounts.length > 0 && policy.guardsStackData ? serverOfService(serviceSpecOf(assignment)) : undefined
  return server ? [...folders, server.directory] : folders
}
