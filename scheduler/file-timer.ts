import { fromRfc3339 } from "../core/instant.ts"
import { type MountTimes, secondAfter, type TimedFiles, timesAfter } from "../core/model/data/file-times.ts"
import { filesImageOf } from "../core/model/data/project-files.ts"
import { useOf } from "../core/model/mounts.ts"
import type { Service } from "../core/model/service.ts"
import type { ImageRecord } from "../core/model/shipped-image.ts"
import { stackNameOf } from "../core/model/stack.ts"
import { isTerminal, type Task } from "../core/model/task.ts"
import type { TaskSpec } from "../core/model/task-spec.ts"
import { type Reader, specOf } from "../core/store/reader.ts"
import type { Transaction } from "../core/store/transaction.ts"
import { each, scan, type Work } from "../core/work.ts"
import type { ControlLoop, CycleInput } from "./loop.ts"
import { isDesiredRunning } from "./tasks.ts"

/**
 * Sets a new modification time, which all nodes then use, for the project files that a release or a rollback changes.
 * The time is when the service's first task with those files is told to run, because until then the previous task may
 * write caches from the old files.
 */
export class FileTimer implements ControlLoop {
  readonly name = "time project files"

  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, first, changes }: CycleInput): Work<void> {
    if (tx.count("images") === 0) return
    const services = new Set<string>()
    if (first) yield* scan(tx.all("services"), ({ ID }) => services.add(ID))
    yield* scan(changes, ({ table, id, before, after }) => {
      if (table === "services" && before?.Spec !== after?.Spec) services.add(id)
      if (table === "tasks" && after && before?.DesiredState !== after.DesiredState) services.add(after.ServiceID)
    })

    for (const id of services) {
      const service = tx.get("services", id)
      // The job of `compose run` belongs to no stack, and never gets a second release.
      if (service === undefined || stackNameOf(service.Spec) === undefined) continue
      for (const mount of shippedMounts(service.Spec.TaskTemplate)) yield* noteMount(tx, service, mount)
      yield
    }
  }
}

interface ShippedMount {
  readonly target: string
  readonly image: string
}

/** The mounts of shipped files in a spec. A seed is left out: it fills its volume only once. */
const shippedMounts = (spec: TaskSpec | undefined): ReadonlyArray<ShippedMount> =>
  (spec?.ContainerSpec?.Mounts ?? []).flatMap((mount) => {
    const image = filesImageOf(mount)
    return image === undefined || mount.Source ? [] : { target: useOf(mount).target, image }
  })

const mountsImage = (reader: Reader, task: Task, image: string): boolean =>
  shippedMounts(specOf(reader, task)).some((mount) => mount.image === image)

const timedFiles = ({ Image, Times }: ImageRecord): TimedFiles => ({ listing: Image.Files, times: Times })

function* noteMount(tx: Transaction, service: Service, { target, image }: ShippedMount): Work<void> {
  const place = `${service.Spec.Name} ${target}`
  const record = tx.get("images", image)
  if (record === undefined || record.MountedAt?.includes(place)) return
  const tasks = tx.find("tasks", "service", service.ID)
  const isToStart = (task: Task): boolean => isDesiredRunning(task) && task.DesiredState !== "ready"
  if (!tasks.some((task) => isToStart(task) && mountsImage(tx, task, image))) return

  const MountedAt = [...(record.MountedAt ?? []), place]
  const previous = [...tx.all("images")].find((other) => other.MountedAt?.includes(place))
  if (previous === undefined) return void tx.update("images", { ...record, MountedAt })

  // The new time must come after the tasks' last reports, because the nodes' clocks may be ahead of the leader's.
  const reported = tasks.map(({ Status }) => fromRfc3339(Status.Timestamp))
  const now = secondAfter(reported.reduce((a, b) => Math.max(a, b), fromRfc3339(tx.timestamp)))
  tx.update("images", { ...previous, MountedAt: previous.MountedAt?.filter((other) => other !== place) ?? [] })
  tx.update("images", { ...record, MountedAt, Times: timesAfter(timedFiles(previous), timedFiles(record), now) })

  // Tasks that already have these files need the new times too: those of other services, and those that a failed
  // release never replaced.
  for (const name of new Set(MountedAt.map((other) => other.replace(/ .*/s, ""))))
    for (const { ID } of tx.find("services", "name", name))
      yield* each(tx.find("tasks", "service", ID), (task) => {
        if (!isTerminal(task.Status.State) && mountsImage(tx, task, image))
          tx.update("tasks", { ...task, Retimed: (task.Retimed ?? 0) + 1 })
      })
}

/** The modification times that a node has to give the shipped files of a task with this spec. */
export const fileTimesOf = (reader: Reader, spec: TaskSpec): ReadonlyArray<MountTimes> =>
  shippedMounts(spec).flatMap(({ target, image }) => {
    const times = reader.get("images", image)?.Times
    return times ? { target, times } : []
  })
