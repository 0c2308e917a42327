import { earliest, type Instant, type Millis, minutes, seconds, toRfc3339 } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { factsIn } from "../../core/model/data/kept-volumes.ts"
import type { TaskStatus } from "../../core/model/task.ts"
import { isTerminal, stateRank } from "../../core/model/task-state.ts"
import { TimerQueue } from "../../core/timer-queue.ts"
import { wasOnLostNode } from "../../scheduler/tasks.ts"
import type { ContainerSummary, EngineCommand, EngineEvent, EngineOp } from "../engine/engine.ts"
import type { Assignment, AssignmentMessage } from "../protocol/dispatcher.ts"
import { CheckTrends } from "./check-trends.ts"
import { FoundContainers } from "./container.ts"
import { DrainRequests } from "./drain-requests.ts"
import type { AgentOutput } from "./io.ts"
import { Prefetches } from "./prefetches.ts"
import type { StatusReporter } from "./status-reporter.ts"
import { followReplica, hasEnded, type Replica } from "./succession.ts"
import { type ControllerOptions, TaskController } from "./task-controller.ts"

export interface TasksOptions {
  readonly controller: Omit<ControllerOptions, "controllers">
  readonly reports: StatusReporter
  readonly now: () => Instant
  readonly wallOffset: () => Millis
  /** Sends a command to the engine, and returns its number. */
  readonly command: (command: EngineCommand, controller: TaskController | undefined) => number
  readonly output: (output: AgentOutput) => void
}

/**
 * The minimum time between two reports that a task ran out of memory. A worker process may be killed at every request,
 * and each report is written to the Raft log.
 */
const memoryReport_ms_min = minutes(1)

/** How often a node looks for a second server beside each of its databases. */
const serverLook_ms = seconds(20)

/** An agent's tasks: matches assignments with containers, drives a controller for each, and collects their statuses. */
export class Tasks {
  readonly controllers = new Map<string, TaskController>()
  readonly drains: DrainRequests
  readonly withdrawals: DrainRequests
  readonly prefetches = new Prefetches({
    controllers: this.controllers,
    command: (command) => this.#options.command(command, undefined),
    answer: (taskId, answer) => {
      const controller = this.controllers.get(taskId)
      controller?.prefetched(answer)
      if (controller) this.#note(controller)
    },
  })
  readonly trends = new CheckTrends({
    command: (command) => this.#options.command(command, undefined),
    changed: (controller) => this.#noteAgain(controller),
  })
  readonly #options: TasksOptions
  readonly #controllerOptions: ControllerOptions
  /** The status that was last reported for each task. */
  readonly #noted = new Map<string, TaskStatus>()
  /**
   * Tasks that a restored leader has assigned again during their removal. They start again once the removal is done.
   */
  readonly #returned = new Map<string, Assignment>()
  readonly #byContainer = new Map<string, TaskController>()
  /** By task: the time of the last reported out-of-memory kill of a process, by the monotonic and by the wall clock. */
  readonly #memoryKills = new Map<string, { readonly at: Instant; readonly OutOfMemoryAt: string }>()
  readonly #timers = new TimerQueue<TaskController>()
  /** Undefined until the engine has listed its containers. */
  #found: FoundContainers | undefined
  #isShuttingDown = false
  #lookedForServersAt: Instant | undefined
  /** When the managers were recovered, according to the last leader. */
  #restoredAt: number | undefined
  /** Whether a leader has sent assignments to this process. Until then, the agent cannot rule out a recovery. */
  #hasHeardLeader = false

  constructor(options: TasksOptions) {
    this.#options = options
    this.#controllerOptions = { ...options.controller, controllers: this.controllers }
    this.drains = new DrainRequests(options.controller.timing)
    this.withdrawals = new DrainRequests(options.controller.timing, { withdraw: true })
  }

