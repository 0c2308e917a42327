// Which steps of a run have changed nothing, so that its report can leave them out.
import { undoFaults } from "../../actions/table.ts"
import type { World } from "../../world/world.ts"
import type { Effect } from "./effects.ts"
import type { ClusterAction } from "./schedule.ts"

/** Whether the end of all faults would end any. */
export const hasFaults = (world: World): boolean =>
  world.network.hasFaults || [...undoFaults(world)].some((input) => "host" in input)

/** Whether the world is already as this action would leave it. */
export function isNeedless(world: World, action: ClusterAction): boolean {
  const host = "host" in action ? world.host(action.host ?? "") : undefined
  if (["heal", "heal-link", "rejoin"].includes(action.do)) return !world.network.hasFaults
  if (host === undefined) return false
  if (action.do === "start") return host.running && !host.isStopping
  if (action.do === "thaw") return !host.conditions.isFrozen
  return ["crash", "stop", "shut-down", "freeze", "kill-daemon"].includes(action.do) && !host.running
}

/** The lines of a run's steps that have changed nothing. A refusal comes later than its step. */
export class IdleSteps {
  readonly #lines = new Set<string>()
  readonly #effects = new Map<string, Effect>()
  readonly #refused = new Set<Effect>()

  add(line: string): void {
    this.#lines.add(line)
  }

  addIfRefused(line: string, effect: Effect | undefined): void {
    if (effect) this.#effects.set(line, effect)
  }

  /** Notes that the step with this effect was refused, as `line` says. */
  refuse(effect: Effect | undefined, line: string): void {
    if (effect === undefined) return
    this.#refused.add(effect)
    this.add(line)
  }

  has(line: string): boolean {
    const effect = this.#effects.get(line)
    return this.#lines.has(line) || (effect !== undefined && this.#refused.has(effect))
  }
}
