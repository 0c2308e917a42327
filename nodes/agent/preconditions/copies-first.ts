import { copyFailure, type RollbackCopy } from "../../../core/model/data/rollback-copy.ts"
import { type Launch, met, type Precondition, type PreconditionState } from "./precondition.ts"

/**
 * Delays a job's container until the copies that its rollback asks for are made. After a restart of the agent, all of
 * them are requested again.
 */
export class CopiesFirst implements Precondition {
  #made = 0
  #isCopying = false
  #error: string | undefined
  readonly #checkWriters: Precondition["check"]

  constructor(checkWriters: Precondition["check"]) {
    this.#checkWriters = checkWriters
  }

  check(launch: Launch): PreconditionState {
    const { volumes, containerId } = launch
    const { task } = launch.assignment
    const copy = task.CopyFirst?.[this.#made]
    if (copy === undefined) return met

    if (!this.#isCopying && this.#error === undefined) {
      const state = this.#checkWriters(launch)
      if (state.type !== "met") return state
      this.#isCopying = true
      if (volumes === undefined) this.#ended(copy, "this node cannot copy volumes")
      else volumes.copyAside(task.ID, containerId, copy, (error) => this.#ended(copy, error))
    }
    return this.#error === undefined ? { type: "busy" } : { type: "fail", reason: this.#error }
  }

  #ended(copy: RollbackCopy, error: string | undefined): void {
    this.#isCopying = false
    if (error === undefined) this.#made++
    else this.#error = `${copyFailure(copy)}: ${error}`
  }
}
