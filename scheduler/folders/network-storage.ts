/*
 * Keeps a second server off a database on network storage. That is a host folder which another node sees too, or a
 * volume that mounts a share. The leader has to do this, because a node sees only its own containers.
 *
 * 1. A server holds its data from its assignment until its node reports its end (`Task.Serves`).
 * 2. Meanwhile no other server of that data gets a node, whatever its service or project.
 * 3. While a database waits, so do the jobs of its project that write there.
 * 4. A silent node may still run the server. So its task is never orphaned after a timeout, and the wait goes on even
 *    if its service is removed.
 * 5. Only the user ends the wait for a node that is down, with `node rm` or `volume use`.
 * 6. A stack's replicas that ran side by side before these rules applied to them do not wait for each other.
 *
 * These rules do not apply to a mount that is `per-node`, or to a service with `drydock.share`. Servers that the leader
 * does not know are in standalone-servers.ts.
 */

import { compareFolders, type FolderFacts } from "../../core/model/data/folders.ts"
import { type NetworkData, shareOf } from "../../core/model/data/network-data.ts"
import {
  areConflictingServers,
  type DataDirectory,
  type MountedServer,
  mayBeSameDirectory,
  type PlacedUse,
  placeBelow,
  type Server,
  serverOfService,
} from "../../core/model/data/servers.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { type MountUse, usesOf } from "../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specRecordOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { lastingServer } from "../data/second-servers.ts"
import { isDesiredRunning, isServing, mayBeAlive } from "../tasks.ts"
import { folderHomeOf, mountingSpec, reportedFacts, stateOn } from "./rules.ts"

/** A task whose server may be running on network storage. */
export interface Holder extends Task {
  readonly Serves: NetworkData
}

export const holdersOf = (reader: Reader): ReadonlyArray<Holder> =>
  reader.find("tasks", "state", "serving").filter((task): task is Holder => task.Serves !== undefined)

/** The network share that a volume mounts. For an external volume, it comes from what the nodes have reported. */
export function shareBehind(reader: Reader, { mount, isVolume, volume = "" }: MountUse): string | undefined {
  const { Name, Options } = mount.VolumeOptions?.DriverConfig ?? {}
  return isVolume ? (shareOf(Name, Options) ?? reader.get("volumes", volume)?.Share) : undefined
}

function guardedServer(spec: ServiceSpec | undefined): MountedServer<PlacedUse> | undefined {
  const server = spec && serverOfService(spec)
  return server?.mount.policy === "per-node" || server?.hasShareLabel ? undefined : server
}

/** Describes a server's data on network storage. `Facts` are those of its host folder on one node. */
function dataOf(
  reader: Reader,
  server: MountedServer<PlacedUse>,
  Facts: FolderFacts | undefined,
): NetworkData | undefined {
  const { folder, volume = "", place, mount } = server.mount
  const root = folder ? Facts && (Facts.RealPath ?? folder) : shareBehind(reader, server.mount)
  if (root === undefined) return undefined
  const Directory = placeBelow(placeBelow(root, mount.VolumeOptions?.Subpath), server.directory.slice(place.length))
  return { Name: folder ?? volume, Directory, ...(server.mayBeBelow && { MayBeBelow: true }), ...(Facts && { Facts }) }
}

/** A stored or reported directory, in the form in which servers are compared. */
export const directoryOf = ({ Directory, MayBeBelow }: Pick<NetworkData, "Directory" | "MayBeBelow">): DataDirectory =>
  MayBeBelow ? { directory: Directory, mayBeBelow: true } : { directory: Directory }

