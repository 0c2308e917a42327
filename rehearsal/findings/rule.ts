import { type Millis, minutes } from "../../core/instant.ts"
import { isWhole, outcomeOf, type ScenarioOutcome, type ServiceOutcome } from "../outcome.ts"
import type { Scenario } from "../scenario.ts"
import type { RehearsedNode } from "../shape.ts"
import type { StackEdit } from "../stack/edit.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { duration, listed } from "../words.ts"

/** One kind of finding: what shows it, its harm, the change proposed, the words. `Facts`: what `find` tells `words`, as plain data. */
export interface Rule<Facts = unknown> {
  /** Users' files and reports name it: it never changes. */
  readonly id: string
  readonly page: Page
  find(subject: Subject): Symptom<Facts> | undefined
  /** How bad it is in one outcome; a proposal has to halve that. Left out: it is there or it is not. */
  harm?(outcome: ServiceOutcome): Millis
  /** By how much chance alone changes the harm. Default: 5 s. */
  readonly noise_ms?: Millis
  /** While a service has it, a new task may start without its data: no change that replaces tasks is safe. */
  readonly endangersData?: true
  /** What its remedy sees to, so that later changes need not ask: the service stays on its node, or keeps its data in a volume. */
  readonly settles?: "moving" | "renewing"
  /** While a service has it, no update goes well: a change that replaces tasks waits for its remedy, or comes with it. */
  readonly spoilsUpdates?: true
  /** Findings with the same key are told in one sentence. Left out: each has its own. */
  groupBy?(facts: Facts): string
  words(
    first: Told<Facts>,
    group: ReadonlyArray<Told<Facts>>,
  ): { readonly text: string; readonly detail?: string | undefined }
}

/** For `--explain`, SARIF and docs/findings.md. */
export interface Page {
  readonly title: string
  /** What happens, and why. */
  readonly scenario: string
  readonly remedy: string
  /** A stack whose service `app` has the finding. A test holds it to that. */
  readonly example: string
  /** Commands that show it on a real swarm, once the example runs there as the stack `try`. */
  readonly atHome: ReadonlyArray<string>
}

/** A service under examination. */
export interface Subject {
  readonly service: ServiceProfile
  readonly stack: ReadonlyArray<ServiceProfile>
  readonly nodes: ReadonlyArray<RehearsedNode>
  readonly outcomes: ReadonlyArray<ScenarioOutcome>
  /** By service, the nodes of the user's swarm on which it runs now, if `--like` tells. */
  readonly runsOn: ReadonlyMap<string, ReadonlyArray<string>>
}

export interface Symptom<Facts = unknown> {
  /** A problem fails the rehearsal; a note is how things are. A note whose proposal helps becomes a problem. */
  readonly level: "problem" | "note"
  /** It is a note only because something is unknown, such as what an image has. It fails a change that brings it to a service. */
  readonly isDoubtful?: boolean
  /** The key of the service that leads to it: "deploy.replicas". */
  readonly key: string
  readonly facts: Facts
  /** Those that show it, worst first. Left out: the file alone shows it. */
  readonly outcomes?: ReadonlyArray<ScenarioOutcome>
  readonly proposal?: Draft | undefined
}

/** Changes to a stack file that may help. They are played before anybody sees them. */
export interface Proposal {
  readonly edits: ReadonlyArray<StackEdit>
  /** What only the user can know or do. With it, `--fix` leaves the change to them. */
  readonly caveat?: string | undefined
  /** A label that the node of a service needs first. `node`: in the user's swarm, if that is known. */
  readonly nodeLabel?: { readonly label: string; readonly service: string; readonly node?: string }
}

/** A proposal as its rule makes it. */
export interface Draft extends Proposal {
  /** Each in words that follow "only if". They become part of the caveat. */
  readonly onlyIf?: ReadonlyArray<string>
}

/** A finding, when its proposal has been played. */
export interface Told<Facts> extends Pick<Symptom<Facts>, "level" | "isDoubtful" | "facts"> {
  readonly service: string
  readonly proposal?: Proposal | undefined
}

export const edit = ({ name }: ServiceProfile, key: string, value: StackEdit["value"]): StackEdit => ({
  path: ["services", name, ...key.split(".")],
  value,
})

/** What never comes back counts as an outage of this length; so does lost data. */
export const forGood: Millis = minutes(30)
/** Less than this, nobody notices. */
export const noticed: Millis = 500

/** The harm of replicas that are missing in the end. */
export const loss = (own: ServiceOutcome): Millis => (isWhole(own) ? 0 : forGood * (1 - own.running / own.desired))
/** The same, and how long requests failed. */
export const downtime = (own: ServiceOutcome): Millis => own.failed_ms + loss(own)

/** The outcomes of these kinds of scenario that show something of a service, and the worst of them. Undefined: none does. */
export function seenIn(
  { service, outcomes: all }: Subject,
  kinds: ReadonlyArray<Scenario["kind"]>,
  shows: (own: ServiceOutcome, scenario: Scenario) => boolean,
):
  | { readonly outcomes: ReadonlyArray<ScenarioOutcome>; readonly worst: ServiceOutcome; readonly scenario: Scenario }
  | undefined {
  if (service.mode === "job") return undefined
  const showing = all
    .filter(({ scenario }) => kinds.includes(scenario.kind) && (scenario.service ?? service.name) === service.name)
    .flatMap((outcome) => {
      const own = outcomeOf(outcome, service.name)
      return own && shows(own, outcome.scenario) ? [{ outcome, own }] : []
    })
    .sort((a, b) => downtime(b.own) - downtime(a.own))
  const [first] = showing
  return (
    first && { outcomes: showing.map(({ outcome }) => outcome), worst: first.own, scenario: first.outcome.scenario }
  )
}

/** "vote and result". */
export const namesOf = (group: ReadonlyArray<Told<unknown>>): string =>
  listed(
    group.map(({ service }) => service),
    "and",
  )

/** "vote (3.3 s) and result (2 s)". */
export const namesWithTimes = (group: ReadonlyArray<Told<{ readonly time_ms: Millis }>>): string =>
  listed(
    group.map(({ service, facts }) => `${service} (${duration(facts.time_ms)})`),
    "and",
  )
