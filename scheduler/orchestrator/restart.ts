import { earliest, type Instant, type Millis, minutes } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { modeOf } from "../../core/model/defaults.ts"
import type { Cause } from "../../core/model/history.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import type { Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"
import type { Applied } from "../../core/store/change.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { each, scan, type Work } from "../../core/work.ts"
import { endOf } from "../causes.ts"
import { runsOnce } from "../dependencies/run-once.ts"
import type { DrainPace } from "../drains/pace.ts"
import type { ControlLoop, CycleInput } from "../loop.ts"
import { isDesiredRunning, isOfIteration, newTask, slotOrNodeOf, stopTask } from "../tasks.ts"
import { isKeptForMove } from "../volumes/binding.ts"
import { inheritanceOf } from "../volumes/inherited.ts"
import { releasedNode } from "../volumes/touched.ts"
import { Handovers } from "./handovers.ts"
import { isStranded, mayGetTask, mayLoseTasks, mustGiveUpTasks } from "./nodes.ts"
import { mayRestart, restartDelayOf } from "./restart-policy.ts"
import type { DelayedStarts } from "./starts.ts"
import { isTaskDirty } from "./update/dirty.ts"
import { restartVersion } from "./update/prefetch.ts"

/**
 * Replaces tasks that ended too early, and replicated tasks on lost nodes, according to their restart policy. Also
 * starts delayed tasks. Source: swarmkit manager/orchestrator/restart/restart.go, replicated/tasks.go,
 * taskinit/init.go.
 */
export class RestartSupervisor implements ControlLoop {
  readonly name = "restart"
  readonly #starts: DelayedStarts
  readonly #handovers = new Handovers()
  readonly #pace: DrainPace

  constructor(starts: DelayedStarts, pace: DrainPace) {
    this.#pace = pace
    this.#starts = starts
  }

