import { joined } from "../../core/counted.ts"
import { type Millis, minutes } from "../../core/instant.ts"
import { isWhole, outcomeOf, type ScenarioOutcome, type ServiceOutcome } from "../outcome.ts"
import type { Scenario } from "../scenario.ts"
import type { RehearsedNode } from "../shape.ts"
import type { StackEdit } from "../stack/edit.ts"
import type { DescribedStack, RehearsedStack, ServiceProfile } from "../stack/profile.ts"
import type { Target } from "../stack/target.ts"
import { duration } from "../words.ts"

/** The severities, worst first. `--fail-on` takes one of these. */
export const severities = ["cannot-work", "loses-data", "stays-down", "short-outage", "hardening"] as const
export type Severity = (typeof severities)[number]

/** The placeholder for `service` in findings about the whole stack or its cluster. */
export const wholeStack = "*"

/** One kind of finding. `Facts` is the plain data that `find` passes to `words`. */
export interface Rule<Facts = unknown> {
  /** The rule's ID. Users' files and reports name it, so it never changes. */
  readonly id: string
  readonly severity: Severity
  /** Set if the rule does not apply to a project on one host. */
  readonly on?: "swarm"
  /**
   * Set if the rule is checked once, for the whole stack. The `key` of its findings then starts at the top of the file.
   */
  readonly isOfStack?: true
  /** Set if the rule is about one deployment, so that a baseline never excuses its findings. */
  readonly isOfChange?: true
  /**
   * Describes the finding's effect on a deployment that updates its service, or returns undefined if there is none. A
   * baseline does not excuse a finding with such an effect.
   */
  inDeployment?(facts: Facts, subject: Subject): string | undefined
  /**
   * Set if the rule explains why a service's containers exit or stay unhealthy. Its problem then replaces
   * does-not-start.
   */
  readonly explainsFailedStart?: true
  /**
   * Returns a few words for the report's line of general advice, which replaces the findings that are hardening or
   * expected downtime. If the result is undefined, the finding keeps its own line.
   */
  advice?(facts: Facts): string | undefined
  readonly page: Page
  find(subject: Subject): Symptom<Facts> | undefined
  /**
   * Measures the finding's harm in one outcome. A proposal has to halve the harm. Without this function, a proposal has
   * to make the finding disappear.
   */
  harm?(outcome: ServiceOutcome): Millis
  /** How much the harm varies between seeds. Default: 5 s. */
  readonly noise_ms?: Millis
  /**
   * Set if a new task of a service with this finding may start without its data, so that no change that replaces tasks
   * is safe.
   */
  readonly endangersData?: true
  /**
   * The risk that the rule's fix removes for later changes: "moving" if the service then stays on its node, "renewing"
   * if it then keeps its data in a volume.
   */
  readonly settles?: "moving" | "renewing"
  /**
   * Set if no update of a service with this finding goes well. A change that replaces tasks waits for its remedy, or
   * comes with it.
   */
  readonly spoilsUpdates?: true
  /** Returns the key by which findings are grouped into one sentence. By default, findings with the same facts are. */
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
  /** A stack file that has the finding, written as the inside of a YAML flow mapping. A test checks that it does. */
  readonly example: string
  /** The example's previous version, in the same form. */
  readonly before?: string
}

/** A service under examination. */
export interface Subject {
  readonly service: ServiceProfile
  readonly stack: ReadonlyArray<ServiceProfile>
  readonly file: RehearsedStack
  readonly as: Target
  /** The version of the stack that a deployment replaces. `before` is this service in that version. */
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
  /**
   * A problem fails the rehearsal, while a note only informs. A note whose proposal helps becomes a problem, unless it
   * has a `condition`.
   */
  readonly level: "problem" | "note"
  /**
   * Whether the finding is a note only because something is unknown, such as what an image contains. It becomes a
   * problem if the baseline has the service without it.
   */
  readonly isDoubtful?: boolean
  /**
   * What has to be true for the finding to matter, such as "unless your own DNS knows it". A finding with a condition
   * is a note.
   */
  readonly condition?: string | undefined
  /** Overrides the severity of the rule. */
  readonly severity?: Severity
  /** The key under the service that causes the finding, such as "deploy.replicas". */
  readonly key: string
  readonly facts: Facts
  /** The outcomes that show the finding, worst first. Absent if the file alone shows it. */
  readonly outcomes?: ReadonlyArray<ScenarioOutcome>
  readonly proposal?: Draft | undefined
}

