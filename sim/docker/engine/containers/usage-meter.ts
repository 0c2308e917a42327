import type { Instant } from "../../../../core/instant.ts"
import type { NodeUsage } from "../../../../nodes/protocol/usage.ts"
import type { SimulatedEngine } from "../simulated-engine.ts"
import { isUp } from "./container.ts"
import { usageOf } from "./usage.ts"

/** What a simulated host uses: the sum of what `docker stats` reports for its containers. */
export class UsageMeter {
  #last: { readonly at: Instant; readonly cpu_ms: ReadonlyMap<string, number> } | undefined
  #nanoCpus: number | undefined

  /**
   * Measures the host. CPU use is the average since the last call. At the first call, it is known only if no container
   * has used any.
   */
  read(engine: Pick<SimulatedEngine, "containers" | "kernel">, now: Instant): NodeUsage {
    const last = this.#last
    const cpu_ms = new Map<string, number>()
    let used_ms = 0
    let MemoryBytes = 0
    for (const { Id, State } of engine.containers()) {
      if (!isUp(State)) continue
      const usage = usageOf(engine.kernel(Id), now)
      MemoryBytes += usage.memoryBytes
      if (usage.cpu_ms > 0) cpu_ms.set(Id, usage.cpu_ms)
      // The counter of a restarted container begins again.
      used_ms += Math.max(usage.cpu_ms - (last?.cpu_ms.get(Id) ?? 0), 0)
    }
    if (last === undefined) this.#nanoCpus = used_ms === 0 ? 0 : undefined
    else if (now > last.at) this.#nanoCpus = Math.round((used_ms / (now - last.at)) * 1e9)
    this.#last = { at: now, cpu_ms }
    return { ...(this.#nanoCpus !== undefined && { NanoCPUs: this.#nanoCpus }), MemoryBytes }
  }
}
