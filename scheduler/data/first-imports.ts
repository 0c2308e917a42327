/*
 * Records interrupted first imports. A database's image runs its init scripts once, on empty data. If that is cut
 * short, the next start skips the rest.
 *
 * | the node reports             | recorded with | until                                             | effect                  |
 * |------------------------------|---------------|---------------------------------------------------|-------------------------|
 * | that the import was cut      | the data      | the data is emptied, replaced or accepted         | fails a release         |
 * | that, but without evidence   | the data      | the same                                          | a warning               |
 * | an end that it cannot judge  | the service   | a new import, or for a day                        | a warning               |
 */

import { cleanPath } from "../../core/go/path.ts"
import { fromRfc3339, hours, type Instant } from "../../core/instant.ts"
import type { CutImport } from "../../core/model/cluster.ts"
import { importFolderOf, initFolder, isWithin, logsEndOfImport } from "../../core/model/data/databases.ts"
import { runsThisRelease } from "../../core/model/features.ts"
import { useOf } from "../../core/model/mounts.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { scan, type Work } from "../../core/work.ts"
import { acceptCommand, type DataWarning } from "../folders/advice.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning } from "../tasks.ts"
import { claimsOfTask } from "../volumes/claims.ts"

/**
 * How long the warning about an uncertain import lasts. Nothing shows that a user has checked the data, so it has to
 * end by itself.
 */
const warning_ms = hours(24)

/** How many cut imports are remembered. Nothing reports that a host folder was deleted, so the oldest are dropped. */
const remembered_max = 100

function doubtOf(task: Task | undefined): "none" | "doubted" | undefined {
  const { ImportingSince, FirstImport, State } = task?.Status ?? {}
  if (FirstImport === "done" || FirstImport === "cut") return "none"
  if (task === undefined || ImportingSince === undefined) return FirstImport === "begun" ? "none" : undefined
  return State === "starting" && isDesiredRunning(task) ? "none" : "doubted"
}

/** Records what tasks report about first imports, because the tasks are soon deleted. */
export class ImportRecorder implements ControlLoop {
  readonly name = "record first imports"

  nextWake(): undefined {
    return undefined
  }

  *turn({ tx, changes }: CycleInput): Work<void> {
    yield* scan(changes, ({ table, before, after }) => {
      if (table === "volumes" && before && hasLostFiles(before, after)) forget(tx, ({ Data }) => Data === before.ID)
      if (table !== "tasks" || after === undefined) return
      if (before?.Status.FirstImport !== after.Status.FirstImport) noteImport(tx, after)
      if (doubtOf(before) !== doubtOf(after)) noteDoubt(tx, after)
    })
  }
}

/** Whether a volume was removed from its home, or its files were replaced by an archive's. */
function hasLostFiles(before: VolumeRecord, after: VolumeRecord | undefined): boolean {
  if (before.Home !== undefined && after?.Home === undefined) return true
  return after?.LastImport?.ID !== before.LastImport?.ID && after?.LastImport?.Error === undefined
}

function noteDoubt(tx: Transaction, task: Task): void {
  const service = tx.get("services", task.ServiceID)
  if (service === undefined) return
  const { ImportCutAt, ...cleared } = service
  if (doubtOf(task) === "doubted") tx.update("services", { ...service, ImportCutAt: tx.timestamp })
  else if (ImportCutAt) tx.update("services", cleared)
}

/** Notes that a task has started on empty data, and perhaps that its import was cut. */
function noteImport(tx: Transaction, task: Task): void {
  const Data = policyOf(tx).knowsVolumes ? dataOf(tx, task) : undefined
  const { NodeID = "", Status } = task
  if (Data === undefined) return
  forget(tx, (cut) => isSameData(tx, cut, Data, NodeID))
  if (Status.FirstImport !== "cut") return
  const cut: CutImport = { Data, NodeID, ...(runsThisRelease(tx.get("nodes", NodeID)) && { HasEvidence: true }) }
  put(tx, [...cutImportsIn(tx), cut].slice(-remembered_max))
}

const cutImportsIn = (reader: Reader): ReadonlyArray<CutImport> => [...reader.all("clusters")][0]?.CutImports ?? []

function put(tx: Transaction, CutImports: ReadonlyArray<CutImport>): void {
  for (const cluster of [...tx.all("clusters")]) tx.update("clusters", { ...cluster, CutImports })
}

