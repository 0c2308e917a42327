import type { Instant } from "../../../core/instant.ts"
import { modeOf } from "../../../core/model/defaults.ts"
import type { Service } from "../../../core/model/service.ts"
import { stateRank, type Task } from "../../../core/model/task.ts"
import { policyOf } from "../../../core/store/policy.ts"
import { updateCause } from "../../causes.ts"
import { mustStopFirst } from "../../data/sharing.ts"
import { isEvictedStartFirst, updateWait } from "../../drains/majority.ts"
import type { CycleInput } from "../../loop.ts"
import { isDesiredRunning, newTask, slotOrNodeOf, stopTask } from "../../tasks.ts"
import { isBeingCopied, wasMoved } from "../../volumes/binding.ts"
import { mayGetTask } from "../nodes.ts"
import { givenUp, type Slot, updatableTasksInSlot } from "../slots.ts"
import type { DelayedStarts } from "../starts.ts"
import { lacksCapacityForBoth, requestCapacity, taskInTheWay } from "./capacity.ts"
import { updateSettingsOf } from "./config.ts"
import { isTaskDirty } from "./dirty.ts"
import { prefetch, rejectReplacement } from "./prefetch.ts"

/** Progress of one slot's update. */
export type SlotUpdate =
  /** Waiting for the new task to run. With `startFirst`, the old tasks are stopped afterwards. */
  | { readonly phase: "coming-up"; readonly slot: string; readonly taskId: string; readonly startFirst: boolean }
  /** The slot already has an up-to-date task, whose delayed start is awaited. */
  | { readonly phase: "starting"; readonly slot: string; readonly taskId: string }
  /** The slot is updated, and the next one may not start before `until`. */
  | { readonly phase: "delay"; readonly slot: string; readonly until: Instant }
  /** Waiting until the slot's volumes have been copied. */
  | { readonly phase: "held"; readonly slot: string }
  /**
   * The old task keeps running while capacity is found for the new one, and its node pulls the new image. It also does
   * `until` a drain's replacements serve.
   */
  | { readonly phase: "preparing"; readonly slot: string; readonly until?: Instant }
  | { readonly phase: "done" }

/** The part of a service's update that a slot's update needs. */
export interface SlotContext {
  readonly turn: CycleInput
  readonly service: Service
  readonly starts: DelayedStarts
  readonly startFirst: boolean
  /** The end of the delay for a slot that finishes now. */
  readonly until: Instant
  /** Called when this update has created a task. */
  onTaskCreated(taskId: string): void
  /** Called when a task has started running, or has failed before that. */
  onTaskStarted(taskId: string): void
  /** Called when this task could not get its image or its capacity, so that its slot keeps the old task. */
  onTaskRejected(task: Task): void
}

/** Starts to update a slot (swarmkit manager/orchestrator/update/updater.go worker). */
export function startSlot(context: SlotContext, slot: string, wasPreparing = false): SlotUpdate {
  const { tx } = context.turn
  const tasks = tx.find("tasks", "slot", slot)
  // A rollback refills slots that were given up only when it begins, so one that was given up later is updated here.
  const updatable = updatableTasksInSlot(tx, context.service, tasks) ?? givenUp(tx, tasks)
  if (!updatable || !isOpenTo(context, updatable)) return { phase: "done" }
  const right = updatable.filter((task) => isDesiredRunning(task) && !isTaskDirty(tx, context.service, task))
  const existing = right.find((task) => task.DesiredState === "running") ?? right[0]
  if (!existing && updatable.some((task) => isBeingCopied(tx, task))) return { phase: "held", slot }
  if (existing && updatable.length === 1 && (wasPreparing || wasMoved(existing)) && !runs(existing)) {
    // A move or a restart has replaced the task with one of the new spec, which this update has to monitor.
    context.onTaskCreated(existing.ID)
    return watch(context, { phase: "coming-up", slot, taskId: existing.ID, startFirst: false })
  }
  const outdated = existing ? undefined : updatable.find(isDesiredRunning)
  const capacity = outdated ? requestCapacity(tx, context.service, outdated) : "ready"
  if (capacity === "waiting") return { phase: "preparing", slot }
  if (outdated && capacity !== "ready") {
    context.onTaskRejected(rejectReplacement(context.turn, context.service, outdated, capacity))
    return { phase: "done" }
  }
  // Start-first falls back to stop-first if both tasks would write to the same data, or do not fit on their node
  // together.
  const isInTheWay = (task: Task): boolean =>
    task.Serves !== undefined ||
    mustStopFirst(tx, context.service, task) ||
    (!existing && lacksCapacityForBoth(tx, context.service, task))
  const wantsStartFirst = context.startFirst || updatable.some((task) => isEvictedStartFirst(tx, context.service, task))
  const startFirst = wantsStartFirst && !updatable.some(isInTheWay)
  const own = startFirst === context.startFirst ? context : { ...context, startFirst }
  // A start-first update needs no prefetch to notice a missing image, unless it ignores failures and would retry for
  // ever.
  const findsOut = own.startFirst && updateSettingsOf(context.service).failureAction !== "continue"
  const serving = findsOut || (existing && runs(existing)) ? undefined : updatable.filter(isDesiredRunning).find(runs)
  const image = serving ? prefetch(tx, context.service, serving) : "ready"
  if (image === "pulling") return { phase: "preparing", slot }
  if (serving && image !== "ready") {
    context.onTaskRejected(rejectReplacement(context.turn, context.service, serving, image))
    return { phase: "done" }
  }
  const wait_ms = serving && !own.startFirst ? updateWait(tx, context.service, serving) : 0
  if (wait_ms > 0) return { phase: "preparing", slot, until: context.turn.now + wait_ms }
  return existing ? settleOn(own, slot, updatable, existing) : replace(own, slot, updatable)
}

