// What a user is told about files that stay behind in a host folder, and how they accept that.

import { isBlank } from "../../core/model/folders.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { isDesiredRunning } from "../tasks.ts"
import { nodeArgument } from "../volumes/advice.ts"
import { acceptsNode } from "../volumes/binding.ts"
import { hostOf } from "../volumes/records.ts"
import { folderHomeOf, foldersOf, guardedFolders, stateOn } from "./folders.ts"

export interface DataWarning {
  /** Tells the warnings of one service apart. */
  readonly key: string
  readonly cause: string
  readonly advice: string
}

export const warningText = ({ cause, advice }: DataWarning): string =>
  `${cause}. ${advice.charAt(0).toUpperCase()}${advice.slice(1)}`

const acceptCommand = (reader: Reader, path: string, nodeId: string): string =>
  `drydock volume use ${shellWord(path)} ${nodeArgument(reader, nodeId)}`

export function leftFolders(reader: Reader, { ID, Spec, FolderHomes = {} }: Service): ReadonlyArray<DataWarning> {
  return Object.entries(FolderHomes).flatMap(([slot, { Node, Left }]) =>
    Object.entries(Left).flatMap(([path, nodeId]) => {
      const tasks = reader.find("tasks", "slot", slotKey({ ServiceID: ID, Slot: Number(slot) }))
      const isMounted = foldersOf(Spec).some(({ folder, policy }) => folder === path && policy !== "per-node")
      if (!isMounted || !tasks.some(isDesiredRunning)) return []
      const [here, there] = [hostOf(reader, Node), hostOf(reader, nodeId)]
      return {
        key: `${slot} ${path}`,
        cause: `${Spec.Name} has started on an empty folder: the files of ${path} are on ${there}, not ${here}`,
        advice: `copy the files, or constrain the service to their node. To accept the folder on ${here} as it is: ${acceptCommand(reader, path, Node)}`,
      }
    }),
  )
}

const waitPrefix = "waiting for its data in "

export const waitsForFolder = ({ Status }: Task): boolean =>
  Status.State === "pending" && (Status.Err?.startsWith(waitPrefix) ?? false)

/** Why a database does not start on any of these nodes, as `docker service ps` shows it. */
export function folderWaitReason(reader: Reader, task: Task, nodeIds: ReadonlyArray<string>): string | undefined {
  if (task.Folders?.IsOpen) return undefined
  for (const path of guardedFolders(reader, task)) {
    const nodeId = nodeIds.find((id) => isBlank(stateOn(task, path, id)))
    if (nodeId === undefined) continue
    const [home, other] = [hostOf(reader, folderHomeOf(reader, task)?.Node), hostOf(reader, nodeId)]
    const found = `the folder was ${stateOn(task, path, nodeId)} on ${other}`
    return `${waitPrefix}${path} on ${home}: ${found}. To start there, even on an empty folder: ${acceptCommand(reader, path, nodeId)}`
  }
  return undefined
}

/** Ends the warnings about a node's folder, and sends the databases there that wait for it. Returns whether there were any. */
export function acceptFolder(tx: Transaction, path: string, nodeId: string): boolean {
  const written = tx.steps.length
  for (const service of [...tx.all("services")]) {
    for (const [slot, home] of Object.entries(service.FolderHomes ?? {})) {
      const waiting = tx
        .find("tasks", "slot", slotKey({ ServiceID: service.ID, Slot: Number(slot) }))
        .filter((task) => task.Status.State === "pending" && guardedFolders(tx, task).includes(path))
        .filter(({ NodeID = nodeId }) => NodeID === nodeId && acceptsNode(service, tx.get("nodes", nodeId)))
      const { [path]: left, ...Left } = home.Left
      if (waiting.length === 0 && (left === undefined || home.Node !== nodeId)) continue

      const FolderHomes = {
        ...tx.get("services", service.ID)?.FolderHomes,
        [slot]: { Node: nodeId, Paths: home.Paths, Left },
      }
      tx.update("services", { ...service, FolderHomes })
      // The nodes are asked again, since the user may have copied the files.
      for (const { Folders: _, ...task } of waiting) tx.update("tasks", task)
    }
  }
  return tx.steps.length > written
}
