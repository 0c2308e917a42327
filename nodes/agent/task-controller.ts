import * as Result from "effect/Result"
import { InvariantViolation } from "../../core/errors.ts"
import { type Instant, toRfc3339 } from "../../core/instant.ts"
import type { LoggedImport } from "../../core/model/data/databases.ts"
import { isRandomName, type TaskVolume } from "../../core/model/data/kept-volumes.ts"
import type { Incident } from "../../core/model/history.ts"
import { reportStartLabel } from "../../core/model/labels/values/dependencies.ts"
import type { Network } from "../../core/model/network.ts"
import { isTerminal, stateRank, type Task, type TaskState, type TaskStatus } from "../../core/model/task.ts"
import type { Policy } from "../../core/store/policy.ts"
import { withFields } from "../../core/with-fields.ts"
import { writtenSources } from "../../scheduler/data/sharing.ts"
import {
  type ContainerSummary,
  type EngineCommand,
  type EngineEvent,
  type EngineOp,
  type EngineReply,
  isNameConflict,
  isNoSuchContainer,
  isNoSuchImage,
  isPruned,
  isSubnetTaken,
} from "../engine/engine.ts"
import type { ListedContainer } from "../engine/writers.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import {
  type Container,
  containerFrom,
  containerOfTask,
  exitError,
  type FoundContainer,
  isAlwaysRestarted,
  ownerOf,
  replacementReason,
  stopCommand,
} from "./container.ts"
import { containerName, containerRequest, filesError, taskMounts } from "./container-request.ts"
import { engineErrorWithoutSecrets, failureOfCheck, failureWithDetail } from "./failure.ts"
import { importEndOf } from "./first-import.ts"
import { TaskHooks } from "./hooks/task-hooks.ts"
import type { Demand } from "./open-pulls.ts"
import { asUnderstood, refusalOf } from "./permission.ts"
import { FileTimes } from "./preconditions/file-times.ts"
import { preconditionsOfStart } from "./preconditions/list.ts"
import { NeededFolders } from "./preconditions/needed-folders.ts"
import { firstObstacle, firstUnmet, type Launch, type PreconditionState } from "./preconditions/precondition.ts"
import type { MountingTask } from "./predecessor.ts"
import { serviceSpecOf } from "./service-spec.ts"
import { StopDelay } from "./stop-delay.ts"
import { hasRunningSuccessor, type LocalTask, losesItsData } from "./succession.ts"
import { TaskHealth } from "./task-health.ts"
import { isOfDatabase, TaskImages, unpinnedTag } from "./task-images.ts"
import { type ContainerFacts, TaskProgress } from "./task-progress.ts"
import { ownDataOf, withUnnamed } from "./task-volumes.ts"
import type { TemplateNode } from "./template/context.ts"
import type { AgentTiming } from "./timing.ts"
import { isReplicaWithData } from "./unhealthy-grace.ts"
import type { VolumeController } from "./volumes/controller.ts"
import { WriterCheck } from "./writers/check.ts"

export interface ControllerOptions {
  readonly node: TemplateNode
  readonly timing: AgentTiming
  readonly policy: Policy
  /** Whether stopping a task waits for the leader to confirm that its connections are drained. */
  readonly asksForDrain: boolean
  readonly controllers: ReadonlyMap<string, TaskController>
  readonly volumes?: VolumeController | undefined
}

/**
 * How often a container or image that was lost before the start is created or pulled again. A prune takes a moment, so
 * it can hit the second container too. More losses than this have another cause.
 */
const losses_max = 3

/** What has gone wrong with creating the container. The controller repairs that before it goes on. */
type RetriedFailure =
  | "none"
  /**
   * The name is in use, probably by this task's own container from before a restart. Listing the containers will show
   * whether that is so.
   */
  | "name-taken"
  /**
   * The container or its files were lost before the start, for example to `docker system prune`. It is removed and
   * created again.
   */
  | "container-lost"

/** Whether the task is still assigned to this node, and what becomes of its anonymous volumes if not. */
type Removal = "none" | "removing" | "removing-but-keeping-volumes"

