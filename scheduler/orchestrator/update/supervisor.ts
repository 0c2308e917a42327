import type { Instant } from "../../../core/instant.ts"
import { modeOf } from "../../../core/model/defaults.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import { isLeaving, type Task } from "../../../core/model/task.ts"
import type { Applied } from "../../../core/store/change.ts"
import { policyOf } from "../../../core/store/policy.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { Timers } from "../../../core/timers.ts"
import { itemsPerYield, type Work } from "../../../core/work.ts"
import { allConfirmed, type Confirmations } from "../../confirmations.ts"
import type { ControlLoop, CycleInput } from "../../loop.ts"
import { isEqualSpec } from "../../spec-equality.ts"
import { isDesiredRunning, newestOf } from "../../tasks.ts"
import { isOtherNode, mayGetTask } from "../nodes.ts"
import { rollbackObstacle } from "../rollback-obstacle.ts"
import { type Slot, slotsOf } from "../slots.ts"
import type { DelayedStarts } from "../starts.ts"
import { isSlotDirty } from "./dirty.ts"
import { type InProgressUpdate, isCreatedSinceStart, noneInProgress, slotsInProgress } from "./resume.ts"
import { type FailureAction, ServiceUpdate } from "./service-update.ts"
import { completed, isPaused, isUnderWay, paused, rolledBackIn, started, withStatus } from "./status.ts"

/**
 * Runs rolling updates for services whose spec changed, at most one for each service. A new spec cancels the running
 * update.
 */
export class UpdateSupervisor implements ControlLoop {
  readonly name = "update"
  readonly #starts: DelayedStarts
  readonly #updates = new Map<string, ServiceUpdate>()
  readonly #timers = new Timers()
  readonly #confirmations: Confirmations
  /**
   * The services whose updates wait for a node's confirmation. `#answers` is how many confirmations this loop has seen.
   */
  readonly #unconfirmed = new Set<string>()
  #answers = 0

  constructor(starts: DelayedStarts, confirmations = allConfirmed) {
    this.#confirmations = confirmations
    this.#starts = starts
  }

