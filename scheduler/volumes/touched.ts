import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Applied } from "../../core/store/change.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { each, itemsPerYield, scan, type Work } from "../../core/work.ts"
import type { CycleInput } from "../loop.ts"
import { claimsOfTask, hasPlainVolume, mayHaveClaims } from "./claims.ts"
import { mayKeepVolumes } from "./project-files/mounts.ts"
import { isBeforeStop } from "./records.ts"

/**
 * Whether a loop has to check all volumes: it is in its first turn, or the cluster's store format or its defaults have
 * changed.
 */
export const concernsAll = ({ first, changes }: CycleInput): boolean =>
  first ||
  changes.some(
    ({ table, before, after }) =>
      table === "clusters" &&
      (before?.StoreFormat !== after?.StoreFormat || before?.VolumePolicy !== after?.VolumePolicy),
  )

/**
 * The tasks that may have volumes, and that have changed or whose service's spec has. If `concernsAll` is true, all
 * tasks that may have volumes.
 */
export function* touchedTasks(turn: CycleInput): Work<ReadonlyArray<Task>> {
  const { tx, changes } = turn
  const ids = new Set<string>()
  const addAll = (service: Service): Work<void> => each(tasksWithVolumes(tx, service), ({ ID }) => ids.add(ID))
  if (concernsAll(turn)) {
    for (const service of tx.all("services")) {
      yield* addAll(service)
      yield
    }
  }
  for (const [i, { table, id, before, after }] of changes.entries()) {
    if (table === "services" && after && before?.Spec !== after.Spec) yield* addAll(after)
    if (
      table === "tasks" &&
      after &&
      (mayHaveClaims(tx, after) || isScaledDatabase(tx.get("services", after.ServiceID)))
    )
      ids.add(id)
    if ((i + 1) % itemsPerYield === 0) yield itemsPerYield
  }
  return Array.from(ids, (id) => tx.get("tasks", id)).filter((task) => task !== undefined)
}

/** Whether a service's further replicas may have to wait for its first, even if it has no volume. */
const isScaledDatabase = (service: Service | undefined): boolean => service?.ServerSlots !== undefined

/** A service's tasks that may have volumes. Those of an earlier spec may have some that the present one lacks. */
function tasksWithVolumes(reader: Reader, service: Service): ReadonlyArray<Task> {
  const { ID } = service
  if (mayKeepVolumes(reader, service) || isScaledDatabase(service)) return reader.find("tasks", "service", ID)
  const hasAny = reader.find("specs", "service", ID).some(({ Spec }) => hasPlainVolume(Spec))
  return hasAny ? reader.find("tasks", "service", ID).filter((task) => hasPlainVolume(specOf(reader, task))) : []
}

/** The names of the recorded volumes that the changes of a turn may concern. */
export function* touchedVolumes(turn: CycleInput): Work<Set<string>> {
  const names = new Set<string>()
  if (concernsAll(turn)) yield* each(turn.tx.all("volumes"), ({ ID }) => names.add(ID))
  yield* scan(turn.changes, (change) => {
    for (const name of volumesIn(turn.tx, change)) names.add(name)
  })
  return names
}

function volumesIn(reader: Reader, change: Applied): ReadonlyArray<string> {
  switch (change.table) {
    case "volumes":
      return [change.id]
    case "nodes":
      return reader.find("volumes", "node", change.id).map(({ ID }) => ID)
    case "services":
      return reader.find("volumes", "service", (change.after ?? change.before)?.Spec.Name ?? "").map(({ ID }) => ID)
    case "tasks": {
      const task = change.after ?? change.before
      return task ? claimsOfTask(reader, task).map(({ name }) => name) : []
    }
    default:
      return []
  }
}

/**
 * The node on which a move kept tasks running, if this change ends that: the move is over, or the volume's users have
 * changed.
 */
export function releasedNode({ table, before, after }: Applied): string | undefined {
  if (table !== "volumes" || !isBeforeStop(before?.Move)) return undefined
  return after?.Move === undefined || before?.Users !== after.Users ? before?.Home : undefined
}
