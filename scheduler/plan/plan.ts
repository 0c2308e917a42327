import { hours, type Instant, toRfc3339 } from "../../core/instant.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { describeHold } from "../../core/model/labels/values/dependencies.ts"
import { asRegistered } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, isToRun, stateRank, type Task, type TaskState } from "../../core/model/task.ts"
import { metered, WorkMeter } from "../../core/portion.ts"
import type { Random } from "../../core/random.ts"
import type { Applied } from "../../core/store/change.ts"
import { type Reader, specRecordOf } from "../../core/store/reader.ts"
import { ClusterStore } from "../../core/store/store.ts"
import { type TableName, tableNames } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { each, scan, type Work } from "../../core/work.ts"
import { ControlPlane, type Silences } from "../control-plane.ts"
import { leftBy } from "../data/moves.ts"
import { type PastData, pastData } from "../data/past-tasks.ts"
import { namesOf } from "../data/whereabouts.ts"
import { isRunSkipped } from "../dependencies/run-once.ts"
import { hostTiesOf } from "../placement/returning.ts"
import { mayBeAlive } from "../tasks.ts"
import { answerOrders, committedMove, type PlannedMove } from "../volumes/planned.ts"
import { Progress } from "./progress.ts"

/** A task that a planned change starts or stops. */
export interface PlanStep {
  /** Milliseconds after the change, by the delays that the specs ask for. The time that engines take is not counted. */
  readonly At_ms: number
  readonly Action: "start" | "stop"
  readonly Service: string
  readonly Slot?: number
  readonly TaskID: string
  readonly NodeID: string
  readonly Node: string
}

/** A task that would start on `Node` with an empty volume, because its data is on `Nodes`. */
export interface LeftBehind {
  readonly Service: string
  readonly Slot?: number
  readonly Node: string
  readonly Volume: string
  readonly Nodes: ReadonlyArray<string>
}

/** A task that would start without a host folder that it has written to, because that is on `Nodes`. */
export interface LeftFolder extends Omit<LeftBehind, "Volume"> {
  readonly Folder: string
}

/** A single replica that would take its ports on one host, or its Docker socket, to another node. */
export interface MovedTies {
  readonly Service: string
  readonly From: string
  readonly To: string
  /** What the replica would take along, in words, such as "port 8080 on 127.0.0.1". */
  readonly Ties: ReadonlyArray<string>
}

export interface Plan {
  /** The starts and stops, in their order. */
  readonly Steps: ReadonlyArray<PlanStep>
  /** Tasks that would have no node in the end, and why. Those that were waiting before the change are left out. */
  readonly Unplaced: ReadonlyArray<{ readonly Service: string; readonly Slot?: number; readonly Reason: string }>
  /** Tasks that would start with an empty volume, since what it holds is on other nodes. */
  readonly LeftBehind?: ReadonlyArray<LeftBehind>
  /**
   * Tasks that would start without their host folders. They are not in `LeftBehind`, because entries there make a drain
   * from a script fail.
   */
  readonly LeftFolders?: ReadonlyArray<LeftFolder>
  /** Replicas that would take their ports or socket to another node. */
  readonly MovedTies?: ReadonlyArray<MovedTies>
  /** Volumes that would be copied to another node. That takes time which the plan does not count. */
  readonly Moves?: ReadonlyArray<PlannedMove>
  /** Services that the change makes or removes, or whose replicas or spec it changes. */
  readonly Services: ReadonlyArray<{ readonly Name: string; readonly Change: string }>
  /** Services that would wait for others, and what for. */
  readonly Waits?: ReadonlyArray<{ readonly Service: string; readonly For: string }>
  /** The minimum time that the change would take. Undefined if the cluster would not settle. */
  readonly Duration_ms?: number
}

const limits = { cycles: 100_000, span: hours(24) } as const

/**
 * Copies a store for a preview. The objects are shared, since they are never changed in place. No agent would register
 * with the copy, so nodes that an election has made unknown become ready, except for the former leader whose silence
 * caused it.
 */