/** The facts of a task's host folder if it is on network storage, as reported by the task's own node or by another. */
function sharedFacts(reader: Reader, task: Task, path: string): FolderFacts | undefined {
  const { NodeID = "" } = task
  const home = folderHomeOf(reader, task)
  const own = reportedFacts(task, path, NodeID) ?? (home?.Node === NodeID ? home.Filled?.[path] : undefined)
  if (own?.Storage === "network") return own

  const watched = Object.values(home?.Elsewhere?.[path] ?? {}).map(({ Facts }) => Facts)
  const surveyed = reader
    .find("tasks", "slot", slotKey(task))
    .flatMap(({ Folders }) => Object.values(Folders?.Facts?.[path] ?? {}))
  const others = [...watched, ...surveyed].filter((facts) => facts?.Storage === "network")
  // If the task's own node has reported no facts, those of another node are used. Its own may have failed before it
  // could report the first files.
  return own === undefined ? others[0] : others.find((facts) => compareFolders(own, facts) === "shared")
}

/** Rule 1: records in `Task.Serves` the data on network storage that a database task holds. */
export function noteServedData(tx: Transaction, task: Task): void {
  if (!mayBeAlive(task)) return
  const server = guardedServer(mountingSpec(tx, task))
  if (server === undefined || !policyOf(tx).knowsVolumes) return
  // A task's record is redone if `MayBeBelow` differs, because Drydock 0.12.0 stored a guess for an unknown directory.
  if (task.Serves && task.Serves.MayBeBelow === server.mayBeBelow) return
  const { folder } = server.mount
  const facts = task.Serves?.Facts ?? (folder === undefined ? undefined : sharedFacts(tx, task, folder))
  const Serves = dataOf(tx, server, facts)
  if (Serves) tx.update("tasks", { ...task, Serves })
}

export interface Asker {
  readonly server: MountedServer<PlacedUse>
  /** If the task is a job: the ID of this database's service, whose running server is no obstacle to the job. */
  readonly serviceId?: string
  /** Whether that database is stopped, in which case the job does not wait for other services' servers. */
  readonly isStopped?: boolean
}

/**
 * The database servers on whose behalf a task may have to wait: its own, and for a job (rule 3) those of its project to
 * whose mounts it writes.
 */
export function askersFor(reader: Reader, task: Task): ReadonlyArray<Asker> {
  const spec = mountingSpec(reader, task)
  if (spec === undefined || !policyOf(reader).knowsVolumes) return []
  const own = guardedServer(spec)
  const askers: Array<Asker> = own ? [{ server: own }] : []
  if (task.JobIteration === undefined) return askers

  const written = usesOf(spec).flatMap(({ isWritable, volume }) => (isWritable && volume) || [])
  for (const { ID, Spec, JobStatus } of reader.find("services", "stack", stackNameOf(spec) ?? "")) {
    const server = JobStatus ? undefined : guardedServer(Spec)
    if (server && written.includes(server.mount.volume ?? ""))
      askers.push({ server, serviceId: ID, isStopped: lastingServer(Spec) === undefined })
  }
  return askers
}

/** Whether any server can ever keep this task off a node. */
export const mayMeetHolder = (reader: Reader, task: Task): boolean =>
  askersFor(reader, task).some(({ server: { mount } }) => mount.folder ?? shareBehind(reader, mount))

/** Rules 2 and 3: the server that keeps a task off this node. */
export function holderAgainst(reader: Reader, task: Task, nodeId: string): Holder | undefined {
  const holders = holdersOf(reader).filter(({ ID }) => ID !== task.ID)
  if (holders.length === 0) return undefined

  const dataBeside = (server: MountedServer<PlacedUse>, { Serves }: Holder): NetworkData | undefined => {
    const { folder = "" } = server.mount
    if ((stateOn(task, folder, nodeId) ?? "unknown") !== "unknown")
      return dataOf(reader, server, reportedFacts(task, folder, nodeId))
    // A node that has not reported on the folder is assumed to see the shared one, even under another path.
    if (folder === Serves.Name) return dataOf(reader, server, Serves.Facts)
    const reported = Object.values(task.Folders?.Facts?.[folder] ?? {}).find(({ Storage }) => Storage === "network")
    return dataOf(reader, server, reported)
  }
  const askers = askersFor(reader, task)
  return holders.find((holder) =>
    askers.some(({ server, serviceId, isStopped }) => {
      const data = dataBeside(server, holder)
      if (data === undefined || (data.Facts && compareFolders(data.Facts, holder.Serves.Facts) !== "shared"))
        return false
      if (holder.ServiceID === serviceId) return !isDesiredRunning(holder)
      if (slotKey(holder) === slotKey(task)) return data.Name === holder.Serves.Name || isSameDirectory(data, holder)
      if (holder.ServiceID === task.ServiceID && runsSideBySide(reader, task)) return false
      return !isStopped && isSameDirectory(data, holder) && isConflicting(reader, server, holder)
    }),
  )
}

