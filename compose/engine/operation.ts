import type { ProjectContainer } from "./state.ts"

/** One step of a plan, which the engine carries out. */
export type Operation =
  | {
      readonly op: "create network"
      readonly key: string
      readonly name: string
      /** The containers that were on the network that this one replaces. */
      readonly reconnect: ReadonlyArray<ProjectContainer>
    }
  /** Removes a network or volume so that it can be recreated. Unlike other removals, a failure here is an error. */
  | { readonly op: "replace network" | "replace volume"; readonly name: string }
  | { readonly op: "create volume"; readonly key: string; readonly name: string }
  | {
      readonly op: "create container"
      readonly service: string
      readonly number: number
      readonly name: string
      readonly replaces?: ProjectContainer
      /** Whether the new container gets empty anonymous volumes instead of the old one's. */
      readonly renewVolumes?: boolean
    }
  /** The container is already up to date. */
  | { readonly op: "keep"; readonly name: string }
  | { readonly op: "start" | "restart"; readonly name: string; readonly service: string }
  /** Runs the steps of `pre_start` for those of these containers that have never been started. */
  | { readonly op: "pre_start"; readonly service: string; readonly containers: ReadonlyArray<string> }
  | {
      readonly op: "stop"
      readonly name: string
      readonly id: string
      readonly service: string
      readonly isRunning: boolean
    }
  | { readonly op: "remove"; readonly name: string; readonly id: string; readonly volumes?: boolean }
  /**
   * Waits until a service's containers are healthy, or have exited with 0. "ready" means healthy, or running without a
   * health check.
   */
  | {
      readonly op: "wait"
      readonly service: string
      readonly condition: "healthy" | "completed" | "ready"
      /** If false, the dependants continue even if the wait fails. */
      readonly required: boolean
    }
  | { readonly op: "remove network" | "remove volume" | "remove image"; readonly name: string }

/** An operation, and the keys of those that must be done first. */
export interface PlannedOperation {
  readonly key: string
  readonly operation: Operation
  readonly needs: ReadonlyArray<string>
}

export type Add = (key: string, operation: Operation, needs?: ReadonlyArray<string>) => string

/** Collects a plan. Each operation is added once, however many need it, and after all those that it needs. */
export function planned(fill: (add: Add) => unknown): ReadonlyArray<PlannedOperation> {
  const plan = new Map<string, PlannedOperation>()
  fill((key, operation, needs = []) => {
    if (!plan.has(key)) plan.set(key, { key, operation, needs })
    return key
  })
  return [...plan.values()]
}
