import type { Millis } from "../../core/instant.ts"
import { ruleOf, rules } from "./findings/all.ts"
import { doesNotStart } from "./findings/does-not-start.ts"
import { hasNoVolume } from "./findings/has-no-volume.ts"
import { forGood, type Rule, type Subject, type Symptom, type Told } from "./findings/rule.ts"
import { outcomeOf, type ScenarioOutcome } from "./outcome.ts"
import type { StackEdit } from "./stack/edit.ts"
import type { Location } from "./stack/locate.ts"
import { isUnbound } from "./stack/profile.ts"
import { isStore } from "./stack/roles.ts"
import { mountName, readsHostFiles } from "./stack/storage.ts"
import { listed } from "./words.ts"

/** Something about a service that its owner should know. `--json` prints it as it is. */
export interface Finding extends Told<unknown>, Location {
  /** Of its rule. */
  readonly id: string
  /** The same with blanks, as reports of 0.2.0 have it. */
  readonly theme: string
  /** The facts of has-no-volume, where reports of 0.2.0 have them. */
  readonly folder?: string
  /** Keys in the stack file that have to do with it. */
  readonly path: ReadonlyArray<string>
  /** Those that show it, worst first. */
  readonly outcomes: ReadonlyArray<ScenarioOutcome>
  /** In the scenario that shows it worst. */
  readonly harm_ms: Millis
  /** What that became when the proposal was played. Undefined: there is none that helps. */
  readonly mended_ms?: Millis
  /** Why its owner lives with it. */
  readonly accepted?: string
  /** The baseline has it, too, and no milder. */
  readonly isKnown?: true
}

export const identityOf = ({ id }: Rule): Pick<Finding, "id" | "theme"> => ({ id, theme: id.replaceAll("-", " ") })

export function harmIn(outcome: ScenarioOutcome | undefined, rule: Rule, service: string): Millis | undefined {
  const own = outcome && outcomeOf(outcome, service)
  return own && rule.harm?.(own)
}

/** All that is wrong with a service. */
export function examine(subject: Subject): ReadonlyArray<Omit<Finding, keyof Location>> {
  const service = subject.service.name
  // Every scenario goes badly for a service that never ran: only what the file shows counts then.
  const seen = doesNotStart.find(subject) ? { ...subject, outcomes: subject.outcomes.slice(0, 1) } : subject
  const dangers = rules.filter((rule) => rule.endangersData && rule.find(seen))
  const ids = listed(
    dangers.map(({ id }) => id),
    "and",
  )
  const doubt = dangers.length > 0 ? `mend ${ids} first, since this replaces its tasks` : doubtOfReplacing(subject)
  return rules.flatMap((rule) => {
    const symptom = rule.find(seen)
    if (symptom === undefined) return []
    const { key, outcomes = [], ...rest } = doubt && !dangers.includes(rule) ? deferred(symptom, doubt) : symptom
    const harm_ms = harmIn(outcomes[0], rule, service) ?? forGood
    const path = ["services", service, ...key.split(".")]
    return [
      {
        ...identityOf(rule),
        service,
        ...rest,
        path,
        harm_ms,
        outcomes,
        ...(rule === hasNoVolume && { folder: String(rest.facts) }),
      },
    ]
  })
}

/** A new task may have less than the old one: another host's folders, or nothing of what was in its container. */
function doubtOfReplacing({ service, nodes }: Subject): string | undefined {
  const { data, known, state, container, name } = service
  const mayMove = nodes.length > 1 && isUnbound(service)
  const folders = data
    .filter(({ kind, isOnNetwork }) => kind === "folder" && !isOnNetwork)
    .map(({ source }) => mountName(source))
  const holds = state !== "stateless" && ((known.state ?? "none") !== "none" || isStore(name, container))
  if (mayMove && folders.length > 0)
    return `only if all nodes share ${listed(folders, "and")}, since this replaces its tasks`
  if (holds && data.length === 0)
    return "only if it may lose what it holds: it has no volume, and this replaces its tasks"
  return mayMove && readsHostFiles(container) ? "only if every node has the files that it mounts" : undefined
}

/** Deploying anything but the settings of updates replaces a service's tasks. */
export const replacesTasks = ({ path }: StackEdit): boolean => !/^(update|rollback)_config$/.test(path[3] ?? "")

/** Such a change must wait until the service's data is safe. */
function deferred(symptom: Symptom, doubt: string): Symptom {
  const { proposal } = symptom
  if (!proposal?.edits.some(replacesTasks)) return symptom
  if (proposal.caveat?.includes(doubt.replace("only if ", ""))) return symptom
  const caveat = [doubt, proposal.caveat ?? []].flat().join("; ")
  return { ...symptom, proposal: { ...proposal, caveat } }
}

const verdicts = ["problem", "known", "accepted", "note"] as const
/** Only a problem fails the rehearsal. */
export type Verdict = (typeof verdicts)[number]

export const verdictOf = ({ level, accepted, isKnown }: Finding): Verdict =>
  accepted !== undefined ? "accepted" : isKnown ? "known" : level

export const worstFirst = (a: Finding, b: Finding): number =>
  verdicts.indexOf(verdictOf(a)) - verdicts.indexOf(verdictOf(b)) ||
  rules.indexOf(ruleOf(a.id)) - rules.indexOf(ruleOf(b.id)) ||
  a.position.line - b.position.line

/** Findings of one rule, in words for a person. */
export interface Statement extends ReturnType<Rule["words"]> {
  readonly level: Verdict
  readonly findings: readonly [Finding, ...Array<Finding>]
}

/** What was found, said once for all services that it is true of. */
export function statementsOf(findings: ReadonlyArray<Finding>): ReadonlyArray<Statement> {
  const groups = new Map<string, Statement["findings"]>()
  for (const [i, finding] of findings.entries()) {
    const { id, facts, accepted, isDoubtful } = finding
    const key = JSON.stringify([id, verdictOf(finding), accepted, isDoubtful, ruleOf(id).groupBy?.(facts) ?? i])
    const group = groups.get(key)
    groups.set(key, group ? [...group, finding] : [finding])
  }
  return [...groups.values()].map((group) => ({
    level: verdictOf(group[0]),
    ...ruleOf(group[0].id).words(group[0], group),
    findings: group,
  }))
}