function isSameDirectory(data: NetworkData, { Serves }: Holder): boolean {
  const { Name, Directory, Facts } = data
  // Different inodes mean different shares at one path. A template gives each replica its own directory.
  const isOtherShare = Name === Serves.Name && Facts?.Inode !== Serves.Facts?.Inode
  return mayBeSameDirectory(directoryOf(data), directoryOf(Serves)) && !isOtherShare && !Directory.includes("{{")
}

function isConflicting(reader: Reader, server: Server, holder: Holder): boolean {
  const { ServiceName = "", ServiceLabels = {}, Spec = {} } = specRecordOf(reader, holder) ?? {}
  // The holder's service may have been removed, so its spec record is the fallback.
  const spec = mountingSpec(reader, holder) ?? { Name: ServiceName, Labels: ServiceLabels, TaskTemplate: Spec }
  const other = serverOfService(spec)
  return (
    other !== undefined && !server.canShare && areConflictingServers(server, { ...other, directory: server.directory })
  )
}

export const isLost = (reader: Reader, { NodeID = "" }: Holder): boolean =>
  reader.get("nodes", NodeID)?.Status.State === "down"

/**
 * Rule 5: orphans the servers of this volume or folder on nodes that are down, once the user has confirmed that they
 * are off. Returns whether there were any.
 */
export function releaseData(tx: Transaction, name: string): boolean {
  const lost = holdersOf(tx).filter((holder) => holder.Serves.Name === name && isLost(tx, holder))
  const Status = { Timestamp: tx.timestamp, State: "orphaned", Message: "given up with 'drydock volume use'" } as const
  for (const task of lost) tx.update("tasks", { ...task, Status })
  return lost.length > 0
}

/**
 * Rule 6: notes the directory of each stack's database of which several replicas run. Whether it is on network storage
 * is not known yet, because no node has been asked about a stack's folders.
 */
export function noteSideBySide(tx: Transaction): void {
  for (const service of [...tx.all("services")]) {
    const server = isOfProject(service.Spec.Labels) ? undefined : guardedServer(service.Spec)
    if (server === undefined || server.canShare || !(server.mount.folder ?? shareBehind(tx, server.mount))) continue
    const running = tx.find("tasks", "service", service.ID).filter(isServing)
    if (new Set(running.map(slotKey)).size > 1) tx.update("services", { ...service, SideBySideOn: server.directory })
  }
}

/** Ends rule 6 for a service that has one replica now, or another directory. A scaling to 0 is only a pause. */
export function endSideBySide(tx: Transaction, service: Service | undefined): void {
  if (service === undefined) return
  const { SideBySideOn, ...rest } = service
  const isAlone = modeOf(rest.Spec) === "replicated" && replicasOf(rest.Spec) === 1
  if (SideBySideOn && (isAlone || serverOfService(rest.Spec)?.directory !== SideBySideOn)) tx.update("services", rest)
}

/** Whether rule 6 lets a task share its directory with the other replicas of its service. */
export function runsSideBySide(reader: Reader, task: Task): boolean {
  const { Spec, SideBySideOn, FolderHomes = {} } = reader.get("services", task.ServiceID) ?? {}
  const server = Spec && SideBySideOn ? serverOfService(Spec) : undefined
  if (server === undefined) return false
  const { folder } = server.mount
  if (folder === undefined || task.Serves) return true
  const known = Object.values(FolderHomes).map(({ Filled }) => Filled?.[folder])
  return [...known, ...Object.values(task.Folders?.Facts?.[folder] ?? {})].some((facts) => facts?.Storage === "network")
}
