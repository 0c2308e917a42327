// The one rule: what Docker did is what the simulation does with one of a few seeds.
import type { Orchestrator } from "../../core/model/differences.ts"
import type { StepFacts } from "./play.ts"
import type { Recording } from "./recordings.ts"
import { playInSimulation } from "./simulated.ts"

export interface Verdict {
  /** The first seed that agrees, or else the one that comes closest. */
  readonly seed: number
  /** One seed must explain the whole scenario. Empty if it does. */
  readonly differences: ReadonlyArray<string>
  readonly timeline: ReadonlyArray<string>
}

/** Docker breaks ties between nodes at random, and the less likely node wins only one in eight. */
const defaultSeeds = 32

interface JudgeOptions {
  readonly seeds?: number
  readonly orchestrator?: Orchestrator
}

export async function judge(
  recording: Recording,
  { seeds = defaultSeeds, orchestrator = "swarm" }: JudgeOptions = {},
): Promise<Verdict> {
  const verdictOf = async (seed: number): Promise<Verdict> => {
    const { steps, timeline } = await playInSimulation(recording.scenario, seed, orchestrator)
    return { seed, differences: compare(recording.steps, steps), timeline }
  }
  let closest = await verdictOf(1)
  for (let seed = 2; seed <= seeds && closest.differences.length > 0; seed++) {
    const verdict = await verdictOf(seed)
    if (verdict.differences.length < closest.differences.length) closest = verdict
  }
  return closest
}

function compare(docker: ReadonlyArray<StepFacts>, simulated: ReadonlyArray<StepFacts>): ReadonlyArray<string> {
  const found = flatten(simulated)
  return [...flatten(docker)]
    .filter(([fact, value]) => found.get(fact) !== value)
    .map(([fact, value]) => `${fact}: ${value} on Docker, ${found.get(fact)} in the simulation`)
}

function flatten(steps: ReadonlyArray<StepFacts>): ReadonlyMap<string, string> {
  const facts = new Map<string, string>()
  for (const [index, { errors, ...services }] of steps.entries()) {
    facts.set(`step ${index + 1}, errors`, String(errors))
    for (const [service, own] of Object.entries(services))
      for (const [name, value] of Object.entries(own))
        facts.set(`step ${index + 1}, ${name} of ${service}`, JSON.stringify(value))
  }
  return facts
}

export const describeVerdict = ({ scenario, timeline }: Recording, verdict: Verdict): string =>
  [
    JSON.stringify(scenario),
    ...verdict.differences,
    "On Docker:",
    ...timeline,
    `In the simulation, with seed ${verdict.seed}:`,
    ...verdict.timeline,
  ].join("\n")