  *turn(turn: CycleInput): Work<void> {
    const overdue = this.#handovers.overdue(turn.now)
    yield* each(overdue, (id) => this.#examine(turn, id, "overdue"))
    if (turn.first) yield* this.#restore(turn)
    yield* scan(turn.changes, (change) => this.#note(turn, change))
    yield* each(this.#pace.ready, (id) => this.#examine(turn, id))
    yield* this.#starts.startDue(turn.tx, turn.now)
    yield* each(this.#starts.takeStarted(), (id) => this.#examine(turn, id))
  }

  nextWake(): Instant | undefined {
    return earliest(this.#starts.nextWake(), this.#handovers.nextWake())
  }

  *#restore(turn: CycleInput): Work<void> {
    const soundNodes = new Set<string | undefined>()
    yield* scan(turn.tx.all("nodes"), (node) => mayLoseTasks(node) || soundNodes.add(node.ID))
    const isWell = ({ DesiredState, Status, DrainDeadline, NodeID }: Task): boolean =>
      DesiredState === "running" && Status.State === "running" && DrainDeadline === undefined && soundNodes.has(NodeID)
    const tasks: Array<Task> = []
    yield* scan(turn.tx.all("tasks"), (task) => isDesiredRunning(task) && !isWell(task) && tasks.push(task))
    // Restore the delays first, so that a change of leader does not shorten the wait of a task that has already failed.
    for (const task of tasks) {
      yield
      if (task.DesiredState === "ready") this.#resume(turn, task.ID)
    }
    yield* each(tasks, (task) => this.#examine(turn, task.ID))
  }

  #note(turn: CycleInput, change: Applied): void {
    const { tx, now } = turn
    if (change.table === "tasks") {
      this.#examine(turn, change.id)
      const waiting = change.after && this.#handovers.waitingIn(tx, change.after)
      if (waiting) this.#examine(turn, waiting.ID)
    } else if (change.table === "nodes") {
      const wasDrained = change.before?.Spec.Availability === "drain"
      if (wasDrained || mayLoseTasks(tx.get("nodes", change.id)))
        for (const task of tx.find("tasks", "node", change.id)) this.#examine(turn, task.ID)
    }
    const released = releasedNode(change)
    if (released !== undefined) for (const task of tx.find("tasks", "node", released)) this.#examine(turn, task.ID)
    this.#starts.observe(tx, now, change)
  }

  /**
   * Keeps, stops or replaces a task. `handover` is "overdue" if it has waited for its replacement as long as it may.
   */
  #examine(turn: CycleInput, taskId: string, handover?: "overdue"): void {
    const task = turn.tx.get("tasks", taskId)
    if (!task || !isDesiredRunning(task)) return
    const service = turn.tx.get("services", task.ServiceID)
    if (!service) return
    const node = task.NodeID === undefined ? undefined : turn.tx.get("nodes", task.NodeID)
    const isKept = this.#handovers.keeps(turn, service, task, node)
    if (isKept && handover !== "overdue") return
    const verdict = decide(service, task, node && withoutDrainDuringMove(turn.tx, task, node))
    if (verdict === "keep") return
    // A migration or scheduled job on a drained or unreachable node may still run, or have completed, so it is not
    // replaced.
    if (!isTerminal(task.Status.State) && (runsOnce(turn.tx, service) || hasTriggers(service.Spec))) return
    // A task that failed during its restart delay is replaced only after that delay. This prevents a tight restart
    // loop.
    if (verdict === "restart" && this.#starts.has(task.ID)) return
    // A task that still serves gets here only because its node is drained.
    const permission = isKept ? "overdue" : this.#pace.ask(turn, [task])
    if (permission === "waiting") return
    const cause = permission === "overdue" ? { ...endOf(task, node), Detail: overdueDetail } : endOf(task, node)
    stopTask(turn.tx, task.ID, "shutdown", cause)
    if (policyOf(turn.tx).sharesReplacements && isTakenByAnother(turn.tx, service, task)) return
    if (verdict === "restart" && mayRestart(turn.tx, task)) this.#restart(turn, service, task, node, cause)
  }

  #restart(turn: CycleInput, service: Service, old: Task, node: Node | undefined, cause: Cause): void {
    const fresh = newTask(turn, service, slotOrNodeOf(old), cause, "ready", restartVersion(turn.tx, service, old))
    const Inherited = inheritanceOf(turn.tx, service, old)
    const isRetry = old.Status.NeverHealthy && old.SpecVersion.Index === fresh.SpecVersion.Index
    const legacy = { ...(Inherited && { Inherited }), ...(isRetry && { FailedStarts: (old.FailedStarts ?? 0) + 1 }) }
    const replacement = Inherited || isRetry ? turn.tx.update("tasks", { ...fresh, ...legacy }) : fresh
    const drained = node?.Spec.Availability === "drain"
    const delay = drained ? 0 : restartDelayOf(specOf(turn.tx, old))
    this.#starts.add(turn.tx, turn.now, replacement, delay, old)
  }

  /** Resumes a restart delay that an earlier leader began. */
  #resume({ tx, now }: CycleInput, taskId: string): void {
    const task = tx.get("tasks", taskId)
    if (!task || this.#starts.has(taskId) || task.DesiredState !== "ready") return
    const slot = tx.find("tasks", "slot", slotKey(task)).filter((other) => other.ID !== taskId)
    this.#starts.add(tx, now, task, remainingDelay(tx, task, slot))
  }
}

const overdueDetail = `no replacement was running after ${limits.drainHandover_ms / minutes(1)} minutes`

/**
 * Whether the slot needs no replacement for the task: an update has put an up-to-date task into it, or a drain has
 * created the replacement earlier.
 */
const isTakenByAnother = (reader: Reader, service: Service, task: Task): boolean =>
  reader
    .find("tasks", "slot", slotKey(task))
    .some(
      (other) =>
        other.ID !== task.ID &&
        isDesiredRunning(other) &&
        !isTerminal(other.Status.State) &&
        (task.DrainDeadline !== undefined || !isTaskDirty(reader, service, other)),
    )

/**
 * The rest of a task's restart delay. A task created by an update has no delay, and is recognized as the first of its
 * version in the slot.
 */
function remainingDelay(tx: Transaction, task: Task, others: ReadonlyArray<Task>): Millis {
  const isRestart = others.some((other) => other.SpecVersion.Index === task.SpecVersion.Index)
  // The age is clamped at 0, because the previous leader's clock may have been ahead of this one's.
  const waited = Math.max(0, tx.steadyTime - createdAt(task))
  return isRestart ? Math.max(0, restartDelayOf(specOf(tx, task)) - waited) : 0
}

/** Shows a drained node as paused to a task whose volumes are being copied from there, so that the task stays. */
const withoutDrainDuringMove = (reader: Reader, task: Task, node: Node): Node =>
  node.Spec.Availability === "drain" && isKeptForMove(reader, task)
    ? { ...node, Spec: { ...node.Spec, Availability: "pause" } }
    : node

const hasLostPlace = (task: Task, node: Node | undefined): boolean =>
  task.NodeID !== undefined && (mustGiveUpTasks(node) || isStranded(task, node))

/** Decides whether a task that is meant to run is kept, stopped without a replacement, or restarted. */
function decide(service: Service, task: Task, node: Node | undefined): "keep" | "stop" | "restart" {
  const ended = isTerminal(task.Status.State)
  switch (modeOf(service.Spec)) {
    case "replicated":
      return ended || hasLostPlace(task, node) ? "restart" : "keep"
    case "global":
      if (!ended) return "keep"
      return mayGetTask(service, node) ? "restart" : "stop"
    case "replicated-job":
      if (task.Status.State === "complete" || !isOfIteration(task, service)) return "keep"
      return ended || hasLostPlace(task, node) ? "restart" : "keep"
    case "global-job":
      if (!ended || task.Status.State === "complete" || !isOfIteration(task, service)) return "keep"
      return mayGetTask(service, node) ? "restart" : "stop"
  }
}
