import { type Millis, minutes } from "../../core/instant.ts"
import { isWhole, outcomeOf, type ScenarioOutcome, type ServiceOutcome } from "../outcome.ts"
import type { Scenario } from "../scenario.ts"
import type { RehearsedNode } from "../shape.ts"
import type { StackEdit } from "../stack/edit.ts"
import type { DescribedStack, RehearsedStack, ServiceProfile } from "../stack/profile.ts"
import type { Target } from "../stack/target.ts"
import { duration, listed } from "../words.ts"

/** The severities, worst first. `--fail-on` takes one of these. */
export const severities = ["cannot-work", "loses-data", "stays-down", "short-outage", "hardening"] as const
export type Severity = (typeof severities)[number]

/** The service of findings about the whole stack or its cluster. */
export const wholeStack = "*"

/** One kind of finding. `Facts` is the plain data that `find` passes to `words`. */
export interface Rule<Facts = unknown> {
  /** The rule's ID. Users' files and reports name it, so it never changes. */
  readonly id: string
  readonly severity: Severity
  /** Set if the rule does not apply to a project on one host. */
  readonly on?: "swarm"
  /** Set if it is found once, for the whole stack. Its key then starts at the top of the file. */
  readonly isOfStack?: true
  /** Set if it is about one deployment, so that a baseline never excuses it. */
  readonly isOfChange?: true
  /** What it means for a deployment that updates its service. If it returns words, a baseline does not excuse the finding. */
  inDeployment?(facts: Facts, subject: Subject): string | undefined
  /**
   * Set if it is the cause when its service's containers exit or stay unhealthy. It is then reported instead of that.
   */
  readonly explainsFailedStart?: true
  /**
   * A few words for the one line of general advice, which replaces its findings that are hardening or expected
   * downtime. If undefined, this finding keeps its own line.
   */
  advice?(facts: Facts): string | undefined
  readonly page: Page
  find(subject: Subject): Symptom<Facts> | undefined
  /**
   * How bad it is in one outcome. A proposal has to halve that. If this is absent, the finding is either there or not.
   */
  harm?(outcome: ServiceOutcome): Millis
  /** How much the harm varies between seeds. Default: 5 s. */
  readonly noise_ms?: Millis
  /**
   * Set if a new task of a service with this finding may start without its data, so that no change that replaces tasks
   * is safe.
   */
  readonly endangersData?: true
  /** What its fix guarantees for later changes: the service stays on its node, or keeps its data in a volume. */
  readonly settles?: "moving" | "renewing"
  /**
   * Set if no update of a service with this finding goes well. A change that replaces tasks waits for its remedy, or
   * comes with it.
   */
  readonly spoilsUpdates?: true
  /** Findings with the same key share one sentence. Default: those with the same facts. */
  groupBy?(facts: Facts): string
  words(
    first: Told<Facts>,
    group: ReadonlyArray<Told<Facts>>,
  ): { readonly text: string; readonly detail?: string | undefined }
}

/** A rule's documentation, for `--explain`, SARIF and docs/reference/findings.md. */
export interface Page {
  readonly title: string
  /** What happens, and why. */
  readonly scenario: string
  readonly remedy: string
  /** A file that has the finding, as the inside of a YAML flow mapping. A test checks it. */
  readonly example: string
  /** The example's previous version, in the same form. */
  readonly before?: string
}

/** A service under examination. */
export interface Subject {
  readonly service: ServiceProfile
  readonly stack: ReadonlyArray<ServiceProfile>
  readonly file: RehearsedStack
  readonly as: Target | undefined
  /** The version that a deployment replaces, and the service in it. */
  readonly previous: DescribedStack | undefined
  readonly before: ServiceProfile | undefined
  /** The stack's name on the user's swarm, if `--like` shows it. */
  readonly stackName: string | undefined
  readonly nodes: ReadonlyArray<RehearsedNode>
  readonly outcomes: ReadonlyArray<ScenarioOutcome>
  /** The nodes of the user's swarm on which each service runs now, if `--like` shows that. */
  readonly runsOn: ReadonlyMap<string, ReadonlyArray<string>>
}

export interface Symptom<Facts = unknown> {
  /** A problem fails the rehearsal, while a note only informs. A note whose proposal helps becomes a problem. */
  readonly level: "problem" | "note"
  /**
   * Whether it is a note only because something is unknown, such as what an image has. It fails a change that
   * introduces it to a service.
   */
  readonly isDoubtful?: boolean
  /** What has to be true for it to matter, starting with "if" or "unless". It makes the finding a note. */
  readonly condition?: string | undefined
  /** Default: that of its rule. */
  readonly severity?: Severity
  /** The key of the service that leads to it: "deploy.replicas". */
  readonly key: string
  readonly facts: Facts
  /** The outcomes that show it, worst first. Absent if the file alone shows it. */
  readonly outcomes?: ReadonlyArray<ScenarioOutcome>
  readonly proposal?: Draft | undefined
}

