/*
 * Where is a task's data? Placement, drains, plans and `why` ask only here. The answer is derived, and never stored.
 *
 * | source        | record                                             | the task                      |
 * |---------------|----------------------------------------------------|-------------------------------|
 * | slot label    | a node's label from a migration                    | must run there                |
 * | volume home   | that of a protected volume, or of an anchor        | must run there                |
 * | folder home   | `Service.FolderHomes`, which also outlasts `down`  | must if it is a database      |
 * | local folder  | the nodes of the project's other writers           | must run there                |
 * | volume use    | where an unprotected volume was mounted            | prefers it                    |
 * | inheritance   | `Task.Inherited`, after an undone recovery         | prefers it                    |
 * | survey        | the nodes' answers about its host folders          | prefers the most files        |
 * | past tasks    | none                                               | prefers its last writer's     |
 */

import { isDataFolder } from "../../core/model/data/databases.ts"
import { type FolderHome, isBlank } from "../../core/model/data/folders.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import { slotLabelPrefix } from "../../core/model/labels/migration-labels.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { specOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import { hasCommonFolders, localFoldersOf } from "../folders/local-folders.ts"
import { holderAgainst, shareBehind } from "../folders/network-storage.ts"
import {
  awaitsAnswersFor,
  filesScore,
  folderHomeOf,
  foldersOf,
  foldersOfTask,
  guardedFolders,
  mountingSpec,
  obstacleOn,
  runsAlone,
  stateOn,
} from "../folders/rules.ts"
import { sharedPlacesOf, standaloneAgainst } from "../folders/standalone-servers.ts"
import { newestOf } from "../tasks.ts"
import { ownCopiesOf } from "../volumes/barred-copies.ts"
import { bindingOf, boundVolumes } from "../volumes/binding.ts"
import { claimsOfTask } from "../volumes/claims.ts"
import { preferredNodes } from "../volumes/preference.ts"
import { copyOn } from "../volumes/records.ts"
import { localVolumes, volumesOfTask, writesData, writtenFolders, writtenHostPaths } from "./holdings.ts"
import { hadContainer, hasRefused, lastNodeOf, nodeOfLastWriter, type PastData } from "./past-tasks.ts"

/**
 * How strongly data binds a task to the nodes that have it. "none": placement ignores the data, and only plans and
 * `why` name it.
 */
export type Strength = "must" | "prefers" | "none"

export interface Whereabouts {
  /** The kind of data. "slot" stands for all data of a replica. */
  readonly store: "slot" | "volume" | "folder"
  /** A volume's name, a folder's path, or a slot's label with its value. */
  readonly data: string
  /** The IDs of the nodes that have the data. Empty if none is known to. */
  readonly nodes: ReadonlyArray<string>
  readonly source: "slot label" | "volume home" | "folder home" | "volume use" | "inheritance" | "survey" | "past tasks"
  readonly strength: Strength
  /** The volume's record, if `source` is "volume home". */
  readonly record?: VolumeRecord
  /**
   * Whether other replicas mount a volume of the same name, so that the node is of no use if one of them runs there.
   */
  readonly isShared?: boolean
  /**
   * For a folder that the task must have: whether the task may start on a node. Several nodes may see the same folder.
   */
  readonly admits?: (nodeId: string) => boolean
  /** For a survey: scores a node by what it has in the folder. Higher is better. */
  readonly filesOn?: (nodeId: string) => number
}

/** The options of `whereabouts`. `store` and `strength` select rows, so that the others are not computed. */
interface Question extends Partial<Pick<Whereabouts, "store" | "strength">> {
  /** By volume: the nodes of tasks that are placed but not written yet. */
  readonly chosen?: ReadonlyMap<string, string>
  /** Where past tasks have left data, for the rows of strength "none". Collecting it takes a scan of the cluster. */
  readonly past?: PastData
}

type Rows = ReadonlyArray<Omit<Whereabouts, "store" | "strength">>

const readers: ReadonlyArray<
  readonly [Whereabouts["store"], Strength, (reader: Reader, task: Task, question: Question) => Rows]
> = [
  ["slot", "must", slotLabel],
  ["volume", "must", volumeHomes],
  ["folder", "must", databaseFolders],
  ["folder", "must", localFolders],
  ["volume", "prefers", usedVolumes],
  ["volume", "prefers", lastOnShare],
  ["folder", "prefers", lastFolders],
  ["volume", "prefers", inheritedVolumes],
  ["folder", "prefers", surveyedFolders],
  ["volume", "none", pastVolumes],
  ["folder", "none", pastFolders],
]

/** The rows that say where a task's data is, the strongest first. */
export function whereabouts(reader: Reader, task: Task, question: Question = {}): ReadonlyArray<Whereabouts> {
  const rows: Array<Whereabouts> = []
  for (const [store, strength, read] of readers) {
    if ((question.store ?? store) !== store || (question.strength ?? strength) !== strength) continue
    for (const row of read(reader, task, question)) rows.push({ ...row, store, strength })
  }
  return rows
}

/**
 * Where a replica's data is according to a slot label: on the node that has the label. `drydock migrate` sets such
 * labels for replicas that use the same volume name on different hosts, because a volume can have only one home.
 */
function slotLabel(reader: Reader, { ServiceID, Slot }: Task): Rows {
  // Slot labels outlive their service, so they are ignored for a later service of that name that has no mounts.
  const spec = reader.get("services", ServiceID)?.Spec
  if (Slot === undefined || !spec?.TaskTemplate.ContainerSpec?.Mounts?.length) return []

  const key = slotLabelPrefix + spec.Name
  let lost: Rows = []
  for (const node of reader.find("nodes", "slot", key)) {
    const value = node.Spec.Labels?.[key] ?? ""
    const [slot, count = 0] = value.split("/").map(Number)
    if (slot === Slot) return [{ source: "slot label", data: `${key}=${value}`, nodes: [node.ID] }]
    if (Slot <= count) lost = [{ source: "slot label", data: `${key}=${Slot}/${count}`, nodes: [] }]
  }
  return lost
}

function volumeHomes(reader: Reader, task: Task): Rows {
  return boundVolumes(reader, task).map((record) => {
    const { ID, Fixed, Home } = record
    return { source: "volume home", data: ID, nodes: Fixed && Home ? [Home] : [], record }
  })
}

function databaseFolders(reader: Reader, task: Task): Rows {
  const home = folderHomeOf(reader, task)
  if (home === undefined) return []
  return guardedFolders(reader, task).map((path) => ({
    source: "folder home",
    data: path,
    nodes: [home.Node],
    admits: (nodeId) => obstacleOn(reader, task, path, nodeId) === undefined,
  }))
}

function localFolders(reader: Reader, task: Task): Rows {
  return localFoldersOf(reader, task).map(({ path, nodeId, admits }) => ({
    source: "folder home",
    data: path,
    nodes: [nodeId],
    admits,
  }))
}

function usedVolumes(reader: Reader, task: Task, { chosen = new Map() }: Question): Rows {
  return preferredNodes(reader, task, chosen).map(({ name, nodeId, isShared }) => ({
    source: "volume use",
    data: name,
    nodes: [nodeId],
    isShared,
  }))
}

/**
 * A database on a network share prefers its last node. If `docker restart` revives its old container, only that node
 * can stop it.
 */
function lastOnShare(reader: Reader, task: Task): Rows {
  const spec = policyOf(reader).guardsStackData ? mountingSpec(reader, task) : undefined
  const { mount } = (spec && serverOfService(spec)) ?? {}
  const nodeId = mount && shareBehind(reader, mount) && lastNodeOf(reader, task)
  return mount && nodeId ? [{ source: "past tasks", data: mount.volume ?? "", nodes: [nodeId] }] : []
}

function lastFolders(reader: Reader, task: Task): Rows {
  const recorded = recordedNode(reader, task)
  const nodeId = recorded ?? nodeOfLastWriter(reader, task)
  if (nodeId === undefined) return []
  const paths = recorded
    ? foldersOfTask(reader, task).map(({ folder }) => folder)
    : writtenHostPaths(specOf(reader, task))
  return paths.map((data) => ({ source: recorded ? "folder home" : "past tasks", data, nodes: [nodeId] }))
}

/** Whether a database's folder was emptied after `down`, rather than moved to another node. */
const isReset = (reader: Reader, task: Task, { Node }: FolderHome): boolean =>
  guardedFolders(reader, task).some(
    (path) =>
      isBlank(stateOn(task, path, Node)) &&
      Object.entries(task.Folders?.Answers[path] ?? {}).every(
        ([nodeId, state]) => state !== "filled" || obstacleOn(reader, task, path, nodeId),
      ),
  )

function recordedNode(reader: Reader, task: Task): string | undefined {
  const home = folderHomeOf(reader, task)
  if (home === undefined || hasRefused(reader, task, home.Node)) return undefined
  if (home.WasRemoved && !isReset(reader, task, home)) return undefined
  const uses = foldersOfTask(reader, task).filter(({ folder }) => home.Paths.includes(folder))
  const spec = mountingSpec(reader, task)
  // Each member of a replica set has its own data in the folder.
  const isMember = spec && policyOf(reader).guardsStackData && serverOfService(spec)?.mount.folder !== undefined
  if (runsAlone(spec) || isMember) return uses.length > 0 ? home.Node : undefined

  // Replicas of other services may go to any node. The exception is a container that was stopped from outside, as by
  // `docker restart`. It may be running again, and only a successor on the same node can stop it.
  const last = newestOf(reader.find("tasks", "slot", slotKey(task)).filter(hadContainer))
  return last?.Status.WasStopped && uses.some(({ isWritable }) => isWritable) ? last.NodeID : undefined
}

function inheritedVolumes(_: Reader, { Inherited }: Task): Rows {
  return Inherited?.Volumes.map(({ Name }) => ({ source: "inheritance", data: Name, nodes: [Inherited.NodeID] })) ?? []
}

/**
 * The rows from a survey of host folders. They only score nodes and name none, because a node's files are not known to
 * be this task's.
 */
function surveyedFolders(reader: Reader, task: Task): Rows {
  const spec = task.Folders && mountingSpec(reader, task)
  if (spec === undefined || !(runsAlone(spec) || hasCommonFolders(reader, spec))) return []
  const guarded = guardedFolders(reader, task)
  return foldersOf(spec).map((use) => ({
    source: "survey",
    data: use.folder,
    nodes: [],
    filesOn: (nodeId) => {
      const isRefused = guarded.includes(use.folder) && obstacleOn(reader, task, use.folder, nodeId)
      return isRefused ? 0 : filesScore(spec, use, stateOn(task, use.folder, nodeId))
    },
  }))
}

function pastVolumes(reader: Reader, task: Task, { past }: Question): Rows {
  return volumesOfTask(reader, task).flatMap((data) => {
    const nodes = past?.volumes.get(data)
    return nodes ? { source: "past tasks", data, nodes: [...nodes] } : []
  })
}

function pastFolders(reader: Reader, task: Task, { past }: Question): Rows {
  const home = folderHomeOf(reader, task)
  const homes: Rows = home?.Paths.map((data) => ({ source: "folder home", data, nodes: [home.Node] })) ?? []
  const writer = past?.folderWriters.get(slotKey(task))?.NodeID
  if (writer === undefined) return homes
  const written: Rows = writtenFolders(specOf(reader, task)).map((data) => ({
    source: "past tasks",
    data,
    nodes: [writer],
  }))
  return [...homes, ...written]
}

/** A quick test of whether `whereabouts` may return rows for a task. Most tasks have no data. */
export function mayHaveWhereabouts(reader: Reader, task: Task): boolean {
  if (task.Folders || task.Inherited || claimsOfTask(reader, task).length > 0) return true
  return Boolean(specOf(reader, task)?.ContainerSpec?.Mounts) && whereabouts(reader, task).length > 0
}

/** The label that ties a replica to a node. */
export const pinOf = (reader: Reader, task: Task): Whereabouts | undefined =>
  whereabouts(reader, task, { store: "slot" })[0]

/** The volumes at whose home a task must run. */
export const requiredVolumes = (reader: Reader, task: Task): ReadonlyArray<VolumeRecord> =>
  whereabouts(reader, task, { store: "volume", strength: "must" }).flatMap(({ record }) => record ?? [])

/** The first of the task's required volumes that has a home. */
export const volumeHomeOf = (reader: Reader, task: Task): Whereabouts | undefined =>
  whereabouts(reader, task, { store: "volume", strength: "must" }).find(({ nodes }) => nodes.length > 0)

/** The ID of the only node with the task's volumes: their home, or that of the task's own copy. */
export const volumeNodeOf = (reader: Reader, task: Task): string | undefined =>
  volumeHomeOf(reader, task)?.nodes[0] ?? ownCopiesOf(reader, task)[0]?.nodeId

/** The ID of the only node on which a task may run, because of its data. */
export const requiredNodeOf = (reader: Reader, task: Task): string | undefined =>
  whereabouts(reader, task, { strength: "must" }).flatMap(({ nodes }) => nodes)[0]

/**
 * The ID of the node on which a task's replacement would have to run. A running database has no survey of its host
 * folder, so the record of its last start decides.
 */
export function nextNodeOf(reader: Reader, task: Task): string | undefined {
  const required = requiredNodeOf(reader, task)
  const home = folderHomeOf(reader, task)
  const spec = required === undefined && home && mountingSpec(reader, task)
  if (!spec) return required
  const data = foldersOf(spec).filter((use) => use.policy !== "per-node" && isDataFolder(spec, use))
  const isLocal = data.some(({ folder }) => home.Paths.includes(folder) && home.Filled?.[folder]?.Storage !== "network")
  return isLocal ? home.Node : undefined
}

/** The ID of the only node on which a task may run, because it has data there that no drain moves. */
export function fixedNodeOf(reader: Reader, task: Task): string | undefined {
  const stays = ({ record }: Whereabouts): boolean =>
    record === undefined || (record.Move === undefined && bindingOf(reader, record).policy !== "follow")
  const rows = whereabouts(reader, task, { strength: "must" }).filter(stays)
  // Other nodes may see the same folder, on network storage or after the user has copied it.
  const hasOneNode = ({ admits, nodes }: Whereabouts): boolean =>
    admits === undefined || ![...reader.all("nodes")].some(({ ID }) => !nodes.includes(ID) && admits(ID))
  return rows.filter(hasOneNode).flatMap(({ nodes }) => nodes)[0] ?? ownCopiesOf(reader, task)[0]?.nodeId
}

/** The ID of the node to which a task's volumes are being copied. */
export const moveTargetOf = (reader: Reader, task: Task): string | undefined =>
  requiredVolumes(reader, task).find(({ Move }) => Move && Move.State !== "waiting")?.Move?.To

/** Whether a task's volumes are moving because they cannot stay at their home, and not because a user has asked. */
export const isForcedToMove = (reader: Reader, task: Task): boolean =>
  requiredVolumes(reader, task).some(({ Move }) => Move && Move.Reason !== "request")

/** The tasks that are to follow the volumes which are being copied. */
export const tasksOfMoves = (reader: Reader): ReadonlyArray<Task> =>
  reader
    .find("volumes", "state", "moving")
    .filter(({ Move }) => Move?.State !== "waiting")
    .flatMap((record) => bindingOf(reader, record).bound.flatMap(({ tasks }) => tasks))

/** Where a replica has last had its host folders, even if it does not return there. */
export const lastFolderNode = (reader: Reader, task: Task): string | undefined =>
  whereabouts(reader, task, { store: "folder", strength: "none" })[0]?.nodes[0]

/** Whether a task must not be given this node, or not yet, because of its host folders or another server. */
export function isKeptFrom(reader: Reader, task: Task, nodeId: string): boolean {
  if (holderAgainst(reader, task, nodeId)) return true
  if (task.Folders === undefined) return localFoldersOf(reader, task).some(({ admits }) => !admits(nodeId))
  if (awaitsAnswersFor(reader, task, nodeId) || standaloneAgainst(reader, task, nodeId)) return true
  if (task.Folders.IsOpen && sharedPlacesOf(reader, task).length > 0) return true
  return whereabouts(reader, task, { store: "folder", strength: "must" }).some(({ admits }) => !admits?.(nodeId))
}

/**
 * Whether a node has yet to report on a database's folder. The database waits for that, and does not leave a node only
 * because it is slow to answer.
 */
export const isAnswerDue = (reader: Reader, task: Task, nodeId: string): boolean =>
  guardedFolders(reader, task).some((path) => obstacleOn(reader, task, path, nodeId) === "unanswered")

/** The IDs of the nodes on which a service, or only its `slot`, last wrote data. The slot need not have a task. */
export function nodesWithData(reader: Reader, { ID, Spec }: Service, slot?: number): ReadonlySet<string> {
  const homes = reader
    .find("volumes", "service", Spec.Name)
    .flatMap(({ Home, Fixed, NotLocal, Users }) =>
      Users.filter(({ Service, Slot = slot }) => !NotLocal && Service === Spec.Name && Slot === (slot ?? Slot)).flatMap(
        ({ OwnCopy, DataOn, Node, Nodes }) =>
          (Fixed ? (OwnCopy ?? Home) : (DataOn ?? Nodes?.[slot ?? 0] ?? Node)) ?? [],
      ),
    )
  if (homes.length > 0 || !writesData(Spec)) return new Set(homes)

  const tasks = reader.find("tasks", "service", ID).filter((task) => task.Slot === (slot ?? task.Slot))
  return new Set(tasks.flatMap((task) => lastFolderNode(reader, task) ?? ((hadContainer(task) && task.NodeID) || [])))
}

/** The names of a service's volumes whose home is this node. */
export const volumesOn = (reader: Reader, { Spec }: Service, nodeId: string): ReadonlyArray<string> =>
  reader.find("volumes", "service", Spec.Name).flatMap(({ ID, Home }) => (Home === nodeId ? ID : []))

export const namesOf = (reader: Reader, nodes: Iterable<string>): ReadonlyArray<string> =>
  [...nodes].map((id) => reader.get("nodes", id)?.Description.Hostname ?? id).sort()

/** Whether another copy has taken the place of a protected volume that the task mounts, or is about to. */
export const hasLeftData = (reader: Reader, task: Task): boolean =>
  // The task of a removed service has no claims, but its spec still names its volumes.
  [...claimsOfTask(reader, task).map(({ name }) => name), ...localVolumes(specOf(reader, task))].some((name) => {
    const record = reader.get("volumes", name)
    if (record === undefined || !(record.Fixed || record.Import)) return false
    // A foreign copy does not count, because its node never was the volume's home.
    return record.Import !== undefined || (copyOn(record, task.NodeID)?.Kind ?? "foreign") !== "foreign"
  })
