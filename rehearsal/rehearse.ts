import { joined } from "../core/counted.ts"
import { type Difference, differences } from "../core/model/differences.ts"
import { type Surroundings, surroundingsOf } from "./batch.ts"
import { withAcceptances, withBaseline } from "./excuses.ts"
import { examine, type Finding, worstFirst } from "./finding.ts"
import type { ScenarioOutcome } from "./outcome.ts"
import { playAll, playProject, type RehearseOptions, runOptions, subjectsOf } from "./play.ts"
import { allScenarios, deployment, powerCut, type Scenario, start, tightUpdates } from "./scenario.ts"
import { locatorOf } from "./stack/locate.ts"
import { profilesOf, type ServiceProfile } from "./stack/profile.ts"
import { usedPortsOf } from "./stack/used-ports.ts"
import { type Mended, testProposals } from "./test-proposals.ts"
import { hostsOf } from "./wiring.ts"

export interface Report {
  /** The findings, worst first, and then in the order of the file. */
  readonly findings: ReadonlyArray<Finding>
  readonly outcomes: ReadonlyArray<ScenarioOutcome>
  readonly mended: Mended
  /** What no scenario and no rule has examined, in words. */
  readonly unexamined: ReadonlyArray<string>
}

/** Runs a stack or project through its scenarios, and looks for changes to its files that help. */
export async function rehearse(options: RehearseOptions): Promise<Report> {
  const { findings: found, outcomes, surroundings, profiles } = await diagnose(options)
  const { findings, mended } = await testProposals(options, surroundings, found)
  const judged = [...withBaseline(findings, options.baseline ?? [], options.baselineServices)].sort(worstFirst)
  return { findings: judged, outcomes, mended, unexamined: unexamined(profiles, options, outcomes[0]) }
}

/** The first half of a rehearsal: returns the findings, with proposals that have not been tested. */
export async function diagnose(options: RehearseOptions) {
  const { stack, nodes, accept = [], today = "" } = options
  const profiles = profilesOf(stack, options.images)
  const surroundingsAt = (started?: ScenarioOutcome) => surroundingsOf(stack.specs, nodes, started?.placed ?? {})
  const outcomes = await (stack.project
    ? playProject(options, stack.project)
    : playStack(options, profiles, surroundingsAt))
  const locate = locatorOf(stack.files)
  const found = subjectsOf(options, outcomes)
    .flatMap(examine)
    // Findings about made-up values are dropped, because those are not the user's fault.
    .filter(({ path }) => !((path[2] === "deploy" || path[2] === "networks") && stack.madeUp?.has(path.join("."))))
    .map((finding) => ({ ...finding, ...locate(finding.path) }))
  return {
    findings: withAcceptances(found, accept, today),
    outcomes,
    surroundings: surroundingsAt(outcomes[0]),
    profiles,
  }
}

async function playStack(
  options: RehearseOptions,
  profiles: ReadonlyArray<ServiceProfile>,
  surroundingsAt: (started: ScenarioOutcome) => Surroundings,
): Promise<ReadonlyArray<ScenarioOutcome>> {
  const { stack, nodes, previous } = options
  // The start runs first, since most scenarios depend on where the tasks are. The power cut does not, so it reuses that
  // cluster.
  const [[started, cut] = []] = await options.player.scenarios([
    { ...runOptions(options, options.seed), hosts: hostsOf(profiles), scenarios: [start, powerCut] },
  ])
  if (started === undefined || cut === undefined) throw new Error("the stack was not simulated")
  const scenarios = [
    ...allScenarios(nodes, started.placed, profiles),
    ...(options.isClusterGuessed ? tightUpdates(stack.specs, profiles) : []),
    ...(previous ? [deployment] : []),
  ]
  // If the leader runs tasks, a "node lost" scenario covers it already, so "leader lost" reuses that outcome.
  const leaderLost = scenarios.find(({ kind, node }) => kind === "node lost" && node === started.leader)
  const playedAs = (one: Scenario): Scenario => (one.kind === "leader lost" && leaderLost) || one
  const left = scenarios.filter((one) => one !== powerCut && playedAs(one) === one)
  const played = await playAll(options, surroundingsAt(started), left)
  const byTitle = new Map([cut, ...played].map((outcome) => [outcome.scenario.title, outcome]))
  const others = scenarios.flatMap((scenario) => {
    const outcome = byTitle.get(playedAs(scenario).title)
    return outcome ? { ...outcome, scenario } : []
  })
  return [started, ...others]
}

/** The differences from Swarm that are not simulated, and that concern one of these services. */
const caveatsOf = (profiles: ReadonlyArray<ServiceProfile>): ReadonlyArray<string> =>
  Object.values<Difference>(differences).flatMap(({ caveat }) =>
    caveat && profiles.some(({ spec }) => caveat.concerns(spec)) ? caveat.words : [],
  )

/** What the simulation does not model, by target. */
const notModelled = (profiles: ReadonlyArray<ServiceProfile>) => ({
  swarm: [`Swarm's behaviour where Drydock's is simulated (${caveatsOf(profiles).join(", ")})`],
  drydock: ["Drydock's connection draining (tasks get a fixed 2 s, as on Docker Swarm)"],
  compose: ["bad releases (docker compose never rolls back)"],
})

function unexamined(
  profiles: ReadonlyArray<ServiceProfile>,
  { isClusterGuessed, as, stack, previous }: RehearseOptions,
  started: ScenarioOutcome | undefined,
): ReadonlyArray<string> {
  const some = (is: (profile: ServiceProfile) => boolean, words: (names: string) => string): ReadonlyArray<string> => {
    const names = profiles.filter(is).map(({ name }) => name)
    return names.length === 0 ? [] : [words(joined(names, "and"))]
  }
  const connections = profiles.flatMap(({ name, source }) =>
    (started?.links?.[name]?.addresses ?? []).map(({ services }, i) => ({ services, port: source.addresses[i]?.port })),
  )
  const hasUnknownPorts = (one: ServiceProfile): boolean => {
    const { ports, possible } = one.listener
    const used = [...usedPortsOf(one), ...connections.filter(({ services }) => services.includes(one.name))]
    return used.some(({ port = 0 }) => ports === undefined || (possible.includes(port) && !ports.includes(port)))
  }
  return [
    "the contents of images and hosts, and of config files except for addresses",
    ...some(
      ({ mode }) => mode === "job",
      (names) => `jobs (${names})`,
    ),
    ...some(
      (one) =>
        (usedPortsOf(one).length > 0 || one.source.addresses.some(({ isSure }) => isSure)) &&
        !Object.hasOwn(started?.links ?? {}, one.name),
      (names) => `the connections of ${names} (no container was running)`,
    ),
    ...some(hasUnknownPorts, (names) => `the ports of ${names} (unknown image or settings)`),
    ...some(
      ({ mode, isCalled }) => mode !== "job" && !isCalled,
      (names) => `requests to ${names} (no known port or route, and no caller that can connect)`,
    ),
    ...some(
      ({ data }) => as !== "compose" && data.some(({ kind }) => kind === "folder"),
      (names) => `whether all nodes share the folders of ${names}`,
    ),
    ...(started?.failure ? ["crashes and reboots (the project does not start)"] : []),
    ...(previous || stack.files.length === 0 ? [] : ["the change from the deployed version (--baseline)"]),
    "load",
    "backups",
    ...(isClusterGuessed ? ["your own nodes (--like)"] : []),
    ...notModelled(profiles)[as],
  ]
}