/**
 * Drives one task to its desired state. The agent calls `next` for a command, and gives the engine's reply to `done` or
 * `failed`. Those two record the outcome, and `next` chooses the following step by the task's state:
 *
 * | the task is        | step       | the controller                                                         |
 * |--------------------|------------|------------------------------------------------------------------------|
 * | preparing          | `prepare`  | pulls the image, and creates the container                             |
 * | ready              |            | waits until the leader wants the task to run                           |
 * | starting           | `start`    | checks preconditions/list.ts, starts the container, awaits its health  |
 * | running            | `watch`    | ends the task when its container exits, or stays unhealthy             |
 * | to stop, or ended  | `stop`     | lets other nodes drain their connections, and stops the container      |
 * | ended, and stopped | `afterEnd` | fences the container if another one gets its data (succession.ts)      |
 * | no longer assigned | `cleanUp`  | stops and removes the container                                        |
 *
 * - One command is open at a time. Of its own commands, the controller abandons only a pull, which leaves nothing to
 *   undo.
 * - A task's state never goes back. A failure to create or start the container ends the task, unless the controller can
 *   repair the cause, such as a `RetriedFailure`. After a failed pull, the engine's local image is tried. Other failed
 *   commands are retried.
 */
export class TaskController implements LocalTask {
  readonly taskId: string
  readonly #options: ControllerOptions
  #assignment: Assignment | undefined
  readonly #progress: TaskProgress
  #hooks: TaskHooks | undefined
  #container: Container | undefined

  #removal: Removal = "none"
  #retriedFailure: RetriedFailure = "none"
  /** How often the container or its image was lost before the start. */
  #losses = 0
  /** The command that the engine has not answered yet. */
  #busy: EngineOp | undefined
  /** No step is taken before this time. */
  #retryAt: Instant | undefined

  readonly #images = new TaskImages()
  readonly #stopDelay = new StopDelay()
  readonly #fileTimes = new FileTimes()
  /**
   * Checks the folders before the container is created, because the engine would create missing ones at that point too.
   * A disk may go away later, so the start has its own check.
   */
  readonly #beforeCreate = new NeededFolders()
  readonly #writers = new WriterCheck()
  readonly #beforeStart = preconditionsOfStart(this.#fileTimes, this.#writers)
  readonly #health: TaskHealth
  #retirement: LocalTask["retirement"]
  #awaited: ReadonlyArray<string> = []

  private constructor(options: ControllerOptions, taskId: string, status: TaskStatus, found: Container | undefined) {
    this.taskId = taskId
    this.#options = options
    this.#progress = new TaskProgress(taskId, status)
    this.#health = new TaskHealth(this, this.#progress)
    this.#container = found
  }

  /**
   * Creates the controller for a task that this node was given. `found` is its container, if the engine had one when
   * the agent started.
   */
  static assigned(
    options: ControllerOptions,
    now: Instant,
    assignment: Assignment,
    found: FoundContainer | undefined,
  ): TaskController {
    const { ID, Status } = assignment.task
    const controller = new TaskController(options, ID, Status, found && containerOfTask(found, Status))
    controller.assign(assignment)
    controller.#hooks = TaskHooks.of(controller.#needAssignment(), controller.#progress.showsStart)
    if (found?.state === "created" && (found.lacksFiles ?? found.isUnsafe))
      controller.#retriedFailure = "container-lost"
    controller.#progress.showVolumes(found?.volumes)
    controller.#acceptLoss(now)
    return controller
  }

  /** Creates the controller that removes a container whose task is no longer assigned to this node. */
  static leftover(options: ControllerOptions, now: Instant, taskId: string, found: FoundContainer): TaskController {
    const status: TaskStatus = { Timestamp: toRfc3339(now), State: "remove" }
    const controller = new TaskController(options, taskId, status, containerFrom(found))
    controller.#removal = "removing"
    return controller
  }

  /** The status to report. */
  get status(): TaskStatus {
    return this.#progress.status
  }

  /** The task as the leader last sent it; undefined once it is no longer assigned to this node. */
  get task(): Task | undefined {
    return this.isRemoving ? undefined : this.#assignment?.task
  }

  get assignment(): Assignment | undefined {
    return this.#assignment
  }

  get container(): Container | undefined {
    return this.#container
  }

  get containerId(): string | undefined {
    return this.#container?.id
  }

