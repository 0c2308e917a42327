/*
 * Decides for each archive of a backup whether it is restored, and on which node. It goes through these questions:
 *
 * 1. Does a service mount it? Otherwise it is not restored.
 * 2. Has an earlier run of this restore installed it?
 * 3. Does the cluster have other data in its place? That is replaced only on request.
 * 4. Is its node given, by the user or by its name? Otherwise the scheduler's placement chooses one.
 */

import * as Result from "effect/Result"
import { cleanPath } from "../../../core/go/path.ts"
import { isCheck } from "../../../core/model/check.ts"
import { type CopyState, overlap, type RestoredCopy, type SavedCopy } from "../../../core/model/data/backup.ts"
import { isWithin } from "../../../core/model/data/databases.ts"
import { isJobMode, modeOf } from "../../../core/model/defaults.ts"
import { type Node, nodeName } from "../../../core/model/node.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { type Member, tasksOf } from "../../groups/graph.ts"
import { mayGetTask } from "../../orchestrator/nodes.ts"
import { compareRanks } from "../../placement/ranking.ts"
import { isDesiredRunning, mayBeAlive } from "../../tasks.ts"
import { importTarget, recordError } from "../../volumes/archives.ts"
import { bindingOf } from "../../volumes/binding.ts"
import { type Arrival, arrivalOf, placeArrivals } from "../../volumes/import-placement.ts"
import { restoredAtOf } from "../../volumes/inherited.ts"
import { copyOn } from "../../volumes/records.ts"
import { acceptsNode } from "../../volumes/users.ts"
import { type ArchiveUse, useOfArchive } from "./archive-users.ts"
import { backupError } from "./inventory.ts"

export interface RestoreRequest {
  /** When the backup began, by the cluster's clock. It also identifies the backup. */
  readonly BackupAt: number
  readonly Archives: ReadonlyArray<SavedCopy>
  /** The IDs of the nodes that the user has chosen, by the host name in the backup. */
  readonly Nodes: Readonly<Record<string, string>>
  readonly Replace: boolean
  /** Whether the user has named the data to restore. Its node then counts as lost as soon as it is down. */
  readonly IsNamed: boolean
}

/** A replica, or a global service's task, that has to run on restored data. */
export interface AwaitedTask {
  readonly ServiceID: string
  readonly Service: string
  readonly Slot?: number | undefined
}

export interface RestoreStep {
  readonly File: string
  /**
   * "replace" is a restore that sets other data aside, and "done" means that nothing is left to do. With "keep", the
   * cluster has other data. With "fail", `Reason` says why the archive cannot be restored.
   */
  readonly Action: "restore" | "replace" | "done" | "keep" | "fail"
  readonly Reason?: string | undefined
  /** The volume or folder that gets the data, and its node. */
  readonly Name: string
  readonly NodeID?: string | undefined
  readonly Node?: string | undefined
  /** Archives with the same number and node are installed together. */
  readonly Batch?: number | undefined
  readonly Awaited: ReadonlyArray<AwaitedTask>
  /** For a folder on network storage: the IDs of all nodes on which a task sees the data. */
  readonly Sharers?: ReadonlyArray<string> | undefined
}

/** A protected volume or pinned folder that has lost its node, and that the restore does not bring back. */
export interface LackingData {
  readonly Name: string
  readonly HostFolder?: string | undefined
  readonly Stack?: string | undefined
  readonly Waiting: ReadonlyArray<AwaitedTask>
  /** The name of a node on which it could start empty. */
  readonly Node?: string | undefined
}

export interface RestorePlan {
  readonly Steps: ReadonlyArray<RestoreStep>
  readonly Lacking: ReadonlyArray<LackingData>
}

/** What the nodes have reported: the state of a volume or folder, or the error of a node that has not answered. */
export type StateOf = (nodeId: string, name: string) => CopyState | string | undefined

/** What becomes of an archive, before any node is chosen. */
interface Verdict {
  readonly action: RestoreStep["Action"]
  readonly reason?: string | undefined
  readonly node?: Node | undefined
  readonly preferred?: ReadonlyArray<Node | undefined>
}

const usableNodes = (reader: Reader): ReadonlyArray<Node> =>
  [...reader.all("nodes")].filter((node) => !backupError(node))

/** The names that each node has to report on before a restore can be planned, by the node's ID. */
export function namesToInspect(
  reader: Reader,
  { Archives }: RestoreRequest,
): ReadonlyMap<string, ReadonlyArray<string>> {
  const uses = Archives.flatMap((archive) => useOfArchive(reader, archive) ?? [])
  const namesOn = (node: Node): ReadonlyArray<string> => [...new Set(uses.map(({ nameOn }) => nameOn(node)))]
  return new Map(usableNodes(reader).map((node) => [node.ID, namesOn(node)]))
}

