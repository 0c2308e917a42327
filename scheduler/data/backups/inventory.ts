/*
 * Lists the data that a backup has to save. The store says which copies are in use (`listCopies`), and the nodes then
 * say what those hold (`applyStates`).
 */

import * as Result from "effect/Result"
import type { Mount } from "../../../core/model/container-spec.ts"
import type { CopyMount, CopyState, DataCopy } from "../../../core/model/data/backup.ts"
import { isWithin } from "../../../core/model/data/databases.ts"
import { haveSameIdentity } from "../../../core/model/data/folders.ts"
import { isRandomName, sharedPathOf } from "../../../core/model/data/kept-volumes.ts"
import { modeOf, replicasOf } from "../../../core/model/defaults.ts"
import { runsThisRelease } from "../../../core/model/features.ts"
import { skipsBackup } from "../../../core/model/labels/volume-labels.ts"
import { mountsOf, useOf } from "../../../core/model/mounts.ts"
import { type Node, nodeName } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import { isTerminal, type Task } from "../../../core/model/task.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import { type Reader, specOf } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import { databaseFoldersOf, expectsFiles } from "../../folders/rules.ts"
import { isDesiredRunning, mayBeAlive, newestOf } from "../../tasks.ts"
import { exportSource, nodeError } from "../../volumes/archives.ts"
import { bindingOf } from "../../volumes/binding.ts"
import { copies_max, copyOn } from "../../volumes/records.ts"
import { userOf } from "../../volumes/starts.ts"
import { acceptsNode, type LiveUser } from "../../volumes/users.ts"
import { hadContainer } from "../past-tasks.ts"
import { mountedName, needsDriver, type TaskPlace } from "./mounted-names.ts"

/** A copy that services use, and what a backup can do with it. */
export interface ListedCopy extends DataCopy {
  /** Set if the labels of all its services leave the copy out. */
  readonly IsSkipped?: true | undefined
  /** Why the copy cannot be saved. */
  readonly Problem?: string | undefined
  /** Set if no task shows that this node has the copy. It then counts only if it has files. */
  readonly IsGuess?: true | undefined
  /** Set for a database's folder that is known to have had files. */
  readonly ExpectsFiles?: true | undefined
  /** Set for a host folder that a task is to run on now, so that it has to exist. */
  readonly IsNeeded?: true | undefined
  /** The volumes with `o: bind` through which services mount a host folder. */
  readonly Through?: ReadonlyArray<string> | undefined
  readonly Bytes?: number | undefined
}

/** One mount of a copy. A copy is made of all that have its name and node. */
interface Finding extends Omit<ListedCopy, "Mounts" | "Node" | "IsSkipped"> {
  readonly service: Service
  readonly slot: number | undefined
  readonly target: string
}

/** What is known about a copy before its node has been asked. */
type Known = Pick<ListedCopy, "IsGuess" | "IsNeeded" | "Through">

const driverProblem = "it has a driver or options, so only its own storage can back it up"

/** Why a node can neither save nor restore copies. */
export const backupError = (node: Node): string | undefined =>
  nodeError(node) ??
  (runsThisRelease(node) ? undefined : `${nodeName(node)} runs an earlier release, so upgrade it first`)

export function listCopies(reader: Reader): ReadonlyArray<ListedCopy> {
  const findings = [
    ...[...reader.all("volumes")].flatMap((record) => homeOf(reader, record)),
    ...[...reader.all("services")].flatMap((service) => ownCopiesOf(reader, service)),
  ]
  const byCopy = new Map<string, Array<Finding>>()
  for (const finding of findings) {
    const key = `${finding.Name} ${finding.NodeID}`
    byCopy.set(key, byCopy.get(key) ?? [])
    byCopy.get(key)?.push(finding)
  }
  return [...byCopy.keys()].sort().flatMap((key) => merged(reader, byCopy.get(key) ?? []))
}

