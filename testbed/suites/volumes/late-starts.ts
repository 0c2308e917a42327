import type { SimulatedContainer } from "../../../sim/docker/engine/containers/container.ts"
import type { World } from "../../../sim/world/world.ts"

/**
 * Tracks standalone containers that start while a task's start is under way. An agent lists the containers just before
 * it asks for a start, so it cannot know of those.
 */
export class LateStarts {
  /** By the ID of a standalone container: the containers whose start was under way at its own. */
  readonly #overtaken = new Map<string, ReadonlyArray<string>>()

  constructor(world: World) {
    world.listen((host, { Action, Actor }) => {
      if (Action === "start" && host.engine.container(Actor.ID)?.Settings) this.#overtaken.set(Actor.ID, host.starting)
    })
  }

  isLate(standalone: SimulatedContainer, task: SimulatedContainer): boolean {
    return this.#overtaken.get(standalone.Id)?.includes(task.Id) ?? false
  }
}
