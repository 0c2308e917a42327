import { each, scan, type Work } from "../../core/files/work.ts"
import { earliest, type Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { GenericResource } from "../../core/model/resources.ts"
import { lacksUnpushableImage, specId, type Task } from "../../core/model/task.ts"
import type { Applied, AppliedTo } from "../../core/store/change.ts"
import type { Reader } from "../../core/store/reader.ts"
import { folderHomeOf, isKeptFrom } from "../data/folders.ts"
import { folderWaitReason } from "../data/left-folders.ts"
import { nodeWithFolder } from "../data/whereabouts.ts"
import { isDesiredRunning } from "../tasks.ts"
import { mayReturnHome } from "../volumes/binding.ts"
import { claimsOfTask } from "../volumes/claims.ts"
import { Arrivals } from "./arrivals.ts"
import { type IsOverdue, withLastResorts } from "./last-resort.ts"
import { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import { type Pin, PinnedSlots } from "./pinned-slots.ts"
import { Pipeline, suits } from "./pipeline.ts"
import { AvoidingRanking, ClusterRanking, Failures, type Ranking, type RankingContext } from "./ranking.ts"
import type { Request } from "./request.ts"
import {
  hasGivenUpOn,
  nodesWithMostFiles,
  nodeWithData,
  nodeWithImage,
  nodeWithTies,
  pullerFor,
  staysOnNode,
} from "./returning.ts"
import { RoomKeeper } from "./room-keeper.ts"
import { SpreadRanking } from "./spreading.ts"
import { type Group, Verdicts, Waiting } from "./waiting.ts"

/** A pending task that got a node. */
export interface Placed {
  readonly taskId: string
  readonly nodeId: string
  /** The node was given with the task, and is only confirmed. */
  readonly preassigned: boolean
  readonly generic: ReadonlyArray<GenericResource> | undefined
}

/** A pending task that fits on no node, with Swarm's explanation. */
export interface Unplaced {
  readonly taskId: string
  readonly reason: string
  /** The reason is about to change, so it should not replace one that the task already has. */
  readonly isProvisional?: boolean
}

export interface Decisions {
  readonly placed: ReadonlyArray<Placed>
  readonly unplaced: ReadonlyArray<Unplaced>
}

/**
 * Chooses nodes for pending tasks. It follows changes of nodes and tasks, reserves resources at once, and writes
 * nothing. A task that does not fit is tried again only on nodes that have changed since.
 */
export class Placer {
  readonly nodes = new NodeIndex()
  readonly pins = new PinnedSlots()
  readonly #failures = new Failures()
  readonly #waiting = new Waiting()
  /** Groups with a member that was not tried yet. */
  #fresh = new Set<Group>()
  /** Nodes for which preassigned tasks are looked at again. */
  #changedNodes = new Set<string>()
  /** Whether a task that did not fit may fit now. */
  #hasFreedResources = false
  /** Pending tasks that may prefer a node for its volumes, ports or images, with the names of their own volumes. */
  readonly #returning = new Map<string, ReadonlyArray<string>>()
  /** Those of them that wait for the node with their data. They are in no group. */
  readonly #held = new Set<string>()
  /** Tasks whose group has yet to choose its node. */
  #undecided: ReadonlySet<string> = new Set()
  /** Where this round has placed the users of each volume. */
  readonly #chosen = new Map<string, string>()
  readonly #keeper = new RoomKeeper()
  readonly #arrivals: Arrivals
  /** Groups that wait for the keeper, or for nodes to register. */
  readonly #delayed = new Set<Group>()
  /** When the wait for nodes ends, if a group waits for them. */
  #awaitsNodesUntil: Instant | undefined
  #placed: Array<Placed> = []
  #unplaced: Array<Unplaced> = []
  readonly #isOverdue: IsOverdue

  constructor(arrivals: Arrivals = new Arrivals(), isOverdue: IsOverdue = () => false) {
    this.#arrivals = arrivals
    this.#isOverdue = isOverdue
  }

  /** Explanations count nodes. While those register with a new leader, every cycle would rewrite all pending tasks. */
  get #isProvisional(): boolean {
    return this.#arrivals.isIncomplete && this.#waiting.size > limits.changesPerEntry
  }

  *scanAll(reader: Reader): Work<void> {
    for (const node of reader.all("nodes")) {
      yield
      this.nodes.putNode(node)
      this.pins.note(node.ID, node)
      this.#changedNodes.add(node.ID)
    }
    yield* scan(reader.all("tasks"), (task) => this.take(reader, task.ID, task))
  }

  note(reader: Reader, now: Instant, change: Applied): void {
    if (change.table === "tasks") {
      this.#noteFailure(reader, now, change)
      // A pending task may be given the home of its volumes as its node.
      if (change.before?.NodeID !== change.after?.NodeID) this.#waiting.remove(change.id)
      this.take(reader, change.id, reader.get("tasks", change.id))
    } else if (change.table === "nodes") {
      const node = reader.get("nodes", change.id)
      if (node) this.nodes.putNode(node)
      else this.nodes.removeNode(change.id)
      this.pins.note(change.id, node)
      this.#changedNodes.add(change.id)
      this.#hasFreedResources = true
    } else if (change.table === "specs" && !reader.get("specs", change.id)) {
      this.#failures.forget(change.id)
      this.nodes.forgetRequest(change.id)
    } else if (change.table === "services" && !change.after) this.nodes.forgetService(change.id)
  }

  /** Takes note of the task as it is now. */
  take(reader: Reader, id: string, task: Task | undefined): void {
    if (this.nodes.updateReservation(reader, id, task)) {
      if (task?.NodeID) this.#changedNodes.add(task.NodeID)
      this.#hasFreedResources = true
    }
    if (this.#returning.size > 0 && this.#returning.delete(id)) this.#held.delete(id)
    this.#keeper.remove(id)
    // With a reason, the wait is not just for the nodes' answer.
    if (task?.WaitsFor && !task.Status.Err && isDesiredRunning(task))
      this.#keeper.add(id, this.nodes.requestOf(reader, task))
    if (task?.Status.State !== "pending" || !isDesiredRunning(task) || task.WaitsFor !== undefined) {
      this.#waiting.remove(id)
      return
    }
    const request = this.nodes.requestOf(reader, task)
    const returnsHome = task.NodeID !== undefined && mayReturnHome(reader, task)
    const group = this.#waiting.add(task, returnsHome ? { ...request, returnsHome } : request)
    if (group) this.#fresh.add(group)
    if (task.NodeID !== undefined) this.#changedNodes.add(task.NodeID)
    else if (
      request.hasLocalVolumes ||
      task.Inherited ||
      claimsOfTask(reader, task).length > 0 ||
      pullerFor(reader, task) ||
      staysOnNode(reader.get("services", task.ServiceID)?.Spec) ||
      this.pins.pinOf(reader, task) ||
      task.Folders ||
      ((request.writesToHost || folderHomeOf(reader, task)) && nodeWithFolder(reader, task))
    )
      this.#returning.set(
        id,
        claimsOfTask(reader, task).flatMap(({ name, isShared }) => (isShared ? [] : [name])),
      )
  }

  /** Holds these pending tasks, and releases those of the last call. */
  holdUndecided(taskIds: ReadonlySet<string>): void {
    this.#undecided = taskIds
    for (const id of taskIds) {
      if (!this.#returning.has(id)) this.#returning.set(id, [])
      this.#held.add(id)
    }
  }

  /** Places the pending tasks. Unplaced tasks are returned only if they were tried in this call. */
  *decide(reader: Reader, now: Instant): Work<Decisions> {
    this.#placed = []
    this.#unplaced = []
    this.#chosen.clear()
    const changedNodes = this.#changedNodes
    this.#changedNodes = new Set()
    yield* each(changedNodes, (nodeId) => this.#confirmOn(reader, nodeId))
    // These go first, so that no other task takes the room beside their data.
    const hasNews = this.#hasFreedResources || this.#fresh.size > 0
    if (this.#returning.size > 0) yield* this.#returnToData(reader, now, hasNews ? this.#returning.keys() : this.#held)
    const fresh = this.#fresh
    const changed = this.#hasFreedResources ? this.nodes.changed : undefined
    this.#fresh = new Set()
    if (changed) this.nodes.changed = new Set()
    this.#hasFreedResources = false
    if (changed) {
      for (const group of [...this.#waiting.groups()])
        if (group.verdicts && (yield* this.#joinSharers(reader, now, group))) yield* this.#retry(now, group, changed)
    }
    this.#keeper.advance(now)
    for (const group of this.#delayed) fresh.add(group)
    this.#delayed.clear()
    this.#awaitsNodesUntil = undefined
    for (const group of constrainedFirst(fresh)) {
      const until = this.#arrivals.waitUntil(now, (nodeId) => suits(this.nodes.get(nodeId), group.request))
      this.#awaitsNodesUntil ??= until
      if (until !== undefined || this.#keeper.delays(group.request)) this.#delayed.add(group)
      else if (yield* this.#joinSharers(reader, now, group)) yield* this.#place(now, group)
    }
    if (this.#waiting.isEmpty) this.nodes.changed.clear()
    return { placed: this.#placed, unplaced: this.#unplaced }
  }

  nextWake(): Instant | undefined {
    return earliest(this.#keeper.nextWake(), this.#awaitsNodesUntil)
  }

  /** The context that ranks nodes for tasks of one kind. */
  context(now: Instant, pipeline: Pipeline): RankingContext {
    const { serviceId, specId } = pipeline.request
    return { pipeline, spread: this.nodes.spreadOf(serviceId), avoided: this.#failures.avoided(specId, now) }
  }

  /** The nodes for tasks of one kind. `passing`: the only nodes that may have room, if that is known. */
  ranking(now: Instant, request: Request, passing?: ReadonlyArray<NodeInfo>): Ranking {
    const isOverdue = (info: NodeInfo): boolean => this.#isOverdue(now, info.id)
    return withLastResorts(request, isOverdue, (pipeline) => {
      const context = this.context(now, pipeline)
      if (request.preferences.length > 0) return new SpreadRanking(context, this.nodes.present())
      return passing ? new AvoidingRanking(context, passing) : new ClusterRanking(context, this.nodes.order)
    })
  }

  /** Counts a task's failure against its node. Preassigned tasks do not count, because they have no other node. */
  #noteFailure(reader: Reader, now: Instant, { before, after }: AppliedTo<"tasks">): void {
    if (after?.NodeID === undefined || after.Slot === undefined || before?.Status.State === after.Status.State) return
    if (after.Status.State !== "failed" && after.Status.State !== "rejected") return
    const info = this.nodes.get(after.NodeID)
    const isLasting = lacksUnpushableImage(after) || hasGivenUpOn(reader, after, after.NodeID)
    if (info) this.#failures.note(specId(after.ServiceID, after.SpecVersion), info, now, isLasting)
  }

  #confirmOn(reader: Reader, nodeId: string): void {
    const info = this.nodes.get(nodeId)
    if (!info?.node) return
    for (const [id, request] of this.#waiting.onNode(nodeId)) {
      const pipeline = new Pipeline(request)
      const task = reader.get("tasks", id)
      if (task && isKeptFrom(reader, task, nodeId)) this.#waitForFolder(reader, task, [info])
      else if (pipeline.passes(info)) {
        this.#assign(id, info, request, true)
        this.#waiting.remove(id)
      } else this.#unplaced.push({ taskId: id, reason: new Verdicts(pipeline, [info], info.order + 1).explain() })
    }
  }

  *#returnToData(reader: Reader, now: Instant, ids: Iterable<string>): Work<void> {
    for (const id of [...ids]) {
      const task = reader.get("tasks", id)
      if (task === undefined) continue
      const pin = this.pins.pinOf(reader, task)
      const found = pin ? this.#pinnedNode(reader, task, pin) : this.#preferredNode(reader, now, task)

      const wasHeld = this.#held.delete(id)
      if (found !== undefined) this.#waiting.remove(id)
      if (found === "wait") this.#held.add(id)
      else if (found !== undefined) this.#assign(id, found, this.nodes.requestOf(reader, task), false)
      else if (wasHeld) this.take(reader, id, task)
      yield
    }
  }

  #preferredNode(reader: Reader, now: Instant, task: Task): NodeInfo | "wait" | undefined {
    if (this.#undecided.has(task.ID)) return "wait"
    const found =
      nodeWithData(reader, this.nodes, task, this.#chosen) ??
      nodeWithTies(reader, this.nodes, task, this.#failures.avoided(specId(task.ServiceID, task.SpecVersion), now))
    if (found === "wait" || (found && !isKeptFrom(reader, task, found.id))) return found
    return this.#nodeWithFiles(reader, now, task) ?? nodeWithImage(reader, this.nodes, task)
  }

  /** Undefined if its host folders make no difference between the nodes that have room. */
  #nodeWithFiles(reader: Reader, now: Instant, task: Task): NodeInfo | "wait" | undefined {
    if (task.Folders === undefined) return undefined
    if (task.Folders.IsOpen) return "wait"
    const request = this.nodes.requestOf(reader, task)
    const pipeline = new Pipeline(request)
    const passing = [...this.nodes.present()].filter((info) => pipeline.passes(info))
    const best = nodesWithMostFiles(
      reader,
      task,
      passing.filter(({ id }) => !isKeptFrom(reader, task, id)),
    )
    if (best.length === passing.length) return undefined
    return this.ranking(now, { ...request, preferences: [] }, best).next() ?? this.#waitForFolder(reader, task, passing)
  }

  #waitForFolder(reader: Reader, task: Task, nodes: ReadonlyArray<NodeInfo>): "wait" {
    const reason = folderWaitReason(
      reader,
      task,
      nodes.map(({ id }) => id),
    )
    if (reason !== undefined && reason !== task.Status.Err) this.#unplaced.push({ taskId: task.ID, reason })
    return "wait"
  }

  #pinnedNode(reader: Reader, task: Task, { node, label }: Pin): NodeInfo | "wait" {
    const wait = (reason: string): "wait" => {
      if (task.Status.Err !== reason) this.#unplaced.push({ taskId: task.ID, reason })
      return "wait"
    }
    const info = node && this.nodes.get(node.ID)
    if (!node || !info) return wait(`waiting for a node with this replica's data and the label ${label}`)

    const pipeline = new Pipeline(this.nodes.requestOf(reader, task))
    if (pipeline.passes(info)) return info

    const obstacle = new Verdicts(pipeline, [info], info.order + 1).explain()
    return wait(
      `waiting for ${node.Description.Hostname}, whose label ${label} keeps this replica with its data (${obstacle})`,
    )
  }

  /** Tasks follow those with the same volume that this round has placed. Returns whether the group has others. */
  *#joinSharers(reader: Reader, now: Instant, { request, ids }: Group): Work<boolean> {
    if (request.hasLocalVolumes && this.#chosen.size > 0) yield* this.#returnToData(reader, now, ids)
    return ids.size > 0
  }

  /** Places a group of identical tasks, each on the node that ranks best at that moment. */
  *#place(now: Instant, group: Group): Work<void> {
    if (yield* this.#distribute(group, this.ranking(now, group.request))) return
    const verdicts = new Verdicts(new Pipeline(group.request), [], this.nodes.capacity)
    yield* each(this.nodes.present(), (info) => verdicts.check(info))
    group.verdicts = verdicts
    yield* this.#explain(group, verdicts)
  }

  /** Looks for room on the nodes that changed. */
  *#retry(now: Instant, group: Group, changed: ReadonlySet<NodeInfo>): Work<void> {
    const verdicts = group.verdicts
    if (!verdicts) return
    const passing: Array<NodeInfo> = []
    yield* each(changed, (info) => verdicts.check(info) && passing.push(info))
    if (passing.length > 0) {
      if (yield* this.#distribute(group, this.ranking(now, group.request, passing))) return
      for (const info of passing) verdicts.check(info)
    }
    if (!this.#isProvisional) yield* this.#explain(group, verdicts)
  }

  /** Whether all tasks of the group have a node now. */
  *#distribute(group: Group, ranking: Ranking): Work<boolean> {
    const given: Array<string> = []
    for (const id of group.ids) {
      const info = ranking.next()
      if (!info) {
        for (const placed of given) this.#waiting.remove(placed)
        return false
      }
      this.#assign(id, info, group.request, false)
      given.push(id)
      yield
    }
    this.#waiting.removeGroup(group)
    return true
  }

  #assign(taskId: string, info: NodeInfo, request: Request, preassigned: boolean): void {
    const generic = request.generic.length > 0 ? info.chooseGeneric(request.generic) : undefined
    this.nodes.assign(taskId, info, request, generic)
    this.#placed.push({ taskId, nodeId: info.id, preassigned, generic })
    if (this.#returning.size === 0) return
    for (const name of this.#returning.get(taskId) ?? []) this.#chosen.set(name, info.id)
    this.#returning.delete(taskId)
  }

  *#explain(group: Group, verdicts: Verdicts): Work<void> {
    const reason = verdicts.explain()
    const text = reason === "" ? "no suitable node" : `no suitable node (${reason})`
    if (text === group.reason) return
    const isProvisional = this.#isProvisional
    group.reason = isProvisional ? undefined : text
    yield* each(group.ids, (taskId) => this.#unplaced.push({ taskId, reason: text, isProvisional }))
  }
}

/** Of the tasks that may share a volume, the one with most constraints chooses the node. Others keep their turn. */
function constrainedFirst(groups: ReadonlySet<Group>): ReadonlyArray<Group> {
  const sharing = [...groups].filter(({ request }) => request.hasLocalVolumes)
  sharing.sort((a, b) => b.request.constraints.length - a.request.constraints.length)
  let next = 0
  return Array.from(groups, (group) => (group.request.hasLocalVolumes ? (sharing[next++] ?? group) : group))
}
