import { earliest, type Instant } from "../../../core/instant.ts"
import { hasKeepLabel } from "../../../core/model/data/kept-volumes.ts"
import { modeOf } from "../../../core/model/defaults.ts"
import { isForVolume } from "../../../core/model/history.ts"
import type { Service, ServiceSpec, UpdateStatus } from "../../../core/model/service.ts"
import { isTerminal, type Task } from "../../../core/model/task.ts"
import { policyOf } from "../../../core/store/policy.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import { each, type Work } from "../../../core/work.ts"
import { hasCompleted } from "../../condition/slot.ts"
import type { HasConfirmed } from "../../confirmations.ts"
import type { CycleInput } from "../../loop.ts"
import { isDesiredRunning, isOwnFailure, wasOnLostNode, wasTakenOff } from "../../tasks.ts"
import { mayGetTask } from "../nodes.ts"
import { mayRestart } from "../restart-policy.ts"
import type { DelayedStarts } from "../starts.ts"
import { type UpdateSettings, updateSettingsOf } from "./config.ts"
import { isTaskDirty } from "./dirty.ts"
import { Monitor } from "./monitor.ts"
import type { InProgressUpdate } from "./resume.ts"
import { secondChance, secondChances_max, successorOf } from "./second-chance.ts"
import { advanceSlot, type SlotContext, type SlotUpdate, startSlot } from "./slot-update.ts"

/** Effect of a task's failure on the whole update. `message` is Swarm's. */
export type FailureAction = { readonly action: "pause" | "rollback"; readonly message: string }

/** The action to take on an update that has failed because of `task`, usually because its image could not be pulled. */
export type Rejection = FailureAction & { readonly task: Task }

/** The slots of an update. */
export interface Scope {
  /** The keys of the slots that have yet to be updated, in order. */
  readonly dirty: ReadonlyArray<string>
  /** The part of the update that an earlier leader had begun. */
  readonly inProgress: InProgressUpdate
  readonly isOfSpec: boolean
}

/**
 * A rolling update of one service: replaces dirty slots, `parallelism` at a time, monitors each, waits the delay, and
 * monitors for a last period at the end. Source: swarmkit manager/orchestrator/update/updater.go. Unlike Swarm's, it is
 * complete only when the nodes have confirmed that its tasks have survived, unless its failure action is "continue".
 */
export class ServiceUpdate {
  readonly serviceId: string
  /** The target spec. */
  readonly spec: ServiceSpec
  /** The service's update status while the update runs. */
  readonly status: UpdateStatus | undefined
  readonly #rollout: UpdateSettings
  readonly #starts: DelayedStarts
  #dirty: number
  #queue: Array<string>
  #active: ReadonlyArray<SlotUpdate> = []
  readonly #monitor: Monitor
  #failures = 0
  /** The number of second chances that each slot has had. */
  readonly #secondChances = new Map<string, number>()
  #monitorUntil: Instant | undefined
  /** Whether the last monitor period is over, but it is not known yet whether all tasks have survived. */
  #isOvertime = false
  #stopped = false
  /** The last replacement that could not get its image or enough capacity. */
  #rejected: Task | undefined
  #rejection: Rejection | undefined
  /**
   * A failure that has not been acted on yet, under Swarm's policy. Swarm checks for failures while it waits to begin a
   * slot, and then not again until the last slots are done.
   */
  #unnoticed: Rejection | undefined

  /** Whether the update changes the tasks' spec, as opposed to only moving them. */
  readonly isOfSpec: boolean

  constructor(now: Instant, service: Service, scope: Scope, starts: DelayedStarts) {
    const { dirty, inProgress, isOfSpec } = scope
    this.isOfSpec = isOfSpec
    this.serviceId = service.ID
    this.spec = service.Spec
    this.status = service.UpdateStatus
    this.#rollout = updateSettingsOf(service)
    this.#starts = starts
    this.#dirty = dirty.length + inProgress.slots.size
    this.#queue = [...dirty]
    this.#active = [...inProgress.slots.values()]
    this.#monitor = new Monitor(now, this.#rollout.monitor, inProgress.made)
    this.#noteLastBatch(now)
  }