export function planRestore(reader: Reader, request: RestoreRequest, stateOf: StateOf, now: number): RestorePlan {
  const judge = new Judge(reader, request, stateOf, now)
  const judged = request.Archives.map((archive) => {
    const use = useOfArchive(reader, archive)
    const verdict = use ? judge.verdictOn(archive, use) : failing("no service of this cluster writes to it")
    const arrival = use && verdict.action !== "fail" ? judge.arrivalOf(archive, use, verdict) : undefined
    return { archive, use, verdict, arrival }
  })
  const placements = placeArrivals(
    reader,
    judged.flatMap(({ arrival }) => arrival ?? []),
  )

  const steps = judged.map(({ archive, use, verdict, arrival }): RestoreStep => {
    const { File, Name } = archive
    const { batch: Batch, node: placed = Result.fail(verdict.reason) } = (arrival && placements.get(arrival)) ?? {}
    const node = reader.get("nodes", Result.getOrUndefined(placed) ?? "")
    if (!use || !node)
      return { File, Name, Action: "fail", Reason: Result.isFailure(placed) ? placed.failure : undefined, Awaited: [] }

    const name = use.nameOn(node)
    const Action = verdict.action === "restore" && judge.hasFiles(node, name) ? "replace" : verdict.action
    const Awaited = Action === "keep" ? [] : awaitedOf(reader, use.users, node, archive.Scope === "cluster")
    const sharers = archive.Scope === "share" ? judge.nodesWithShare(use) : []
    const Sharers = sharers.includes(node) ? sharers.map(({ ID }) => ID) : undefined
    const place = { NodeID: node.ID, Node: nodeName(node), Sharers }
    return { File, Name: name, Action, Reason: verdict.reason, ...place, Batch, Awaited }
  })
  const Steps = withoutLinkedFolders(steps, stateOf)
  return { Steps, Lacking: lackingData(reader, Steps) }
}

/**
 * Fails the steps for folders within another restored one. Such a folder has an archive of its own because it was behind
 * a symbolic link. Unless the node has a link there already, the outer archive would either displace the restored files,
 * or lead them to a place that nobody has inspected.
 */
function withoutLinkedFolders(steps: ReadonlyArray<RestoreStep>, stateOf: StateOf): ReadonlyArray<RestoreStep> {
  const writing = steps.filter(({ Action }) => Action === "restore" || Action === "replace")
  function realPathOf({ NodeID = "", Name }: RestoreStep): string | undefined {
    const state = stateOf(NodeID, Name)
    return typeof state === "object" && state.State !== "missing" ? state.Facts?.RealPath : undefined
  }
  function covers(outer: RestoreStep, inner: RestoreStep): boolean {
    if (outer.NodeID !== inner.NodeID || outer.Name === inner.Name || !isWithin(inner.Name, outer.Name)) return false
    const path = realPathOf(inner)
    return path === undefined || isWithin(path, realPathOf(outer) ?? outer.Name)
  }

  return steps.map((step) => {
    const outer = writing.includes(step) && writing.find((other) => covers(other, step))
    if (!outer) return step
    const Reason =
      `it was behind a link within ${outer.Name}; once that folder is restored, ` +
      "make sure that the link leads to the right folder, and restore this one by its name"
    return { File: step.File, Name: step.Name, Action: "fail", Reason, Awaited: [] }
  })
}

const failing = (reason: string): Verdict => ({ action: "fail", reason })

class Judge {
  readonly #reader: Reader
  readonly #request: RestoreRequest
  readonly #stateOf: StateOf
  readonly #nodes: ReadonlyArray<Node>
  readonly #restored: ReadonlyArray<RestoredCopy>
  /** How long ago the cluster's state was restored, if that was after the backup. */
  readonly #restored_ms: number | undefined
  /** The names that archives with a given node have taken so far, by the node's ID. */
  readonly #taken = new Map<string, ReadonlyArray<SavedCopy>>()

  constructor(reader: Reader, request: RestoreRequest, stateOf: StateOf, now: number) {
    this.#reader = reader
    this.#request = request
    this.#stateOf = stateOf
    this.#nodes = usableNodes(reader)
    this.#restored = [...reader.all("clusters")][0]?.RestoredCopies ?? []
    const restoredAt = restoredAtOf(reader) ?? 0
    this.#restored_ms = restoredAt >= request.BackupAt ? now - restoredAt : undefined
  }

