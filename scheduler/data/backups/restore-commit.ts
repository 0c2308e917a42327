// Records that a node has restored copies, and brings their services to them.

import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import { cleanPath } from "../../../core/go/path.ts"
import { isCheck } from "../../../core/model/check.ts"
import { overlap, type RestoredCopy } from "../../../core/model/data/backup.ts"
import { isWithin } from "../../../core/model/data/databases.ts"
import { isFolderName } from "../../../core/model/data/folders.ts"
import type { TaskVolume } from "../../../core/model/data/kept-volumes.ts"
import { isJobMode, modeOf } from "../../../core/model/defaults.ts"
import type { Actor } from "../../../core/model/history.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Task } from "../../../core/model/task.ts"
import type { VolumeUser } from "../../../core/model/volume.ts"
import { type Reader, specOf } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { onNode } from "../../causes.ts"
import { runsOnce } from "../../dependencies/run-once.ts"
import { isHalted, putFolderHome } from "../../folders/homes.ts"
import { releaseData } from "../../folders/network-storage.ts"
import { databaseFoldersOf, foldersOf } from "../../folders/rules.ts"
import { mayGetTask } from "../../orchestrator/nodes.ts"
import { restartVersion } from "../../orchestrator/update/prefetch.ts"
import { isDesiredRunning, mayBeAlive, type NewTaskContext, newestOf, newTask, stopTask } from "../../tasks.ts"
import { importTarget } from "../../volumes/archives.ts"
import { ownCopiesOf } from "../../volumes/barred-copies.ts"
import { changeVolume, copyOn, withCopy } from "../../volumes/records.ts"
import { beginImport, useCopy } from "../../volumes/requests.ts"
import { requiredVolumes } from "../whereabouts.ts"
import type { ArchiveUse } from "./archive-users.ts"
import { mountedName } from "./mounted-names.ts"

/** An archive that a node has installed, or has staged for an import. */
export interface ArrivedCopy extends Omit<RestoredCopy, "NodeID" | "IsOpen"> {
  /** The ID of the node that had the copy in the backup. */
  readonly From: string
}

/** A replica or a global service's task that has to start again, because of restored data. */
export interface Restart {
  readonly ServiceID: string
  readonly Slot?: number | undefined
  /** The node of its next task. Without one, the scheduler chooses. */
  readonly NodeID?: string | undefined
  /** The name of the restored data, for the history. */
  readonly Name: string
  /** The anonymous volumes that the next task has to mount. */
  readonly Volumes?: ReadonlyArray<TaskVolume> | undefined
}

/**
 * The restarts for copies that a node is about to install: those of the archives' users, and of all other tasks that
 * mount them. Call it before the node kills these tasks.
 */
export function restartsFor(
  reader: Reader,
  node: Node,
  copies: ReadonlyArray<{ readonly use: ArchiveUse; readonly isShare: boolean }>,
): ReadonlyArray<Restart> {
  const restarts = new Map<string, Restart>()
  for (const { use, isShare } of copies) {
    const Name = use.nameOn(node)
    for (const { service, slot: Slot } of use.users) {
      if (Slot === undefined && (isShare || modeOf(service.Spec) !== "global")) continue
      const key = slotKey({ ServiceID: service.ID, NodeID: node.ID, ...(Slot !== undefined && { Slot }) })
      const Volumes = [
        ...(restarts.get(key)?.Volumes ?? []),
        ...(use.anonymousAt ? [{ Name, Target: use.anonymousAt }] : []),
      ]
      restarts.set(key, { ServiceID: service.ID, Slot, NodeID: isShare ? undefined : node.ID, Name, Volumes })
    }
  }

  for (const { use, isShare } of copies) {
    const Name = use.nameOn(node)
    const tasks = isShare ? [...reader.all("tasks")] : reader.find("tasks", "node", node.ID)
    for (const task of tasks.filter((one) => isDesiredRunning(one) && mayBeAlive(one) && mounts(reader, one, Name))) {
      const { ServiceID, Slot, NodeID } = task
      // Another replica of a user must not take the place of the one whose data this is.
      const isInTheWay =
        Slot !== undefined && use.users.some(({ service, slot }) => service.ID === ServiceID && slot !== undefined)
      if (!restarts.has(slotKey(task)))
        restarts.set(slotKey(task), { ServiceID, Slot, NodeID: isInTheWay ? undefined : NodeID, Name })
    }
  }
  return [...restarts.values()]
}

