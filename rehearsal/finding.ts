import { joined } from "../core/counted.ts"
import type { Millis } from "../core/instant.ts"
import { ruleOf, rules } from "./findings/all.ts"
import {
  conditionsOfLeaving,
  conditionsOfMoving,
  conditionsOfRenewing,
  conditionsOfRollingBack,
  replacesTasks,
} from "./findings/conditions.ts"
import { doesNotStart } from "./findings/does-not-start.ts"
import {
  type Draft,
  forGood,
  type Proposal,
  pathOf,
  type Rule,
  type Severity,
  type Subject,
  severities,
  type Told,
  wholeStack,
} from "./findings/rule.ts"
import { noQuorumRule } from "./findings/target.ts"
import { noQuorum, outcomeOf, type ScenarioOutcome } from "./outcome.ts"
import type { Location } from "./stack/locate.ts"

/**
 * Something about a service that its owner should know. `--json` prints its fields, with the changes of `reportJson`.
 */
export interface Finding extends Told<unknown>, Location {
  /** The ID of its rule. */
  readonly id: string
  readonly severity: Severity
  readonly condition?: string | undefined
  /** The outcomes that show the finding, worst first. */
  readonly outcomes: ReadonlyArray<ScenarioOutcome>
  /** The harm in the scenario that shows the finding worst, as the length of an outage. */
  readonly harm_ms: Millis
  /** The harm after the proposal was applied and tested. Undefined if no proposal helps. */
  readonly mended_ms?: Millis
  /** The reason that the user gave for accepting the finding. */
  readonly accepted?: string
  /** Set if the baseline has this problem too, and it has not become much worse: see `withBaseline`. */
  readonly isKnown?: true
  /** The finding's effect, in words, if the rehearsed deployment triggers it. */
  readonly inDeployment?: string
}

export function harmIn(outcome: ScenarioOutcome | undefined, rule: Rule, service: string): Millis | undefined {
  const own = outcome && outcomeOf(outcome, service)
  return own && rule.harm?.(own)
}

/** Applies the rules to a service, and returns their findings. */
export function examine(subject: Subject): ReadonlyArray<Omit<Finding, keyof Location>> {
  const service = subject.service.name
  // Every scenario goes badly for a service that never ran, or without a quorum. Those outcomes are left out, so that
  // one cause gives one finding.
  const hasQuorum = ({ services }: ScenarioOutcome): boolean => services.every(({ reason }) => reason !== noQuorum)
  const failed = doesNotStart.find(subject)
  const counted = failed?.outcomes
    ? subject.outcomes.filter(({ scenario }) => /^(start|deployment)$/.test(scenario.kind))
    : subject.outcomes
  const seen = { ...subject, outcomes: noQuorumRule.find(subject) ? counted.filter(hasQuorum) : counted }
  const all = rules.flatMap((rule) => {
    const applies =
      (rule.on === undefined || subject.as !== "compose") && (!rule.isOfStack || subject.service === subject.stack[0])
    const symptom = applies && rule.find(rule.isOfStack ? subject : seen)
    return symptom ? [{ rule, symptom: symptom.condition ? { ...symptom, level: "note" as const } : symptom }] : []
  })
  const isExplained =
    failed?.outcomes?.some((outcome) => outcomeOf(outcome, service)?.programFails) &&
    all.some(({ rule, symptom }) => rule.explainsFailedStart && symptom.level === "problem")
  const found = all.filter(({ rule }) => !(isExplained && rule === doesNotStart))
  const problems = found.filter(({ symptom }) => symptom.level === "problem")
  const dangers = problems.flatMap(({ rule }) => (rule.endangersData ? rule : []))
  const isUnconditional = (draft: Draft | undefined): boolean =>
    draft !== undefined && draft.caveat === undefined && conditionsOfRollingBack(subject, draft.edits).length === 0
  // A problem whose fix has no caveat is no hurdle, because `--fix` writes that fix along with all other safe changes.
  const hurdles = problems.flatMap(({ rule, symptom: { proposal } }) =>
    rule.spoilsUpdates && !isUnconditional(proposal) ? rule : [],
  )
  const deployment = subject.outcomes.find(({ scenario }) => scenario.kind === "deployment")
  const deployed = deployment && outcomeOf(deployment, service)
  const isUpdated = deployed !== undefined && (deployed.isReplaced || deployed.waiting !== undefined)
  return found.flatMap(({ rule, symptom: { key, outcomes = [], proposal, ...rest } }) => {
    const harm_ms = harmIn(outcomes[0], rule, service) ?? forGood
    const path = rule.isOfStack ? pathOf(key) : ["services", service, ...pathOf(key)]
    const inDeployment = isUpdated ? rule.inDeployment?.(rest.facts, subject) : undefined
    return [
      {
        id: rule.id,
        service: rule.isOfStack ? wholeStack : service,
        severity: rule.severity,
        ...rest,
        ...(proposal && { proposal: withCaveat(proposal, subject, { dangers, hurdles }, rule.endangersData === true) }),
        path,
        harm_ms,
        outcomes,
        ...(inDeployment && { inDeployment }),
      },
    ]
  })
}

