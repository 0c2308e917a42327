import * as api from "../../../client/api/index.ts"
import type { Engine } from "../../../client/engine-client.ts"
import type { Task } from "../../../core/model/task.ts"
import { timeout_ms } from "../fetch.ts"
import type { ScreenEvent } from "./reduce.ts"

/** The pause between measurements. A measurement itself takes about a second. */
const pause_ms = 2_000

/** The most tasks that the route accepts in one request. */
const tasks_max = 100

/** Measures the CPU and memory of the tasks that are on the screen, and of no others. */
export class UsageReader {
  readonly #engine: () => Engine
  readonly #emit: (happening: ScreenEvent) => void
  /** When each node is asked again. Infinite while it measures, so that a slow node holds up no other. */
  readonly #dueAt = new Map<string, number>()

  constructor(engine: () => Engine, emit: (happening: ScreenEvent) => void) {
    this.#engine = engine
    this.#emit = emit
  }

  refresh(tasks: ReadonlyArray<Task>): void {
    for (const nodeId of new Set(tasks.map(({ NodeID = "" }) => NodeID))) {
      if (performance.now() < (this.#dueAt.get(nodeId) ?? 0)) continue
      void this.#measure(nodeId, tasks.filter(({ NodeID }) => NodeID === nodeId).slice(0, tasks_max))
    }
  }

  async #measure(nodeId: string, tasks: ReadonlyArray<Task>): Promise<void> {
    this.#dueAt.set(nodeId, Number.POSITIVE_INFINITY)
    const services = [...new Set(tasks.map(({ ServiceID }) => ServiceID))]
    const options = { taskIds: tasks.map(({ ID }) => ID), signal: AbortSignal.timeout(timeout_ms) }
    // Without an answer, the cells are empty.
    const containers = await api.getTaskStats(this.#engine(), nodeId, services, options).catch(() => [])
    this.#dueAt.set(nodeId, performance.now() + pause_ms)
    this.#emit({ type: "measured", nodeId, containers })
  }
}
