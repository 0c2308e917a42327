// Draws an operator's routines whole, because steps that are drawn one by one almost never add up to one.
import type { Random } from "../../../core/random.ts"
import { choose, drawSteps, type StepSource } from "../property/draw-steps.ts"
import { isNumbered } from "../property/operator-steps.ts"
import type { Step } from "../property/player.ts"
import type { ClusterAction } from "../property/schedule.ts"
import { maintenanceRoutines, replacementRoutines } from "./nodes.ts"
import type { Props, Routine } from "./routine.ts"
import { serviceRoutines } from "./services.ts"

type Steps = ReadonlyArray<Step<ClusterAction>>
type Source = StepSource<ClusterAction>

const servicesPerRun = 3
const firstPort = 29_001

/** The gaps between a routine's steps, mostly long enough for the step before to take effect. */
const gaps_ms = [300, 3_000, 6_000, 6_000, 9_000]

function chooseRoutines(random: Random, { faults }: Source): ReadonlyArray<Routine> {
  const onNodes = [
    ...(faults.includes("maintenance") ? maintenanceRoutines : []),
    ...(faults.includes("replace-node") ? replacementRoutines : []),
  ]
  const length = faults.includes("create") ? servicesPerRun : 0
  const routines = Array.from({ length }, () => choose(random, serviceRoutines))
  return onNodes.length > 0 ? routines.toSpliced(random.int(length + 1), 0, choose(random, onNodes)) : routines
}

/** Some routines and one fault, all at the same time. A routine that does not fit into `maxSteps` is left out. */
export function drawRoutines(
  random: Random,
  source: Source,
  names: Pick<Props, "hosts" | "workers">,
  maxSteps: number,
): Steps {
  const timed: Array<Omit<Step<ClusterAction>, "wait_ms"> & { readonly at_ms: number }> = []
  for (const [i, routine] of chooseRoutines(random, source).entries()) {
    const actions = routine({ ...names, random, service: `chaos${i + 1}`, port: firstPort + i })
    if (timed.length + actions.length > maxSteps) continue

    let at_ms = random.int(4_000)
    for (const action of actions) {
      timed.push({ action, at_ms })
      at_ms += choose(random, gaps_ms)
    }
  }
  if (timed.length === 0) return []

  const [fault] = drawSteps(random, { ...source, others: [] }, 1)
  if (fault && timed.length < maxSteps) timed.push({ ...fault, at_ms: choose(random, timed).at_ms + random.int(1_000) })

  timed.sort((a, b) => a.at_ms - b.at_ms)
  return timed.map(({ at_ms, ...step }, i) => {
    const next_ms = timed[i + 1]?.at_ms ?? at_ms
    return { ...step, wait_ms: Math.min(source.maxWait_ms, next_ms - at_ms) }
  })
}

/** Removes the steps of a service whose creation shrinking has removed. They would count as mistakes in the test. */
export function withoutOrphans(steps: Steps): Steps {
  const created = new Set<string | undefined>()
  return steps.filter(({ action }) => {
    if (action.do === "create-service") created.add(action.spec.Name)
    return !("service" in action) || isNumbered(action.service) || created.has(action.service)
  })
}
