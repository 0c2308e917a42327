import type { Mount } from "../../../core/model/container-spec.ts"
import { hasKeepLabel, sharedPathLabel, sharedPathOf } from "../../../core/model/data/kept-volumes.ts"
import { isOfProject } from "../../../core/model/labels/project-labels.ts"
import type { Task } from "../../../core/model/task.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { type Reader, specRecordOf } from "../../../core/store/reader.ts"
import { writtenSources } from "../../data/sharing.ts"
import { hasAnonymousData } from "../../volumes/project-files/mounts.ts"

/**
 * The template to compare a task with, to decide whether it is outdated. Projects of 0.5.0 mount all shipped files
 * read-only, so for their tasks with data the template does too: a database is not restarted only to make its
 * `init.sql` writable.
 */
export function templateFor(reader: Reader, task: Task, template: TaskSpec): TaskSpec {
  const { Mounts = [] } = template.ContainerSpec ?? {}
  const labels = specRecordOf(reader, task)?.ServiceLabels
  // Only a deploy adds both labels. `compose restart` adds the keep label alone.
  const isUpgraded = hasKeepLabel(labels) && isOfProject(labels)
  if (!Mounts.some(sharedPathOf) || isUpgraded) return template
  if (!hasAnonymousData(task) && writtenSources(Mounts).length === 0) return template
  return { ...template, ContainerSpec: { ...template.ContainerSpec, Mounts: Mounts.map(asReadOnlyCopy) } }
}

function asReadOnlyCopy(mount: Mount): Mount {
  const { [sharedPathLabel]: path, ...Labels } = mount.VolumeOptions?.Labels ?? {}
  return path === undefined ? mount : { ...mount, ReadOnly: true, VolumeOptions: { ...mount.VolumeOptions, Labels } }
}
