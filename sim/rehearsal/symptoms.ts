import { type Millis, minutes } from "../../core/instant.ts"
import * as advice from "./advice.ts"
import { isWhole, type ServiceOutcome } from "./outcome.ts"
import type { ScenarioOutcome } from "./run-scenario.ts"
import type { Scenario } from "./scenario.ts"
import type { ServiceProfile } from "./stack/profile.ts"

/** What may be wrong with a service, worst first. */
export const themes = [
  /** It never ran. */
  "does not start",
  /** Its volume is on one node, and it starts elsewhere. */
  "loses volume",
  /** A database without a volume. */
  "has no volume",
  /** Its tasks end, and nothing starts them again. */
  "does not return",
  /** A release that exits or does not exist stays. */
  "bad release stays",
  /** A release that answers nobody is taken for a good one. */
  "no health check",
  /** Requests fail while it is updated to a good release. */
  "fails in updates",
  /** It is down until another node has taken over. */
  "one node",
  /** It waits for its node to come back. */
  "bound to node",
] as const
export type Theme = (typeof themes)[number]

/** What is wrong with one service, and what may help. */
export interface Symptom {
  readonly theme: Theme
  readonly service: string
  /** The outcomes that show it, worst first. */
  readonly outcomes: ReadonlyArray<ScenarioOutcome>
  /** Keys in the stack file that have to do with it. */
  readonly path: ReadonlyArray<string>
  readonly proposal?: advice.Proposal | undefined
  /** The folder of a database that has no volume. */
  readonly folder?: string
}

/** What never comes back counts as an outage of this length; so does lost data. */
const forGood: Millis = minutes(30)
/** Less than this, nobody notices. */
const noticed: Millis = 500

export const outcomeOf = (outcome: ScenarioOutcome, service: string): ServiceOutcome | undefined =>
  outcome.services.find((one) => one.service === service)

/** How bad a symptom is in an outcome: how long requests failed, and more if something is gone for good. */
export function harmOf(
  { theme, service }: Pick<Symptom, "theme" | "service">,
  outcome: ScenarioOutcome | undefined,
): Millis {
  const found = outcome && outcomeOf(outcome, service)
  if (found === undefined) return 0
  if (theme === "loses volume") return found.data === undefined ? 0 : forGood
  if (theme === "has no volume") return forGood
  const missing = isWhole(found) ? 0 : forGood * (1 - found.running / found.desired)
  return (theme === "bad release stays" ? 0 : found.failed_ms) + missing
}

/** All that is wrong with a service. */
export function symptomsOf(
  profile: ServiceProfile,
  start: ScenarioOutcome,
  outcomes: ReadonlyArray<ScenarioOutcome>,
): ReadonlyArray<Symptom> {
  const { name: service, isCalled, unmountedData } = profile
  const found: Array<Symptom> = []
  const look = (
    theme: Theme,
    among: ReadonlyArray<ScenarioOutcome>,
    shows: (outcome: ServiceOutcome) => boolean,
    path: string,
    proposal?: (first: ScenarioOutcome) => advice.Proposal | undefined,
  ): void => {
    const harm = (outcome: ScenarioOutcome): Millis => harmOf({ theme, service }, outcome)
    const showing = among
      .filter((outcome) => {
        const own = outcomeOf(outcome, service)
        return own !== undefined && shows(own)
      })
      .sort((a, b) => harm(b) - harm(a))
    const [first] = showing
    if (first === undefined) return
    found.push({
      theme,
      service,
      outcomes: showing,
      path: ["services", service, ...path.split(".")],
      proposal: proposal?.(first),
    })
  }
  const of = (...kinds: ReadonlyArray<Scenario["kind"]>) =>
    outcomes.filter(({ scenario }) => kinds.includes(scenario.kind))
  const releases = (...wanted: ReadonlyArray<Scenario["release"]>) =>
    outcomes.filter(({ scenario }) => scenario.service === service && wanted.includes(scenario.release))

  look("does not start", [start], (own) => !isWhole(own), "image")
  if (found.length > 0) return found
  look(
    "loses volume",
    outcomes,
    ({ data }) => data !== undefined,
    "volumes",
    (first) => {
      const data = outcomeOf(first, service)?.data
      return data && advice.stayWithData(profile, data.from, data.volume)
    },
  )
  if (unmountedData !== undefined) {
    look("has no volume", releases("good"), () => true, "image")
    const last = found.pop()
    if (last) found.push({ ...last, folder: unmountedData })
  }
  look(
    "does not return",
    of("node lost", "node drained", "network cut", "power cut", "dependency lost"),
    (own) => !isWhole(own) && own.returned !== true,
    "deploy.restart_policy",
    ({ scenario }) =>
      scenario.kind === "dependency lost" ? advice.restartForever(profile) : advice.restartAlways(profile),
  )
  look(
    "bad release stays",
    releases("exits", "missing"),
    (own) => !isWhole(own),
    "deploy.update_config",
    () => advice.rollback(profile),
  )
  look(
    "no health check",
    releases("hangs"),
    (own) => !isWhole(own) && !profile.hasHealthcheck,
    "healthcheck",
    () => advice.healthcheck(profile),
  )
  const fails = ({ failed_ms }: ServiceOutcome): boolean => isCalled && failed_ms >= noticed
  look("fails in updates", releases("good"), fails, "deploy.update_config", () => advice.smoothUpdate(profile))
  const ofNodes = of("node lost", "node drained")
  look("bound to node", ofNodes, (own) => !isWhole(own) && own.returned === true, "deploy.placement")
  if (found.at(-1)?.theme !== "bound to node")
    look(
      "one node",
      ofNodes,
      (own) => isCalled && own.outage_ms >= noticed,
      "deploy.replicas",
      () => advice.secondReplica(profile),
    )
  return found
}
