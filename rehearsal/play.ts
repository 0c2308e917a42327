import type { SourceFile, StackSpecs } from "../compose/index.ts"
import { type Batch, batchesOf, chainsOf, partOf, type Surroundings } from "./batch.ts"
import type { Acceptance } from "./file/settings.ts"
import type { Subject } from "./findings/rule.ts"
import type { EarlierFinding } from "./gate.ts"
import type { Player } from "./job.ts"
import { isWhole, type ScenarioOutcome } from "./outcome.ts"
import type { RehearsalOptions } from "./rehearsal.ts"
import type { Scenario } from "./scenario.ts"
import { type DescribedStack, profilesOf } from "./stack/profile.ts"

export interface RehearsedStack extends DescribedStack {
  /** Later ones override earlier ones. None: it is what runs on a swarm. */
  readonly files: ReadonlyArray<SourceFile>
}

export interface RehearseOptions extends Omit<RehearsalOptions, "stack" | "record"> {
  readonly stack: RehearsedStack
  /** Nobody has said which cluster it is for. */
  readonly isClusterGuessed?: boolean
  /** By service, the nodes of the user's swarm on which it runs now. */
  readonly runsOn?: ReadonlyMap<string, ReadonlyArray<string>>
  readonly accept?: ReadonlyArray<Acceptance>
  /** As 2027-01-31, for acceptances with a date. */
  readonly today?: string
  readonly baseline?: ReadonlyArray<EarlierFinding> | undefined
  /** All that the baseline's stack has. */
  readonly baselineServices?: ReadonlyArray<string> | undefined
  /** Reads the stack anew when its files have been changed. */
  readonly read: (files: ReadonlyArray<SourceFile>) => StackSpecs
  readonly player: Player
}

/** What every run of a rehearsal has in common. */
export const runOptions = (
  { nodes, stack, others, images = [], as }: Omit<RehearseOptions, "seed" | "player">,
  seed: string | number,
): RehearsalOptions => ({ seed, nodes, stack: stack.specs, others, images, as })

/** Each service with these outcomes, of which the first is the stack's start. */
export function subjectsOf(
  { stack, images, nodes, runsOn = new Map() }: RehearseOptions,
  outcomes: ReadonlyArray<ScenarioOutcome>,
): ReadonlyArray<Subject> {
  const profiles = profilesOf(stack, images)
  return profiles.map((service) => ({
    service,
    stack: profiles,
    nodes,
    outcomes,
    runsOn,
  }))
}

/** The outcome of each scenario, played together where that changes nothing. */
export async function playAll(
  opened: RehearseOptions,
  surroundings: Surroundings,
  scenarios: ReadonlyArray<Scenario>,
): Promise<ReadonlyArray<ScenarioOutcome>> {
  const outcomes = new Map<Scenario, ScenarioOutcome>()
  const play = async (batches: ReadonlyArray<Batch>): Promise<void> => {
    const options = runOptions(opened, opened.seed)
    const chains = chainsOf(batches, opened.nodes.length)
    const played = await opened.player.scenarios(
      chains.map((chain) => ({ ...options, scenarios: chain.map(({ scenario }) => scenario) })),
    )
    const all = played.flat()
    for (const [i, batch] of chains.flat().entries()) {
      const outcome = all[i]
      for (const part of outcome ? batch.parts : [])
        if (outcome) outcomes.set(part, partOf(outcome, batch, part, surroundings))
    }
  }
  const batches = batchesOf(scenarios, surroundings)
  await play(batches)
  // Whether a service lacks a node or room for two nodes' tasks shows when one is lost alone.
  const doubtful = batches.flatMap(({ parts }) =>
    parts.filter((part) => parts.length > 1 && part.node && !outcomes.get(part)?.services.every(isWhole)),
  )
  await play(doubtful.map((scenario) => ({ scenario, parts: [scenario] })))
  return scenarios.flatMap((scenario) => outcomes.get(scenario) ?? [])
}
