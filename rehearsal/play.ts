import type { Project, SourceFile } from "../compose/index.ts"
import { type Batch, batchesOf, chainsOf, partOf, type Surroundings } from "./batch.ts"
import type { EarlierFinding } from "./excuses.ts"
import type { Acceptance } from "./file/settings.ts"
import type { Subject } from "./findings/rule.ts"
import type { Player } from "./job.ts"
import { isWhole, type ScenarioOutcome } from "./outcome.ts"
import type { RehearsalOptions } from "./rehearsal.ts"
import type { Scenario } from "./scenario.ts"
import { type DescribedStack, profilesOf, type RehearsedStack } from "./stack/profile.ts"
import { openPortsOf } from "./stack/stand-ins.ts"
import type { Target } from "./stack/target.ts"
import { hostsOf } from "./wiring.ts"

export interface RehearseOptions extends Omit<RehearsalOptions, "stack" | "record" | "running" | "as" | "ports"> {
  readonly stack: RehearsedStack
  /** What will run the stack. */
  readonly as: Target
  /** The version that a deployment of the stack replaces. */
  readonly previous?: DescribedStack | undefined
  /** The stack's name on the user's swarm, if `--like` shows it. */
  readonly stackName?: string | undefined
  /** Whether the cluster is guessed, because the user has not described it. */
  readonly isClusterGuessed?: boolean
  /** The nodes of the user's swarm on which each service runs now. */
  readonly runsOn?: ReadonlyMap<string, ReadonlyArray<string>>
  readonly accept?: ReadonlyArray<Acceptance>
  /** Today's date, such as 2027-01-31, which decides whether an acceptance has expired. */
  readonly today?: string
  readonly baseline?: ReadonlyArray<EarlierFinding> | undefined
  /** All services of the baseline's stack. */
  readonly baselineServices?: ReadonlyArray<string> | undefined
  /** Loads the stack again from changed files. */
  readonly read: (files: ReadonlyArray<SourceFile>) => RehearsedStack
  readonly player: Player
}

/** The options that every run of a rehearsal shares. */
export const runOptions = (
  { nodes, stack, others, images = [], as, previous }: Omit<RehearseOptions, "seed" | "player">,
  seed: string | number,
) => ({
  seed,
  nodes,
  stack: stack.specs,
  others,
  images,
  ports: openPortsOf(profilesOf(stack, images)),
  as: as === "compose" ? undefined : as,
  isProjectDeploy: stack.shippedPaths !== undefined,
  previous: previous?.specs,
})

/**
 * Makes one `Subject` for each service, for the rules to examine. The first of `outcomes` must be the stack's start.
 */
export function subjectsOf(options: RehearseOptions, outcomes: ReadonlyArray<ScenarioOutcome>): ReadonlyArray<Subject> {
  const { stack, images, nodes, runsOn = new Map(), as, previous, stackName } = options
  const profiles = profilesOf(stack, images)
  const before = previous ? profilesOf(previous, images) : []
  const shared = { stack: profiles, file: stack, previous, nodes, outcomes, runsOn, as, stackName }
  return profiles.map((service) => ({ ...shared, service, before: before.find(({ name }) => name === service.name) }))
}

/**
 * Runs the scenarios of a project on one host. The import is lazy, because it loads the simulation into this thread.
 */
export const playProject = async (
  options: RehearseOptions,
  project: Project,
): Promise<ReadonlyArray<ScenarioOutcome>> => (await import("./project/run.ts")).runProject(options, project)

/** Runs the scenarios, and returns the outcome of each. Those that do not affect each other run at the same time. */
export async function playAll(
  opened: RehearseOptions,
  surroundings: Surroundings,
  scenarios: ReadonlyArray<Scenario>,
): Promise<ReadonlyArray<ScenarioOutcome>> {
  const outcomes = new Map<Scenario, ScenarioOutcome>()
  const hosts = hostsOf(profilesOf(opened.stack, opened.images))
  const play = async (batches: ReadonlyArray<Batch>): Promise<void> => {
    const options = runOptions(opened, opened.seed)
    const chains = chainsOf(batches, opened.nodes.length)
    const played = await opened.player.scenarios(
      chains.map((chain) => ({ ...options, hosts, scenarios: chain.map(({ scenario }) => scenario) })),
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
  // A service may have lacked a node or capacity only because several nodes were lost at once, so those scenarios run again
  // alone.
  const doubtful = batches.flatMap(({ parts }) =>
    parts.filter((part) => parts.length > 1 && part.node && !outcomes.get(part)?.services.every(isWhole)),
  )
  await play(doubtful.map((scenario) => ({ scenario, parts: [scenario] })))
  return scenarios.flatMap((scenario) => outcomes.get(scenario) ?? [])
}