function mounts(reader: Reader, task: Task, name: string): boolean {
  const [service, node] = [reader.get("services", task.ServiceID), reader.get("nodes", task.NodeID ?? "")]
  if (service === undefined || node === undefined) return false
  const named = (specOf(reader, task)?.ContainerSpec?.Mounts ?? []).flatMap((mount) => {
    const own = mountedName(service, mount, { node, slot: task.Slot, taskId: task.ID })
    return own !== undefined && (mount.ReadOnly ? isWithin : overlap)(own, name) ? own : []
  })
  return named.length > 0 || (task.Status.Volumes ?? []).some(({ Name }) => Name === name)
}

export function commitRestore(
  context: NewTaskContext,
  node: Node,
  copies: ReadonlyArray<ArrivedCopy>,
  restarts: ReadonlyArray<Restart>,
  By: Actor | undefined,
): Answer<null> {
  const { tx } = context
  const imports = copies.filter(({ ImportID }) => ImportID !== undefined)
  const checked = Result.all(imports.map(({ Name }) => importTarget(tx, Name, node)))
  if (Result.isFailure(checked)) return Result.fail(checked.failure)

  for (const { Name, ImportID = "" } of imports) beginImport(tx, Name, node, { ID: ImportID, By })
  const folders = copies.filter(({ Name }) => isFolderName(Name))
  for (const copy of folders) acceptFolder(context, node, copy, By)
  moveFolderHomes(tx, node, folders, restarts)
  for (const copy of copies) if (!imports.includes(copy)) moveUsers(tx, node, copy, restarts)
  for (const restart of restarts) startAgain(context, node, restart)

  const notes = copies.map(({ From: _, ...copy }): RestoredCopy => ({ ...copy, NodeID: node.ID, IsOpen: true }))
  const isReplaced = (old: RestoredCopy): boolean =>
    notes.some(
      ({ Name, File, BackupAt, ImportID }) =>
        (old.Name === Name && (old.NodeID === node.ID || (ImportID && old.ImportID))) ||
        (old.File === File && old.BackupAt === BackupAt),
    )
  changeNotes(tx, (old) => [
    ...old.filter((note) => !isReplaced(note) && (note.ImportID || tx.get("nodes", note.NodeID))),
    ...notes,
  ])
  return Result.succeed(null)
}

/** Notes that a restore has installed all its archives, so that `--replace` begins anew the next time. */
export function endRestore(tx: Transaction): Answer<null> {
  changeNotes(tx, (notes) => notes.map(({ IsOpen: _, ...note }) => note))
  return Result.succeed(null)
}

function changeNotes(
  tx: Transaction,
  change: (notes: ReadonlyArray<RestoredCopy>) => ReadonlyArray<RestoredCopy>,
): void {
  for (const cluster of [...tx.all("clusters")])
    tx.update("clusters", { ...cluster, RestoredCopies: change(cluster.RestoredCopies ?? []) })
}

/** Moves the anchors of a restored folder to its node, and gives up a lost server that still holds it. */
function acceptFolder(context: NewTaskContext, node: Node, { Name, From }: ArrivedCopy, by: Actor | undefined): void {
  const { tx } = context
  releaseData(tx, Name)
  for (const record of [...tx.all("volumes")]) {
    const { HostFolder, Home = "" } = record
    const isOwn = [From, node.ID].includes(Home) || tx.get("nodes", Home)?.Status.State !== "ready"
    // An anchor that is on the node already refuses this, and needs nothing.
    if (HostFolder && isOwn && isWithin(cleanPath(HostFolder), Name)) useCopy(context, record, node, true, by)
  }
}

