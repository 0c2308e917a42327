import type { World } from "../../sim/world/world.ts"
import type { Scene } from "../simulation/scene.ts"
import type { Activity } from "./activity.ts"

/** What a step is judged by. */
export interface Evidence extends Scene {
  readonly world: World
  readonly activity: Activity
  /** Who led, or believed so, when the step began. */
  readonly formerLeader: string | undefined
}

/** A sentence that "Until:" in a lesson may have, and whether it is true. `words` are the groups of its form. */
export type Sentence = readonly [form: RegExp, holds: (now: Evidence, ...words: ReadonlyArray<string>) => boolean]
