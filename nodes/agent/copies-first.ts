import { copyFailure, type RollbackCopy } from "../../core/model/rollback-copy.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeController } from "./volumes/controller.ts"

/** Holds a job's container until the copies that its rollback asks for are made. After a restart it asks for all again. */
export class CopiesFirst {
  #made = 0
  #isCopying = false
  /** Why the task must fail. */
  error: string | undefined

  /** If not, the task is resumed when there is news. */
  areMade(volumes: VolumeController | undefined, { ID, CopyFirst }: Task, containerId: string): boolean {
    const copy = CopyFirst?.[this.#made]
    if (copy === undefined) return true
    if (this.#isCopying || this.error !== undefined) return false

    this.#isCopying = true
    if (volumes === undefined) this.#ended(copy, "this node cannot copy volumes")
    else volumes.copyAside(ID, containerId, copy, (error) => this.#ended(copy, error))
    return false
  }

  #ended(copy: RollbackCopy, error: string | undefined): void {
    this.#isCopying = false
    if (error === undefined) this.#made++
    else this.error = `${copyFailure(copy)}: ${error}`
  }
}
