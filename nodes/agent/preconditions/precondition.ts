import type { Instant } from "../../../core/instant.ts"
import type { Network } from "../../../core/model/network.ts"
import type { Policy } from "../../../core/store/policy.ts"
import type { EngineCommand } from "../../engine/engine.ts"
import type { ListedContainer } from "../../engine/writers.ts"
import type { Assignment } from "../../protocol/dispatcher.ts"
import type { TaskHooks } from "../hooks/task-hooks.ts"
import type { MountingTask } from "../predecessor.ts"
import type { LocalTask } from "../succession.ts"
import type { TemplateNode } from "../template/context.ts"
import type { VolumeController } from "../volumes/controller.ts"

/** A task on the same node. */
export interface Neighbour extends LocalTask {
  readonly ending: MountingTask | undefined
  readonly networks: ReadonlyArray<Network>
  /** The task's container, as the last check for other writers has listed it. */
  readonly listedContainer: ListedContainer | undefined
}

/** A container that is created and not started yet, with its task and its node. */
export interface Launch extends MountingTask {
  readonly now: Instant
  readonly containerId: string
  readonly task: LocalTask
  readonly assignment: Assignment
  readonly hooks: TaskHooks | undefined
  readonly node: TemplateNode
  readonly policy: Policy
  readonly controllers: ReadonlyMap<string, Neighbour>
  readonly volumes: VolumeController | undefined
}

export type PreconditionState =
  | { readonly type: "met" }
  /** The engine has to carry out `command` first. */
  | { readonly type: "command"; readonly command: EngineCommand }
  /** Work is under way, and its end wakes the task. */
  | { readonly type: "busy" }
  /** Check again in a moment. Meanwhile the agent retires the tasks in `awaited`. */
  | { readonly type: "wait"; readonly awaited?: ReadonlyArray<string> }
  | { readonly type: "fail"; readonly reason: string }

export const met: PreconditionState = { type: "met" }

/**
 * Something that must hold before a container starts. It is checked repeatedly, so it remembers the work that it has
 * begun.
 */
export interface Precondition {
  check(launch: Launch): PreconditionState
  /** What is known to be in the way, for the task's status. Calling this begins no work. */
  obstacle?(launch: Launch): string | undefined
}

/** The state of the first precondition that is not met. The later ones begin no work. */
export function firstUnmet(list: ReadonlyArray<Precondition>, launch: Launch): PreconditionState {
  for (const precondition of list) {
    const verdict = precondition.check(launch)
    if (verdict.type !== "met") return verdict
  }
  return met
}

/**
 * The first obstacle of any precondition. It is shown even while an earlier precondition is checked again, so that the
 * status does not flicker.
 */
export const firstObstacle = (list: ReadonlyArray<Precondition>, launch: Launch): string | undefined =>
  list.map((precondition) => precondition.obstacle?.(launch)).find(Boolean)
