/*
 * Keeps a project's replicas with the files in their host folders. None of this is in a spec, so it restarts nothing.
 *
 * 1. A single replica returns to the node where it has last run, its "folder home", if that can take it.
 * 2. Otherwise all nodes are asked, and it prefers one with files. Constraints and the homes of volumes come first.
 * 3. A replica that leaves files behind for an empty or missing folder gets a warning.
 * 4. A known database with one replica waits instead, if that is its data folder. It also does so after `down`.
 *
 * A node that has not answered is not known to be empty, so it causes neither a warning nor a wait.
 */

import { isDataFolder } from "../../core/model/databases.ts"
import { jobSizeOf, modeOf, replicasOf } from "../../core/model/defaults.ts"
import { supports } from "../../core/model/features.ts"
import { type FolderHome, type FolderState, isBlank } from "../../core/model/folders.ts"
import { type MountUse, usesOf } from "../../core/model/mounts.ts"
import { isOfProject } from "../../core/model/project-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { hasShareLabel } from "../../core/model/volume-labels.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"

export interface FolderUse extends MountUse {
  readonly folder: string
}

/** A report names its folder in one short line. A template may name another folder on each node. */
const canBeAskedFor = (use: MountUse): use is FolderUse =>
  use.folder !== undefined && use.folder.length <= 255 && !/\p{C}|\{\{/u.test(use.folder)

export const foldersOf = (spec: ServiceSpec | undefined): ReadonlyArray<FolderUse> =>
  spec && isOfProject(spec.Labels) && !modeOf(spec).startsWith("global") ? usesOf(spec).filter(canBeAskedFor) : []

/** The spec of a project's service, with the mounts of this task. Undefined if it has none. */
export function mountingSpec(reader: Reader, task: Task): ServiceSpec | undefined {
  const spec = reader.get("services", task.ServiceID)?.Spec
  const TaskTemplate = spec && isOfProject(spec.Labels) ? specOf(reader, task) : undefined
  return spec && TaskTemplate?.ContainerSpec?.Mounts && { ...spec, TaskTemplate }
}

export const foldersOfTask = (reader: Reader, task: Task): ReadonlyArray<FolderUse> =>
  foldersOf(mountingSpec(reader, task))

export const runsAlone = (spec: ServiceSpec | undefined): boolean =>
  spec !== undefined && (modeOf(spec) === "replicated" ? replicasOf(spec) : jobSizeOf(spec).maxConcurrent) === 1

export const folderHomeOf = (reader: Reader, { ServiceID, Slot = 0 }: Task): FolderHome | undefined =>
  reader.get("services", ServiceID)?.FolderHomes?.[Slot]

export const stateOn = ({ Folders }: Task, path: string, nodeId: string): FolderState | undefined =>
  Folders?.Answers[path]?.[nodeId]

/** Rule 2. Higher is better. An empty folder beats a missing one: somebody has prepared it, or another project uses it. */
export function filesScore(spec: ServiceSpec, use: FolderUse, state: FolderState | undefined): number {
  if (state !== "filled") return Number(state === "empty")
  if (isDataFolder(spec, use)) return 1e6
  return use.isWritable ? 1e4 : 1e2
}

/** The home, if the folder has files there. One that is lost cannot say so, and is believed to have them. */
function filledHome(task: Task, home: FolderHome | undefined, path: string): string | undefined {
  if (home === undefined) return undefined
  const state = stateOn(task, path, home.Node)
  return state === "filled" || (!isBlank(state) && home.Paths.includes(path)) ? home.Node : undefined
}

/** Rule 3: the record of a replica whose task has come to run on this node. */
export function homeAfterStart(reader: Reader, task: Task, nodeId: string): FolderHome {
  const before = folderHomeOf(reader, task)
  const uses = foldersOfTask(reader, task)
  const isBlankHere = (path: string): boolean => isBlank(stateOn(task, path, nodeId))

  const nodeWithLeftFiles = ({ folder, isWritable }: FolderUse): string | undefined => {
    if (before === undefined || before.WasRemoved)
      return isBlankHere(folder) ? allowedNodeWith(reader, task, folder) : undefined
    const earlier = before.Left[folder]
    if (before.Node !== nodeId) return isBlankHere(folder) ? (earlier ?? filledHome(task, before, folder)) : undefined
    // A writer fills its folder itself, which does not bring its files back.
    return isWritable || stateOn(task, folder, nodeId) !== "filled" ? earlier : undefined
  }
  const left = uses.flatMap((use) => {
    const other = nodeWithLeftFiles(use)
    return other === undefined || other === nodeId ? [] : [[use.folder, other] as const]
  })
  const Paths = uses.flatMap(({ folder, isWritable }) => (isWritable || !isBlankHere(folder) ? folder : []))
  return { Node: nodeId, Paths, Left: Object.fromEntries(left) }
}

function allowedNodeWith(reader: Reader, task: Task, path: string): string | undefined {
  const constraints = constraintsOf(specOf(reader, task) ?? {})
  return Object.keys(task.Folders?.Answers[path] ?? {}).find((nodeId) => {
    const node = reader.get("nodes", nodeId)
    return node && stateOn(task, path, nodeId) === "filled" && nodeMatches(constraints, node)
  })
}

/** Rule 4: the folders that a task must not find empty. */
export function guardedFolders(reader: Reader, task: Task): ReadonlyArray<string> {
  const spec = task.Folders && mountingSpec(reader, task)
  if (spec === undefined || !runsAlone(spec)) return []
  const home = folderHomeOf(reader, task)
  return foldersOf(spec)
    .filter((use) => use.policy !== "per-node" && isDataFolder(spec, use) && filledHome(task, home, use.folder))
    .map(({ folder }) => folder)
}

/** Why a node's folder will not do for a guarded one. A node that has joined after the survey is about to answer. */
export function obstacleOn(
  reader: Reader,
  task: Task,
  path: string,
  nodeId: string,
): "unanswered" | "blank" | undefined {
  if (folderHomeOf(reader, task)?.Node === nodeId) return undefined
  const state = stateOn(task, path, nodeId)
  if (state === undefined) return supports(reader.get("nodes", nodeId), "folders") ? "unanswered" : undefined
  return isBlank(state) ? "blank" : undefined
}

/** The data folders of a database that starts on them for the first time. */
export function newDataFolders(reader: Reader, task: Task): ReadonlyArray<string> {
  const spec = mountingSpec(reader, task)
  if (spec === undefined || task.JobIteration !== undefined || hasShareLabel(spec.Labels)) return []
  const home = folderHomeOf(reader, task)
  const known = home && !home.WasRemoved && home.Node === task.NodeID ? home.Paths : []
  return foldersOf(spec).flatMap((use) => (isDataFolder(spec, use) && !known.includes(use.folder) ? use.folder : []))
}
