// The warnings about files that stay behind in a host folder, and how a user accepts that.

import type { FolderFacts, FolderHome } from "../../core/model/data/folders.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import { checkoutOf } from "../../core/model/in-place.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { anchorTarget, mountsOf, usesOf } from "../../core/model/mounts.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { describeConflict } from "../data/local-servers.ts"
import { isDesiredRunning } from "../tasks.ts"
import { nodeArgument } from "../volumes/advice.ts"
import { hostOf } from "../volumes/records.ts"
import { acceptsNode } from "../volumes/users.ts"
import { isHalted, putFolderHome } from "./homes.ts"
import { localFoldersOf } from "./local-folders.ts"
import { awaitedHolder, describeHolder, describeStandalone } from "./network-advice.ts"
import { folderHomeOf, foldersOf, guardedFolders, mountingSpec, obstacleOn, stateOn } from "./rules.ts"
import { standaloneAgainst } from "./standalone-servers.ts"

export interface DataWarning {
  /** Distinguishes the warnings of one service. */
  readonly key: string
  readonly cause: string
  readonly advice: string
}

export const warningText = ({ cause, advice }: DataWarning): string =>
  `${cause}. ${advice.charAt(0).toUpperCase()}${advice.slice(1)}`

export const acceptCommand = (reader: Reader, path: string, nodeId: string): string =>
  `drydock volume use ${shellWord(path)} ${shellWord(nodeArgument(reader, nodeId))}`

export function leftFolders(reader: Reader, { ID, Spec, FolderHomes = {} }: Service): ReadonlyArray<DataWarning> {
  return Object.entries(FolderHomes).flatMap(([slot, home]) =>
    Object.keys({ ...home.Left, ...home.Doubts }).flatMap((path) => {
      const tasks = reader.find("tasks", "slot", slotKey({ ServiceID: ID, Slot: Number(slot) }))
      const isMounted = foldersOf(Spec).some(({ folder, policy }) => folder === path && policy !== "per-node")
      if (!isMounted || !tasks.some(isDesiredRunning)) return []
      const [found, remedy] = describeStart(reader, home, path)
      return {
        key: `${slot} ${path}`,
        cause: `${Spec.Name} has started on ${found}`,
        advice: `${remedy}. To accept the folder on ${hostOf(reader, home.Node)} as it is: ${acceptCommand(reader, path, home.Node)}`,
      }
    }),
  )
}

function describeStart(
  reader: Reader,
  { Node, Left, Doubts }: FolderHome,
  path: string,
): readonly [found: string, remedy: string] {
  const here = hostOf(reader, Node)
  const doubt = Doubts?.[path]
  const remedy = "constrain it to the node with the files. Or copy them while the service is stopped"
  switch (doubt?.Kind) {
    case undefined:
      return [`an empty folder: the files of ${path} are on ${hostOf(reader, Left[path])}, not ${here}`, remedy]
    case "copy":
      return [
        `a copy that may be outdated: ${path} on ${here} is not the folder that it had on ${hostOf(reader, doubt.Node)}`,
        remedy,
      ]
    case "twin":
      return [
        `a disk that was moved or cloned: ${path} is local on both ${here} and ${hostOf(reader, doubt.Node)}`,
        `if it is a clone, which lacks the later writes, ${remedy}`,
      ]
    case "emptied":
      return [
        `an empty folder: ${path} on ${here} had files before`,
        "if a disk was not mounted, mount it and restart the service",
      ]
  }
}

/** A host folder of a project's replica, as the API shows it. */
export interface ShownFolder {
  readonly Path: string
  readonly Service: string
  /** The host name of the node on which the replica has last run. */
  readonly Node: string
  /** What the node has reported about the folder. Absent unless it was seen to have files. */
  readonly Facts?: FolderFacts
  /** Whether the folder has an anchor volume, which keeps the service on its node. */
  readonly HasAnchor: boolean
  /** Whether the folder was emptied while its service was stopped, and the service has since started on it. */
  readonly WasReset: boolean
}

