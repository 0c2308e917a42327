// An import replaces a volume's data: its tasks stop, a node installs the new copy, and that node becomes the home.
import { sharedPathOf } from "../../core/model/data/kept-volumes.ts"
import type { ImportOutcome, VolumeImport } from "../../core/model/data/volume-import.ts"
import { asideName } from "../../core/model/data/volume-mark.ts"
import type { VolumeOrder, VolumeReport } from "../../core/model/data/volume-orders.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { bindingOf } from "./binding.ts"
import { changeVolume, endMove, hostOf, newHome } from "./records.ts"

export function importOrder(reader: Reader, record: VolumeRecord, { ID, To, IsEmpty }: VolumeImport): VolumeOrder {
  const { bound } = bindingOf(reader, record)
  const tasks = bound.flatMap((user) => user.tasks).filter(({ NodeID }) => NodeID === To)
  // The order carries the labels that name the volume's stack, because an existing volume does not get them from a
  // mount.
  const labels = bound.find(({ claim }) => !sharedPathOf(claim.mount))?.claim.mount.VolumeOptions?.Labels ?? {}
  return {
    type: "import",
    name: record.ID,
    id: ID,
    tasks: tasks.map((task) => task.ID),
    labels,
    isEmpty: IsEmpty === true,
  }
}

export function endImport(
  tx: Transaction,
  { ID, Import }: VolumeRecord,
  outcome: Pick<ImportOutcome, "Error" | "SetAside">,
): void {
  if (Import)
    changeVolume(tx, ID, { Import: undefined, LastImport: { ID: Import.ID, EndedAt: tx.timestamp, ...outcome } })
}

/**
 * Cancels any move of a volume that is being imported, and gives the import up if its node is lost. If that node is the
 * home and only down, the import stays: it may have begun, and the tasks wait for that node anyway.
 */
export function superviseImport(tx: Transaction, record: VolumeRecord, { To }: VolumeImport): void {
  endMove(tx, record, { Result: "cancelled", Error: `${record.ID} is being imported` })
  const state = tx.get("nodes", To)?.Status.State
  if (state === undefined || (state === "down" && To !== record.Home))
    endImport(tx, record, { Error: `${hostOf(tx, To)} is down` })
}

/**
 * Applies a node's report on an import. The new copy has generation 0 until it becomes the home, so one that was given
 * up never looks like the newest.
 */
export function applyImportReport(tx: Transaction, record: VolumeRecord, nodeId: string, report: VolumeReport): void {
  const { ID, Users, Generation = 0 } = record
  if (report.state === "failed") endImport(tx, record, { Error: `${hostOf(tx, nodeId)}: ${report.error}` })
  if (report.state !== "installed") return

  const { Epoch } = changeVolume(tx, ID, newHome(tx, record, nodeId, "diverged"))
  changeVolume(tx, ID, {
    Fixed: true,
    Since: tx.timestamp,
    Identity: { ID: report.id, Epoch, Adopts: "own" },
    Generation: Generation + 1,
    Users: Users.map((user) => ({ ...user, DataOn: undefined })),
  })

  const SetAside = report.isSetAside ? asideName(ID, report.id) : undefined
  if (SetAside) changeVolume(tx, SetAside, { Home: nodeId, Since: tx.timestamp, AsideOf: ID })
  endImport(tx, record, { SetAside })
}
