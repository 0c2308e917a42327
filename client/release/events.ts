import type { ShownEvent } from "../../nodes/protocol/history.ts"
import type { ShownRelease, ShownStep } from "../../nodes/protocol/release.ts"
import type { ServiceCondition } from "../../scheduler/condition/condition.ts"
import type { Node, Service, Task } from "../types.ts"
import type { DeployVerdict } from "./exit-codes.ts"

export type OnSteps = (steps: ReadonlyArray<ShownStep>) => void

export interface WatchedService {
  readonly name: string
  readonly condition?: ServiceCondition<Task>
  readonly isCheck?: boolean
  /** The reason for the service's verdict, or for the lack of one. */
  readonly reason?: string | undefined
}

/** A service and its tasks, at one poll. */
export interface Observation {
  readonly service: Service
  /** The tasks that have the service's current spec. */
  readonly tasks: ReadonlyArray<Task>
  readonly nodes: ReadonlyArray<Node>
  /** The time of the poll, by the cluster's clock. */
  readonly now: number
}

/** How far the leader has got with the rollback of a failed release. */
export interface Undoing {
  /** The release that the rollback returns to. Undefined until the rollback has begun. */
  readonly restores: number | undefined
  readonly steps: ReadonlyArray<ShownStep>
  readonly copies: NonNullable<ShownRelease["Copies"]>
  /** A migration that has to end first. */
  readonly migration: { readonly Name: string; readonly Reason: string } | undefined
}

/** What happens to a committed release. The first four describe a state, and may repeat it at each poll. */
export type ReleaseEvent =
  | { readonly type: "service-progress"; readonly service: WatchedService; readonly seen: Observation }
  /** A service waits. `isRoutine` means that nothing is wrong with what it waits for. */
  | {
      readonly type: "service-waits"
      readonly service: WatchedService
      readonly reason: string
      readonly isRoutine: boolean
    }
  /** A service has a verdict, which a later poll may revoke. */
  | { readonly type: "service-verdict"; readonly service: WatchedService; readonly verdict: DeployVerdict }
  | { readonly type: "undoing"; readonly undoing: Undoing }
  /** New failures in the cluster's history. */
  | { readonly type: "causes"; readonly causes: ReadonlyArray<ShownEvent> }
  /** New problems keep the command waiting. `report` has the lines that describe them. */
  | { readonly type: "wait-causes"; readonly report: string }
  | { readonly type: "pull-retried"; readonly name: string }
  /** A service has failed. `report` has lines with its problems, their evidence and what to do. */
  | { readonly type: "service-failed"; readonly name: string; readonly verdict: DeployVerdict; readonly report: string }
  | { readonly type: "verdict"; readonly verdict: DeployVerdict; readonly converged: number; readonly services: number }

export type OnReleaseEvent = (event: ReleaseEvent) => void