  verdictOn(archive: SavedCopy, use: ArchiveUse): Verdict {
    const done = this.#doneOn(archive, use)
    const verdict: Verdict = done ? { action: "done", node: done } : this.#verdictByScope(archive, use)
    const { node, action } = verdict
    if (node === undefined) return verdict

    const taken = this.#taken.get(node.ID) ?? []
    if (action === "restore") {
      const isShared = archive.Scope === "share" && this.nodesWithShare(use).includes(node)
      const excluding = isShared ? undefined : use.users.find(({ service }) => !acceptsNode(service, node))
      if (excluding) return failing(`the constraints of ${excluding.service.Spec.Name} exclude ${nodeName(node)}`)
      const other = taken.find(({ Name, NodeID }) => NodeID !== archive.NodeID && overlap(Name, archive.Name))
      const refusal = other ? `it gets the copy of ${other.Node}` : this.#refusal(archive, use, node)
      if (refusal) return failing(`${nodeName(node)} cannot take it, because ${refusal}`)
    }
    if (action !== "keep") this.#taken.set(node.ID, [...taken, archive])
    return verdict
  }

  arrivalOf(archive: SavedCopy, use: ArchiveUse, { node, preferred = [] }: Verdict): Arrival {
    return {
      from: archive.NodeID,
      record: this.#recordOf(archive),
      // The users of a share can reach it from any node.
      users: archive.Scope === "share" ? [] : use.users,
      nodeId: node?.ID,
      preferred: preferred.flatMap((one) => one?.ID ?? []),
      nameOn: use.nameOn,
      refusalOn: (candidate) => this.#refusal(archive, use, candidate),
    }
  }

  hasFiles(node: Node, name: string): boolean {
    return this.#state(node, name)?.State === "filled"
  }