/** Changes to a stack file that may help. They are tested before they are shown. */
export interface Proposal {
  readonly edits: ReadonlyArray<StackEdit>
  /** What only the user can know or do. With it, `--fix` leaves the change to them. */
  readonly caveat?: string | undefined
  /** The findings of its service that have to be fixed first. */
  readonly after?: ReadonlyArray<string>
  /** The edits that suffice on Drydock, instead of `edits` and the label of a node. Docker Swarm ignores them. */
  readonly onDrydock?: ReadonlyArray<StackEdit>
  /** A label that the node of a service needs first. `node` is that node in the user's swarm, if that is known. */
  readonly nodeLabel?: { readonly label: string; readonly service: string; readonly node?: string }
}

/** A proposal as its rule makes it. */
export interface Draft extends Proposal {
  /** Conditions, each in words that follow "only if". They become part of the caveat. */
  readonly onlyIf?: ReadonlyArray<string>
}

/** A finding, after its proposal has been tested. */
export interface Told<Facts> extends Pick<Symptom<Facts>, "level" | "isDoubtful" | "facts" | "outcomes"> {
  readonly service: string
  /** The keys in the stack file that it concerns. */
  readonly path: ReadonlyArray<string>
  readonly proposal?: Proposal | undefined
}

/** Splits a key into its path. A variable's name may contain dots. */
export const pathOf = (key: string): ReadonlyArray<string> =>
  key.startsWith("environment.") ? ["environment", key.slice("environment.".length)] : key.split(".")

export const edit = ({ name }: ServiceProfile, key: string, value: StackEdit["value"]): StackEdit => ({
  path: ["services", name, ...pathOf(key)],
  value,
})

/** Replaces one word under a key. */
export const replacement = (service: ServiceProfile, key: string, replaces: string, value: string): StackEdit => ({
  ...edit(service, key, value),
  replaces,
})

/**
 * Makes a finding conditional if its volume is external. The driver of such a volume is unknown, so a finding that
 * needs it to be local is a note, without a proposal.
 */
export const ifLocal = ({ source }: ServiceProfile, volume: string) =>
  source.externalVolumes.includes(volume) && {
    condition: "if the external volume is local to each node",
    proposal: undefined,
  }

/** The facts of a rule that finds faults of several kinds, and words each itself. */
export interface Words {
  readonly text: string
  readonly detail: string | undefined
}

/** The placeholder in the text of a fault for all services that have it. */
export const them = "{services}"

export const fault = (
  key: string,
  text: string,
  detail?: string,
  more: Partial<Symptom<Words>> = {},
): Symptom<Words> => ({
  level: "problem",
  key,
  facts: { text, detail },
  ...more,
})

/** A rule that reports the first of a service's faults, and prefers a certain one. */
export const faultRule = (
  rule: Omit<Rule<Words>, "find" | "words">,
  faults: (subject: Subject) => Iterable<Symptom<Words>>,
): Rule<Words> => ({
  ...rule,
  find(subject) {
    const all = [...faults(subject)]
    return all.find(({ level, condition }) => level === "problem" && condition === undefined) ?? all[0]
  },
  groupBy: ({ text }) => text,
  words: ({ facts: { text, detail } }, group) => ({ text: text.replace(them, () => namesOf(group)), detail }),
})

/** A service that never comes back counts as an outage of this length, and so does lost data. */
export const forGood: Millis = minutes(30)
/** Shorter outages are not reported. */
export const noticed: Millis = 500

/** The harm of replicas that are missing in the end. */
export const loss = (own: ServiceOutcome): Millis => (isWhole(own) ? 0 : forGood * (1 - own.running / own.desired))
/** The harm of missing replicas, plus how long requests failed. */
export const downtime = (own: ServiceOutcome): Millis => own.failed_ms + loss(own)

/**
 * The outcomes of these kinds of scenario that show something of a service, and the worst of them. Undefined if none
 * does.
 */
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

export const verb = (group: ReadonlyArray<unknown>, one: string, several: string): string =>
  group.length > 1 ? several : one

/** The names of a group's services: "vote and result". */
export const namesOf = (group: ReadonlyArray<Told<unknown>>): string =>
  listed(
    group.map(({ service }) => service),
    "and",
  )

/** The names of a group's services with their times: "vote (3.3 s) and result (2 s)". */
export const namesWithTimes = (group: ReadonlyArray<Told<{ readonly time_ms: Millis }>>): string =>
  listed(
    group.map(({ service, facts }) => `${service} (${duration(facts.time_ms)})`),
    "and",
  )
