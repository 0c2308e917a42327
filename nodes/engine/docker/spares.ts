import * as Effect from "effect/Effect"
import type { Manifest } from "../project-files/manifest.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"
import { taskLabel } from "./networks.ts"

/** A volume that was filled for a task's replacement, while the task still ran. */
export interface Spare {
  readonly taskId: string
  readonly image: string
  readonly volume: string
  /** The volume's files, if they are for a shared path. */
  readonly entries: Manifest["entries"] | undefined
}

/** How long a spare waits for its replacement. One that has not come by then has probably gone to another node. */
const awaited_ms = 120_000

/** The spares that wait for a container. One that is forgotten is removed by the next sweep. */
export class Spares {
  /** The spares, each with the time until which it waits. */
  readonly #waiting = new Map<Spare, number>()

  add(spare: Spare): void {
    this.#waiting.set(spare, performance.now() + awaited_ms)
  }

  of(image: string): ReadonlyArray<Spare> {
    return [...this.#waiting.keys()].filter((spare) => spare.image === image)
  }

  take(image: string): Spare | undefined {
    const [spare] = this.of(image)
    if (spare) this.#waiting.delete(spare)
    return spare
  }

  clear(): void {
    this.#waiting.clear()
  }

  /**
   * Whether a replacement is still expected. None is expected once the old task's container is gone, as after the
   * removal of its service.
   */
  areAwaited(docker: DockerClient): Effect.Effect<boolean, EngineError> {
    return Effect.gen({ self: this }, function* () {
      for (const [{ taskId }, until] of this.#waiting) {
        if (performance.now() > until) continue
        const query = { all: true, filters: { label: [`${taskLabel}=${taskId}`] } }
        const containers = yield* docker.call<ReadonlyArray<unknown>>({ path: "/containers/json", query })
        if (containers.length > 0) return true
      }
      return false
    })
  }
}