  /**
   * The nodes that have network storage at a folder's path. Those on which its writers run come first, because only the
   * node that exchanges the files can stop its tasks before they write to the new ones.
   */
  nodesWithShare({ users, nameOn }: ArchiveUse): ReadonlyArray<Node> {
    const tasks = users.flatMap((user) => tasksOf(this.#reader, user)).filter(mayBeAlive)
    const rank = (node: Node): ReadonlyArray<number> => [
      -tasks.filter(({ NodeID }) => NodeID === node.ID).length,
      users.filter(({ service }) => !acceptsNode(service, node)).length,
    ]
    return this.#nodes
      .filter((node) => this.#state(node, nameOn(node))?.Facts?.Storage === "network")
      .sort((a, b) => compareRanks(rank(a), rank(b)))
  }

  #verdictByScope(archive: SavedCopy, use: ArchiveUse): Verdict {
    const chosen = this.#reader.get("nodes", this.#request.Nodes[archive.Node] ?? "")
    if (archive.Scope === "cluster") return this.#verdictOnHome(archive, use, chosen)
    if (archive.Scope === "node") return this.#verdictOnOwnCopy(archive, use, chosen)

    const node = chosen ?? this.nodesWithShare(use)[0]
    if (node === undefined) return failing("it was on network storage, which no node has mounted at that path")
    return this.#unlessKept([node], archive, use) ?? { action: "restore", node }
  }

  #verdictOnHome(archive: SavedCopy, use: ArchiveUse, chosen: Node | undefined): Verdict {
    const record = this.#recordOf(archive)
    const error = record && recordError(this.#reader, record)
    if (error) return failing(error)

    const home = this.#reader.get("nodes", record?.Home ?? "")
    // After a recovery, the volume may have moved to any node since the state was saved.
    const elsewhere = record?.Fixed && !record.Unconfirmed ? [] : this.#nodes
    const holders = [home, ...elsewhere.filter(({ ID }) => !record || copyOn(record, ID)?.Kind !== "kept")]
    const kept = this.#unlessKept(holders, archive, use)
    const silent = chosen ? undefined : this.#silence(home)
    if (kept || silent) return kept ?? failing(silent ?? "")

    const settled = record && this.#reader.get("nodes", arrivalOf(this.#reader, record).nodeId ?? "")
    return { action: "restore", node: chosen ?? settled, preferred: [home, this.#namesake(archive)] }
  }

  #verdictOnOwnCopy(archive: SavedCopy, use: ArchiveUse, chosen: Node | undefined): Verdict {
    const former = this.#reader.get("nodes", archive.NodeID)
    const node = chosen ?? (former?.Status.State === "ready" ? former : this.#namesake(archive))
    const replicas = use.users.filter(({ slot }) => slot !== undefined)
    const present = replicas
      .flatMap((user) => tasksOf(this.#reader, user).filter((task) => isDesiredRunning(task) && mayBeAlive(task)))
      .map(({ NodeID = "" }) => this.#reader.get("nodes", NodeID))
    const kept = this.#unlessKept([node, ...present], archive, use)
    const silent = node ? undefined : this.#silence(former)
    if (kept || silent) return kept ?? failing(silent ?? "")

    if (node || use.users.some(({ service }) => !modeOf(service.Spec).startsWith("global")))
      return { action: "restore", node, preferred: present }
    const free = this.#freeNodeFor(archive, use)
    const choice = free
      ? `to give it to ${nodeName(free)}, add --node ${shellWord(`${archive.Node}=${nodeName(free)}`)}`
      : "every node has or gets another copy"
    return failing(`the cluster has no node ${archive.Node}; ${choice}`)
  }

  /** The nodes that have been suggested for lost ones, by the lost node's name. */
  readonly #suggested = new Map<string, Node>()

  /** A node to suggest for the copy of a global service: one that stands for no node of the backup yet. */
  #freeNodeFor(archive: SavedCopy, use: ArchiveUse): Node | undefined {
    const { Archives, Nodes } = this.#request
    const isFree = (node: Node): boolean =>
      !Archives.some(
        ({ Name, Node, NodeID }) =>
          Name === archive.Name &&
          (Nodes[Node] ? Nodes[Node] === node.ID : NodeID === node.ID || Node === nodeName(node)),
      ) &&
      ![...this.#suggested.values()].includes(node) &&
      use.users.every(({ service }) => acceptsNode(service, node)) &&
      this.#refusal(archive, use, node) === undefined
    const node = this.#suggested.get(archive.Node) ?? this.#nodes.find(isFree)
    if (node) this.#suggested.set(archive.Node, node)
    return node
  }

  /** The node on which the archive's data is already, because an earlier run has put it there or both are empty. */
  #doneOn(archive: SavedCopy, use: ArchiveUse): Node | undefined {
    const { Replace } = this.#request
    const record = this.#recordOf(archive)
    const note = this.#restored.find(
      (one) => this.#isOfBackup(one) && one.File === archive.File && (one.IsOpen || !Replace),
    )
    if (note?.ImportID !== undefined && record?.Import?.ID === note.ImportID)
      return this.#reader.get("nodes", record.Import.To)

    const isUntouched = archive.IsEmpty && this.#restored_ms === undefined
    const isSameData =
      record === undefined || (record.Identity?.ID === (note?.ImportID ?? archive.Identity) && !record.Missing)
    const nodeId = record ? record.Home : (note?.NodeID ?? archive.NodeID)
    const node = this.#nodes.find(({ ID }) => ID === nodeId)
    const { State } = (node && this.#state(node, use.nameOn(node))) ?? {}
    const isThere = State === "filled" ? note : State === "empty" && archive.IsEmpty && (note || isUntouched)
    return isSameData && isThere ? node : undefined
  }

  /** The verdict to keep the data that one of these nodes has, unless the user has asked to replace it. */
  #unlessKept(nodes: ReadonlyArray<Node | undefined>, archive: SavedCopy, use: ArchiveUse): Verdict | undefined {
    if (this.#request.Replace) return undefined
    const node = nodes.find((one) => one && this.#holdsData(archive, use, one) && !this.#hasSibling(archive, use, one))
    return node && { action: "keep", node }
  }

  /**
   * Whether a node has data in the archive's place. Files that a service has written since the cluster's own restore do
   * not count, because it has started without its data.
   */
  #holdsData(archive: SavedCopy, use: ArchiveUse, node: Node): boolean {
    const name = use.nameOn(node)
    const { State, Age_ms = Number.POSITIVE_INFINITY } = this.#state(node, name) ?? {}
    if (State !== "filled") return false

    // A move and an import create new files too, although their data is older.
    const { Identity, LastImport, Home, Missing } = this.#recordOf(archive) ?? {}
    const isOlder = Home === node.ID && !Missing && Identity && [archive.Identity, LastImport?.ID].includes(Identity.ID)
    const isRestored = this.#restored.some(({ Name, NodeID }) => NodeID === node.ID && overlap(Name, name))
    return Boolean(isOlder) || isRestored || Age_ms > (this.#restored_ms ?? Number.NEGATIVE_INFINITY)
  }

  /** Whether a node has another archive of this backup in the same place. */
  #hasSibling(archive: SavedCopy, use: ArchiveUse, node: Node): boolean {
    const name = use.nameOn(node)
    return this.#restored.some(
      (note) => this.#isOfBackup(note) && note.NodeID === node.ID && note.Name === name && note.File !== archive.File,
    )
  }

  /** Why a node cannot take an archive, apart from its constraints and capacity. */
  #refusal(archive: SavedCopy, use: ArchiveUse, node: Node): string | undefined {
    const name = use.nameOn(node)
    const state = backupError(node) ?? this.#stateOf(node.ID, name)
    if (typeof state !== "object") return state ?? "it has not answered"
    if (state.State === "unknown") return `it cannot read ${name}`
    if (state.State === "driver") return `its volume ${name} has a driver or options`
    if (state.State === "special") return `its ${name} is neither a file nor a folder`

    const record = this.#reader.get("volumes", name)
    const isHome = record?.Fixed && record.Home === node.ID && bindingOf(this.#reader, record).bound.length > 0
    if (isHome && archive.Scope !== "cluster") return `it is the home of volume ${name}`
    const isOutdated = record && copyOn(record, node.ID)?.Kind === "kept"
    const mayReplace = this.#request.Replace
      ? this.#request.Nodes[archive.Node] || !this.#hasSibling(archive, use, node)
      : isOutdated
    return this.#holdsData(archive, use, node) && !mayReplace ? `it has other data in ${name}` : undefined
  }

  /** The reason to wait for a node that has the data, and may come back with it. */
  #silence(node: Node | undefined): string | undefined {
    if (node === undefined) return undefined
    const { State, IsUnseen } = node.Status
    if (State === "ready") return backupError(node)
    if (State === "down" && (IsUnseen || this.#request.Replace || this.#request.IsNamed)) return undefined
    return `${nodeName(node)} may come back with newer data; if it is lost, run 'drydock node rm --force ${shellWord(node.ID)}'`
  }

  #namesake({ Node }: SavedCopy): Node | undefined {
    return this.#reader.find("nodes", "name", Node).find(({ Status }) => Status.State === "ready")
  }

  #recordOf({ Scope, Name }: SavedCopy): VolumeRecord | undefined {
    return Scope === "cluster" ? this.#reader.get("volumes", Name) : undefined
  }

  #isOfBackup({ BackupAt }: RestoredCopy): boolean {
    return BackupAt === this.#request.BackupAt
  }

  #state(node: Node, name: string): CopyState | undefined {
    const state = this.#stateOf(node.ID, name)
    return typeof state === "object" ? state : undefined
  }
}

/**
 * The tasks that are to run for good on a node. Any replica can take a node's own copy, so only the volume of one slot
 * is awaited by that slot.
 */
function awaitedOf(
  reader: Reader,
  users: ReadonlyArray<Member>,
  node: Node | undefined,
  bySlot: boolean,
): ReadonlyArray<AwaitedTask> {
  return users.flatMap((user) => {
    const { ID: ServiceID, Spec } = user.service
    const isLasting =
      !isJobMode(modeOf(Spec)) && !isCheck(Spec) && (Spec.TaskTemplate.RestartPolicy?.Condition ?? "any") !== "none"
    const isWanted =
      modeOf(Spec) === "global" ? mayGetTask(user.service, node) : tasksOf(reader, user).some(isDesiredRunning)
    return isLasting && isWanted ? { ServiceID, Service: Spec.Name, Slot: bySlot ? user.slot : undefined } : []
  })
}

function lackingData(reader: Reader, steps: ReadonlyArray<RestoreStep>): ReadonlyArray<LackingData> {
  const coming = steps.filter(({ Action }) => Action !== "fail").map(({ Name }) => Name)
  return [...reader.all("volumes")].flatMap((record) => {
    const { ID: Name, Fixed, Home = "", Missing, NewBy, HostFolder } = record
    const isLost = Fixed && (reader.get("nodes", Home)?.Status.State !== "ready" || (Missing && !NewBy))
    const isComing = coming.some((name) => isWithin(HostFolder ? cleanPath(HostFolder) : Name, name))
    const { bound } = isLost && !isComing && !record.Import ? bindingOf(reader, record) : { bound: [] }
    const Waiting = awaitedOf(reader, bound, undefined, true)
    if (bound[0] === undefined || Waiting.length === 0) return []
    const node = Result.getOrUndefined(importTarget(reader, Name, undefined))
    return { Name, HostFolder, Stack: stackNameOf(bound[0].service.Spec), Waiting, Node: node && nodeName(node) }
  })
}