function merged(reader: Reader, findings: ReadonlyArray<Finding>): ReadonlyArray<ListedCopy> {
  const [first] = findings
  if (first === undefined) return []
  const { Name, NodeID, Scope, Identity } = first
  const node = reader.get("nodes", NodeID)
  const mounts = findings.map(({ service: { Spec }, slot: Slot, target: Target }): CopyMount => {
    return { Service: Spec.Name, Stack: stackNameOf(Spec), Slot, Target }
  })
  const IsSkipped = findings.every(({ service, target }) => skipsBackup(service.Spec.Labels, target)) || undefined
  const IsGuess = findings.every((finding) => finding.IsGuess) || undefined
  if (IsSkipped && IsGuess) return []
  return [
    {
      Name,
      NodeID,
      Node: node ? nodeName(node) : "",
      Scope,
      Identity,
      Mounts: distinct(mounts),
      IsSkipped,
      IsGuess,
      ExpectsFiles: findings.some((finding) => finding.ExpectsFiles) || undefined,
      IsNeeded: findings.some((finding) => finding.IsNeeded) || undefined,
      Through: [...new Set(findings.flatMap(({ Through = [] }) => Through))],
      Problem: first.Problem ?? (node && backupError(node)),
    },
  ]
}

const distinct = (mounts: ReadonlyArray<CopyMount>): ReadonlyArray<CopyMount> => [
  ...new Map(mounts.map((mount) => [`${mount.Service} ${mount.Slot} ${mount.Target}`, mount])).values(),
]

const slotOf = ({ Spec }: Service, task: Task): number | undefined =>
  modeOf(Spec) === "replicated" ? task.Slot : undefined

/** The users that have to run at the home of a protected volume. There are none if the volume is not protected. */
const boundUsers = (reader: Reader, record: VolumeRecord | undefined): ReadonlyArray<LiveUser> =>
  record?.Fixed ? bindingOf(reader, record).bound : []

/**
 * The home of a protected volume. It is saved even if its services only read it, because they would wait for it after a
 * loss.
 */
function homeOf(reader: Reader, record: VolumeRecord): ReadonlyArray<Finding> {
  const { ID: Name, Home: NodeID = "", NewBy, Identity } = record
  const users = NewBy ? [] : boundUsers(reader, record).filter(({ claim }) => useOf(claim.mount).kind !== "anchor")
  const writers = users.filter(({ claim }) => claim.isWritable)
  if (users.length === 0) return []

  const refusal = Result.match(exportSource(reader, Name), {
    onFailure: ({ message }) => message,
    onSuccess: () => undefined,
  })
  const copy = {
    Name,
    NodeID,
    Scope: "cluster",
    Identity: Identity?.ID,
    Problem: refusal?.replace(/^.*? cannot be exported: /, ""),
  } as const
  return (writers.length > 0 ? writers : users).flatMap(({ service, claim, slot, tasks }) => {
    const slots = slot === undefined && tasks.length > 0 ? tasks.map((task) => slotOf(service, task)) : [slot]
    return slots.map((own) => ({ ...copy, service, slot: own, target: useOf(claim.mount).target }))
  })
}