function* copyOf(reader: Reader, { isLostLeader }: Silences): Work<ClusterStore> {
  const store = new ClusterStore()
  const copy = <T extends TableName>(name: T) => each(reader.all(name), (object) => store.table(name).put(object))
  for (const name of tableNames) if (name !== "nodes") yield* copy(name)
  yield* each(reader.all("nodes"), (node) =>
    store.table("nodes").put(isLostLeader?.(node.ID) ? node : asRegistered(node)),
  )
  return store
}

/**
 * Predicts the effects of a change: runs the leader's own control loops on a copy of the cluster, in virtual time and
 * with healthy agents, until nothing more happens. Effects that are due anyway are not counted.
 */
export function* planOf(
  reader: Reader,
  now: Instant,
  random: Random,
  change: Change,
  silences: Silences = {},
): Work<Plan> {
  const copy = yield* copyOf(reader, silences)
  const meter = new WorkMeter()
  copy.chargeTo(meter)

  const rehearsal = new Rehearsal(copy, now, random, silences)
  yield* metered(rehearsal.begin(), meter)
  return yield* metered(rehearsal.execute(change), meter)
}

type Change = (tx: Transaction) => Work<unknown>

class Rehearsal {
  readonly #store: ClusterStore
  readonly #plane: ControlPlane
  #now: Instant
  #index: number
  #cycles = 0
  #progress = new Progress()
  #steps: Array<PlanStep> = []
  /** What each service waits for at first, by name. */
  #waits = new Map<string, string>()
  #since: Instant
  /** The names of services, including removed ones. */
  readonly #names = new Map<string, string>()
  /** The IDs of the tasks for which a simulated agent has to report a new state. */
  #due = new Set<string>()
  /** Volumes whose nodes may have something to report. */
  #dueVolumes = new Set<string>()
  #moves: Array<PlannedMove> = []

  constructor(store: ClusterStore, now: Instant, random: Random, silences: Silences) {
    this.#store = store
    this.#plane = new ControlPlane({ ...silences, random, isPreview: true })
    this.#now = now
    this.#since = now
    this.#index = store.index
    for (const { ID, Spec } of store.all("services")) this.#names.set(ID, Spec.Name)
  }