/** Changes to a stack file that may help. They are tested before they are shown. */
export interface Proposal {
  readonly edits: ReadonlyArray<StackEdit>
  /** What the user has to check or do before applying the proposal. `--fix` does not write a proposal with a caveat. */
  readonly caveat?: string | undefined
  /** The IDs of the service's findings that have to be fixed first. */
  readonly after?: ReadonlyArray<string>
  /** Set if Drydock needs neither `edits` nor the label of a node. Its edits make that so also after `volume default`. */
  readonly onDrydock?: ReadonlyArray<StackEdit>
  /** A label that has to be put on the node of `service` first. `node` is that node in the user's swarm, if known. */
  readonly nodeLabel?: { readonly label: string; readonly service: string; readonly node?: string }
}

/** A proposal as its rule makes it. */
export interface Draft extends Proposal {
  /** Conditions, each in words that follow "only if". They become part of the caveat. */
  readonly onlyIf?: ReadonlyArray<string>
}

/** The fields of a finding that `Rule.words` gets, after its proposal has been tested. */
export interface Told<Facts> extends Pick<Symptom<Facts>, "level" | "isDoubtful" | "facts" | "outcomes"> {
  readonly service: string
  /** The path of keys to the finding's place in the stack file. */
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

/** An edit that replaces the word `replaces` by `value`, under a key of a service. */
export const replacement = (service: ServiceProfile, key: string, replaces: string, value: string): StackEdit => ({
  ...edit(service, key, value),
  replaces,
})

/**
 * The fields that turn a finding into a conditional note without a proposal if `volume` is external, or else false. The
 * driver of an external volume is unknown, so it may not be local.
 */
export const ifLocal = ({ source }: ServiceProfile, volume: string) =>
  source.externalVolumes.includes(volume) && {
    condition: "if the external volume is local to each node",
    proposal: undefined,
  }

/** The facts of a `faultRule`: the finished wording of one fault. */
export interface Words {
  readonly text: string
  readonly detail: string | undefined
}

/** The placeholder in a fault's text, which is replaced by the names of all services that have the fault. */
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

/**
 * Makes a rule from a generator of a service's faults. It reports the first unconditional problem, or else the first
 * fault.
 */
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

/** The harm of a service that never comes back, or of lost data, as the length of an outage. */
export const forGood: Millis = minutes(30)
/** The shortest outage that is reported. */
export const noticed: Millis = 500

/** The harm of the replicas that are still missing when a scenario ends. */
export const loss = (own: ServiceOutcome): Millis => (isWhole(own) ? 0 : forGood * (1 - own.running / own.desired))
/** The harm of missing replicas, plus how long requests failed. */
export const downtime = (own: ServiceOutcome): Millis => own.failed_ms + loss(own)

/**
 * Finds the outcomes of these kinds of scenario for which `shows` is true of the service, worst first. Undefined if
 * there are none, or if the service is a job.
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
  joined(
    group.map(({ service }) => service),
    "and",
  )

/** The names of a group's services with their times: "vote (3.3 s) and result (2 s)". */
export const namesWithTimes = (group: ReadonlyArray<Told<{ readonly time_ms: Millis }>>): string =>
  joined(
    group.map(({ service, facts }) => `${service} (${duration(facts.time_ms)})`),
    "and",
  )
