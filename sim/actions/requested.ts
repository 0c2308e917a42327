import type { World } from "../world/world.ts"
import type { Planned } from "./cluster-row.ts"
import { failWords, isFailWord } from "./fail-words.ts"
import { checkAction } from "./row.ts"
import { type Action, clusterRows, planAction } from "./table.ts"

/** The inputs of an action that a user has asked for. Throws TypeError if it is malformed. */
export function planRequested(world: World, action: Action): Planned {
  checkAction(clusterRows, "do", action, "the action")
  return planAction(world, action)
}

/** The inputs of `drydock machine fail`, for all running containers, one of them or those of a service. */
export function planFailure(world: World, host: string, word: string, container?: string): Planned {
  if (!isFailWord(word))
    return { skipped: `unknown fault ${JSON.stringify(word)}: must be one of ${Object.keys(failWords).join(", ")}` }
  const action = { ...failWords[word], host, ...(container !== undefined && { container }) }
  if (container === undefined || "container" in clusterRows[action.do].fields) return planAction(world, action)
  return { skipped: `${word} applies to a whole machine, not a container` }
}