/**
 * Whether the slot may still get a new task. Its node may have been paused, drained or relabelled since the update
 * began.
 */
const isOpenTo = ({ turn, service }: SlotContext, [{ NodeID = "" }]: Slot): boolean =>
  modeOf(service.Spec) !== "global" || mayGetTask(service, turn.tx.get("nodes", NodeID))

/** Continues a slot's update after its tasks changed. */
export function advanceSlot(context: SlotContext, update: SlotUpdate): SlotUpdate {
  const { now, tx } = context.turn
  switch (update.phase) {
    case "coming-up":
      return watch(context, update)
    case "starting":
      return tx.get("tasks", update.taskId)?.DesiredState === "ready" ? update : finish(context, update.slot)
    case "delay":
      return update.until <= now ? { phase: "done" } : update
    case "held":
    case "preparing":
      return startSlot(context, update.slot, update.phase === "preparing")
    case "done":
      return update
  }
}

function settleOn(context: SlotContext, slot: string, updatable: Slot, existing: Task): SlotUpdate {
  const { tx, now } = context.turn
  const isServed = updatable.some((task) => task.ID !== existing.ID && runs(task))
  if (context.startFirst && !runs(existing) && isServed && policyOf(tx).keepsOneServingTask) {
    // Start-first: the running task stays until the up-to-date one runs.
    if (existing.DesiredState === "ready" && !context.starts.has(existing.ID)) context.starts.add(tx, now, existing, 0)
    return { phase: "coming-up", slot, taskId: existing.ID, startFirst: true }
  }
  stopOthers(context, updatable, existing.ID)
  if (existing.DesiredState === "running") return finish(context, slot)
  // A task in its restart delay keeps waiting.
  if (!context.starts.has(existing.ID)) context.starts.add(tx, now, existing, 0)
  return advanceSlot(context, { phase: "starting", slot, taskId: existing.ID })
}

const runs = (task: Task): boolean => task.Status.State === "running"

/**
 * Creates the slot's new task. Start-first keeps one old task, preferably a running one, and stops any others. Under
 * Swarm's policy, it keeps them all.
 */
function replace(context: SlotContext, slot: string, updatable: Slot): SlotUpdate {
  const { turn, service, startFirst } = context
  const [old] = updatable
  const task = newTask(
    turn,
    service,
    slotOrNodeOf(old),
    updateCause(turn.tx, service, old),
    startFirst ? "running" : "ready",
  )
  context.onTaskCreated(task.ID)
  if (!startFirst) {
    stopOthers(context, updatable, task.ID)
    context.starts.add(turn.tx, turn.now, task, 0, old)
  } else if (policyOf(turn.tx).keepsOneServingTask) stopOthers(context, updatable, (updatable.find(runs) ?? old).ID)
  return { phase: "coming-up", slot, taskId: task.ID, startFirst }
}

function watch(context: SlotContext, update: SlotUpdate & { readonly phase: "coming-up" }): SlotUpdate {
  const { tx } = context.turn
  const task = tx.get("tasks", update.taskId)
  if (task && context.starts.has(task.ID) && !policyOf(tx).reactsToFailuresAtOnce) return update
  if (task && stateRank(task.Status.State) >= stateRank("running")) {
    context.onTaskStarted(task.ID)
    const isReplaced = (other: Task): boolean =>
      policyOf(tx).sharesReplacements || isTaskDirty(tx, context.service, other)
    if (update.startFirst && task.Status.State === "running")
      stopOthers(context, tx.find("tasks", "slot", update.slot).filter(isReplaced), task.ID)
    return finish(context, update.slot)
  }
  if (task && isDesiredRunning(task)) return update.startFirst ? stopOldTaskIfNeeded(context, update, task) : update
  if (task?.NodeID !== undefined && !policyOf(tx).followsReplacements) return update
  // The task was given up before it ran, because its node was lost or its slot removed: wait for its replacement instead.
  const successor = tx
    .find("tasks", "slot", update.slot)
    .find((other) => isDesiredRunning(other) && !isTaskDirty(tx, context.service, other))
  return successor ? watch(context, { ...update, taskId: successor.ID }) : finish(context, update.slot)
}

/** Falls back from start-first to stopping the old task, if its replacement cannot be placed otherwise. */
function stopOldTaskIfNeeded(context: SlotContext, update: SlotUpdate, next: Task): SlotUpdate {
  const { turn, service } = context
  const old = taskInTheWay(turn.tx, service, next)
  if (old === undefined) return update

  const image = runs(old) ? prefetch(turn.tx, service, old) : "ready"
  if (image === "ready") stopOthers(context, [old], next.ID)
  if (image === "ready" || image === "pulling") return update

  stopOthers(context, [next], old.ID)
  context.onTaskRejected(rejectReplacement(turn, service, old, image))
  return { phase: "done" }
}

const finish = (context: SlotContext, slot: string): SlotUpdate =>
  context.until > context.turn.now ? { phase: "delay", slot, until: context.until } : { phase: "done" }

function stopOthers({ turn: { tx }, service }: SlotContext, tasks: ReadonlyArray<Task>, keep: string): void {
  for (const task of tasks)
    if (task.ID !== keep && isDesiredRunning(task)) stopTask(tx, task.ID, "shutdown", updateCause(tx, service, task))
}
