import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { isKnownDatabase } from "../../core/model/data/databases.ts"
import { filesImageOf } from "../../core/model/data/project-files.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import type { EngineCommand } from "../engine/engine.ts"
import type { Assignment } from "../protocol/dispatcher.ts"
import { serviceSpecOf } from "./service-spec.ts"

/** The tag of a project's task that has no digest, because its registry did not respond during the deploy. */
export function unpinnedTag({ spec, serviceLabels }: Assignment): string | undefined {
  const { Image = "" } = spec.ContainerSpec ?? {}
  return isOfProject(serviceLabels) && !Image.includes("@") && !isShipped(Image) ? Image : undefined
}

export const isOfDatabase = (assignment: Assignment): boolean => isKnownDatabase(serviceSpecOf(assignment))

/** Pulls the images that a task's container is made from: those with its project's files, and then its own. */
export class TaskImages {
  #pulled = 0
  #hasShipped = false
  #reloads = false
  #wasMissing = false
  /** Why a pull failed. That matters only if the engine does not have the image already. */
  error: string | undefined

  /**
   * The next pull, or undefined once all have been tried. `keptTag` is pulled only if the engine turns out to lack it.
   */
  next({ Image = "", Mounts = [], PullOptions }: ContainerSpec = {}, keptTag?: string): EngineCommand | undefined {
    const image = [...Mounts.flatMap((mount) => filesImageOf(mount) ?? []), Image][this.#pulled]
    if (image === undefined || (image === keptTag && !this.#wasMissing)) return undefined
    const auth = PullOptions?.RegistryAuth
    if (!isShipped(image)) return { op: "pull", image, ...(auth && image === Image && { auth }) }
    this.#hasShipped = true
    return { op: "pull", image, ...(this.#reloads && { reload: true }) }
  }

  pullEnded(error?: string): void {
    this.#pulled++
    this.error ??= error
  }

  pullAgain(): void {
    this.#pulled = 0
    this.#wasMissing = true
  }

  /**
   * Has the shipped images loaded again, once, and returns whether they will be. An engine can list a shipped image
   * whose load was interrupted, and fail to create its containers.
   */
  tryReload(): boolean {
    if (this.#reloads || !this.#hasShipped || this.error !== undefined) return false
    this.#reloads = true
    this.pullAgain()
    return true
  }
}
