import type { Instant } from "../../core/instant.ts"
import { isBeingSurveyed, isTerminal, type Task } from "../../core/model/task.ts"
import { mayHaveTies } from "../../core/model/together.ts"
import type { Applied } from "../../core/store/change.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { scan, type Work } from "../../core/work.ts"
import { isKeptFrom } from "../data/whereabouts.ts"
import type { CycleInput } from "../loop.ts"
import type { Arrivals } from "../placement/arrivals.ts"
import type { NodeIndex } from "../placement/node-index.ts"
import type { NodeInfo } from "../placement/node-info.ts"
import type { IsOverdue } from "../placement/penalties.ts"
import { Pipeline, suits } from "../placement/pipeline.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { mayHaveClaims } from "../volumes/claims.ts"
import { awaitsSurvey } from "../volumes/preference.ts"
import { firmTies, type Group, keyTies, type Member, servicesOf, TieGraph } from "./graph.ts"
import { type GroupTasks, groupTasksOf, joinGroupTasks, NodeChoice, type Wanted } from "./node-choice.ts"

interface Turn {
  readonly tx: Transaction
  readonly nodes: NodeIndex
  readonly graph: TieGraph
  readonly choice: NodeChoice
  /**
   * Maps the ID of each task that waits with its group to the ID of the task whose host folders are still being
   * surveyed.
   */
  readonly awaited: Map<string, string>
  /** Whether a group could go to a node that has yet to register. The placer then delays each of its tasks too. */
  readonly awaitsNodes: (tasks: GroupTasks) => boolean
}

/** A replica whose group has to be checked. */
type Replica = Pick<Task, "ServiceID" | "Slot">

/**
 * Keeps each group on one node. It chooses the node, taking into account the tasks that still wait for others, and
 * assigns pending tasks to it. It replaces tasks that run elsewhere and may follow. A task never leaves its data for
 * its group.
 */
export class Together {
  readonly #isOverdue: IsOverdue
  /** One replica of each group that has a task which waits for capacity or for a node. Usually there are none. */
  #unsettled: Array<Replica> = []
  readonly #awaited: Turn["awaited"] = new Map()
  readonly #arrivals: Arrivals
  /** The end of the wait for nodes to register with a new leader, if a group is waiting for them. */
  #awaitsNodesUntil: Instant | undefined

  constructor(arrivals: Arrivals, isOverdue: IsOverdue = () => false) {
    this.#arrivals = arrivals
    this.#isOverdue = isOverdue
  }

  nextWake(): Instant | undefined {
    return this.#awaitsNodesUntil
  }

  *gather(input: CycleInput, nodes: NodeIndex): Work<void> {
    const { tx, now } = input
    const due = yield* this.#due(input)
    this.#awaitsNodesUntil = undefined
    if (due.length === 0 || !policyOf(tx).honoursComposeKeys) return

    const graph = new TieGraph(tx)
    const turn = {
      tx,
      nodes,
      graph,
      awaited: this.#awaited,
      awaitsNodes: ({ wanted }: GroupTasks): boolean => {
        const suitsAll = (nodeId: string): boolean => wanted.every(({ request }) => suits(nodes.get(nodeId), request))
        const until = this.#arrivals.waitUntil(now, suitsAll)
        this.#awaitsNodesUntil ??= until
        return until !== undefined
      },
      choice: new NodeChoice(nodes, ({ id }) => this.#isOverdue(now, id)),
    }
    const seen = new Set<Member>()
    const memberFor = ({ ServiceID, Slot }: Replica): Member | undefined => {
      const service = tx.get("services", ServiceID)
      return service && graph.memberOf({ service, slot: Slot })
    }

    const unsettled: Array<Replica> = []
    for (const replica of due) {
      yield
      const member = memberFor(replica)
      if (member === undefined || seen.has(member)) continue
      const group = graph.groupOf(member)
      for (const other of group.members) seen.add(other)
      if (servicesOf(group).length > 1 && !(yield* gatherGroup(turn, group))) unsettled.push(replica)
    }
    const others = this.#unsettled.filter((replica) => {
      const member = memberFor(replica)
      return member !== undefined && !seen.has(member)
    })
    this.#unsettled = [...others, ...unsettled]
  }

  /**
   * The IDs of the pending tasks that must not get a node until a survey ends, because they could draw their group away
   * from its files.
   */
  undecided(tx: Transaction): ReadonlySet<string> {
    for (const [id, surveyed] of this.#awaited) {
      const task = tx.get("tasks", id)
      if (!task || task.NodeID || !isToBePlaced(task) || !awaitsAnswers(tx.get("tasks", surveyed)))
        this.#awaited.delete(id)
    }
    return new Set(this.#awaited.keys())
  }

  *#due({ tx, first, changes }: CycleInput): Work<ReadonlyArray<Replica>> {
    const due: Array<Replica> = []
    const noteTask = (task: Task): void => {
      const service = tx.get("services", task.ServiceID)
      if (service === undefined) return
      if (mayHaveTies(service.Spec) || task.Folders || (isToBePlaced(task) && mayHaveClaims(tx, task))) due.push(task)
    }
    if (first) yield* scan(tx.all("tasks"), noteTask)
    yield* scan(changes, ({ table, id, after }) => {
      if (table === "tasks" && after) noteTask(after)
      if (table === "services" && after && mayHaveTies(after.Spec)) due.push({ ServiceID: id, Slot: 1 })
    })
    if (this.#unsettled.length === 0) return due
    return this.#awaitsNodesUntil !== undefined || changes.some(mayChangeChoice) ? [...due, ...this.#unsettled] : due
  }
}

const mayChangeChoice = ({ table, after }: Applied): boolean =>
  table === "tasks"
    ? after === undefined || isTerminal(after.Status.State)
    : table === "nodes" || table === "volumes" || table === "services"