  get #now(): Instant {
    return this.#options.now()
  }

  /** Whether the engine has listed its containers. */
  get isListed(): boolean {
    return this.#found !== undefined
  }

  listed(containers: ReadonlyArray<ContainerSummary>): void {
    this.#found = new FoundContainers(containers)
    if (this.#isShuttingDown) this.withdraw()
  }

  nextWake(): Instant | undefined {
    return earliest(this.#timers.next(), this.trends.nextWake())
  }

  wake(): void {
    this.trends.wake(this.#now)
    // The search for other servers needs no timer, because every heartbeat wakes the agent.
    this.#lookedForServersAt ??= this.#now
    if (this.#now - this.#lookedForServersAt >= serverLook_ms) {
      this.#lookedForServersAt = this.#now
      for (const controller of this.controllers.values()) controller.lookForOtherServer(this.#now)
    }
    for (let due = this.#timers.take(this.#now); due !== undefined; due = this.#timers.take(this.#now)) {
      this.#drive(due.item)
    }
  }

  /** The running tasks, which the leader may adopt if it gave them up while this node was unreachable. */
  offer(): { readonly running?: ReadonlyArray<string> } {
    // A host that shuts down offers no tasks, because that would end their withdrawal from traffic.
    if (this.#isShuttingDown) return {}
    const running = [...(this.#found?.runningTaskIds ?? [])]
    for (const { taskId, status, ending, isRemoving } of this.controllers.values()) {
      const isUp = status.State === "starting" || status.State === "running"
      if (isUp && ending === undefined && !isRemoving) running.push(taskId)
    }
    return running.length === 0 ? {} : { running: running.slice(0, limits.statusesPerBatch) }
  }

  /** Whether the task is to stop only because this node is down, and its container has been started. */
  mayBeAdopted({ task }: Assignment): boolean {
    if (task.DesiredState !== "shutdown" || !wasOnLostNode(task) || isTerminal(task.Status.State)) return false
    const container = this.controllers.get(task.ID)?.container
    return container ? container.state === "running" : this.#found?.runningTaskIds.includes(task.ID) === true
  }

  withdraw(): void {
    this.#isShuttingDown = true
    if (this.#found === undefined) return
    // After a restart of the daemon, containers serve before their assignments have arrived.
    for (const taskId of this.#found.runningTaskIds) this.withdrawals.note(this.#now, taskId, true)
    for (const { taskId, task, status } of this.controllers.values())
      if (status.State === "running" && task?.NetworksAttachments?.length)
        this.withdrawals.note(this.#now, taskId, true)
    if (this.withdrawals.isEmpty) this.#options.output({ type: "withdrawn" })
  }

  drained(tasks: ReadonlyArray<string>): void {
    if (!this.withdrawals.isEmpty) {
      for (const taskId of tasks) this.withdrawals.note(this.#now, taskId, false)
      if (this.withdrawals.isEmpty) this.#options.output({ type: "withdrawn" })
    }
    for (const controller of tasks.flatMap((taskId) => this.controllers.get(taskId) ?? [])) {
      controller.drained()
      this.#drive(controller)
    }
  }

  /**
   * Removes the tasks that a complete set of assignments lacks, unless it has `keepsTasks`. After a recovery, the
   * managers may only have forgotten such a task, so its anonymous volumes stay, in case the recovery is undone.
   */
  replaceAll({ assign, keepsTasks, restoredAt }: AssignmentMessage): void {
    if (!keepsTasks) this.#removeExcept(assign, restoredAt !== this.#restoredAt)
    this.#restoredAt = restoredAt
    this.#hasHeardLeader = true

    // The results of checks are reported again, because a leader that was restored from a backup may have earlier ones.
    // Any other leader ignores the repetition.
    for (const controller of this.controllers.values()) if (controller.status.Check) this.#noteAgain(controller)
  }

  /**
   * Removes all tasks when the node leaves its swarm. Leaving is also the first step of undoing a recovery, so
   * anonymous volumes are kept unless the cluster is known never to have been recovered.
   */
  removeAll(): void {
    this.#removeExcept([], this.#restoredAt !== undefined || !this.#hasHeardLeader)
  }

  #removeExcept(assignments: ReadonlyArray<Assignment>, keepsVolumes: boolean): void {
    const wanted = new Set(assignments.map((assignment) => assignment.task.ID))
    for (const taskId of this.controllers.keys()) if (!wanted.has(taskId)) this.remove(taskId, keepsVolumes)
    for (const taskId of this.#found?.taskIds ?? []) {
      const container = wanted.has(taskId) || this.controllers.has(taskId) ? undefined : this.#found?.take(taskId)
      if (container === undefined) continue
      const leftover = TaskController.leftover(this.#controllerOptions, this.#now, taskId, container)
      leftover.remove(keepsVolumes)
      this.#enter(leftover)
    }
  }

  assign(assignment: Assignment, isComplete: boolean): void {
    const { ID, Status } = assignment.task
    this.prefetches.assign(assignment)
    const known = this.controllers.get(ID)
    if (known?.isRemoving) {
      this.#returned.set(ID, assignment)
      return
    }
    if (known !== undefined) {
      // A leader that was restored from a backup has forgotten statuses that were confirmed, so they are sent again.
      const lacksVolumes = factsIn(Status.Volumes) < factsIn(known.status.Volumes)
      const isLeaderBehind = isComplete && (lacksVolumes || stateRank(Status.State) < stateRank(known.status.State))
      if (isLeaderBehind && !this.#options.reports.has(ID)) this.#noted.delete(ID)
      known.assign(assignment)
      this.#drive(known)
      return
    }
    const found = this.#found?.take(ID)
    this.#noted.set(ID, Status)
    this.#enter(TaskController.assigned(this.#controllerOptions, this.#now, assignment, found))
  }

  remove(taskId: string, keepsVolumes = false): void {
    this.#returned.delete(taskId)
    const controller = this.controllers.get(taskId)
    if (controller === undefined) return
    controller.remove(keepsVolumes)
    this.#drive(controller)
  }

  resume(taskId: string): void {
    const controller = this.controllers.get(taskId)
    if (controller === undefined) return
    controller.resume()
    this.#drive(controller)
  }

  /** Lets the ended tasks check whether they have to retire. */
  reviewEnded(): void {
    for (const controller of this.controllers.values())
      if (hasEnded(controller) && controller.retirement === undefined && !controller.isRemoving) this.#drive(controller)
  }

  followReplica(containerId: string, hasLeader: () => boolean): (() => Replica) | undefined {
    return followReplica(containerId, this.#controllerOptions, hasLeader)
  }

  #enter(controller: TaskController): void {
    this.controllers.set(controller.taskId, controller)
    this.#drive(controller)
  }

  /** Advances a task's controller until it has to wait for the engine or a timer. */
  #drive(controller: TaskController): void {
    if (this.controllers.get(controller.taskId) !== controller) return
    // A task that became "running" now would get traffic just before its host stops it.
    if (this.#isShuttingDown && stateRank(controller.status.State) < stateRank("running")) return
    const command = controller.next(this.#now)
    this.#note(controller)
    this.trends.note(this.#now, controller)
    this.drains.note(this.#now, controller.taskId, controller.isDraining)
    for (const id of controller.containerIds) this.#byContainer.set(id, controller)
    if (command !== undefined) this.#options.command(command, controller)
    else if (controller.isGone) this.#forget(controller)
    const due = controller.nextWake()
    if (due !== undefined && due > this.#now) this.#timers.add(due, controller)

    for (const taskId of controller.awaited) {
      const predecessor = this.controllers.get(taskId)
      if (predecessor === undefined || predecessor.retirement !== undefined) continue
      predecessor.retire()
      this.#drive(predecessor)
    }
  }

  #note(controller: TaskController): void {
    const { taskId, status } = controller
    if (controller.isRemoving || this.#noted.get(taskId) === status) return
    this.#noted.set(taskId, status)
    // Controllers know only monotonic time, so the timestamp is converted to the wall clock here.
    const offset = this.#options.wallOffset()
    const known = this.trends.statusOf(controller)
    const { OutOfMemoryAt } = this.#memoryKills.get(taskId) ?? {}
    const whole = OutOfMemoryAt === undefined ? known : { ...known, OutOfMemoryAt }
    const reported = offset === 0 ? whole : { ...whole, Timestamp: toRfc3339(this.#now + offset) }
    this.#options.reports.put(taskId, reported, controller.task?.ServiceID)
    this.#options.output({ type: "task", taskId, status: reported })
  }

  #noteAgain(controller: TaskController): void {
    this.#noted.delete(controller.taskId)
    this.#note(controller)
  }

  #forget({ taskId }: TaskController): void {
    for (const known of [this.controllers, this.#noted, this.#memoryKills]) known.delete(taskId)
    this.#options.reports.forget(taskId)
    // The leader confirms no drain for a task that it has deleted, so the wait for that ends here.
    this.drained([taskId])

    const returned = this.#returned.get(taskId)
    this.#returned.delete(taskId)
    if (returned) this.assign(returned, false)
  }

  /** The engine has replied to a controller's command. */
  replied(
    controller: TaskController,
    op: EngineOp,
    event: Extract<EngineEvent, { readonly type: "done" | "failed" }>,
  ): void {
    // The reply may remove a container, so all are dropped from the index. #drive adds the remaining ones again.
    for (const id of controller.containerIds) this.#byContainer.delete(id)
    if (event.type === "done") controller.done(this.#now, event.reply)
    else controller.failed(this.#now, op, event.error)
    this.#drive(controller)

    if (controller.retirement === undefined) return
    for (const { taskId, awaited } of this.controllers.values())
      if (awaited.includes(controller.taskId)) this.resume(taskId)
  }

  volumeChanged({ volume, containerId }: Extract<EngineEvent, { readonly type: "volume" }>): void {
    this.#found?.volumeChanged(volume)
    for (const controller of this.controllers.values()) {
      if (containerId !== undefined && !controller.containerIds.includes(containerId)) continue
      controller.volumeChanged(volume)
      this.#note(controller)
    }
  }

  ranOutOfMemory(containerId: string): void {
    const controller = this.#byContainer.get(containerId)
    if (controller?.containerId !== containerId) return
    const last = this.#memoryKills.get(controller.taskId)
    if (last && this.#now - last.at < memoryReport_ms_min) return
    const OutOfMemoryAt = toRfc3339(this.#now + this.#options.wallOffset())
    this.#memoryKills.set(controller.taskId, { at: this.#now, OutOfMemoryAt })
    this.#noteAgain(controller)
  }

  containerChanged(
    event: Extract<EngineEvent, { readonly type: "exited" | "vanished" | "revived" | "health" }>,
    isEngineDown: boolean,
  ): void {
    const controller = this.#byContainer.get(event.containerId)
    if (controller === undefined) {
      if (event.type !== "vanished") this.#found?.changed(event)
      return
    }
    if (event.type === "vanished") controller.vanished(this.#now)
    else if (event.type === "exited") controller.exited(event, isEngineDown)
    else if (event.type === "revived") controller.revived(event.containerId)
    else controller.health(event)
    this.#drive(controller)
    // The revived container may belong to a successor that was still waiting to start, so ended tasks may have to
    // retire.
    if (event.type === "revived") this.reviewEnded()
  }
}
