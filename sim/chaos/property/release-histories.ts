// Draws series of releases. Steps that are drawn one by one rarely give a release the time to become good, so a
// rollback would have nothing to choose from.
import type { Random } from "../../../core/random.ts"
import { choose, drawSteps, type StepSource } from "./draw-steps.ts"
import type { Step } from "./player.ts"
import type { ClusterAction } from "./schedule.ts"

type Steps = Array<Step<ClusterAction>>
type Source = StepSource<ClusterAction>

/** A harmless step, because a wait has to follow one. */
const idle = { do: "read", host: "leader" } as const

/** A run that is a series of releases of one stack, with another step in the middle of each. */
export function drawReleaseHistory(random: Random, source: Source, maxSteps: number): Steps {
  const { faults, maxWait_ms } = source
  const pick = (): string => `#${random.int(60)}`
  const stack = pick()
  const deploys = choose(random, [1, 2, 2, 2, 3])

  // The setup's release has to become good too.
  const steps: Steps = [{ action: idle, wait_ms: Math.round(maxWait_ms / 4) }]
  const add = (action: ClusterAction): void => {
    steps.push({ action, wait_ms: random.int(maxWait_ms + 1) })
    const wait_ms = random.chance(0.8) ? maxWait_ms : 0
    steps.push({ ...drawInterruption(random, source), wait_ms })
  }

  for (let n = 1; n <= deploys; n++) {
    const isLast = n === deploys
    const deploy: ClusterAction = {
      do: "deploy-stack",
      stack,
      // The versions of single steps count from 1.
      version: 100 + n,
      ...(random.chance(isLast ? 0.6 : 0.15) && { broken: pick() }),
      ...(random.chance(isLast ? 0.1 : 0.5) && { without: pick() }),
      ...(random.chance(0.8) && { undo: true }),
    }
    add(deploy)

    // CI repeats a deploy, perhaps after somebody has changed a service by hand.
    if (!random.chance(0.2)) continue
    const scale = { do: "scale", service: pick(), replicas: random.int(5) } as const
    if (faults.includes("scale")) steps.push({ action: scale, wait_ms: Math.min(maxWait_ms, source.timeout_ms) })
    add(deploy)
  }

  const rollbacks = faults.includes("rollback-stack") ? choose(random, [0, 0, 1, 2]) : 0
  for (let n = 0; n < rollbacks; n++) add({ do: "rollback-stack", stack })
  if (rollbacks > 0 && random.chance(0.4)) add({ do: "rollback-stack", stack, to: random.range(1, deploys) })
  return steps.slice(0, maxSteps)
}

/**
 * Draws the step in the middle of a release. The leader drives a release, so it changes more often here than in other
 * runs.
 */
function drawInterruption(random: Random, source: Source): Omit<Step<ClusterAction>, "wait_ms"> {
  if (source.faults.includes("transfer") && random.chance(0.4)) return { action: { do: "transfer" } }
  return (random.chance(0.6) && drawSteps(random, source, 1)[0]) || { action: idle }
}
