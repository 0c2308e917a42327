import { surroundingsOf } from "./batch.ts"
import { examine, type Finding, worstFirst } from "./finding.ts"
import { withAcceptances, withBaseline } from "./gate.ts"
import { type Mended, mend } from "./mend.ts"
import type { ScenarioOutcome } from "./outcome.ts"
import { playAll, type RehearseOptions, runOptions, subjectsOf } from "./play.ts"
import { allScenarios, powerCut, type Scenario, start, tightUpdates } from "./scenario.ts"
import { locatorOf } from "./stack/locate.ts"
import { profilesOf, type ServiceProfile } from "./stack/profile.ts"
import { listed } from "./words.ts"

export interface Report {
  /** Worst first, and in the order of the file. */
  readonly findings: ReadonlyArray<Finding>
  readonly outcomes: ReadonlyArray<ScenarioOutcome>
  readonly mended: Mended
  /** What no scenario and no rule has looked at, in words. */
  readonly unexamined: ReadonlyArray<string>
}

/** Plays everything that sooner or later happens to a stack, and looks for changes to its files that help. */
export async function rehearse(options: RehearseOptions): Promise<Report> {
  const { findings: found, outcomes, surroundings, profiles } = await diagnose(options)
  const { findings, mended } = await mend(options, surroundings, found)
  const judged = [...withBaseline(findings, options.baseline ?? [], options.baselineServices)].sort(worstFirst)
  return { findings: judged, outcomes, mended, unexamined: unexamined(profiles, options) }
}

/** The first half: what goes wrong, with proposals that have not been played. */
export async function diagnose(options: RehearseOptions) {
  const { stack, nodes, accept = [], today = "" } = options
  const profiles = profilesOf(stack, options.images)
  // Most scenarios depend on where the tasks are. One that does not has the use of the cluster that shows it.
  const [[started, cut] = []] = await options.player.scenarios([
    { ...runOptions(options, options.seed), scenarios: [start, powerCut] },
  ])
  if (started === undefined || cut === undefined) throw new Error("the stack was not played")
  const surroundings = surroundingsOf(stack.specs, nodes, started.placed)
  const scenarios = [
    ...allScenarios(nodes, started.placed, profiles),
    ...(options.isClusterGuessed ? tightUpdates(stack.specs, profiles) : []),
  ]
  // The loss of a leader that runs tasks is among the losses of nodes.
  const leaderLost = scenarios.find(({ kind, node }) => kind === "node lost" && node === started.leader)
  const playedAs = (one: Scenario): Scenario => (one.kind === "leader lost" && leaderLost) || one
  const left = scenarios.filter((one) => one !== powerCut && playedAs(one) === one)
  const played = await playAll(options, surroundings, left)
  const byTitle = new Map([cut, ...played].map((outcome) => [outcome.scenario.title, outcome]))
  const outcomes = [
    started,
    ...scenarios.flatMap((scenario) => {
      const outcome = byTitle.get(playedAs(scenario).title)
      return outcome ? { ...outcome, scenario } : []
    }),
  ]
  const locate = locatorOf(stack.files)
  const found = subjectsOf(options, outcomes)
    .flatMap(examine)
    // Nobody is blamed for a setting that was made up.
    .filter(({ path }) => !((path[2] === "deploy" || path[2] === "networks") && stack.madeUp?.has(path.join("."))))
    .map((finding) => ({ ...finding, ...locate(finding.path) }))
  return { findings: withAcceptances(found, accept, today), outcomes, surroundings, profiles }
}

function unexamined(
  profiles: ReadonlyArray<ServiceProfile>,
  { isClusterGuessed }: RehearseOptions,
): ReadonlyArray<string> {
  const some = (is: (profile: ServiceProfile) => boolean, words: (names: string) => string): ReadonlyArray<string> => {
    const names = profiles.filter(is).map(({ name }) => name)
    return names.length === 0 ? [] : [words(listed(names, "and"))]
  }
  return [
    "what is in images, in config files and on hosts",
    ...some(
      ({ mode }) => mode === "job",
      (names) => `jobs (${names})`,
    ),
    ...some(
      ({ mode, isCalled }) => mode !== "job" && !isCalled,
      (names) => `requests to ${names} (no port, route or caller is known)`,
    ),
    ...some(
      ({ data }) => data.some(({ kind }) => kind === "folder"),
      (names) => `whether all nodes share the folders of ${names}`,
    ),
    ...some(
      ({ mode, calls, known, spec }) =>
        mode !== "job" && calls.length === 0 && !known.state && Boolean(spec.TaskTemplate.RestartPolicy?.MaxAttempts),
      (names) => `whether max_attempts of ${names} outlast a database that the file does not name`,
    ),
    "load",
    "backups",
    ...(isClusterGuessed ? ["your own nodes (--like)"] : []),
  ]
}
