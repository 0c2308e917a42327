import { InvariantViolation } from "../../core/errors.ts"
import { type Instant, toRfc3339 } from "../../core/instant.ts"
import type { CheckResult } from "../../core/model/check.ts"
import { type TaskVolume, taskVolumes_max, volumeText_max } from "../../core/model/data/kept-volumes.ts"
import type { PortConfig } from "../../core/model/endpoint.ts"
import type { Incident } from "../../core/model/history.ts"
import type { OtherServer } from "../../core/model/task.ts"
import { isTerminal, stateRank, type TaskState, type TaskStatus } from "../../core/model/task.ts"
import type { Container } from "./container.ts"

/** What a status says about the task's container. */
export interface ContainerFacts {
  readonly container: Container | undefined
  /** The ports in host mode that the task asks for. */
  readonly ports: ReadonlyArray<PortConfig> | undefined
}

/**
 * The status of a task on its node. The state only moves forward. An error before the start makes the task `rejected`,
 * and a later one `failed` (swarmkit agent/exec/controller.go, Do).
 */
export class TaskProgress {
  readonly #taskId: string
  #status: TaskStatus
  /** Why the task failed, if more is known than Docker's error message says. */
  failure: Incident | undefined
  gap: string | undefined
  wasStopped = false
  wasKilled = false
  wasNeverHealthy = false

  constructor(taskId: string, status: TaskStatus) {
    this.#taskId = taskId
    this.#status = status
  }

  get status(): TaskStatus {
    return this.#status
  }