/** Makes the node the folder home of the replicas whose folders it has got. */
function moveFolderHomes(
  tx: Transaction,
  node: Node,
  folders: ReadonlyArray<ArrivedCopy>,
  restarts: ReadonlyArray<Restart>,
): void {
  const isRestored = (path: string): boolean => folders.some(({ Name }) => isWithin(path, Name))
  for (const { ID: ServiceID, Spec, FolderHomes = {} } of folders.length > 0 ? [...tx.all("services")] : []) {
    if (!foldersOf(Spec).some(({ folder }) => isRestored(folder))) continue
    for (const [slot, { Node, Paths, WasStopped }] of Object.entries(FolderHomes)) {
      const Slot = Number(slot)
      const isSent = restarts.some((one) => one.ServiceID === ServiceID && one.Slot === Slot && one.NodeID === node.ID)
      // A database whose data folder is not among them has to go on waiting for it.
      const isComplete = databaseFoldersOf(Spec).every(isRestored)
      if (isComplete && (isSent || folders.some(({ From }) => From === Node)))
        putFolderHome(tx, { ServiceID, Slot }, { Node: node.ID, Paths, Left: {}, ...(WasStopped && { WasStopped }) })
    }
  }
}

/** Records that the users of a node's own volume have their copy on the new node. */
function moveUsers(
  tx: Transaction,
  { ID: nodeId }: Node,
  { Name, From }: ArrivedCopy,
  restarts: ReadonlyArray<Restart>,
): void {
  const record = tx.get("volumes", Name)
  if (record === undefined) return
  const Users = record.Users.map((user): VolumeUser => {
    const sent = restarts.filter(
      (one) => one.NodeID === nodeId && tx.get("services", one.ServiceID)?.Spec.Name === user.Service,
    )
    const moved = (old: string, slot?: string): string =>
      old === From || sent.some(({ Slot }) => slot === undefined || Number(slot) === Slot) ? nodeId : old
    const { Node, Nodes, OwnCopy, AtHome } = user
    if (AtHome) return user
    return {
      ...user,
      Node: Node && moved(Node),
      OwnCopy: OwnCopy && moved(OwnCopy),
      Nodes: Nodes && Object.fromEntries(Object.entries(Nodes).map(([slot, old]) => [slot, moved(old, slot)])),
      DataOn: Node && moved(Node) === nodeId ? undefined : user.DataOn,
    }
  })
  const isKnown = record.Home === nodeId || copyOn(record, nodeId)?.Kind === "foreign"
  const Copies = isKnown
    ? record.Copies
    : withCopy(record.Copies, { Node: nodeId, Kind: "foreign", AsOf: tx.timestamp })
  changeVolume(tx, Name, { Users, Copies })
}

/** Replaces the task of a slot, whatever its restart policy says. A job or a script that has ended does not run again. */
function startAgain(
  context: NewTaskContext,
  node: Node,
  { ServiceID, Slot, NodeID, Name, Volumes = [] }: Restart,
): void {
  const { tx } = context
  const service = tx.get("services", ServiceID)
  if (!service || isJobMode(modeOf(service.Spec)) || isCheck(service.Spec) || runsOnce(tx, service)) return
  if (Slot === undefined ? !mayGetTask(service, tx.get("nodes", NodeID ?? "")) : isHalted(service)) return

  const place = Slot === undefined ? { NodeID: NodeID ?? "" } : { Slot }
  const tasks = tx
    .find("tasks", "slot", slotKey({ ServiceID, ...place }))
    .filter(({ DesiredState }) => DesiredState !== "remove")
  const last = newestOf(tasks)
  if (last === undefined || last.Status.State === "complete") return

  const cause = { ...onNode("volume-imported", node), Detail: Name }
  for (const { ID } of tasks.filter(isDesiredRunning)) stopTask(tx, ID, "shutdown", cause)
  const task = newTask(context, service, place, cause, "running", restartVersion(tx, service, last))

  // A task with a node does not wait for other data, so one that needs such data finds its node by the usual rules.
  const folderHome = service.FolderHomes?.[Slot ?? 0]
  const needsOtherData =
    requiredVolumes(tx, task).length > 0 ||
    ownCopiesOf(tx, task).some(({ nodeId }) => nodeId !== NodeID) ||
    (databaseFoldersOf(service.Spec).length > 0 && (folderHome?.Node ?? NodeID) !== NodeID)
  if (NodeID === undefined) return
  tx.update("tasks", {
    ...task,
    ...(!needsOtherData && { NodeID }),
    ...(Volumes.length > 0 && { Inherited: { NodeID, Volumes } }),
  })
}
