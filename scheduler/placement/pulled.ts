// Finds the nodes that have pulled an image ahead of its tasks. Others may be unable to pull it, because logins expire.

import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import type { Service } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import type { Task } from "../../core/model/task.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { hadContainer } from "../data/past-tasks.ts"
import { newestOf } from "../tasks.ts"

/** The nodes that have pulled a job's image for a deploy, or have run it. */
export function nodesWithJobImage(reader: Reader, { ID, Spec, Pulled = [] }: Service): ReadonlyArray<string> {
  const { Image = "" } = Spec.TaskTemplate.ContainerSpec ?? {}
  if (isShipped(Image)) return []
  const runs = reader
    .find("tasks", "service", ID)
    .filter((task) => hadContainer(task) && specOf(reader, task)?.ContainerSpec?.Image === Image)
  return [...Pulled.filter((pulled) => pulled.Image === Image), ...runs].flatMap(({ NodeID }) => NodeID ?? [])
}

/** The nodes that have pulled a task's image ahead, if it is the run of a job or replaces one on a drained node. */
export function nodesPulledAhead(reader: Reader, task: Task): ReadonlyArray<string> {
  const job = task.JobIteration && reader.get("services", task.ServiceID)
  if (job && hasTriggers(job.Spec)) return nodesWithJobImage(reader, job)
  if (typeof task.Cause !== "object" || task.Cause.Type !== "node-drained") return []

  const { Pulled } = newestOf(reader.find("tasks", "slot", slotKey(task)).filter(({ ID }) => ID !== task.ID)) ?? {}
  return Pulled && Pulled.Image === specOf(reader, task)?.ContainerSpec?.Image ? [Pulled.NodeID] : []
}
