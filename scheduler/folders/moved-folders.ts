// Keeps `volume move` from taking the services of a host folder to a node on which that folder is empty. No move copies
// such a folder, so both nodes are asked about it before any task stops.

import { cleanPath } from "../../core/go/path.ts"
import { type FolderState, isBlank, isReportablePath } from "../../core/model/data/folders.ts"
import { pathKey } from "../../core/model/data/project-files.ts"
import type { VolumeOrder } from "../../core/model/data/volume-orders.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { nodeArgument } from "../volumes/advice.ts"
import { changeMove, hostOf, movingTogether } from "../volumes/records.ts"
import type { ShownVolume } from "../volumes/view.ts"
import { canAnswer } from "./rules.ts"

/** The nodes of an anchor's move that have yet to report on its host folder. */
export function unansweredNodes(reader: Reader, { HostFolder, Move }: VolumeRecord): ReadonlyArray<string> {
  if (!HostFolder || Move?.State !== "copying" || Move.Reason !== "request") return []
  return [Move.From, Move.To ?? ""].filter((id) => !Move.Folders?.[id] && canAnswer(reader.get("nodes", id)))
}

/** A volume as the API lists it. `MayBeRefused` is set while an empty host folder can still end its move. */
export type ListedVolume = ShownVolume & { readonly MayBeRefused?: true }

export const mayBeRefused = (reader: Reader, record: VolumeRecord): boolean =>
  record.HostFolder !== undefined &&
  record.Move?.State === "copying" &&
  movingTogether(reader, record).some((one) => one.Move?.IsPermanent || unansweredNodes(reader, one).length > 0)

/** The order to look at the host folder of a moving anchor. */
export function movedFolderOrders(reader: Reader, record: VolumeRecord, nodeId: string): ReadonlyArray<VolumeOrder> {
  if (!unansweredNodes(reader, record).includes(nodeId)) return []
  const path = cleanPath(record.HostFolder ?? "")
  const place = isReportablePath(path) ? { name: path } : { name: `/${pathKey(path)}`, path }
  return [{ type: "look", ...place, id: `${record.Move?.ID} folder`, repeats: false }]
}

/** Records a node's answer. It ends the move if the folder has files at the source, and none at the target. */
export function noteMovedFolder(tx: Transaction, record: VolumeRecord, nodeId: string, state: FolderState): void {
  const { ID, HostFolder, Move } = record
  const { From = "", To = "" } = Move ?? {}
  const Folders = { ...Move?.Folders, [nodeId]: state }
  if (Folders[From] !== "filled" || !isBlank(Folders[To])) return void changeMove(tx, record, { Folders })

  const problem = `${HostFolder} has files on ${hostOf(tx, From)}, and is ${Folders[To]} on ${hostOf(tx, To)}`
  const advice = `Copy them first, or start without them with 'drydock volume use --empty ${shellWord(ID)} ${shellWord(nodeArgument(tx, To))}'`
  changeMove(tx, record, { Folders, ReportedError: `${problem}. ${advice}`, IsPermanent: true })
}