/**
 * The records of a service's host folders. Jobs and global services have none, but their node is known if they are
 * deployed in place.
 */
function homesOf({ Spec, FolderHomes }: Service): ReadonlyArray<FolderHome> {
  if (FolderHomes) return Object.values(FolderHomes)
  const Node = isOfProject(Spec.Labels) && checkoutOf(Spec.Labels)?.NodeID
  return Node ? [{ Node, Paths: usesOf(Spec).flatMap(({ folder }) => folder ?? []), Left: {} }] : []
}

/** The host folders that a service writes to. */
export const showFolders = (reader: Reader, service: Service): ReadonlyArray<ShownFolder> =>
  homesOf(service).flatMap(({ Node, Paths, Filled, Reset = [], WasRemoved, WasStopped }) =>
    usesOf(service.Spec)
      .filter(({ folder = "", isWritable }) => isWritable && Paths.includes(folder))
      .map(({ folder = "", volume = "" }) => ({
        Path: folder,
        Service: service.Spec.Name,
        Node: hostOf(reader, Node),
        ...(Filled?.[folder] && { Facts: Filled[folder] }),
        HasAnchor: mountsOf(service.Spec).some(({ Target }) => Target === anchorTarget(volume)),
        WasReset: Reset.includes(folder) && !WasRemoved && !WasStopped,
      })),
  )

const waitPrefix = "waiting for its data in "

export const waitsForFolder = ({ Status }: Pick<Task, "Status">): boolean =>
  Status.State === "pending" && (Status.Err?.startsWith(waitPrefix) ?? false)

/** Whether a database waits because the folder on its own node has lost its files. */
export function hasEmptiedHome(reader: Reader, task: Task): boolean {
  const nodeId = folderHomeOf(reader, task)?.Node ?? ""
  return guardedFolders(reader, task).some((path) => obstacleOn(reader, task, path, nodeId) === "blank")
}

/** Why a task does not start beside the server that has its directory, as `docker service ps` shows it. */
export const conflictWaitReason = (reader: Reader, task: Task, nodeId: string, conflict: Task): string =>
  waitPrefix + describeConflict(reader, task, nodeId, conflict)

/** Why a task does not start on any of these nodes, as `docker service ps` shows it. */
export function folderWaitReason(reader: Reader, task: Task, nodeIds: ReadonlyArray<string>): string | undefined {
  if (task.Folders?.IsOpen) return undefined
  const holder = awaitedHolder(reader, task, nodeIds)
  if (holder) {
    const text = describeHolder(reader, holder)
    return text && waitPrefix + text
  }

  const [conflict] = nodeIds.flatMap((id) => standaloneAgainst(reader, task, id) ?? [])
  if (conflict) return waitPrefix + describeStandalone(reader, conflict)

  let admitted = nodeIds
  for (const { path, nodeId, admits } of localFoldersOf(reader, task)) {
    const [other] = admitted
    admitted = admitted.filter(admits)
    if (other && admitted.length === 0)
      return `${waitPrefix}${path} on ${hostOf(reader, nodeId)}: the folder is on that node's own disk. To start on another node's: ${acceptCommand(reader, path, other)}. For a folder on each node, set ${volumeLabel}=per-node`
  }

  const homeId = folderHomeOf(reader, task)?.Node
  if (homeId === undefined) return undefined
  for (const path of guardedFolders(reader, task)) {
    const waiting = `${waitPrefix}${path} on ${hostOf(reader, homeId)}`
    const spec = mountingSpec(reader, task)
    const asCache = spec && serverOfService(spec)?.canShare ? `. For a cache, set ${volumeLabel}=per-node` : ""
    const atHome = nodeIds.includes(homeId) && obstacleOn(reader, task, path, homeId)
    if (atHome === "unanswered") return `${waiting}: the node has not reported on the folder yet`
    if (atHome)
      return `${waiting}: the folder had files, and is ${stateOn(task, path, homeId)} now. To start on an empty folder: ${acceptCommand(reader, path, homeId)}`

    const copy = nodeIds.find((id) => obstacleOn(reader, task, path, id) === "copy")
    if (copy)
      return `${waiting}: the folder on ${hostOf(reader, copy)} is a copy, which may be outdated. To start on it anyway: ${acceptCommand(reader, path, copy)}${asCache}`
    const blank = nodeIds.find((id) => obstacleOn(reader, task, path, id) === "blank")
    if (blank)
      return `${waiting}: the folder was ${stateOn(task, path, blank) ?? "unknown"} on ${hostOf(reader, blank)}. To start there, even on an empty folder: ${acceptCommand(reader, path, blank)}${asCache}`
  }
  return undefined
}

