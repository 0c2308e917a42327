import { hours, type Instant } from "../../core/instant.ts"
import { checkKindOfTask } from "../../core/model/check.ts"
import { checksOverTcp } from "../../core/model/data/databases.ts"
import type { EngineCommand, EngineReply } from "../engine/engine.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import { checkResultOf } from "./check-result.ts"
import type { Container } from "./container.ts"
import type { TaskProgress } from "./task-progress.ts"
import { UnhealthyGrace } from "./unhealthy-grace.ts"

/** How long after a database's first import began a failure of its container may still be blamed on that import. */
const import_ms_max = hours(24)

interface WatchedTask {
  readonly assignment: Assignment | undefined
  readonly container: Container | undefined
  readonly hasData: boolean
  readonly isRunningHook: boolean
}

/**
 * Decides what a container's health means for its task. A watching check reports it, and any other task is stopped or
 * spared.
 */
export class TaskHealth {
  readonly #task: WatchedTask
  readonly #progress: TaskProgress
  readonly #grace: UnhealthyGrace
  #isUnhealthy: boolean
  /** The health of a watching check when its output was last read. */
  #readHealth: Container["health"]
  #importBeganAt: Instant | undefined

  constructor(task: WatchedTask, progress: TaskProgress) {
    this.#task = task
    this.#progress = progress
    this.#grace = new UnhealthyGrace(progress)
    this.#isUnhealthy = progress.status.IsUnhealthy === true
  }

  /** Whether the task has been given up as unhealthy. It will then be stopped, even if a later health check passes. */
  get isUnhealthy(): boolean {
    return this.#isUnhealthy
  }

  /** Whether the task is unhealthy, or would be if it were not spared. */
  get isFailing(): boolean {
    return this.#isUnhealthy || (this.#task.container?.health === "unhealthy" && !this.#isWatchingCheck)
  }

  /**
   * Whether the task has to wait for its health check before it counts as running. A watching check never waits,
   * because drains and updates must not wait for it to pass.
   */
  get delaysStart(): boolean {
    return this.#task.container?.health === "starting" && !this.#isWatchingCheck
  }

  /** Records that the container has started on empty data, with init scripts. */
  importBegan(now: Instant): void {
    this.#importBeganAt = now
    if (this.delaysStart) this.#progress.showImport(now)
  }

  /**
   * Records that the container has failed. Most health checks pass during the import, so the import may be what has
   * failed.
   */
  containerFailed(now: Instant): void {
    const since = this.#importBeganAt
    if (since === undefined || now - since > import_ms_max || this.#progress.status.FirstImport === "done") return
    if (!checksOverTcp(this.#task.assignment?.spec.ContainerSpec)) this.#progress.showImport(since)
  }

  nextWake(): Instant | undefined {
    return this.#grace.nextLook
  }

  /** Gives up on a container that fails its health check, unless the rules in unhealthy-grace.ts may spare it. */
  judge(): void {
    if (!this.isFailing) {
      this.#grace.end()
      return
    }
    if (this.#progress.status.ImportingSince) return
    // A task that runs a hook is not spared, because the engine cannot distinguish the hook from a user's command.
    const { hasData, assignment, isRunningHook } = this.#task
    if (this.#isUnhealthy || !hasData || assignment?.task.IsOnTrial || isRunningHook) this.#giveUp()
  }

  /** The command that queries the engine about the running container, if one is due. */
  question(now: Instant, { id, health = "starting" }: Container): EngineCommand | undefined {
    const op = this.#progress.status.ImportingSince ? "health" : "activity"
    if (this.isFailing) return now < (this.#grace.nextLook ?? now) ? undefined : { op, containerId: id }
    const hasNewResult = this.#isWatchingCheck && health !== "starting" && health !== this.#readHealth
    return hasNewResult ? { op: "health", containerId: id } : undefined
  }

  answered(now: Instant, reply: Extract<EngineReply, { op: "health" | "activity" }>): void {
    const { ImportingSince } = this.#progress.status
    if (reply.op === "health" && ImportingSince) {
      if (!this.isFailing) return
      const { Reason = "" } = checkResultOf(true, reply, this.#task.assignment)
      this.#progress.showWait(now, `its first import gets up to an hour, although its health check fails: ${Reason}`)
      if (!this.#grace.extendImport(now, ImportingSince)) this.#giveUp()
    } else if (reply.op === "health") {
      this.#readHealth = this.#task.container?.health
      this.#progress.showCheck(checkResultOf(this.#readHealth === "unhealthy", reply, this.#task.assignment))
    } else if (this.isFailing && !this.#grace.extend(now, reply)) this.#giveUp()
  }

  #giveUp(): void {
    this.#isUnhealthy = true
    this.#progress.failure ??= { Type: "unhealthy" }
    this.#progress.showUnhealthy()
  }

  get #isWatchingCheck(): boolean {
    return checkKindOfTask(this.#task.assignment?.spec) === "watching"
  }
}
