import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import { each, type Work } from "../../../core/work.ts"
import { cutImports } from "../../../scheduler/data/first-imports.ts"
import { leftFolders, type ShownFolder, showFolders, warningText } from "../../../scheduler/folders/advice.ts"
import { type ListedVolume, mayBeRefused } from "../../../scheduler/folders/moved-folders.ts"
import { showHolders } from "../../../scheduler/folders/network-advice.ts"
import { type FolderWriter, folderWritersOf } from "../../../scheduler/folders/written.ts"
import { defaultPolicy } from "../../../scheduler/volumes/binding.ts"
import { apartFromHome } from "../../../scheduler/volumes/left-data.ts"
import {
  type ClusterVolumes,
  isKnownSomewhere,
  showVolume,
  unrecordedVolumes,
} from "../../../scheduler/volumes/view.ts"
import type { ControlContext } from "./context.ts"
import type { ControlRequest } from "./request.ts"

/** Lists the cluster's volumes or, with `name`, only that volume. */
export function* listVolumes(
  { tx }: ControlContext,
  { name, stack }: Extract<ControlRequest, { readonly op: "volume.homes" }>,
): Work<Answer<ClusterVolumes>> {
  const Volumes: Array<ListedVolume> = []
  // The records are copied first, because the store may change between two portions of a read.
  const records = name === undefined ? [...tx.all("volumes")] : [tx.get("volumes", name) ?? []].flat()
  yield* each(records, (record) => {
    if (isKnownSomewhere(record))
      Volumes.push({ ...showVolume(tx, record), ...(mayBeRefused(tx, record) && { MayBeRefused: true }) })
  })
  const services = stack ? tx.find("services", "stack", stack) : []
  const Warnings = services
    .flatMap((service) => [
      ...leftFolders(tx, service),
      ...cutImports(tx, service, tx.wallTime),
      ...apartFromHome(tx, service),
    ])
    .map(warningText)
  const Folders: Array<ShownFolder> = []
  const users = stack || name !== undefined ? services : [...tx.all("services")]
  yield* each(users, (service) => Folders.push(...showFolders(tx, service)))
  const Writers: Array<FolderWriter> = []
  if (!stack) yield* each(users, (service) => Writers.push(...folderWritersOf(tx, service)))
  const Holders = showHolders(tx)
  return Result.succeed({
    Default: defaultPolicy(tx) ?? "follow",
    ...(defaultPolicy(tx) === undefined && { IsImplied: true }),
    Volumes,
    ...(Folders.length > 0 && { Folders }),
    ...(Writers.length > 0 && { Writers }),
    ...(Holders.length > 0 && { Holders }),
    ...(Warnings.length > 0 && { Warnings }),
    ...(stack && { Unrecorded: unrecordedVolumes(tx, stack) }),
  })
}
