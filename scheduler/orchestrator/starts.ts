import { type Instant, type Millis, minutes, nanosToMillis, seconds } from "../../core/instant.ts"
import { awaitsClient } from "../../core/model/lifecycle.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { hasReplicas } from "../../core/model/service-kind.ts"
import type { Task } from "../../core/model/task.ts"
import type { Applied } from "../../core/store/change.ts"
import { policyOf } from "../../core/store/policy.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { Timers } from "../../core/timers.ts"
import { each, type Work } from "../../core/work.ts"
import { writtenSources } from "../data/sharing.ts"
import { isDesiredRunning, mayBeAlive, setDesiredState } from "../tasks.ts"
import { isStranded, mayLoseTasks } from "./nodes.ts"

/** How long a new task waits for the tasks that it replaces to stop, unless their grace period needs longer. */
const oldTaskTimeout: Millis = minutes(1)

/** How much longer than its grace period a task may need, for its connections to drain and for the kill. */
const stopMargin: Millis = seconds(30)

/**
 * Whether a stop-first update under Swarm's policy may start a new task while one of the spec `old` is still stopping.
 * That happens if its grace period exceeds `oldTaskTimeout`, unless a host port or a writable mount keeps the two apart.
 */
export function mayOverlap(old: ServiceSpec, { UpdateConfig }: ServiceSpec): boolean {
  const { StopGracePeriod = 0, Mounts = [] } = old.TaskTemplate.ContainerSpec ?? {}
  if (UpdateConfig?.Order === "start-first" || !hasReplicas(old) || nanosToMillis(StopGracePeriod) <= oldTaskTimeout)
    return false
  const hasHostPort = old.EndpointSpec?.Ports?.some((port) => port.PublishMode === "host" && port.PublishedPort)
  return !hasHostPort && writtenSources(Mounts).length === 0
}

/** A task whose desired state is "ready", and will later be set to "running" (for a job, "complete"). */
interface Start {
  readonly taskId: string
  readonly slot: string
  readonly notBefore: Instant
  /** When the old tasks were told to stop, or when this leader learned of that. */
  readonly since: Instant
  /** The ID of the only old task to wait for, or undefined to wait for all old tasks of the slot. */
  readonly awaited: string | undefined
}

/**
 * Tasks that wait in state READY until their delay has passed and all old tasks of their slot have stopped. Old tasks
 * on lost nodes, or that overrun their grace period, are not waited for. Source: swarmkit
 * manager/orchestrator/restart/restart.go DelayStart, which waits for one old task only, as this does under Swarm's
 * policy.
 */
export class DelayedStarts {
  readonly #starts = new Map<string, Start>()
  /** The waiting tasks of each slot. There can be several if an update overlaps with a restart. */
  readonly #bySlot = new Map<string, Set<string>>()
  readonly #timers = new Timers()
  #started: Array<string> = []

  /** Starts the task after the delay, once its slot is free. That may be at once. */
  add(tx: Transaction, now: Instant, task: Task, delay: Millis, replaced?: Task): void {
    const notBefore = now + delay
    const start = {
      taskId: task.ID,
      slot: slotKey(task),
      notBefore,
      since: now,
      awaited: policyOf(tx).waitsForAllOldTasks ? undefined : replaced?.ID,
    }
    this.#starts.set(task.ID, start)
    const waiting = this.#bySlot.get(start.slot)
    if (waiting) waiting.add(task.ID)
    else this.#bySlot.set(start.slot, new Set([task.ID]))
    this.#check(tx, now, start)
  }

  has(taskId: string): boolean {
    return this.#starts.has(taskId)
  }

  /** Rechecks the waiting tasks that a change may unblock. */
  observe(tx: Transaction, now: Instant, change: Applied): void {
    if (change.table === "tasks") {
      if (change.after === undefined) this.#forget(change.id)
      const task = change.after ?? change.before
      if (task && this.#starts.size > 0) this.#recheckSlot(tx, now, slotKey(task))
    } else if (change.table === "nodes" && mayLoseTasks(change.after)) {
      for (const task of tx.find("tasks", "node", change.id)) this.#recheckSlot(tx, now, slotKey(task))
    }
  }

  /** Starts the tasks whose timers are due. */
  *startDue(tx: Transaction, now: Instant): Work<void> {
    yield* each(this.#timers.due(now), (id) => this.#recheck(tx, now, id))
  }

  nextWake(): Instant | undefined {
    return this.#timers.next()
  }

  /** The tasks that were started since the last call. */
  takeStarted(): ReadonlyArray<string> {
    const started = this.#started
    this.#started = []
    return started
  }

  #recheckSlot(tx: Transaction, now: Instant, slot: string): void {
    for (const id of [...(this.#bySlot.get(slot) ?? [])]) this.#recheck(tx, now, id)
  }

  #recheck(tx: Transaction, now: Instant, taskId: string): void {
    const start = this.#starts.get(taskId)
    if (start) this.#check(tx, now, start)
  }

  #check(tx: Transaction, now: Instant, start: Start): void {
    const until = now < start.notBefore ? start.notBefore : slotFreeAt(tx, now, start)
    if (now < until) {
      this.#timers.set(start.taskId, until)
      return
    }
    this.#forget(start.taskId)
    const task = tx.get("tasks", start.taskId)
    if (task?.DesiredState !== "ready" || awaitsClient(tx.get("services", task.ServiceID)?.Spec)) return
    setDesiredState(tx, task.ID, task.JobIteration === undefined ? "running" : "complete")
    this.#started.push(task.ID)
  }

  #forget(taskId: string): void {
    const start = this.#starts.get(taskId)
    if (!start) return
    this.#starts.delete(taskId)
    this.#timers.clear(taskId)
    const waiting = this.#bySlot.get(start.slot)
    waiting?.delete(taskId)
    if (waiting?.size === 0) this.#bySlot.delete(start.slot)
  }
}

/** Until when a start waits for the stopping tasks of its slot that may still run on a node that is not down. */
function slotFreeAt(reader: Reader, now: Instant, { slot, awaited, since }: Start): Instant {
  const ends = reader.find("tasks", "slot", slot).flatMap((task) => {
    if (isDesiredRunning(task) || !mayBeAlive(task) || task.ID !== (awaited ?? task.ID)) return []
    const node = reader.get("nodes", task.NodeID ?? "")
    if (node === undefined || node.Status.State === "down" || isStranded(task, node)) return []
    // A node that is refused for its release has not been told to stop, so its task does not time out.
    return node.Status.RefusedRelease ? now + oldTaskTimeout : since + timeToStop(reader, task)
  })
  return Math.max(now, ...ends)
}

function timeToStop(reader: Reader, task: Task): Millis {
  if (!policyOf(reader).waitsForGracePeriod) return oldTaskTimeout
  const { StopGracePeriod = 0 } = specOf(reader, task)?.ContainerSpec ?? {}
  return Math.max(oldTaskTimeout, nanosToMillis(StopGracePeriod) + stopMargin)
}
