import { checkKindOfTask } from "../../core/model/check.ts"
import type { TaskVolume } from "../../core/model/data/kept-volumes.ts"
import type { PortConfig } from "../../core/model/endpoint.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import type { TaskStatus } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { mayFinishLabel } from "../../scheduler/orchestrator/restart-policy.ts"
import type { ContainerSummary, EngineCommand, EngineEvent, Health } from "../engine/engine.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import { isEndedByAgent } from "../protocol/task-digest.ts"
import { initStepLabel, stopGrace, taskIdLabel, taskNameLabel } from "./container-request.ts"

/** What is known of the task's container. */
export interface Container {
  readonly id: string
  readonly name: string | undefined
  readonly state: "created" | "running" | "exited"
  readonly pid: number
  readonly exitCode: number
  readonly error?: string | undefined
  readonly wasSignalled?: boolean | undefined
  /** The container is running although `state` says otherwise, because somebody else has started it. */
  readonly isRevived?: boolean | undefined
  readonly isUnsafe?: true | undefined
  readonly hasDeadSocket?: true | undefined
  /** The container's health. Undefined if it has no health check. */
  readonly health?: Health | undefined
  /** The host ports that the container was given, if the engine reports them. */
  readonly ports?: ReadonlyArray<PortConfig> | undefined
}

export type FoundContainer = ContainerSummary & Pick<Container, "isRevived">

export const containerFrom = (found: FoundContainer): Container => ({
  id: found.containerId,
  name: found.labels[taskNameLabel],
  state: found.state,
  pid: found.pid ?? 0,
  exitCode: found.exitCode ?? 0,
  health: found.health,
  isRevived: found.isRevived,
  isUnsafe: found.isUnsafe,
  hasDeadSocket: found.hasDeadSocket,
  ports: found.ports,
})

/** The container of a task that is assigned again after a restart of the agent. */
export function containerOfTask(found: FoundContainer, { State, ContainerStatus, IsUnhealthy }: TaskStatus): Container {
  // A task can fail before its container is stopped, so a running container counts as revived only if its PID is new.
  const isRevived = found.state === "running" && isEndedByAgent(State) && found.pid !== ContainerStatus?.PID
  if (isRevived) return containerFrom({ ...found, state: "exited", isRevived })
  // A container that was reported as unhealthy is still to be stopped, even if its health check has passed since.
  return containerFrom(IsUnhealthy ? { ...found, health: "unhealthy" } : found)
}

/**
 * Why a running container has to be replaced. One with a dead Docker socket is kept unless its task is sure to be
 * restarted, because it is still better than none.
 */
export function replacementReason(container: Container, { RestartPolicy }: TaskSpec): string | undefined {
  if (container.isUnsafe) return "an earlier release has mounted its files unsafely"
  const isRestarted = RestartPolicy?.Condition !== "none" && !RestartPolicy?.MaxAttempts
  return container.hasDeadSocket && isRestarted ? "it lost its Docker socket when the daemon restarted" : undefined
}

const mayFinish = (spec: TaskSpec): boolean => spec.ContainerSpec?.Labels?.[mayFinishLabel] === "true"

/** Whether a task that its engine has stopped is started again, whatever its exit code. */
export const isAlwaysRestarted = ({ task, spec }: Assignment): boolean =>
  task.JobIteration === undefined && ((spec.RestartPolicy?.Condition ?? "any") === "any" || mayFinish(spec))

/**
 * The error of a task whose container no longer runs; undefined if the task is complete.
 * `hasGap`: a simulated engine could not run all of it, which does not fail a check's script.
 */
export function exitError(
  container: Container,
  { spec, serviceLabels = {} }: Assignment,
  hasGap: boolean,
): string | undefined {
  const { state, exitCode, health, error, wasSignalled } = container
  const isScript = checkKindOfTask(spec) === "script"
  if (state === "exited" && (exitCode === 0 || (isScript && hasGap))) {
    // A server exits with 0 when its engine shuts down, and must not be taken for a script that has finished.
    const endsByItself = isScript || mayFinish(spec) || hasTriggers({ Labels: serviceLabels })
    return wasSignalled && endsByItself ? "the container was stopped by its engine or by hand" : undefined
  }

  // The wording of this error is Swarm's.
  const cause = health === "unhealthy" ? "dockerexec: unhealthy container" : error
  return `task: non-zero exit (${exitCode})${cause ? `: ${cause}` : ""}`
}

export function stopCommand(containerId: string, spec: TaskSpec | undefined): EngineCommand {
  const signal = spec?.ContainerSpec?.StopSignal
  return { op: "stop", containerId, grace_ms: stopGrace(spec), ...(signal && { signal }) }
}

/**
 * The ID of a container's task. The container of a `pre_start` step gets an ID that no task has, so that an agent that
 * finds it removes it.
 */
export function ownerOf({ labels }: ContainerSummary): string | undefined {
  const step = labels[taskNameLabel]?.endsWith(`.pre_start.${labels[initStepLabel]}`) && labels[initStepLabel]
  return step ? `${labels[taskIdLabel]}.${step}` : labels[taskIdLabel]
}

/** Containers that existed when the agent started and are not yet matched to an assignment, by task ID. */
export class FoundContainers {
  readonly #containers = new Map<string, FoundContainer>()

  constructor(containers: ReadonlyArray<ContainerSummary>) {
    for (const container of containers) {
      const taskId = ownerOf(container)
      if (taskId !== undefined) this.#containers.set(taskId, container)
    }
  }

  get taskIds(): ReadonlyArray<string> {
    return [...this.#containers.keys()]
  }

  get runningTaskIds(): ReadonlyArray<string> {
    return this.taskIds.filter((taskId) => this.#containers.get(taskId)?.state === "running")
  }

  /** Removes and returns the task's container. */
  take(taskId: string): FoundContainer | undefined {
    const container = this.#containers.get(taskId)
    this.#containers.delete(taskId)
    return container
  }

  volumeChanged(news: TaskVolume): void {
    for (const [taskId, container] of this.#containers) {
      const volumes = container.volumes?.map((volume) => (volume.Name === news.Name ? { ...volume, ...news } : volume))
      if (volumes) this.#containers.set(taskId, { ...container, volumes })
    }
  }

  changed(event: Extract<EngineEvent, { readonly type: "exited" | "revived" | "health" }>): void {
    for (const [taskId, container] of this.#containers) {
      if (container.containerId !== event.containerId) continue
      if (event.type === "health") this.#containers.set(taskId, { ...container, health: event.health })
      else if (event.type === "revived") this.#containers.set(taskId, { ...container, isRevived: true })
      else this.#containers.set(taskId, { ...container, state: "exited", isRevived: false, exitCode: event.exitCode })
    }
  }
}
