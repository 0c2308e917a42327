import { type Instant, seconds } from "../../../core/instant.ts"
import type { Host } from "../../cluster/host.ts"
import type { World } from "../../cluster/world.ts"

/** Within this time the rest of a cycle is committed, or another leader has begun. */
export const cycle_ms_max = seconds(5)

/** Remembers which nodes were overdue when each entry was decided. The store does not show that. */
export class OverdueNodes {
  readonly #world: World
  readonly #lastSeen = new Map<string, Instant>()
  readonly #byIndex = new Map<number, ReadonlyArray<string>>()

  constructor(world: World) {
    this.#world = world
  }

  /** `proposed`: the entries that the leader saves now. */
  observe(leader: Host | undefined, proposed: ReadonlyArray<{ readonly index: number }> = []): void {
    const { now } = this.#world
    const manager = leader?.manager
    for (const { ID } of manager?.store.all("nodes") ?? []) if (manager?.isOverdue(ID)) this.#lastSeen.set(ID, now)
    for (const [nodeId, at] of this.#lastSeen) if (now - at > cycle_ms_max) this.#lastSeen.delete(nodeId)

    // Two leaders may propose entries with one index.
    for (const { index } of proposed)
      this.#byIndex.set(index, [...(this.#byIndex.get(index) ?? []), ...this.#lastSeen.keys()])
  }

  take(index: number): ReadonlyArray<string> {
    // Followers can commit an entry before their leader has saved it.
    const overdue = this.#byIndex.get(index) ?? [...this.#lastSeen.keys()]
    this.#byIndex.delete(index)
    return overdue
  }
}
