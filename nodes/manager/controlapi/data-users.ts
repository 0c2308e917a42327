// Which services keep a secret or config from being removed.

import { referencesOf } from "../../../core/model/reference-ids.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import { isTerminal, isToRun } from "../../../core/model/task-state.ts"
import { type Reader, specOf } from "../../../core/store/reader.ts"
import { releasesOf } from "../stacks/records.ts"

const uses = (spec: ServiceSpec, id: string): boolean => referencesOf(spec).some((file) => file.id === id)

/**
 * The services that still need a secret or config which their spec no longer names: an old task that is to keep running
 * uses it, or an unfinished update may roll back to it.
 */
export const formerUsersOf = (reader: Reader, id: string): ReadonlyArray<Service> =>
  [...reader.all("services")].filter(
    (service) => mayRollBackTo(reader, service, id) || hasTaskWith(reader, service, id),
  )

function mayRollBackTo(reader: Reader, { Spec, PreviousSpec, UpdateStatus }: Service, id: string): boolean {
  if (PreviousSpec === undefined || !uses(PreviousSpec, id)) return false
  if (UpdateStatus?.State === "paused") return true
  if (UpdateStatus?.State === "updating" && Spec.UpdateConfig?.FailureAction === "rollback") return true
  // A release that fails also undoes the services whose own update has completed.
  return releasesOf(reader, stackNameOf(Spec) ?? "").at(-1)?.Release.Outcome?.State === "deploying"
}

const hasTaskWith = (reader: Reader, { ID, Spec, SpecVersion }: Service, id: string): boolean =>
  reader.find("tasks", "service", ID).some((task) => {
    const isOld = task.SpecVersion.Index !== SpecVersion.Index
    const TaskTemplate = isOld && isToRun(task.DesiredState) && !isTerminal(task.Status.State) && specOf(reader, task)
    return TaskTemplate && uses({ ...Spec, TaskTemplate }, id)
  })