  *turn(turn: CycleInput): Work<void> {
    const services = new Set<string>()
    // An update begins in the log entry that asks for it. So a new leader resumes those under way, and begins only
    // those of its own first entry.
    if (turn.first) {
      for (const service of turn.tx.all("services")) {
        yield
        if (isUnderWay(service)) services.add(service.ID)
      }
      for (const step of turn.tx.steps) {
        if (step.table === "services" && isNewGoal(step.before, step.after)) services.add(step.id)
      }
    }
    const due = new Set<string>(this.#timers.due(turn.now))
    if (this.#hasAnswers) for (const id of this.#unconfirmed) due.add(id)
    this.#answers = this.#confirmations.answers
    for (const [i, change] of turn.changes.entries()) {
      const failure = this.#note(turn, change, services, due)
      if (failure) yield* failure
      if ((i + 1) % itemsPerYield === 0) yield itemsPerYield
    }
    for (const id of services) {
      yield
      const service = turn.tx.get("services", id)
      if (service) yield* this.#consider(turn, service)
      else this.#drop(id)
    }
    for (const id of due) {
      yield
      yield* this.#advance(turn, id)
    }
  }

  nextWake(): Instant | undefined {
    return this.#hasAnswers ? 0 : this.#timers.next()
  }

  get #hasAnswers(): boolean {
    return this.#unconfirmed.size > 0 && this.#answers !== this.#confirmations.answers
  }

  /** Notes which services and updates a change concerns. Returns the work to do at once if it makes an update fail. */
  #note(turn: CycleInput, change: Applied, services: Set<string>, due: Set<string>): Work<void> | undefined {
    if (change.table === "services") {
      if (isNewGoal(change.before, change.after)) services.add(change.id)
    } else if (change.table === "nodes") {
      for (const id of this.#unconfirmed) due.add(id)
      if (change.after && isOpen(change.after) && !isUnchanged(change.before, change.after)) {
        for (const id of outdatedServicesOn(turn, change.id)) services.add(id)
        for (const [id, { spec }] of this.#updates) if (modeOf(spec) === "global") due.add(id)
      }
    } else if (change.table === "volumes") {
      const { before, after } = change
      if (before?.Move?.State === "copying" || before?.Stuck !== after?.Stuck)
        for (const id of this.#updates.keys()) due.add(id)
    } else if (change.table === "tasks") {
      if (change.after?.Moving && !change.before?.Moving) services.add(change.after.ServiceID)
      // The task is read again, because an earlier loop may have added why it has to stop.
      const task =
        (this.#updates.size > 0 ? turn.tx.get("tasks", change.id) : undefined) ?? change.after ?? change.before
      const update = task && this.#updates.get(task.ServiceID)
      if (!task || !update) return undefined
      due.add(task.ServiceID)
      const verdict = update.observe(turn, task)
      if (verdict) return this.#execute(turn, update, verdict, task)
    }
    return undefined
  }

  /**
   * Starts an update of the service if it needs one. An update towards the same spec that is already running is
   * continued.
   */
  *#consider(turn: CycleInput, service: Service): Work<void> {
    const { tx } = turn
    const existing = this.#updates.get(service.ID)
    if (existing && !existing.stopped && !service.Hold && isEqualSpec(existing.spec, service.Spec)) {
      // Nodes that have returned in the meantime may add outdated slots.
      existing.include(yield* dirtySlotsOf(turn, service, (yield* slotsOf(tx, service)).occupied))
      // Repeating the update cleared its status. Restore it, so that the next leader resumes the update.
      if (existing.status && !isUnderWay(service) && policyOf(tx).keepsUpdateStatus)
        withStatus(tx, service, existing.status)
      yield* this.#advance(turn, service.ID)
      return
    }
    this.#drop(service.ID)
    const mode = modeOf(service.Spec)
    if (isPaused(service) || service.Hold || mode === "replicated-job" || mode === "global-job") return
    const { occupied } = yield* slotsOf(tx, service)
    const inProgress =
      turn.first && policyOf(tx).resumesUpdates ? yield* slotsInProgress(service, occupied, turn) : noneInProgress
    const dirty = (yield* dirtySlotsOf(turn, service, occupied)).filter((key) => !inProgress.slots.has(key))
    const mayBeUntried = turn.first && mode === "global" && occupied.length === 0 && policyOf(tx).asksNodes
    const isWatched = (inProgress.made.size > 0 || mayBeUntried) && isUnderWay(service)
    if (
      dirty.length === 0 &&
      inProgress.slots.size === 0 &&
      !isWatched &&
      !(yield* isRefilled(tx, service, occupied.length))
    ) {
      if (isUnderWay(service)) completed(tx, service)
      return
    }
    // Updating returned nodes or moving tasks counts as a new update, which replaces the previous one's status.
    const current = isUnderWay(service) ? service : started(tx, service)
    const scope = {
      dirty,
      inProgress,
      isOfSpec: mayBeUntried || replacedSpecs(tx, service, inProgress) || isOfSpec(tx, service, dirty),
    }
    this.#updates.set(service.ID, new ServiceUpdate(turn.now, current, scope, this.#starts))
    yield* this.#advance(turn, service.ID)
  }

  *#advance(turn: CycleInput, id: string): Work<void> {
    const update = this.#updates.get(id)
    const service = turn.tx.get("services", id)
    this.#unconfirmed.delete(id)
    const hasConfirmed = (nodeId: string, since: Instant): boolean => {
      if (this.#confirmations.hasConfirmed(nodeId, since)) return true
      this.#unconfirmed.add(id)
      return false
    }
    const outcome = update && service ? yield* update.advance(turn, service, hasConfirmed) : "stopped"
    if (update && typeof outcome === "object") {
      yield* this.#execute(turn, update, outcome, outcome.task)
      return yield* this.#advance(turn, id)
    }
    if (service && outcome === "completed") completed(turn.tx, service)
    if (outcome !== "going-on") this.#drop(id)
    // If a new task was replaced before it ran, the old task may still be in its slot. Update such slots again.
    if (service && outcome === "completed" && (yield* hasUnfinishedSlot(turn.tx, service))) {
      yield* this.#consider(turn, turn.tx.get("services", id) ?? service)
      return
    }
    const wake = outcome === "going-on" ? update?.nextWake() : undefined
    if (wake === undefined) this.#timers.clear(id)
    else this.#timers.set(id, wake)
  }

  *#execute(turn: CycleInput, update: ServiceUpdate, { action, message }: FailureAction, failed: Task): Work<void> {
    update.stop()
    const service = turn.tx.get("services", update.serviceId)
    if (!service || (!service.UpdateStatus && !policyOf(turn.tx).keepsUpdateStatus)) return
    // A failure of a task that was only moved is no reason to roll back the spec.
    const wantsBack = action === "rollback" && update.isOfSpec
    const obstacle = wantsBack ? rollbackObstacle(turn.tx, service) : undefined
    const back = wantsBack && !obstacle ? rolledBackIn(turn.tx, service, message, failed) : undefined
    if (back) yield* this.#consider(turn, back)
    else paused(turn.tx, service, obstacle ? `${message.replace("rolled back", "paused")}; ${obstacle}` : message)
  }

  #drop(id: string): void {
    this.#updates.delete(id)
    this.#unconfirmed.delete(id)
    this.#timers.clear(id)
  }
}

/**
 * Whether a rollback has freed slots that were given up. The orchestrator refills them only while the rollback is in
 * progress.
 */
function* isRefilled(tx: Transaction, { UpdateStatus, ...service }: Service, occupied: number): Work<boolean> {
  return UpdateStatus?.State === "rollback_started" && (yield* slotsOf(tx, service)).occupied.length > occupied
}

/** Whether some slot has more than one task that is to run, or one that was asked to move while its slot was being updated. */
function* hasUnfinishedSlot(tx: Transaction, service: Service): Work<boolean> {
  return (yield* slotsOf(tx, service)).occupied.some((slot) => slot.length > 1 || slot[0]?.Moving)
}

/** Whether the service's tasks may have to change. Writes that only record an update's progress do not count. */
function isNewGoal(before: Service | undefined, after: Service | undefined): boolean {
  if (!before || !after) return true
  return before.UpdateStatus?.State !== after.UpdateStatus?.State || !isEqualSpec(before.Spec, after.Spec)
}

/** Whether the node's tasks may be replaced on it. A paused node keeps its tasks. */
const isOpen = (node: Node): boolean => node.Spec.Availability === "active" && node.Status.State === "ready"

/** Whether the node was already eligible for the same tasks before the change. */
const isUnchanged = (before: Node | undefined, after: Node): boolean =>
  before !== undefined && isOpen(before) && !isOtherNode(before, after)

/**
 * Global services whose tasks on the node missed an update, because it was paused, down or did not meet the
 * constraints.
 */
function outdatedServicesOn({ tx }: CycleInput, nodeId: string): ReadonlySet<string> {
  const services = new Set<string>()
  for (const task of tx.find("tasks", "node", nodeId)) {
    const service = task.Slot === undefined ? tx.get("services", task.ServiceID) : undefined
    // Finished tasks count too: one that is not restarted still occupies its slot.
    if (!service || task.SpecVersion.Index === service.SpecVersion.Index) continue
    if (modeOf(service.Spec) === "global") services.add(service.ID)
  }
  return services
}

/** Whether any slot has a task of another spec. False if tasks are only being moved. */
const isOfSpec = (tx: Transaction, service: Service, slots: ReadonlyArray<string>): boolean =>
  slots.some((slot) =>
    tx
      .find("tasks", "slot", slot)
      .some((task) => isDesiredRunning(task) && task.SpecVersion.Index !== service.SpecVersion.Index),
  )

/** Whether an earlier leader's update did more than move tasks: it replaced a task that was not marked as moving. */
const replacedSpecs = (tx: Transaction, service: Service, { made }: InProgressUpdate): boolean =>
  [...made.keys()].some((id) => {
    const task = tx.get("tasks", id)
    const others = task ? tx.find("tasks", "slot", slotKey(task)).filter((other) => other.ID !== id) : []
    // A task that this update created and a drain has since moved is not the one that was replaced.
    const replaced = newestOf(others.filter((other) => !(isLeaving(other) && isCreatedSinceStart(service, other))))
    return replaced === undefined || !isLeaving(replaced)
  })

/**
 * The keys of the slots to update, in the order of their update, which is random under Swarm's policy. For a global
 * service, these are only the slots on nodes that may get a new task.
 */
function* dirtySlotsOf(
  { tx, random }: CycleInput,
  service: Service,
  occupied: ReadonlyArray<Slot>,
): Work<ReadonlyArray<string>> {
  const global = modeOf(service.Spec) === "global"
  const dirty: Array<Slot> = []
  for (const slot of occupied) {
    yield
    if (!isSlotDirty(tx, service, slot)) continue
    if (!global || mayGetTask(service, tx.get("nodes", slot[0].NodeID ?? ""))) dirty.push(slot)
  }
  if (!policyOf(tx).updatesSlotsInOrder) return random.shuffled(dirty).map(([task]) => slotKey(task))
  // Slots in the middle of an update come first, whichever leader began it.
  return dirty.sort((a, b) => b.length - a.length || (a[0].Slot ?? 0) - (b[0].Slot ?? 0)).map(([task]) => slotKey(task))
}