/** The copies that a service writes to, apart from the homes that bind it. */
function ownCopiesOf(reader: Reader, service: Service): ReadonlyArray<Finding> {
  const { Spec } = service
  const isWritten = (mount: Mount): boolean => useOf(mount).isWritable
  const driven = mountsOf(Spec).filter((mount) => isWritten(mount) && needsDriver(mount))
  const findings = driven.map((mount): Finding => {
    const { target } = useOf(mount)
    const Name = mount.Source || `${Spec.Name}:${target}`
    return { Name, NodeID: "", Scope: "share", Problem: driverProblem, service, slot: undefined, target }
  })

  function add(Name: string | undefined, target: string, { node, slot }: TaskPlace, known: Known = {}): void {
    if (Name === undefined) return
    const record = reader.get("volumes", Name)
    const isBound = boundUsers(reader, record).some((user) => user.service === service && (user.slot ?? slot) === slot)
    const isUsedHere = reader
      .find("tasks", "node", node.ID)
      .some((task) => task.ServiceID === service.ID && mayBeAlive(task))
    // A bound writer may still run on a copy of its own, until it is next replaced.
    if (isBound && (record?.Home === node.ID || !isUsedHere)) return
    if (record && copyOn(record, node.ID)?.Kind === "kept") return

    const home = service.FolderHomes?.[slot ?? 0]
    const isExpected = home?.Node === node.ID && databaseFoldersOf(Spec).includes(Name) && expectsFiles(home, Name)
    const where = record?.NotLocal
      ? ({ NodeID: "", Scope: "share", Problem: driverProblem } as const)
      : ({ NodeID: node.ID, Scope: "node", ...known } as const)
    findings.push({ Name, ...where, ExpectsFiles: isExpected || undefined, service, slot, target })
  }

  function addMount(mount: Mount, place: TaskPlace, known: Known, slot = place.slot): void {
    const { folder, target, isVolume } = useOf(mount)
    const nameOf = (one: Mount): string | undefined => mountedName(service, one, { ...place, slot })
    const volume = folder && isVolume ? nameOf({ ...mount, VolumeOptions: {} }) : undefined
    add(nameOf(mount), target, place, {
      ...known,
      IsNeeded: folder ? known.IsNeeded : undefined,
      Through: volume ? [volume] : [],
    })
  }

  const tasks = tasksWithData(reader, service)
  for (const { task, node } of tasks) {
    const place = { node, slot: slotOf(service, task), taskId: task.ID }
    const mounts = specOf(reader, task)?.ContainerSpec?.Mounts ?? []
    const isWanted = reader
      .find("tasks", "slot", slotKey(task))
      .some((one) => isDesiredRunning(one) && !isTerminal(one.Status.State))
    for (const mount of mounts.filter(isWritten)) addMount(mount, place, { IsNeeded: isWanted || undefined }, task.Slot)
    for (const { Name, Target, Path, Written } of task.Status.Volumes ?? []) {
      const mount = mounts.find((one) =>
        Path ? sharedPathOf(one) === Path && isWritten(one) : useOf(one).target === Target,
      )
      const isData = Path ? Written !== undefined && mount !== undefined : mount === undefined || isWritten(mount)
      // The anonymous volumes of a job end with its run.
      if (isData && (Path || !service.JobStatus)) add(Name, mount ? useOf(mount).target : (Target ?? ""), place)
    }
  }

  if (tasks.length > 0 && (modeOf(Spec) !== "replicated" || tasks.length >= replicasOf(Spec))) return findings
  for (const mount of mountsOf(Spec).filter(isWritten)) {
    const recorded = recordedPlaces(reader, service, mount)
    const isGuess = recorded.length + tasks.length === 0 || undefined
    for (const place of isGuess ? possiblePlaces(reader, service, mount) : recorded)
      addMount(mount, place, { IsGuess: isGuess })
  }
  return findings
}

/** The tasks whose nodes have a service's data: in each slot the last that had a container, and any that still runs. */
function tasksWithData(reader: Reader, service: Service): ReadonlyArray<{ readonly task: Task; readonly node: Node }> {
  const bySlot = new Map<string, Array<Task>>()
  for (const task of reader.find("tasks", "service", service.ID))
    if (hadContainer(task) && task.DesiredState !== "remove")
      bySlot.set(slotKey(task), [...(bySlot.get(slotKey(task)) ?? []), task])

  return [...bySlot.values()].flatMap((tasks) => {
    const last = newestOf(tasks)
    return tasks.flatMap((task) => {
      const node = reader.get("nodes", task.NodeID ?? "")
      const isCurrent = task === last || (mayBeAlive(task) && isDesiredRunning(task))
      return node && isCurrent && (task.Slot !== undefined || acceptsNode(service, node)) ? { task, node } : []
    })
  })
}

/** Where the records of volumes and folders say that a service has last used a mount. They outlast its tasks. */
function recordedPlaces(reader: Reader, service: Service, mount: Mount): ReadonlyArray<TaskPlace> {
  const { folder } = useOf(mount)
  const ofFolders = Object.entries(service.FolderHomes ?? {}).flatMap(([slot, { Node, Paths }]) =>
    folder !== undefined && Paths.includes(folder) ? { nodeId: Node, slot: Number(slot), name: folder } : [],
  )
  const ofVolumes = reader.find("volumes", "service", service.Spec.Name).flatMap((record) => {
    const { Node, Nodes = {}, Slot = 1 } = userOf(record, service) ?? {}
    const nodes = Node === undefined ? Object.entries(Nodes) : [[Slot, Node] as const]
    return nodes.map(([slot, nodeId]) => ({ nodeId, slot: Number(slot), name: record.ID }))
  })
  return [...ofFolders, ...ofVolumes].flatMap(({ nodeId, slot, name }) => {
    const node = reader.get("nodes", nodeId)
    const place = node && { node, slot: modeOf(service.Spec) === "replicated" ? slot : undefined }
    return place && mountedName(service, mount, place) === name ? place : []
  })
}