  *begin(): Work<void> {
    yield* each(this.#store.all("tasks"), (task) => nextStatus(this.#store, task) && this.#due.add(task.ID))
    yield* each(this.#store.all("volumes"), ({ ID, Query, Move }) => (Query ?? Move) && this.#dueVolumes.add(ID))
    yield* this.#settle()
  }

  /** Runs cycles until all that is under way has finished. Returns false if the cluster does not come to rest. */
  *#settle(): Work<boolean> {
    const end = this.#now + limits.span
    let lastChange = this.#now
    yield* this.#cycle((tx) => this.#report(tx, new Set()))
    for (;;) {
      if (++this.#cycles > limits.cycles || this.#progress.isStalled(this.#store.count("tasks"))) return false
      const wake = this.#plane.nextWake()
      if (this.#due.size + this.#dueVolumes.size === 0 && !this.#plane.pending()) {
        if (wake === undefined) break
        if (wake > end) return false
        this.#now = Math.max(this.#now, wake)
      } else if (this.#due.size > 0) this.#now += 1
      const due = this.#due
      this.#due = new Set()
      if ((yield* this.#cycle((tx) => this.#report(tx, due))) > 0) lastChange = this.#now
    }
    this.#now = lastChange
    return true
  }

  *execute(change: Change): Work<Plan> {
    const before = new Map([...this.#store.all("services")].map((service) => [service.ID, service]))
    const waiting = new Set((yield* this.#tasksWhere(waits)).map(({ ID }) => ID))
    const data = yield* pastData(this.#store)
    this.#progress = new Progress()
    this.#steps = []
    this.#moves = []
    this.#waits = new Map()
    this.#since = this.#now
    yield* this.#cycle(change)
    const settled = yield* this.#settle()
    const left = yield* this.#leftBehind(data)
    // Tasks that were already waiting before the change are not counted against it.
    const unplaced = yield* this.#tasksWhere((task) => waits(task) && !waiting.has(task.ID))
    return {
      Steps: this.#steps,
      Unplaced: [...this.#unplaced(unplaced)],
      ...left,
      ...(yield* this.#movedTies(before)),
      ...(this.#moves.length > 0 && { Moves: this.#moves }),
      Services: [...this.#changed(before)],
      ...(this.#waits.size > 0 && { Waits: [...this.#waits].map(([Service, For]) => ({ Service, For })) }),
      ...(settled ? { Duration_ms: this.#now - this.#since } : {}),
    }
  }

  *#cycle(write: Change): Work<number> {
    const tx = this.#store.begin(this.#now)
    yield* write(tx)
    yield* this.#plane.turn(this.#now, tx)
    const applied = this.#store.apply(yield* tx.collectChanges(), ++this.#index)
    yield* each(applied, (one) => this.#note(one))
    yield
    return applied.length
  }

  *#report(tx: Transaction, due: ReadonlySet<string>): Work<void> {
    yield* each(due, (id) => {
      const task = tx.get("tasks", id)
      const state = task && nextStatus(tx, task)
      if (task && state) report(tx, this.#now, task, state)
    })
    yield* each(this.#dueVolumes, (name) => answerOrders(tx, name))
    this.#dueVolumes = new Set()
  }

  #note(change: Applied): void {
    this.#progress.note(change)
    if (change.table === "nodes") {
      for (const task of this.#store.find("tasks", "node", change.id))
        if (nextStatus(this.#store, task)) this.#due.add(task.ID)
      return
    }
    if (change.table === "volumes") {
      if (change.after?.Query ?? change.after?.Move) this.#dueVolumes.add(change.id)
      const move = committedMove(this.#store, change)
      if (move) this.#moves.push(move)
    }
    if (change.table === "services" && change.after) this.#names.set(change.id, change.after.Spec.Name)
    if (change.table === "services" && change.after?.Hold && !this.#waits.has(change.after.Spec.Name))
      this.#waits.set(change.after.Spec.Name, describeHold(change.after.Hold))
    if (change.table !== "tasks") return
    const { before, after } = change
    if (!after) {
      // The task stopped and was reaped in one cycle, because its slot was removed.
      if (before && mayBeAlive(before)) this.#add("stop", before)
      return
    }
    if (nextStatus(this.#store, after)) this.#due.add(after.ID)
    const was = before?.Status.State
    const is = after.Status.State
    if (is === "running" && was !== "running") this.#add("start", after)
    else if (is === "complete" && after.NodeID && was !== "running" && was !== "complete") this.#add("start", after)
    else if (before?.NodeID && isTerminal(is) && is !== "complete" && !isTerminal(was ?? "new"))
      this.#add("stop", after)
  }

  #add(Action: PlanStep["Action"], task: Task): void {
    const NodeID = task.NodeID ?? ""
    this.#steps.push({
      At_ms: this.#now - this.#since,
      Action,
      Service: this.#nameOf(task),
      ...(task.Slot === undefined ? {} : { Slot: task.Slot }),
      TaskID: task.ID,
      NodeID,
      Node: this.#store.get("nodes", NodeID)?.Description.Hostname ?? NodeID,
    })
  }

  #nameOf(task: Task): string {
    return this.#names.get(task.ServiceID) ?? specRecordOf(this.#store, task)?.ServiceName ?? ""
  }

  *#tasksWhere(test: (task: Task) => boolean): Work<ReadonlyArray<Task>> {
    const tasks: Array<Task> = []
    yield* scan(this.#store.all("tasks"), (task) => test(task) && tasks.push(task))
    return tasks
  }

  #startedTasks(): Work<ReadonlyArray<Task>> {
    const started = new Set(this.#steps.filter(({ Action }) => Action === "start").map(({ TaskID }) => TaskID))
    return this.#tasksWhere(({ ID, Status }) => started.has(ID) && Status.State === "running")
  }

  *#unplaced(tasks: ReadonlyArray<Task>): Iterable<Plan["Unplaced"][number]> {
    for (const task of tasks) {
      const Reason = task.Status.Err ?? "is waiting for network addresses and ports"
      yield { Service: this.#nameOf(task), ...(task.Slot === undefined ? {} : { Slot: task.Slot }), Reason }
    }
  }

  /** The tasks that end up running on another node than their data. */
  *#leftBehind(before: PastData): Work<Pick<Plan, "LeftBehind" | "LeftFolders">> {
    const LeftBehind: Array<LeftBehind> = []
    const LeftFolders: Array<LeftFolder> = []
    yield* each(yield* this.#startedTasks(), (task) => {
      const { NodeID = "", Slot } = task
      const [Node = NodeID] = namesOf(this.#store, [NodeID])
      const place = { Service: this.#nameOf(task), ...(Slot === undefined ? {} : { Slot }), Node }
      for (const { store, data: name, nodes } of leftBy(this.#store, task, before)) {
        const Nodes = namesOf(this.#store, nodes)
        if (store === "volume") LeftBehind.push({ ...place, Volume: name, Nodes })
        else LeftFolders.push({ ...place, Folder: name, Nodes })
      }
    })
    return { ...(LeftBehind.length > 0 && { LeftBehind }), ...(LeftFolders.length > 0 && { LeftFolders }) }
  }

  *#movedTies(before: ReadonlyMap<string, Service>): Work<Pick<Plan, "MovedTies">> {
    const nodes = { stop: new Map<string, string>(), start: new Map<string, string>() }
    yield* scan(this.#steps, ({ Action, Service, Node }) => {
      if (Action === "start" || !nodes.stop.has(Service)) nodes[Action].set(Service, Node)
    })

    const MovedTies: Array<MovedTies> = []
    yield* scan(before.values(), ({ Spec }) => {
      const [From, To] = [nodes.stop.get(Spec.Name), nodes.start.get(Spec.Name)]
      if (From === undefined || To === undefined || From === To) return
      const Ties = hostTiesOf(Spec)
      if (Ties.length > 0) MovedTies.push({ Service: Spec.Name, From, To, Ties })
    })
    return MovedTies.length > 0 ? { MovedTies } : {}
  }

  *#changed(before: ReadonlyMap<string, Service>): Iterable<Plan["Services"][number]> {
    for (const service of this.#store.all("services")) {
      const was = before.get(service.ID)
      const Change = was ? differenceOf(this.#store, was, service) : "is created"
      if (Change) yield { Name: service.Spec.Name, Change }
    }
    for (const { ID, Spec } of before.values())
      if (!this.#store.get("services", ID)) yield { Name: Spec.Name, Change: "is removed" }
  }
}

/** Whether the task should have a node and has none. */
const waits = ({ Status, DesiredState }: Task): boolean =>
  (Status.State === "new" || Status.State === "pending") && DesiredState !== "shutdown" && DesiredState !== "remove"

function differenceOf(reader: Reader, was: Service, is: Service): string | undefined {
  const changes: Array<string> = []
  const [from, to] = [replicasOf(was.Spec), replicasOf(is.Spec)]
  if (modeOf(is.Spec) === "replicated" && from !== to) changes.push(`is scaled from ${from} to ${to}`)
  if (was.SpecVersion.Index !== is.SpecVersion.Index) changes.push("its tasks get a new spec")
  if (was.JobStatus?.JobIteration.Index !== is.JobStatus?.JobIteration.Index)
    changes.push(isRunSkipped(reader, is) ? "counts as complete" : "runs again")
  return changes.length > 0 ? changes.join(", ") : undefined
}

/** The next state that a healthy agent would report; undefined if there is none, or no agent. */
function nextStatus(reader: Reader, task: Task): TaskState | undefined {
  const { State } = task.Status
  if (task.NodeID === undefined || stateRank(State) < stateRank("assigned") || isTerminal(State)) return undefined
  const node = reader.get("nodes", task.NodeID)
  if (node?.Status.State !== "ready") return undefined
  if (!isToRun(task.DesiredState)) return "shutdown"
  if (State === "running" && task.Prefetch?.Revision !== task.Status.Prefetched?.Revision) return State
  const goal = task.DesiredState
  return stateRank(State) < stateRank(goal) ? goal : undefined
}

export function report(tx: Transaction, now: Instant, task: Task, State: TaskState): void {
  const pulled = task.Prefetch && { Prefetched: { Revision: task.Prefetch.Revision } }
  tx.update("tasks", {
    ...task,
    Status: {
      Timestamp: toRfc3339(now),
      State,
      ...pulled,
      ...(task.Status.Volumes && { Volumes: task.Status.Volumes }),
    },
  })
}