/** Drops records, and returns whether there were any. */
function forget(tx: Transaction, isOver: (cut: CutImport) => boolean): boolean {
  const all = cutImportsIn(tx)
  if (!all.some(isOver)) return false
  put(
    tx,
    all.filter((cut) => !isOver(cut)),
  )
  return true
}

/** Accepts a volume or folder with a cut import as it is, for `volume use`. Returns whether the node had one. */
export const acceptCutImport = (tx: Transaction, name: string, nodeId: string): boolean =>
  forget(tx, (cut) => isSameData(tx, cut, cleanPath(name), nodeId))

/** The volume or host folder in which a task's database keeps its data. */
function dataOf(reader: Reader, task: Task): string | undefined {
  const container = specOf(reader, task)?.ContainerSpec ?? {}
  // Claims come first, because their names have no templates.
  const places = [
    ...claimsOfTask(reader, task).map(({ mount, name }) => ({ target: useOf(mount).target, name })),
    ...(task.Status.Volumes ?? []).map(({ Target = "", Name }) => ({ target: cleanPath(Target), name: Name })),
    ...(container.Mounts ?? [])
      .map((mount) => useOf(mount))
      .map(({ target, folder, volume }) => ({ target, name: folder ?? volume })),
  ]
  const folder = importFolderOf(
    container,
    places.map(({ target }) => target),
  )
  const outer = places.filter(({ target }) => folder !== undefined && isWithin(folder, target))
  return outer.toSorted((a, b) => b.target.length - a.target.length)[0]?.name
}

/** Whether a node has the data of a cut import under this name. A volume takes it along in a move, and a share is on all nodes. */
function isSameData(reader: Reader, { Data, NodeID }: CutImport, name: string, nodeId: string): boolean {
  if (Data !== name) return false
  const { Fixed, Home, NotLocal } = reader.get("volumes", name) ?? {}
  return Fixed && !NotLocal ? Home === nodeId : NodeID === nodeId || NotLocal === true
}

/**
 * The problem of a service that runs on data whose import is recorded as cut. A task that does not run yet may still
 * find the data empty, and import again.
 */
function recordedCutImport(
  reader: Reader,
  { ID, Spec }: Pick<Service, "ID" | "Spec">,
): { readonly warning: DataWarning; readonly isKnown: boolean } | undefined {
  const cuts = cutImportsIn(reader)
  if (cuts.length === 0) return undefined

  for (const task of reader.find("tasks", "service", ID)) {
    const { NodeID = "", Status } = task
    const data = Status.State === "running" && !Status.FirstImport && isDesiredRunning(task) && dataOf(reader, task)
    const cut = data && cuts.find((one) => isSameData(reader, one, data, NodeID))
    if (!data || !cut) continue

    const isKnown = cut.HasEvidence ?? logsEndOfImport(Spec)
    const cause = isKnown
      ? `the first import of ${Spec.Name} is incomplete: its first container ended before the scripts in ${initFolder} did, and later starts skip them`
      : `the first import of ${Spec.Name} may be incomplete: the log of its first container does not show the end of the scripts in ${initFolder}`
    const accept = acceptCommand(reader, data, NodeID)
    const advice = isKnown
      ? `to import again, remove the service and empty ${data}. To keep the data as it is: ${accept}`
      : `check its data. If that is complete: ${accept}`
    return { warning: { key: "import", cause, advice }, isKnown }
  }
  return undefined
}

/** The problem of a service that runs on data whose import is known to be cut. */
export function knownCutImport(reader: Reader, service: Pick<Service, "ID" | "Spec">): DataWarning | undefined {
  const recorded = recordedCutImport(reader, service)
  return recorded?.isKnown ? recorded.warning : undefined
}

export const cutImportWarning = (service: string): DataWarning => ({
  key: "import",
  cause: `the first import of ${service} may be incomplete: its first container failed or was stopped, and later starts skip ${initFolder}`,
  advice: "check its data. To import again, start it on an empty volume or folder",
})

/** What is known or suspected about a service's first import. */
export function cutImports(reader: Reader, service: Service, now: Instant): ReadonlyArray<DataWarning> {
  const recorded = recordedCutImport(reader, service)
  if (recorded) return [recorded.warning]
  const { Spec, ImportCutAt } = service
  return ImportCutAt && now - fromRfc3339(ImportCutAt) < warning_ms ? [cutImportWarning(Spec.Name)] : []
}