  get written(): ReadonlyArray<string> {
    return writtenSources(this.#mounts)
  }

  get folders(): ReadonlyArray<string> {
    return this.#assignment ? ownDataOf(this.#assignment, this.#mounts ?? [], this.#options.policy) : []
  }

  get mayWrite(): boolean {
    const { state, isRevived } = this.#container ?? {}
    return Boolean(state === "running" || isRevived || this.#busy === "start" || this.#hooks?.mayWrite)
  }

  get listedContainer(): ListedContainer | undefined {
    return this.#writers.container
  }

  get hasRun(): boolean {
    return this.#container !== undefined && this.#container.state !== "created"
  }

  get retirement(): LocalTask["retirement"] {
    return this.#retirement
  }

  /** The tasks that have to retire before this one starts. */
  get awaited(): ReadonlyArray<string> {
    return this.#awaited
  }

  /** The IDs of the task's own container, and of that of a `pre_start` step. */
  get containerIds(): ReadonlyArray<string> {
    return [this.#container?.id, this.#hooks?.steps.containerId].filter((id) => id !== undefined)
  }

  /** The container's ID once it has started; "none" if the task ended without that. */
  get containerForLogs(): string | undefined {
    const { id, state } = this.#container ?? {}
    if (id !== undefined && state !== "created") return id
    return isTerminal(this.status.State) ? (this.#hooks?.steps.failedContainerId ?? "none") : undefined
  }

  /** The networks that the task is on, until it ends. */
  get networks(): ReadonlyArray<Network> {
    return isTerminal(this.status.State) ? [] : (this.#assignment?.networks ?? [])
  }

  get isRemoving(): boolean {
    return this.#removal !== "none"
  }

  /**
   * The task's image tag, if a database has a container with that tag on this node. A pull could upgrade that database.
   */
  #keptTag(): string | undefined {
    const tag = unpinnedTag(this.#needAssignment())
    if (tag === undefined) return undefined
    for (const other of this.#options.controllers.values()) {
      const assignment = other.#container && other.#assignment
      if (assignment?.spec.ContainerSpec?.Image === tag && isOfDatabase(assignment)) return tag
    }
    return undefined
  }

  get pullDemand(): Demand {
    if (this.isRemoving || this.#desired === "remove") return "none"
    return this.#shouldStop || isTerminal(this.status.State) ? "replaced" : "wanted"
  }

  /** Whether the removal is complete. */
  get isGone(): boolean {
    const isIdle = this.#busy === undefined && !this.isRunningHook
    return this.isRemoving && isIdle && this.containerIds.length === 0 && this.#retriedFailure !== "name-taken"
  }

  /** Whether the task waits to stop because other nodes may still send it new connections. */
  get isDraining(): boolean {
    return this.#container?.state === "running" && this.#stopDelay.isDraining
  }

  /** The container, while it should stop but runs or is about to. */
  get ending(): MountingTask | undefined {
    const { name, isRevived } = this.#container ?? {}
    const shouldStop = isRevived ? this.isRemoving : this.#shouldStop
    if (!shouldStop || !this.mayWrite || name === undefined) return undefined
    return { name, mounts: this.#mounts }
  }

  /** Marks the task's container to be stopped and fenced. */
  retire(): void {
    this.#retirement ??= "due"
  }

  revived(containerId: string): void {
    if (containerId !== this.#container?.id || this.#container.state === "running") return
    this.#setContainer({ isRevived: true })
    // A retired container must be fenced again: somebody has removed its fence, or the engine had refused to set one.
    this.#retirement &&= "due"
  }

  /**
   * Ends the wait before the next step, because a check of the task's volumes has passed, or a predecessor has retired.
   */
  resume(): void {
    this.#retryAt = undefined
  }

  prefetched(answer: NonNullable<TaskStatus["Prefetched"]>): void {
    if (answer.Revision === this.task?.Prefetch?.Revision) this.#progress.showPrefetch(answer)
  }

  volumeChanged(news: TaskVolume): void {
    this.#progress.showVolumeNews(news)
  }

  /** Looks for a second server on the data of a running database, and reports it. */
  lookForOtherServer(now: Instant): void {
    if (this.#container?.state !== "running" || this.#shouldStop || this.status.State !== "running") return
    this.#writers.findOtherServer(this.#launchOf(now, this.#container.id), (found) =>
      this.#progress.showOtherServer(found),
    )
  }

  drained(): void {
    this.#stopDelay.drained()
  }

  nextWake(): Instant | undefined {
    if (this.#busy !== undefined) return undefined
    if (this.#hooks?.isIdle === false) return this.#hooks.nextWake()
    const isLingering = this.#container?.state === "created" && !isTerminal(this.status.State)
    if (this.#container?.state !== "running") return this.#retryAt ?? (isLingering ? this.#stopDelay.end : undefined)
    return this.#retryAt ?? this.#stopDelay.end ?? this.#health.nextWake()
  }

  assign(assignment: Assignment): void {
    this.#assignment = asUnderstood(assignment, this.#options.policy)
    // A pull leaves nothing to undo, so a stopping task does not wait for it.
    if (this.#busy === "pull" && this.#shouldStop) this.#busy = undefined
  }

  remove(keepsVolumes = false): void {
    if (this.#removal !== "removing-but-keeping-volumes")
      this.#removal = keepsVolumes ? "removing-but-keeping-volumes" : "removing"
    if (this.#busy === "pull") this.#busy = undefined
  }

  /** Takes all steps that need no engine, then returns the command for the one that does. */
  next(now: Instant): EngineCommand | undefined {
    if (this.#shouldStop || this.isUnhealthy || this.#container?.state === "exited") this.#hooks?.interrupt()
    if (this.#busy !== undefined || this.#hooks?.isBusy(now)) return undefined
    if (this.#retryAt !== undefined) {
      if (now < this.#retryAt) return undefined
      this.#retryAt = undefined
    }
    if (this.#awaited.length > 0) this.#awaited = []
    const command = this.isRemoving ? this.#cleanUp(now) : this.#advance(now)
    if (!this.isRunningHook) this.#busy = command?.op
    return command
  }

  done(now: Instant, reply: EngineReply): void {
    this.#hooks?.done(reply)
    if (this.#busy !== reply.op) return
    this.#busy = undefined
    if ("volumes" in reply) this.#progress.showVolumes(reply.volumes)
    switch (reply.op) {
      case "pull":
        this.#images.pullEnded()
        break
      case "create":
        // What `pre_start` has written to anonymous volumes was lost with the container.
        if (this.#retriedFailure === "container-lost") this.#hooks = TaskHooks.of(this.#needAssignment(), false)
        this.#retriedFailure = "none"
        this.#container = { id: reply.containerId, name: this.#name, state: "created", pid: 0, exitCode: 0 }
        break
      case "start":
        this.#setContainer({
          state: "running",
          pid: reply.pid,
          health: reply.health,
          ports: reply.ports,
          isRevived: false,
        })
        if (reply.firstStart) this.#progress.showFirstImport(reply.firstStart === "import" ? "begun" : "done")
        if (reply.firstStart === "import" && this.hasData) this.#health.importBegan(now)
        break
      case "import":
        this.#noteImportEnd(reply.end)
        break
      case "stop":
        this.#setContainer({ state: "exited", pid: 0, exitCode: reply.exitCode, isRevived: false })
        if (this.isUnhealthy && reply.failedCheck)
          this.#progress.failure = failureOfCheck(reply.failedCheck, this.#assignment)
        if (this.isUnhealthy) this.#noteGap(reply.gap)
        break
      case "fence":
        if (reply.isRunning) this.#setContainer({ isRevived: true })
        else if (!this.#container?.isRevived) this.#retirement = "done"
        break
      case "remove":
        this.#container = undefined
        break
      case "health":
      case "activity":
        this.#health.answered(now, reply)
        break
      case "list":
        this.#retriedFailure = "none"
        this.#adopt(reply.containers, now)
    }
  }

  failed(now: Instant, op: EngineOp, error: string): void {
    if (this.#hooks?.failed(op, error)) this.#retryLater(now)
    if (this.#busy !== op) return
    this.#busy = undefined
    switch (op) {
      case "pull":
        // Continue anyway: the image may be present locally.
        this.#images.pullEnded(error)
        break
      case "create":
        this.#createFailed(now, error)
        break
      case "start":
        if (isPruned(error) && this.#mayRetryLoss()) this.#retriedFailure = "container-lost"
        else if (!this.#shouldStop) this.#fail(now, `starting container failed: ${error}`)
        break
      case "import":
        // Some logging drivers cannot be read.
        this.#noteImportEnd("unknown")
        break
      case "stop":
      case "fence":
      case "remove":
      case "health":
      case "activity":
      case "list":
        if (isNoSuchContainer(error)) this.#container = undefined
        else this.#retryLater(now)
        // The container may have been started again, so stop it before the next attempt.
        if (op === "remove") this.#setContainer({ state: "running" })
    }
  }

  #createFailed(now: Instant, error: string): void {
    // A removed network keeps its subnet on this host until its last container has stopped, which may be just now.
    if (isSubnetTaken(error) && (this.#isAnotherTaskLeaving || this.#mayRetryLoss())) {
      this.#retryLater(now)
      return
    }
    // A prune may have removed the image after the pull.
    if (this.#images.error === undefined && isNoSuchImage(error) && this.#mayRetryLoss()) {
      this.#images.pullAgain()
      return
    }
    if (isNameConflict(error)) {
      this.#retriedFailure = "name-taken"
      return
    }
    if (!error.startsWith("invalid mount config") && this.#images.tryReload()) return

    if (this.#images.error !== undefined && isNoSuchImage(error)) this.#explain("pull-failed", this.#images.error)
    if (!this.#shouldStop) this.#fail(now, error)
  }

  /** Records a container's exit. `wasEngineDown` means that it exited while the engine was unreachable. */
  exited(event: Extract<EngineEvent, { type: "exited" }>, wasEngineDown: boolean): void {
    const { containerId, exitCode, error, outOfMemory, wasSignalled } = event
    if (containerId !== this.#container?.id) {
      this.#hooks?.steps.exited(exitCode)
      return
    }
    this.#setContainer({ state: "exited", pid: 0, exitCode, error, wasSignalled, isRevived: false })
    this.#progress.wasStopped = event.wasStopped === true
    this.#progress.wasKilled = event.wasKilled === true
    this.#noteGap(event.gap)
    if (outOfMemory) this.#progress.failure ??= { Type: "out-of-memory" }
    else if (wasEngineDown) this.#progress.failure ??= { Type: "engine-down" }
  }

  /**
   * The container exited while the engine is down, so its exit code is unknown. If the task would be restarted whatever
   * the code, it fails now instead of waiting for the engine.
   */
  vanished(now: Instant): void {
    if (!isAlwaysRestarted(this.#needAssignment()) || this.#shouldStop || isTerminal(this.status.State)) return
    this.#progress.failure ??= { Type: "engine-down" }
    this.#fail(now, "the container exited while its engine was down")
  }

  get isUnhealthy(): boolean {
    return this.#health.isUnhealthy
  }

  health({ containerId, health }: Extract<EngineEvent, { type: "health" }>): void {
    if (containerId !== this.#container?.id) return
    // An unhealthy container is being stopped, so later results are ignored.
    if (this.isUnhealthy) return
    this.#setContainer({ health })
    this.#health.judge()
  }

  #stopUnlessSpared(now: Instant, container: Container): EngineCommand | undefined {
    this.#health.judge()
    return this.isUnhealthy ? this.#stop(now) : this.#health.question(now, container)
  }

  get isRunningHook(): boolean {
    return this.#hooks?.isIdle === false
  }

  get hasData(): boolean {
    return this.#assignment !== undefined && isReplicaWithData(this.#assignment, this.#mounts)
  }

  #cleanUp(now: Instant): EngineCommand | undefined {
    if (this.#retriedFailure === "name-taken") return { op: "list" }
    const container = this.#container
    const abort = this.#hooks?.abortSteps(true)
    if (abort !== undefined || container === undefined) return abort
    if (container.isRevived) return this.#stopRevived(now, container)
    if (container.state === "running") return this.#stopCommand(now, container)
    // The container is fenced before its removal, which can keep failing, so that no successor has to wait for that.
    if (this.#retirement === "due") return { op: "fence", containerId: container.id }
    const hasData = this.status.Volumes?.some(
      ({ Name }) => isRandomName(Name) && this.#options.volumes?.isTracked(Name),
    )
    const keepsVolumes = this.#removal === "removing-but-keeping-volumes" || hasData
    return { op: "remove", containerId: container.id, ...(keepsVolumes && { keepsVolumes }) }
  }

  #advance(now: Instant): EngineCommand | undefined {
    if (this.#retriedFailure === "name-taken") return { op: "list" }
    for (;;) {
      const before = this.status
      const command = this.#step(now)
      if (command !== undefined || this.status === before) return command
    }
  }

  /** Takes one step: changes the status, returns a command, or does nothing if the task has to wait. */
  #step(now: Instant): EngineCommand | undefined {
    const hasEnded = isTerminal(this.status.State)
    if (!hasEnded && this.#container && this.#awaitsImportEnd) return { op: "import", containerId: this.#container.id }
    if (hasEnded || this.#shouldStop) {
      if (this.#hooks?.steps.isRunning) return this.#hooks.abortSteps(false)
      if (this.#container?.state === "running") return this.#stop(now)
      if (!hasEnded && this.#lingers(now)) return undefined
      return hasEnded ? this.#afterEnd(now) : this.#move(now, "shutdown", "shutdown", this.#hooks?.stopFailure)
    }
    // The refusal also applies to a running container, because the daemon may have been restarted without the flag that
    // allowed the container.
    const refusal = refusalOf(this.#needAssignment().spec, this.#options.node.description)
    if (refusal !== undefined) return this.#fail(now, refusal)
    switch (this.status.State) {
      case "preparing":
        return this.#prepare(now)
      case "ready":
        return stateRank(this.#desired) > stateRank("ready") ? this.#move(now, "starting", "starting") : undefined
      case "starting":
        return this.#start(now)
      case "running":
        return this.#watch(now)
      case "accepted":
        return this.#move(now, "preparing", "preparing")
      default:
        return this.#move(now, "accepted", "accepted")
    }
  }

  /** Whether a database's first container has exited. How its import has ended is reported with the task's end. */
  get #awaitsImportEnd(): boolean {
    return this.status.FirstImport === "begun" && this.#container?.state === "exited"
  }

  #noteImportEnd(logged: LoggedImport): void {
    const { wasStopped, wasKilled, failure } = this.#progress
    const isInterrupted = this.#shouldStop || wasStopped || wasKilled || failure !== undefined
    const hasFailed = !isInterrupted && this.#container?.exitCode !== 0
    const spec = serviceSpecOf(this.#needAssignment())
    this.#progress.showFirstImport(importEndOf({ spec, status: this.status, logged, hasFailed }))
  }

  /** Reports a revived container, and retires the task when the rules in succession.ts say so. */
  #afterEnd(now: Instant): EngineCommand | undefined {
    const container = this.#container
    this.#progress.showRevival(container?.isRevived === true)
    if (container === undefined || this.#retirement === "done") return undefined
    if (hasRunningSuccessor(this, this.#options) || losesItsData(this, this.#options)) this.retire()
    if (this.#retirement === undefined) return undefined
    return container.isRevived ? this.#stopRevived(now, container) : { op: "fence", containerId: container.id }
  }

  /** Stops a revived container. No node sends it connections, so there are none to drain. */
  #stopRevived(now: Instant, container: Container): EngineCommand {
    if (!hasRunningSuccessor(this, this.#options)) return this.#stopCommand(now, container)
    return { op: "stop", containerId: container.id, signal: "SIGKILL", grace_ms: 0 }
  }

  #prepare(now: Instant): EngineCommand | undefined {
    if (this.#container !== undefined) return this.#move(now, "ready", "prepared")
    const assignment = this.#needAssignment()
    const pull = this.#images.next(assignment.spec.ContainerSpec, this.#keptTag())
    if (pull !== undefined) return pull
    // Swarm reports errors of secrets and configs only when it starts the container, so they are deferred until then.
    if (this.#filesError !== undefined) return this.#move(now, "ready", "prepared")
    const verdict = this.#beforeCreate.check({ volumes: this.#options.volumes, assignment })
    this.#progress.showWait(now, this.#beforeCreate.obstacle({ assignment }))
    return this.#follow(now, verdict, () => this.#create(now))
  }

  #create(now: Instant): EngineCommand | undefined {
    const request = containerRequest(this.#needAssignment(), this.#options.node)
    return Result.isSuccess(request) ? { op: "create", container: request.success } : this.#fail(now, request.failure)
  }

  get #isAnotherTaskLeaving(): boolean {
    return [...this.#options.controllers.values()].some((other) => other !== this && (other.isRemoving || other.ending))
  }

  #mayRetryLoss(): boolean {
    return ++this.#losses <= losses_max
  }

  #start(now: Instant): EngineCommand | undefined {
    const container = this.#container
    // The lost container is removed although it is gone, because that also deletes the files that were written for it.
    if (this.#retriedFailure === "container-lost" && this.#filesError === undefined)
      return container ? { op: "remove", containerId: container.id } : this.#prepare(now)
    if (container?.state === "created") return this.#launch(now, container.id)
    if (container === undefined && this.#filesError !== undefined)
      return this.#fail(now, `starting container failed: ${this.#filesError}`)
    if (container?.state !== "running") return this.#ended(now)
    if (this.#health.isFailing) return this.#stopUnlessSpared(now, container)
    const hook = this.#hooks?.afterStart(container.id)
    if (hook !== undefined) return hook
    if (this.#hooks?.startFailure) return this.#fail(now, this.#hooks.startFailure)
    if (!this.#health.delaysStart) return this.#move(now, "running", "started")
    // The start is reported if the service's label asks for that, or if the task has hooks: the report keeps a
    // restarted daemon from running `post_start` again.
    if (this.#hooks || this.#assignment?.serviceLabels?.[reportStartLabel]) this.#progress.showStart(now, this.#facts)
    return undefined
  }

  /** Starts the container once its preconditions are met. */
  #launch(now: Instant, containerId: string): EngineCommand | undefined {
    const launch = this.#launchOf(now, containerId)
    const verdict = firstUnmet(this.#beforeStart, launch)
    this.#progress.showWait(now, firstObstacle(this.#beforeStart, launch))
    const mayImport = this.hasData || isOfDatabase(launch.assignment)
    return this.#follow(now, verdict, () => ({ op: "start", containerId, ...(mayImport && { mayImport }) }))
  }

  #launchOf(now: Instant, containerId: string): Launch {
    const { node, policy, controllers, volumes } = this.#options
    return {
      now,
      containerId,
      name: this.#name,
      mounts: this.#mounts,
      task: this,
      assignment: this.#needAssignment(),
      hooks: this.#hooks,
      node,
      policy,
      controllers,
      volumes,
    }
  }

  /** Does what the verdict of a precondition says. */
  #follow(
    now: Instant,
    verdict: PreconditionState,
    proceed: () => EngineCommand | undefined,
  ): EngineCommand | undefined {
    switch (verdict.type) {
      case "met":
        return proceed()
      case "command":
        return verdict.command
      case "busy":
        return undefined
      case "wait":
        this.#awaited = verdict.awaited ?? []
        return this.#retryLater(now)
      case "fail":
        return this.#fail(now, verdict.reason)
    }
  }

  #retryLater(now: Instant): undefined {
    this.#retryAt = now + this.#options.timing.engineRetry
  }

  get #mounts(): MountingTask["mounts"] {
    if (this.#assignment === undefined) return undefined
    const mounts = taskMounts(this.#assignment, this.#options.node)
    // Outside the projects, the managers keep only a database's data volume.
    const unnamed = this.status.Volumes?.filter(
      ({ Name }) => this.#assignment?.volumes ?? this.#options.volumes?.isTracked(Name),
    )
    return unnamed?.length ? withUnnamed(mounts, unnamed) : mounts
  }

  #watch(now: Instant): EngineCommand | undefined {
    if (this.#container?.state !== "running") return this.#ended(now)
    if (this.#health.isFailing) return this.#stopUnlessSpared(now, this.#container)
    const question = this.#health.question(now, this.#container)
    if (question !== undefined) return question
    const reason = replacementReason(this.#container, this.#needAssignment().spec)
    if (reason === undefined) return this.#fileTimes.next(this.#needAssignment(), this.#container.id)

    // The container's replacement would lose any anonymous volumes that the managers do not track yet.
    if ((this.status.Volumes ?? []).every(({ Name }) => this.#options.volumes?.isTracked(Name)))
      return this.#fail(now, `replaced, because ${reason}`)
    return this.#retryLater(now)
  }

  /** Ends the task because its container has exited or is missing. */
  #ended(now: Instant): undefined {
    const container = this.#container
    if (container === undefined) return this.#fail(now, `No such container: ${this.#name}`)
    const hasNotPassed = container.health === "starting" || container.health === "unhealthy"
    this.#progress.wasNeverHealthy = this.status.State === "starting" && hasNotPassed && this.hasData
    const error = exitError(container, this.#needAssignment(), this.#progress.gap !== undefined)
    if (error !== undefined) {
      this.#fail(now, error)
      this.#health.containerFailed(now)
      return undefined
    }
    if (this.status.State === "starting") this.#move(now, "running", "started")
    return this.#move(now, "complete", "finished")
  }

  /** Ends the task if its container exited or was removed while the agent was down. */
  #acceptLoss(now: Instant): void {
    const { State } = this.status
    const state = this.#container?.state
    const hasEndedWhileStarting = State === "starting" && (state === undefined || state === "exited")
    if (hasEndedWhileStarting || (State === "running" && state !== "running")) {
      this.#progress.failure = { Type: "node-restarted" }
      if (!this.#awaitsImportEnd) this.#ended(now)
    } else if (State === "starting" && state === "created" && this.#hooks?.steps.isEmpty === false) {
      this.#progress.failure = { Type: "node-restarted" }
      this.#fail(now, "the daemon was restarted during pre_start")
    } else if (state === "running") this.#health.judge()
  }

  #stop(now: Instant): EngineCommand | undefined {
    const container = this.#container
    if (container === undefined) return undefined
    this.#stopDelay.begin(now, this.#options.timing, this.#isOnOverlay, this.#options.asksForDrain)
    return now < (this.#stopDelay.end ?? now) ? undefined : this.#stopCommand(now, container)
  }

  /**
   * Whether the task has to wait before it shuts down. Docker's swarm lets connections drain even from a container that
   * has never started.
   */
  #lingers(now: Instant): boolean {
    const { policy, timing } = this.#options
    if (policy.dropsUnstartedTasks || this.#container?.state !== "created") return false
    this.#stopDelay.begin(now, timing, this.#isOnOverlay, false)
    return now < (this.#stopDelay.end ?? now)
  }

  #stopCommand(now: Instant, { id }: Container): EngineCommand {
    return this.#hooks?.beforeStop(now, id) ?? stopCommand(id, this.#assignment?.spec)
  }

  #adopt(containers: ReadonlyArray<ContainerSummary>, now: Instant): void {
    const own = containers.find((container) => ownerOf(container) === this.taskId)
    this.#progress.showVolumes(own?.volumes)
    if (own !== undefined) this.#container = containerFrom(own)
    else if (!this.isRemoving && !this.#shouldStop)
      this.#fail(now, `Conflict. The container name "/${this.#name}" is already in use`)
  }

  #move(now: Instant, state: TaskState, message: string, error?: string): undefined {
    this.#progress.move(now, state, message, this.#facts, error && engineErrorWithoutSecrets(error, this.#assignment))
  }

  #explain(type: Incident["Type"], detail: string): void {
    this.#progress.failure = failureWithDetail(type, detail, this.#assignment)
  }

  #noteGap(gap: string | undefined): void {
    if (gap) this.#progress.gap = failureWithDetail("exit", gap, this.#assignment).Detail
  }

  #fail(now: Instant, error: string): undefined {
    this.#progress.fail(now, engineErrorWithoutSecrets(error, this.#assignment), this.#facts)
  }

  get #facts(): ContainerFacts {
    return { container: this.#container, ports: this.#assignment?.ports }
  }

  #setContainer(change: Partial<Container>): void {
    if (this.#container !== undefined) this.#container = withFields(this.#container, change)
  }

  #needAssignment(): Assignment {
    if (this.#assignment === undefined) throw new InvariantViolation(`task ${this.taskId} has no assignment`)
    return this.#assignment
  }

  get #filesError(): string | undefined {
    return filesError(this.#needAssignment(), this.#options.node)
  }

  get #desired(): TaskState {
    return this.#assignment?.task.DesiredState ?? "remove"
  }

  get #shouldStop(): boolean {
    return this.isRemoving || stateRank(this.#desired) >= stateRank("shutdown")
  }

  get #isOnOverlay(): boolean {
    return (this.#assignment?.task.NetworksAttachments?.length ?? 0) > 0
  }

  get #name(): string {
    const { serviceName, task } = this.#needAssignment()
    return containerName(serviceName, task, this.#options.node.id)
  }
}