  #noteLastBatch(now: Instant): void {
    if (this.#queue.length === 0) this.#monitor.beginLastBatch(now, this.#rollout.lastMonitor, this.#rollout.delay)
  }

  get stopped(): boolean {
    return this.#stopped
  }

  /** Adds slots to the update, unless it has them already. */
  include(slots: ReadonlyArray<string>): void {
    const known = new Set([
      ...this.#queue,
      ...this.#active.map((update) => (update.phase === "done" ? "" : update.slot)),
    ])
    const more = slots.filter((slot) => !known.has(slot))
    if (more.length === 0) return
    this.#queue.push(...more)
    this.#dirty += more.length
    this.#monitorUntil = undefined
  }

  /** Starts no more slots. Those in progress are finished, unless they have yet to stop their old task. */
  stop(): void {
    this.#stopped = true
    this.#queue = []
    this.#active = this.#active.filter(({ phase }) => phase !== "preparing")
  }

  /** Advances the update as far as task states and delays allow. */
  *advance(
    turn: CycleInput,
    service: Service,
    hasConfirmed: HasConfirmed,
  ): Work<"going-on" | "completed" | "stopped" | Rejection> {
    const context = this.#context(turn, service)
    const active: Array<SlotUpdate> = []
    const keep = (slot: SlotUpdate) => slot.phase !== "done" && active.push(slot)
    yield* each(this.#active, (slot) => keep(advanceSlot(context, slot)))
    const parallelism = this.#rollout.parallelism === 0 ? this.#dirty : this.#rollout.parallelism
    let started = 0
    for (const slot of this.#queue) {
      if (active.length >= parallelism || this.#rejection) break
      keep(startSlot(context, slot))
      started++
      yield
    }
    this.#queue.splice(0, started)
    this.#active = active
    this.#noteLastBatch(turn.now)
    if (this.#rejection && !this.#stopped) return this.#rejection

    const needsProof = policyOf(turn.tx).asksNodes && this.#rollout.failureAction !== "continue"
    if (needsProof) yield* this.#monitor.review(turn, hasConfirmed)
    this.#isOvertime = false
    if (this.#active.length > 0) return "going-on"
    if (this.#stopped) return "stopped"
    if (this.#unnoticed) return this.#unnoticed
    this.#monitorUntil ??= turn.now + this.#rollout.lastMonitor
    if (turn.now < this.#monitorUntil) return "going-on"
    this.#isOvertime = needsProof && (!this.#monitor.isEmpty || (yield* this.#isUntried(turn, service, hasConfirmed)))
    if (this.#isOvertime) return "going-on"

    // An update that could not pull its image has left old tasks, so it pauses even if failures are tolerated, and can
    // be retried.
    const task = this.#rejected
    return task ? { action: "pause", message: `update paused ${dueTo(task)}`, task } : "completed"
  }

  /**
   * Whether a global service's new spec has yet to be tried on any node. Its tasks get no replacements, so if all have
   * left, the update waits for an eligible node and monitors the task there.
   */
  *#isUntried(turn: CycleInput, service: Service, hasConfirmed: HasConfirmed): Work<boolean> {
    const { tx } = turn
    if (this.#monitor.hasResult || this.#rollout.rollback || modeOf(this.spec) !== "global") return false
    const tasks = tx.find("tasks", "service", service.ID).filter(isDesiredRunning)
    if (tasks.length === 0) return ![...tx.all("nodes")].some((node) => mayGetTask(service, node))

    for (const task of tasks) if (!isTaskDirty(tx, service, task)) this.#monitor.add(task.ID)
    yield* this.#monitor.review(turn, hasConfirmed)
    return !this.#monitor.isEmpty
  }

  /**
   * Checks a changed task, and counts it as a failure if it has failed while this update monitors it. Returns an action
   * if too many have failed.
   */
  observe({ tx, now }: Pick<CycleInput, "tx" | "now">, task: Task): FailureAction | undefined {
    const { failureAction, maxFailureRatio } = this.#rollout
    if (this.#stopped || failureAction === "continue") return undefined
    if (!this.#monitor.has(task.ID)) return undefined
    // A rollback to fewer replicas may remove a slot that it has just updated.
    if (task.DesiredState === "remove") return undefined
    const { acceptsOneShots, asksNodes } = policyOf(tx)
    if (hasCompleted(this.spec, task) && acceptsOneShots) {
      this.#monitor.conclude(task.ID)
      return undefined
    }
    const isPastPeriod = this.#monitor.isPastPeriod(task.ID, now)
    const isLastWord = asksNodes && this.#isLastWord(tx, task)
    if (asksNodes ? this.#monitor.mayHaveSurvived(task.ID) && !isLastWord : isPastPeriod) return undefined
    if (this.#isExcused(tx, task)) {
      const next = successorOf(tx, task)
      if (next && !isPastPeriod) this.#monitorInstead(task, next)
      return undefined
    }
    const isLost = isLastWord && modeOf(this.spec) === "replicated" && wasOnLostNode(task)
    if (!(isTerminal(task.Status.State) || isLost) || this.#awaitRestart(tx, task)) return undefined
    this.#monitor.conclude(task.ID)
    if (++this.#failures / this.#dirty <= maxFailureRatio) return undefined

    const action = this.#actionFor(task)
    if (policyOf(tx).reactsToFailuresAtOnce || this.#queue.length > 0 || this.#active.length === 0) return action
    this.#unnoticed ??= { ...action, task }
    return undefined
  }

  #actionFor(failed: Task): FailureAction {
    const reason = dueTo(failed)
    if (this.#rollout.failureAction === "pause") return { action: "pause", message: `update paused ${reason}` }
    if (this.#rollout.rollback) return { action: "pause", message: `rollback paused ${reason}` }
    return { action: "rollback", message: `update rolled back ${reason}` }
  }

  nextWake(): Instant | undefined {
    return this.#active.reduce<Instant | undefined>(
      (wake, slot) => earliest(wake, "until" in slot ? slot.until : undefined),
      earliest(this.#isOvertime ? undefined : this.#monitorUntil, this.#monitor.nextWake()),
    )
  }

  /**
   * Whether this task decides the update: no task has shown yet whether the spec works, and this one will not be
   * restarted.
   */
  #isLastWord(reader: Reader, task: Task): boolean {
    return !this.#monitor.hasResult && !isDesiredRunning(task) && !mayRestart(reader, task)
  }

  /**
   * Whether a task's end does not count as a failure of the update. Swarm counts every task that ends. Drydock excuses
   * a task that was moved, and in a project also one whose node was lost.
   */
  #isExcused(reader: Reader, task: Task): boolean {
    if (isForVolume(task.StopCause)) return true
    if (wasTakenOff(task)) return policyOf(reader).excusesMoves
    return hasKeepLabel(this.spec.Labels) && !isOwnFailure(task)
  }

  /**
   * Gives a crashed task a second chance if it may have one, by monitoring its restart instead. Returns whether it did.
   */
  #awaitRestart(reader: Reader, crashed: Task): boolean {
    const slot = slotKey(crashed)
    const chances = this.#secondChances.get(slot) ?? 0
    const next = chances < secondChances_max ? secondChance(reader, crashed) : undefined
    if (next === undefined) return false

    this.#secondChances.set(slot, chances + 1)
    this.#monitorInstead(crashed, next)
    return true
  }

  #monitorInstead(ended: Task, next: Task): void {
    const slot = slotKey(ended)
    this.#monitor.replace(ended.ID, next)
    const others = this.#active.filter((update) => update.phase !== "done" && update.slot !== slot)
    this.#active = [...others, { phase: "coming-up", slot, taskId: next.ID, startFirst: this.#rollout.startFirst }]
    this.#monitorUntil = undefined
  }

  #context(turn: CycleInput, service: Service): SlotContext {
    return {
      turn,
      service,
      starts: this.#starts,
      startFirst: this.#rollout.startFirst,
      until: turn.now + this.#rollout.delay,
      onTaskCreated: (taskId) => this.#monitor.add(taskId),
      onTaskRejected: (task) => {
        this.#rejected = task
        this.#monitor.add(task.ID)
        const action = this.observe(turn, task)
        this.#rejection ??= action && { ...action, task }
      },
      onTaskStarted: (taskId) => this.#monitor.started(taskId, turn.now),
    }
  }
}

const dueTo = ({ ID }: Task): string => `due to failure or early termination of task ${ID}`