/** Where a service may have used a mount, if nothing says where it has. Its name may depend on a slot that is gone. */
function possiblePlaces(reader: Reader, service: Service, mount: Mount): ReadonlyArray<TaskPlace> {
  const nodes = [...reader.all("nodes")].filter((node) => acceptsNode(service, node))
  return nodes.flatMap((node) => {
    const nameIn = (slot: number) => mountedName(service, mount, { node, slot })
    if (modeOf(service.Spec) !== "replicated" || nameIn(1) === nameIn(2)) return [{ node, slot: undefined }]
    return Array.from({ length: copies_max }, (_, index): TaskPlace => ({ node, slot: index + 1 }))
  })
}

/**
 * Completes the list with what the nodes have reported. `stateOf` returns the error if a node has not answered. Copies
 * without data are dropped, and those that another archive is going to contain are merged into it.
 */
export function applyStates(
  copies: ReadonlyArray<ListedCopy>,
  stateOf: (copy: ListedCopy, name: string) => CopyState | string | undefined,
): ReadonlyArray<ListedCopy> {
  const found = copies.flatMap((listed) => {
    const stale = listed.Through?.find((volume) => leadsElsewhere(stateOf(listed, volume), listed.Name))
    const state = stale ? staleProblem(stale) : stateOf(listed, listed.Name)
    const copy = typeof state === "object" ? withState(listed, state) : { ...listed, Problem: listed.Problem ?? state }
    const isSilent = typeof state === "object" ? state.State === "unknown" : stale === undefined
    return copy ? { copy, isSilent, facts: typeof state === "object" && !copy.Problem ? state.Facts : undefined } : []
  })
  type Found = (typeof found)[number]

  function contains(outer: Found, inner: Found): boolean {
    const [{ RealPath = "", Storage } = {}, own] = [outer.facts, inner.facts]
    if (outer === inner || inner.copy.IsSkipped) return false
    // A node that does not answer has the same share as the others.
    const isSameShare = own
      ? own.Storage === "network" && haveSameIdentity(own, outer.facts)
      : inner.isSilent && inner.copy.Problem !== undefined
    if (outer.copy.Name === inner.copy.Name) return Storage === "network" && isSameShare
    const isBelow = isWithin(inner.copy.Name, outer.copy.Name) && isWithin(own?.RealPath ?? "", RealPath)
    return outer.copy.NodeID === inner.copy.NodeID && isBelow
  }
  const folders = found.filter(({ copy, facts }) => facts && copy.Name.startsWith("/"))
  function outermost(one: Found): Found {
    const isEarlier = (other: Found) =>
      other.copy.Name !== one.copy.Name || !one.facts || folders.indexOf(other) < folders.indexOf(one)
    const outer = one.copy.Name.startsWith("/") && folders.find((other) => contains(other, one) && isEarlier(other))
    return outer ? outermost(outer) : one
  }

  const mounts = new Map<Found, ReadonlyArray<CopyMount>>()
  for (const one of found) {
    const outer = outermost(one)
    mounts.set(outer, [...(mounts.get(outer) ?? []), ...one.copy.Mounts])
  }
  return Array.from(mounts, ([{ copy }, all]) => ({ ...copy, Mounts: distinct(all) }))
}

/** Whether a volume is not bound to this folder. An engine ignores a mount's options if the volume exists already. */
function leadsElsewhere(volume: CopyState | string | undefined, folder: string): boolean {
  if (typeof volume !== "object" || volume.State === "missing") return false
  return volume.State !== "driver" || (volume.Facts?.RealPath ?? folder) !== folder
}

const staleProblem = (volume: string): string =>
  `the data is not there, because volume ${volume} was created with other options than its service has now`

/** A copy with its state, or undefined if it has nothing to save. */
function withState(copy: ListedCopy, { State, IsFile, Bytes, Facts }: CopyState): ListedCopy | undefined {
  const failing = (Problem: string): ListedCopy => ({ ...copy, Problem })
  if (State === "driver") return failing(driverProblem)
  if (State === "unknown") return failing(`${copy.Node} cannot read it`)
  if (State !== "filled" && copy.ExpectsFiles) return failing("it is a database's folder, and its files are gone")
  if (State === "missing" && (copy.Scope === "cluster" || copy.IsNeeded))
    return failing(`${copy.Node} does not have it`)

  const isScratch = copy.IsGuess || (copy.Scope === "node" && isRandomName(copy.Name))
  if (State === "missing" || State === "special" || (State === "empty" && isScratch)) return undefined
  const Scope = copy.Name.startsWith("/") && Facts?.Storage === "network" ? "share" : copy.Scope
  return { ...copy, Scope, IsFile, Bytes, IsEmpty: State === "empty" || undefined }
}