/** The rules that have found problems in a service: `dangers` put its data at risk, and `hurdles` spoil its updates. */
type Obstacles = Readonly<Record<"dangers" | "hurdles", ReadonlyArray<Rule>>>

/**
 * Adds everything that the user has to take care of to a proposal, as one caveat. A proposal that replaces tasks has to
 * wait for the obstacles, unless it is the remedy of a danger.
 */
function withCaveat(draft: Draft, subject: Subject, { dangers, hurdles }: Obstacles, isRemedy: boolean): Proposal {
  const { onlyIf = [], caveat: rest, ...proposal } = draft
  const isRisky = !isRemedy && proposal.edits.some(replacesTasks)
  const settled = dangers.map(({ settles }) => settles)
  const risks = isRisky
    ? [
        ...(settled.includes("moving") ? [] : conditionsOfMoving(subject)),
        ...(dangers.length > 0 ? [] : conditionsOfLeaving(subject)),
        ...(settled.includes("renewing") ? [] : conditionsOfRenewing(subject.service)),
      ]
    : []
  const before = isRisky ? [...dangers, ...hurdles].map(({ id }) => id) : []
  const first = before.length > 0 ? [`fix ${joined(before, "and")} first`] : []
  const conditions = [...new Set([...risks, ...onlyIf, ...conditionsOfRollingBack(subject, proposal.edits)])]
  const parts = [...first, ...(conditions.length > 0 ? [`only if ${conditions.join(", and ")}`] : [])]
  const isReplacing = proposal.edits.some((edit) => replacesTasks(edit) && edit.path[3] !== "replicas")
  const why = isReplacing && first.length + risks.length > 0 ? "this replaces its containers: " : ""
  const caveat = why + [...parts, ...(rest === undefined ? [] : [rest])].join("; ")
  return caveat === "" ? proposal : { ...proposal, caveat, ...(before.length > 0 && { after: before }) }
}

const verdicts = ["problem", "known", "accepted", "note"] as const
/** The verdict on a finding. Only a problem fails the rehearsal. */
export type FindingVerdict = (typeof verdicts)[number]

export const verdictOf = ({ level, accepted, isKnown }: Finding): FindingVerdict =>
  accepted !== undefined ? "accepted" : isKnown ? "known" : level

/**
 * The sort key of a finding: serious problems, serious notes, minor findings, general advice, and last what a baseline
 * or an acceptance excuses.
 */
function rankOf(finding: Finding): ReadonlyArray<number> {
  const { severity, id, position } = finding
  const verdict = verdictOf(finding)
  const harm = severities.indexOf(severity)
  const tier =
    verdict === "known" || verdict === "accepted"
      ? 3
      : isAdvice(finding)
        ? 2
        : Number(harm >= severities.indexOf("short-outage"))
  return [tier, verdicts.indexOf(verdict), harm, rules.indexOf(ruleOf(id)), position.line]
}

export function worstFirst(a: Finding, b: Finding): number {
  const other = rankOf(b)
  return (
    rankOf(a)
      .map((value, i) => value - (other[i] ?? 0))
      .find((difference) => difference !== 0) ?? 0
  )
}

/** Whether a finding is general advice: it is true of nearly every file, so a report folds it into one line. */
export const isAdvice = ({ id, facts, severity, level, isDoubtful }: Finding): boolean =>
  ruleOf(id).advice?.(facts) !== undefined &&
  (severity === "hardening" || (ruleOf(id).severity === "short-outage" && level === "note" && !isDoubtful))

/** Findings of one rule, in words for a person. */
export interface Statement extends ReturnType<Rule["words"]> {
  readonly level: FindingVerdict
  readonly findings: readonly [Finding, ...Array<Finding>]
}

/** Turns findings into statements. Findings that differ only in their service share one statement. */
export function statementsOf(findings: ReadonlyArray<Finding>): ReadonlyArray<Statement> {
  const groups = grouped(findings, (finding) => {
    const { id, facts, accepted, isDoubtful, severity, condition } = finding
    return JSON.stringify([
      id,
      verdictOf(finding),
      accepted,
      isDoubtful,
      severity,
      condition,
      ruleOf(id).groupBy?.(facts) ?? facts,
    ])
  })
  return groups.map((group) => {
    const [first] = group
    const { text, detail } = ruleOf(first.id).words(first, group)
    return {
      level: verdictOf(first),
      text: first.condition ? `${text}, ${first.condition}` : text,
      detail,
      findings: group,
    }
  })
}

/** Groups findings by key, in the order of the first of each group. */
export function grouped(
  findings: ReadonlyArray<Finding>,
  keyOf: (finding: Finding, index: number) => string,
): ReadonlyArray<Statement["findings"]> {
  const groups = new Map<string, Statement["findings"]>()
  for (const [i, finding] of findings.entries()) {
    const key = keyOf(finding, i)
    const group = groups.get(key)
    groups.set(key, group ? [...group, finding] : [finding])
  }
  return [...groups.values()]
}
