import type { Instant } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import type { GenericResource } from "../../core/model/resources.ts"
import { lacksUnpushableImage, specId, type Task } from "../../core/model/task.ts"
import type { Random } from "../../core/random.ts"
import type { Applied, AppliedTo } from "../../core/store/change.ts"
import type { Reader } from "../../core/store/reader.ts"
import { each, scan, type Work } from "../../core/work.ts"
import { conflictsByNode } from "../data/local-servers.ts"
import { isKeptFrom } from "../data/whereabouts.ts"
import { conflictWaitReason, folderWaitReason } from "../folders/advice.ts"
import { isDesiredRunning } from "../tasks.ts"
import { mayReturnHome } from "../volumes/binding.ts"
import { Arrivals } from "./arrivals.ts"
import type { NodeFacts } from "./node-facts.ts"
import { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import { destinationOf, mayHaveOwnNode, type Search } from "./own-node.ts"
import { OwnNodeQueue } from "./own-node-queue.ts"
import { type IsOverdue, withPenalties } from "./penalties.ts"
import { Pipeline, suits } from "./pipeline.ts"
import { AvoidingRanking, ClusterRanking, Failures, inMapOrder, type Ranking, type RankingContext } from "./ranking.ts"
import type { Request } from "./request.ts"
import { type CapacityDecisions, ReservedCapacity } from "./reserved-capacity.ts"
import { hasGivenUpOn } from "./returning.ts"
import { SpreadRanking } from "./spreading.ts"
import { type Group, Verdicts, Waiting } from "./waiting.ts"

/** A pending task that got a node. */
export interface Placed {
  readonly taskId: string
  readonly nodeId: string
  /** Whether the task already had its node, which the placer has only confirmed. */
  readonly preassigned: boolean
  readonly generic: ReadonlyArray<GenericResource> | undefined
}

/** A pending task that fits on no node, with Swarm's explanation. */
export interface Unplaced {
  readonly taskId: string
  readonly reason: string
  /** Whether the reason is about to change, so that it should not replace one that the task already has. */
  readonly isProvisional?: boolean
}

export interface Decisions extends CapacityDecisions {
  readonly placed: ReadonlyArray<Placed>
  readonly unplaced: ReadonlyArray<Unplaced>
}

/** The state of one call of `decide`. */
interface Round extends Search {
  readonly placed: Array<Placed>
  readonly unplaced: Array<Unplaced>
  readonly nodeOfVolume: Map<string, string>
  readonly ties: Random | undefined
}

/**
 * Chooses nodes for pending tasks. It follows the changes of nodes and tasks, reserves resources at once, and writes
 * nothing. Tasks with the same spec form a group, for which the nodes are ranked only once.
 *
 * A pending task is in one of these states. A round takes them in this order, while the capacity of replicas with data is
 * reserved for them (reserved-capacity.ts).
 *
 * | state       | the task                                            | is looked at                |
 * |-------------|-----------------------------------------------------|-----------------------------|
 * | preassigned | came with its node, as those of global services do  | when that node changes      |
 * | own node    | may have a node of its own, and may be held for it  | see own-node.ts             |
 * | refused     | is in a group that fitted nowhere                   | on the nodes that changed   |
 * | untried     | is in a group that has a new member                 | on all nodes                |
 * | delayed     | is in a group that waits for nodes to register      | as untried, once that ends  |
 */
export class Placer implements NodeFacts {
  readonly nodes = new NodeIndex()
  readonly failures = new Failures()
  readonly #arrivals: Arrivals
  readonly reserved = new ReservedCapacity(this, (info) => this.#noteFreed(info))
  readonly #isOverdue: IsOverdue

  /** The preassigned tasks, and all groups. */
  readonly #waiting = new Waiting()
  readonly #withOwnNode = new OwnNodeQueue()
  #untried = new Set<Group>()
  readonly #delayed = new Set<Group>()

  /** The IDs of the nodes whose preassigned tasks are checked in the next round. */
  #changedNodes = new Set<string>()
  /** Whether resources were freed or a node has changed, so that a refused task may fit now. */
  #hasFreedResources = false
  /** The end of the wait for nodes to register with a new leader, if that wait delays a group. */
  #awaitsNodesUntil: Instant | undefined

  constructor(arrivals: Arrivals = new Arrivals(), isOverdue: IsOverdue = () => false) {
    this.#arrivals = arrivals
    this.#isOverdue = isOverdue
  }

  *scanAll(reader: Reader): Work<void> {
    for (const node of reader.all("nodes")) {
      yield
      this.nodes.putNode(node)
      this.#changedNodes.add(node.ID)
    }
    yield* scan(reader.all("tasks"), (task) => this.take(reader, task.ID, task))
  }

  note(reader: Reader, now: Instant, change: Applied): void {
    this.reserved.note(change)
    if (change.table === "tasks") {
      this.#noteFailure(reader, now, change)
      // A pending task that was given a node, such as its volumes' home, has to be filed again as preassigned.
      if (change.before?.NodeID !== change.after?.NodeID) this.#waiting.remove(change.id)
      this.take(reader, change.id, reader.get("tasks", change.id))
      // A preassigned task on any node may be waiting for this database server to stop.
      if (change.before?.Serves) for (const nodeId of this.#waiting.nodeIds()) this.#changedNodes.add(nodeId)
    } else if (change.table === "nodes") {
      const node = reader.get("nodes", change.id)
      if (node) this.nodes.putNode(node)
      else this.nodes.removeNode(change.id)
      this.#changedNodes.add(change.id)
      this.#hasFreedResources = true
    } else if (change.table === "specs" && !reader.get("specs", change.id)) {
      this.failures.forget(change.id)
      this.nodes.forgetRequest(change.id)
    } else if (change.table === "services" && !change.after) this.nodes.forgetService(change.id)
    else if (change.table === "services") {
      // A changed service label may end a task's wait for its folder, or for another server.
      if (change.after && change.before?.Spec !== change.after.Spec && serverOfService(change.after.Spec))
        for (const nodeId of this.#waiting.nodeIds()) this.#changedNodes.add(nodeId)
      for (const { ServiceID, NodeID } of reader.find("tasks", "state", "surveying"))
        if (NodeID && ServiceID === change.id) this.#changedNodes.add(NodeID)
    }
  }

  /** Updates the placer with the task as it is now. */
  take(reader: Reader, id: string, task: Task | undefined): void {
    if (this.nodes.updateReservation(reader, id, task)) {
      if (task?.NodeID) this.#changedNodes.add(task.NodeID)
      this.#hasFreedResources = true
    }

    if (!this.#withOwnNode.isEmpty) this.#withOwnNode.remove(id)
    this.reserved.take(reader, id, task)
    if (task?.Status.State !== "pending" || !isDesiredRunning(task) || task.WaitsFor !== undefined) {
      this.#waiting.remove(id)
      return
    }

    const request = this.nodes.requestOf(reader, task)
    const returnsHome = task.NodeID !== undefined && mayReturnHome(reader, task)
    const group = this.#waiting.add(task, returnsHome ? { ...request, returnsHome } : request)
    if (group) this.#untried.add(group)
    if (task.NodeID !== undefined) this.#changedNodes.add(task.NodeID)
    else if (mayHaveOwnNode(reader, task, request)) this.#withOwnNode.add(reader, task)
  }

  /** Holds the pending tasks whose group has yet to choose its node, and releases those of the previous call. */
  holdUndecided(taskIds: ReadonlySet<string>): void {
    this.#withOwnNode.setUndecided(taskIds)
  }

  /**
   * Places the pending tasks. Unplaced tasks are returned only if they were tried in this call. With `ties`, the choice
   * among equal nodes is random.
   */
  *decide(reader: Reader, now: Instant, ties?: Random): Work<Decisions> {
    const round: Round = { reader, now, ties, placed: [], unplaced: [], nodeOfVolume: new Map() }

    const forCapacity = yield* this.reserved.reserve(reader, now, this.#hasFreedResources)

    const changedNodes = this.#changedNodes
    this.#changedNodes = new Set()
    yield* each(changedNodes, (nodeId) => this.#confirmPreassigned(round, nodeId))

    const hasNews = this.#hasFreedResources || this.#untried.size > 0
    if (!this.#withOwnNode.isEmpty)
      yield* this.#placeOnOwnNodes(round, hasNews ? this.#withOwnNode.all() : this.#withOwnNode.held())

    const untried = this.#untried
    this.#untried = new Set()
    if (this.#hasFreedResources) yield* this.#retryRefused(round)
    yield* this.#placeUntried(round, untried)

    this.reserved.release(reader)
    if (this.#waiting.isEmpty) this.nodes.changed.clear()
    return { ...forCapacity, placed: round.placed, unplaced: round.unplaced }
  }

  nextWake(): Instant | undefined {
    return this.#awaitsNodesUntil
  }

  /** The context that ranks nodes for tasks of one kind. */
  context(now: Instant, pipeline: Pipeline): RankingContext {
    const { serviceId, specId } = pipeline.request
    return { pipeline, spread: this.nodes.spreadOf(serviceId), avoided: this.failures.avoided(specId, now) }
  }

  /** Ranks the nodes for tasks of one kind. `passing`: the only nodes that may have capacity, if that is known. */
  ranking(now: Instant, request: Request, passing?: ReadonlyArray<NodeInfo>, ties?: Random): Ranking {
    const drawn = ties && inMapOrder([...this.nodes.present()], ties)
    const listed = drawn ?? passing
    const isOverdue = (info: NodeInfo): boolean => this.#isOverdue(now, info.id)
    return withPenalties(request, isOverdue, (pipeline) => {
      const context = this.context(now, pipeline)
      if (request.preferences.length > 0) return new SpreadRanking(context, drawn ?? this.nodes.present())
      return listed ? new AvoidingRanking(context, listed) : new ClusterRanking(context, this.nodes.order)
    })
  }

  /**
   * Counts a task's failure against its node. Tasks of global services and global jobs do not count, because they have
   * no other node.
   */
  #noteFailure(reader: Reader, now: Instant, { before, after }: AppliedTo<"tasks">): void {
    if (after?.NodeID === undefined || after.Slot === undefined || before?.Status.State === after.Status.State) return
    if (after.Status.State !== "failed" && after.Status.State !== "rejected") return
    const info = this.nodes.get(after.NodeID)
    const isLasting = lacksUnpushableImage(after) || hasGivenUpOn(reader, after, after.NodeID)
    if (info) this.failures.note(specId(after.ServiceID, after.SpecVersion), info, now, isLasting)
  }

  #noteFreed(info: NodeInfo): void {
    this.nodes.changed.add(info)
    this.#changedNodes.add(info.id)
    this.#hasFreedResources = true
  }

  #confirmPreassigned(round: Round, nodeId: string): void {
    const { reader } = round
    const info = this.nodes.get(nodeId)
    if (!info?.node) return
    for (const [id, request] of this.#waiting.onNode(nodeId)) {
      const pipeline = new Pipeline(request)
      const task = reader.get("tasks", id)
      const conflict = task && conflictsByNode(reader, task).get(nodeId)
      const takeBack = this.reserved.lend(reader, id)
      if (task && isKeptFrom(reader, task, nodeId)) explainWait(round, task, folderWaitReason(reader, task, [nodeId]))
      else if (task && conflict) explainWait(round, task, conflictWaitReason(reader, task, nodeId, conflict))
      else if (pipeline.passes(info)) {
        this.#assign(round, id, info, request, true)
        this.#waiting.remove(id)
      } else round.unplaced.push({ taskId: id, reason: new Verdicts(pipeline, [info], info.order + 1).explain() })
      takeBack()
    }
  }

  *#placeOnOwnNodes(round: Round, ids: Iterable<string>): Work<void> {
    const { reader } = round
    for (const id of [...ids]) {
      const task = reader.get("tasks", id)
      if (task === undefined) continue
      const takeBack = this.reserved.lend(reader, id)
      const destination = destinationOf(round, this, task, this.#withOwnNode.isUndecided(id))
      const wasHeld = this.#withOwnNode.release(id)
      switch (destination.type) {
        case "node":
          this.#waiting.remove(id)
          this.#assign(round, id, destination.info, this.nodes.requestOf(reader, task), false)
          break
        case "wait":
          this.#waiting.remove(id)
          this.#withOwnNode.hold(id)
          explainWait(round, task, destination.reason)
          break
        case "anywhere":
          // A task that is no longer held goes back into its group.
          if (wasHeld) this.take(reader, id, task)
      }
      takeBack()
      yield
    }
  }

  *#retryRefused(round: Round): Work<void> {
    const { changed } = this.nodes
    this.nodes.changed = new Set()
    this.#hasFreedResources = false
    for (const group of [...this.#waiting.groups()])
      if (group.verdicts && (yield* this.#joinSharers(round, group))) yield* this.#retry(round, group, changed)
  }

  *#placeUntried(round: Round, groups: Set<Group>): Work<void> {
    for (const group of this.#delayed) groups.add(group)
    this.#delayed.clear()
    this.#awaitsNodesUntil = undefined

    for (const group of constrainedFirst(groups)) {
      const until = this.#arrivals.waitUntil(round.now, (nodeId) => suits(this.nodes.get(nodeId), group.request))
      this.#awaitsNodesUntil ??= until
      if (until !== undefined) this.#delayed.add(group)
      else if (yield* this.#joinSharers(round, group)) yield* this.#place(round, group)
    }
  }

  /**
   * Places the tasks that share a volume with those that this round has placed. Returns whether the group has tasks
   * left.
   */
  *#joinSharers(round: Round, { request, ids }: Group): Work<boolean> {
    if (request.hasLocalVolumes && round.nodeOfVolume.size > 0) yield* this.#placeOnOwnNodes(round, ids)
    return ids.size > 0
  }

  /** Places a group of identical tasks, each on the node that ranks best at that moment. */
  *#place(round: Round, group: Group): Work<void> {
    if (yield* this.#distribute(round, group, this.ranking(round.now, group.request, undefined, round.ties))) return
    const verdicts = new Verdicts(new Pipeline(group.request), [], this.nodes.capacity)
    yield* each(this.nodes.present(), (info) => verdicts.check(info))
    group.verdicts = verdicts
    yield* this.#explainRefusal(round, group, verdicts)
  }

  /** Tries a refused group again, on the nodes that have changed. */
  *#retry(round: Round, group: Group, changed: ReadonlySet<NodeInfo>): Work<void> {
    const verdicts = group.verdicts
    if (!verdicts) return
    const passing: Array<NodeInfo> = []
    yield* each(changed, (info) => verdicts.check(info) && passing.push(info))
    if (passing.length > 0) {
      if (yield* this.#distribute(round, group, this.ranking(round.now, group.request, passing, round.ties))) return
      for (const info of passing) verdicts.check(info)
    }
    if (!this.#isProvisional) yield* this.#explainRefusal(round, group, verdicts)
  }

  /** Assigns a group's tasks to the nodes of a ranking. Returns whether all of them have a node now. */
  *#distribute(round: Round, group: Group, ranking: Ranking): Work<boolean> {
    const given: Array<string> = []
    for (const id of round.ties?.shuffled(group.ids) ?? group.ids) {
      const info = ranking.next()
      if (!info) {
        for (const placed of given) this.#waiting.remove(placed)
        return false
      }
      this.#assign(round, id, info, group.request, false)
      given.push(id)
      yield
    }
    this.#waiting.removeGroup(group)
    return true
  }

  #assign(round: Round, taskId: string, info: NodeInfo, request: Request, preassigned: boolean): void {
    const generic = request.generic.length > 0 ? info.chooseGeneric(request.generic) : undefined
    this.nodes.assign(taskId, info, request, generic)
    round.placed.push({ taskId, nodeId: info.id, preassigned, generic })
    if (this.#withOwnNode.isEmpty) return
    for (const name of this.#withOwnNode.remove(taskId)) round.nodeOfVolume.set(name, info.id)
  }

  *#explainRefusal(round: Round, group: Group, verdicts: Verdicts): Work<void> {
    const reason = verdicts.explain()
    const text = reason === "" ? "no suitable node" : `no suitable node (${reason})`
    if (text === group.reason) return
    const isProvisional = this.#isProvisional
    group.reason = isProvisional ? undefined : text
    yield* each(group.ids, (taskId) => round.unplaced.push({ taskId, reason: text, isProvisional }))
  }

  /**
   * Whether the reasons for pending tasks are provisional. A reason counts nodes, so while nodes register with a new
   * leader, every cycle would otherwise rewrite all pending tasks.
   */
  get #isProvisional(): boolean {
    return this.#arrivals.isIncomplete && this.#waiting.size > limits.changesPerEntry
  }
}

function explainWait(round: Round, task: Task, reason: string | undefined): void {
  if (reason !== undefined && reason !== task.Status.Err) round.unplaced.push({ taskId: task.ID, reason })
}

/**
 * Orders the groups so that, of the tasks that may share a volume, the one with most constraints chooses the node.
 * Others keep their turn.
 */
function constrainedFirst(groups: ReadonlySet<Group>): ReadonlyArray<Group> {
  const sharing = [...groups].filter(({ request }) => request.hasLocalVolumes)
  sharing.sort((a, b) => b.request.constraints.length - a.request.constraints.length)
  let next = 0
  return Array.from(groups, (group) => (group.request.hasLocalVolumes ? (sharing[next++] ?? group) : group))
}
