import { type FolderFacts, haveSameIdentity } from "../../../core/model/data/folders.ts"
import { checkoutOf } from "../../../core/model/in-place.ts"
import type { VolumeController } from "../volumes/controller.ts"
import { type Launch, met, type Precondition, type PreconditionState } from "./precondition.ts"

/**
 * Checks a task's checkout and data folders just before the engine would create them. A service waits for its checkout.
 * A job fails instead, so that it holds up no deploy. A database without its files also fails, and the leader makes its
 * next task wait.
 */
export class NeededFolders implements Precondition {
  /** The number of folders that are known to have files. */
  #found = 0
  #isLooking = false
  #isBlank = false

  check({ volumes, assignment }: Pick<Launch, "volumes" | "assignment">): PreconditionState {
    const { task, serviceLabels, neededFolders = [] } = assignment
    const checkout = checkoutOf(serviceLabels)?.Folder
    const name = [...(checkout ? [checkout] : []), ...neededFolders][this.#found]
    if (volumes === undefined || name === undefined) return met

    const fact = `its ${name === checkout ? "checkout" : "data folder"} ${name}`
    if (this.#isBlank && (name !== checkout || task.JobIteration))
      return { type: "fail", reason: `${fact} is missing or empty` }
    if (!this.#isLooking) this.#look(volumes, task.ID, name, new Map(assignment.emptiedFolders).get(name))
    return { type: "wait" }
  }

  /** Makes the next check inspect the folders again. Returns whether there is any to inspect again. */
  forget(): boolean {
    const hadFound = this.#found > 0
    this.#found = 0
    return hadFound
  }

  obstacle({ assignment }: Pick<Launch, "assignment">): string | undefined {
    // The checkout is the first folder to be inspected.
    const checkout = this.#isBlank && this.#found === 0 ? checkoutOf(assignment.serviceLabels) : undefined
    if (checkout === undefined) return undefined
    const remedy = "If you have moved it, run 'drydock deploy --in-place' in its new place"
    return `waiting for its checkout ${checkout.Folder}, which is missing or empty. ${remedy}`
  }

  /**
   * Inspects a folder, and resumes the task as soon as the result changes. The folder may be empty if it has the facts
   * `emptied`.
   */
  #look(volumes: VolumeController, taskId: string, name: string, emptied: FolderFacts | undefined): void {
    this.#isLooking = true
    volumes.inspectFolder(taskId, { name }, (answer) => {
      this.#isLooking = false
      // An inspection that has timed out does not show that the files are back.
      const wasBlank = this.#isBlank
      if (answer === undefined || (wasBlank && answer.found === "not-local")) return false
      this.#isBlank = answer.found === "absent" || (answer.isEmpty === true && !haveSameIdentity(emptied, answer.facts))
      if (!this.#isBlank) this.#found++
      return !(wasBlank && this.#isBlank)
    })
  }
}
