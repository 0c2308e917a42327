import { firstObstacle, firstUnmet, type Launch, type Precondition, type PreconditionState } from "./precondition.ts"

/**
 * Checks that remember what they have found, and must all hold at once. An obstacle can last for days, during which
 * the findings of the others become outdated. So they are repeated until one round meets no obstacle.
 */
export class Together implements Precondition {
  readonly #newRound: () => ReadonlyArray<Precondition>
  #round: ReadonlyArray<Precondition>
  #hadObstacle = false

  constructor(newRound: () => ReadonlyArray<Precondition>) {
    this.#newRound = newRound
    this.#round = newRound()
  }

  check(launch: Launch): PreconditionState {
    const verdict = firstUnmet(this.#round, launch)
    this.#hadObstacle ||= this.obstacle(launch) !== undefined
    if (verdict.type !== "met" || !this.#hadObstacle) return verdict

    this.#round = this.#newRound()
    this.#hadObstacle = false
    return firstUnmet(this.#round, launch)
  }

  obstacle(launch: Launch): string | undefined {
    return firstObstacle(this.#round, launch)
  }
}