const isToBePlaced = (task: Task): boolean =>
  task.Status.State === "pending" && task.WaitsFor === undefined && isDesiredRunning(task)

const awaitsAnswers = (task: Task | undefined): boolean => task?.Folders?.IsOpen === true && isBeingSurveyed(task)

/** Brings a group's tasks onto one node. Returns whether nothing is left to do. */
function* gatherGroup(turn: Turn, group: Group): Work<boolean> {
  const parts = partsOf(turn, group)
  const whole = joinGroupTasks(parts)
  const movable = new Set(parts.flatMap((part) => movableIn(turn, part)))
  for (const part of parts) if (isUnited(part.wanted)) for (const entry of part.wanted) noteTie(turn, entry)
  if (movable.size === 0) return true

  const surveyed = whole.wanted.find(({ task }) => awaitsAnswers(task))
  if (surveyed) {
    for (const { task } of movable) turn.awaited.set(task.ID, surveyed.task.ID)
    return false
  }

  // Parts that have a place go first, so that the others know what capacity is left beside them.
  const hasPlace = ({ wanted }: GroupTasks): boolean =>
    wanted.some(({ task, home, data }) => task.NodeID ?? home ?? data)
  const isFree = !hasPlace(whole) && whole.wanted.every(({ preferred }) => preferred === undefined)
  if (isFree && turn.awaitsNodes(whole)) return false
  for (const part of parts.toSorted((a, b) => Number(hasPlace(b)) - Number(hasPlace(a)))) {
    const info = yield* turn.choice.choose(part, whole)
    for (const entry of part.wanted) if (info && movable.has(entry)) bring(turn, entry, part, info)
  }
  return false
}

function partsOf({ tx, nodes, graph }: Turn, { members }: Group): ReadonlyArray<GroupTasks> {
  const parts: Array<GroupTasks> = []
  const left = new Set(members)
  for (const member of left) {
    const part = graph.groupOf(member, firmTies)
    for (const other of part.members) left.delete(other)
    parts.push(groupTasksOf(tx, nodes, part.members))
  }
  return parts
}

const isUnited = (wanted: ReadonlyArray<Wanted>): boolean =>
  wanted.every(({ task }) => mayBeAlive(task) && task.NodeID === wanted[0]?.task.NodeID)

const hasKey = ({ graph }: Turn, { member }: Wanted): boolean => graph.tiesOf(member.service).some(keyTies)

/** Whether a task's service is firmly tied to another by a port or a host folder. */
const sharesHost = ({ graph }: Turn, { member }: Wanted): boolean =>
  graph.tiesOf(member.service).some((tie) => tie.isFirm && !keyTies(tie))

/** The tasks without data that need a node, or have one and may be replaced for their group. */
function movableIn(turn: Turn, { wanted }: GroupTasks): ReadonlyArray<Wanted> {
  const isSplit = !isUnited(wanted)
  const isApartFromKey = (entry: Wanted): boolean => {
    const { members } = turn.graph.groupOf(entry.member, keyTies)
    return !isUnited(wanted.filter(({ member }) => members.includes(member)))
  }

  return wanted.filter((entry) => {
    const { task, home, data } = entry
    if ((home ?? data) !== undefined) return false
    if (!mayBeAlive(task)) return isToBePlaced(task)
    // A job finishes where it is.
    if (!isSplit || task.JobIteration !== undefined) return false
    if (task.FollowsGroup && sharesHost(turn, entry)) return true
    return hasKey(turn, entry) && isApartFromKey(entry)
  })
}

function bring(turn: Turn, entry: Wanted, part: GroupTasks, info: NodeInfo): void {
  const { tx, choice } = turn
  const { task, request } = entry
  const passes = new Pipeline(request).passes(info)
  if (mayBeAlive(task)) {
    // A running task is moved only if the new node can take it.
    if (task.NodeID !== info.id && passes && task.Status.State === "running") change(tx, task, { Moving: true })
    return
  }
  if (awaitsSurvey(tx, task)) return

  // If the user has grouped a task with a label, it waits for capacity on the group's node, however long that takes.
  // Any other task waits only if capacity is about to be freed. Otherwise it is placed elsewhere, and `why` reports the
  // split.
  const mayWait = hasKey(turn, entry) || (choice.hasCapacity(info, part) && isAboutToFit(info, part))
  if ((passes || (mayWait && suits(info, request))) && !isKeptFrom(tx, task, info.id)) {
    if (task.NodeID !== info.id) change(tx, task, { NodeID: info.id })
    noteTie(turn, entry)
  } else if (task.NodeID !== undefined) {
    const { NodeID: _, ...unplaced } = task
    tx.update("tasks", unplaced)
  }
}

/**
 * Whether a node will soon have capacity: it has yet to register with a new leader, or a task that is being replaced still
 * holds its ports and reservations.
 */
const isAboutToFit = ({ id, node }: NodeInfo, { alive }: GroupTasks): boolean =>
  node?.Status.State === "unknown" || alive.some(({ nodeId }) => nodeId === id)

/**
 * Marks a task as following its group. A shared port or folder moves only marked tasks, and a task gets the mark only
 * while it is beside its group. So adding a tie between two running services restarts nothing.
 */
function noteTie(turn: Turn, entry: Wanted): void {
  const { task, home, data } = entry
  const mayFollow = (home ?? data) === undefined && sharesHost(turn, entry)
  if (mayFollow && !task.FollowsGroup) change(turn.tx, task, { FollowsGroup: true })
}

function change(tx: Transaction, task: Task, fields: Partial<Task>): void {
  tx.update("tasks", { ...(tx.get("tasks", task.ID) ?? task), ...fields })
}
