import type { Engine } from "../../../client/engine-client.ts"
import { timeout_ms } from "../fetch.ts"
import { firstLine } from "./perform.ts"
import type { ScreenEvent } from "./reduce.ts"
import { listResources } from "./resources.ts"
import type { ResourceView } from "./views.ts"

/** How often a list is read again. The lists change rarely, and each read goes to the leader. */
const refresh_ms = 2_000

/** Keeps the list that is on the screen up to date. */
export class ResourceReader {
  readonly #engine: () => Engine
  readonly #emit: (happening: ScreenEvent) => void
  /** When each list is read again. Infinite while it is being read. */
  readonly #dueAt = new Map<ResourceView, number>()

  constructor(engine: () => Engine, emit: (happening: ScreenEvent) => void) {
    this.#engine = engine
    this.#emit = emit
  }

  async refresh(view: ResourceView): Promise<void> {
    if (performance.now() < (this.#dueAt.get(view) ?? 0)) return
    this.#dueAt.set(view, Number.POSITIVE_INFINITY)
    const signal = AbortSignal.timeout(timeout_ms)
    const listing = await listResources(this.#engine(), view, signal).then(
      (resources) => ({ resources }),
      (error: unknown) => ({ error: signal.aborted ? "the manager does not answer" : firstLine(error) }),
    )
    this.#dueAt.set(view, performance.now() + refresh_ms)
    this.#emit({ type: "listed", view, listing })
  }
}