  move(now: Instant, state: TaskState, message: string, facts: ContainerFacts, error?: string): void {
    if (stateRank(state) <= stateRank(this.#status.State)) {
      throw new InvariantViolation(`task ${this.#taskId}: ${this.#status.State} -> ${state}`)
    }
    const { Volumes, ImportingSince, FirstImport } = this.#status
    this.#status = { Timestamp: toRfc3339(now), State: state, Message: message, ...containerStatus(state, facts) }
    if (Volumes) this.#status = { ...this.#status, Volumes }
    if (FirstImport) this.#status = { ...this.#status, FirstImport }
    // The import counts as finished only once the container is healthy. The state does not show that, because a
    // container that exits with 0 passes through "running" without having been healthy.
    if (ImportingSince && facts.container?.health !== "healthy") this.#status = { ...this.#status, ImportingSince }
    if (this.failure && isTerminal(state)) this.#status = { ...this.#status, Failure: this.failure }
    if (this.gap && isTerminal(state)) this.#status = { ...this.#status, Gap: this.gap }
    if (this.wasStopped && isTerminal(state)) this.#status = { ...this.#status, WasStopped: true }
    if (this.wasKilled && isTerminal(state)) this.#status = { ...this.#status, WasKilled: true }
    if (this.wasNeverHealthy && isTerminal(state)) this.#status = { ...this.#status, NeverHealthy: true }
    if (error !== undefined) this.#status = { ...this.#status, Err: error }
  }

  fail(now: Instant, error: string, facts: ContainerFacts): void {
    const state = stateRank(this.#status.State) < stateRank("starting") ? "rejected" : "failed"
    this.move(now, state, this.#status.Message ?? "", facts, error)
  }

  /** Shows in the status why the task does not run yet, or removes that reason. */
  showWait(now: Instant, reason: string | undefined): void {
    const { Err, ...status } = this.#status
    if (Err !== reason) this.#status = { ...status, Timestamp: toRfc3339(now), ...(reason && { Err: reason }) }
  }

  showImport(now: Instant): void {
    this.#status = { ...this.#status, ImportingSince: toRfc3339(now) }
  }

  /** Shows how far a database's first import is. A finished one is no longer under way. */
  showFirstImport(FirstImport: NonNullable<TaskStatus["FirstImport"]>): void {
    const { ImportingSince, ...status } = this.#status
    this.#status = { ...status, FirstImport, ...(ImportingSince && FirstImport !== "done" && { ImportingSince }) }
  }

  showRevival(IsRunning: boolean): void {
    const { Revived = { Number: 0, IsRunning: false } } = this.#status
    if (Revived.IsRunning !== IsRunning)
      this.#status = { ...this.#status, Revived: { Number: Revived.Number + 1, IsRunning } }
  }

  showSpared(Since: string | undefined): void {
    const { Spared } = this.#status
    if (Spared?.Since !== Since)
      this.#status = { ...this.#status, Spared: { Number: (Spared?.Number ?? 0) + 1, ...(Since && { Since }) } }
  }

  /** Shows a second server on the task's data in the status. Returns whether that changed the status. */
  showOtherServer(found: Omit<OtherServer, "Number">): boolean {
    const { State, OtherServer: known } = this.#status
    if (State !== "running" || known?.Container === found.Container?.slice(0, 255)) return false
    const texts = found.Container && {
      Container: found.Container.slice(0, 255),
      Remedy: found.Remedy?.slice(0, 700) ?? "",
    }
    this.#status = { ...this.#status, OtherServer: { Number: (known?.Number ?? 0) + 1, ...found, ...texts } }
    return true
  }

  showUnhealthy(): void {
    const { State, IsUnhealthy } = this.#status
    if (State === "running" && !IsUnhealthy) this.#status = { ...this.#status, IsUnhealthy: true }
  }

  showPrefetch(Prefetched: NonNullable<TaskStatus["Prefetched"]>): void {
    if (this.#status.State === "running") this.#status = { ...this.#status, Prefetched }
  }

  /**
   * Shows a check's result in the status. A result is ignored unless its verdict changes or its `Gap` appears or goes,
   * since every report is written to the Raft log.
   */
  showCheck(result: Omit<CheckResult, "Number">): void {
    const { State, Check } = this.#status
    const isSame = Check?.IsFailing === result.IsFailing && (Check.Gap === undefined) === (result.Gap === undefined)
    if (State !== "running" || isSame) return
    this.#status = { ...this.#status, Check: { Number: (Check?.Number ?? 0) + 1, ...result } }
  }

  /**
   * Sets the container's volumes, and keeps what was known about them. Volumes that exceed a limit are left out,
   * because managers would refuse the whole status.
   */
  showVolumes(volumes: ReadonlyArray<TaskVolume> | undefined): void {
    if (volumes === undefined) return
    const { Volumes: known = [] } = this.#status
    const Volumes = volumes
      .filter(({ Target = "" }) => Target.length <= volumeText_max && !/\p{C}/u.test(Target))
      .toSorted((a, b) => (a.Name < b.Name ? -1 : 1))
      .slice(0, taskVolumes_max)
      .map((volume) => ({ ...known.find(({ Name }) => Name === volume.Name), ...volume }))
    if (JSON.stringify(Volumes) !== JSON.stringify(known)) this.#status = { ...this.#status, Volumes }
  }

  showVolumeNews(news: TaskVolume): void {
    this.showVolumes(this.#status.Volumes?.map((volume) => (volume.Name === news.Name ? news : volume)))
  }

  /** Whether the status shows that the container has started. */
  get showsStart(): boolean {
    return this.#status.State === "running" || (this.#status.ContainerStatus?.PID ?? 0) > 0
  }

  /** Adds the container's process to the status of a task that is still waiting for its health check. */
  showStart(now: Instant, facts: ContainerFacts): void {
    if (this.showsStart || !facts.container?.pid) return
    this.#status = { ...this.#status, Timestamp: toRfc3339(now), ...containerStatus("starting", facts) }
  }
}

function containerStatus(state: TaskState, { container, ports: asked }: ContainerFacts): Partial<TaskStatus> {
  if (stateRank(state) < stateRank("starting")) return {}
  const ports = container?.ports ?? asked
  return {
    ContainerStatus: {
      ContainerID: container?.id ?? "",
      PID: container?.pid ?? 0,
      ExitCode: container?.exitCode ?? 0,
    },
    PortStatus: state === "running" && ports !== undefined && ports.length > 0 ? { Ports: ports } : {},
  }
}