const neededPaths = (reader: Reader, task: Task): ReadonlyArray<string> => [
  ...guardedFolders(reader, task),
  ...localFoldersOf(reader, task).map(({ path }) => path),
]

const without = <A>(path: string, { [path]: _, ...others }: Readonly<Record<string, A>> = {}) => others

/** Whether services use this path on several nodes, so that the path alone does not identify one folder. */
export function isAmbiguousFolder(reader: Reader, path: string): boolean {
  const nodes = [...reader.all("services")]
    .filter((service) =>
      foldersOf(service.Spec).some((use) => use.folder === path && (use.isWritable || !isHalted(service))),
    )
    .flatMap(({ FolderHomes = {} }) => Object.values(FolderHomes).map(({ Node }) => Node))
  return new Set(nodes).size > 1
}

/**
 * Accepts the folder at `path` on a node, for `drydock volume use`. This ends the warnings about it, and makes the node
 * the folder home of the databases that wait for it. Stopped services move there too, unless the path is ambiguous.
 * Returns whether any service was affected.
 */
export function acceptFolder(tx: Transaction, path: string, nodeId: string): boolean {
  const isAmbiguous = isAmbiguousFolder(tx, path)
  // They are collected first, because a replica's new home changes what the others wait for.
  const pending = [...tx.all("tasks")].filter(
    (task) =>
      task.Status.State === "pending" && (task.NodeID ?? nodeId) === nodeId && neededPaths(tx, task).includes(path),
  )
  let isAccepted = false
  for (const service of [...tx.all("services")]) {
    const mayRunThere = acceptsNode(service, tx.get("nodes", nodeId))
    const own = pending.filter(({ ServiceID }) => ServiceID === service.ID && mayRunThere)
    for (const Slot of new Set([
      ...Object.keys(service.FolderHomes ?? {}).map(Number),
      ...own.map(({ Slot = 0 }) => Slot),
    ])) {
      const home = service.FolderHomes?.[Slot] ?? { Node: nodeId, Paths: [path], Left: {} }
      const waiting = own.filter((task) => (task.Slot ?? 0) === Slot)
      const isWarned = home.Node === nodeId && (home.Left[path] ?? home.Doubts?.[path]) !== undefined
      const isAtRest = !isAmbiguous && isHalted(service) && home.Paths.includes(path) && mayRunThere
      if (waiting.length === 0 && !isWarned && !isAtRest) continue

      isAccepted = true
      const { WasRemoved: _, ...kept } = home
      const accepted =
        home.Node === nodeId
          ? { ...kept, Filled: without(path, home.Filled), Doubts: without(path, home.Doubts) }
          : { Node: nodeId, Paths: home.Paths }
      const Paths = waiting.length > 0 ? [...new Set([...home.Paths, path])] : home.Paths
      putFolderHome(tx, { ServiceID: service.ID, Slot }, { ...accepted, Paths, Left: without(path, home.Left) })
      // The survey is dropped so that the nodes are queried again, since the user may have copied the files.
      for (const { Folders: _, ...task } of waiting) tx.update("tasks", task)
    }
  }
  return isAccepted
}
