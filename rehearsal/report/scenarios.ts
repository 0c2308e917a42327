import { stringify } from "yaml"
import { counted, joined } from "../../core/counted.ts"
import { shellWord } from "../../core/shell-word.ts"
import { type Finding, grouped, isAdvice, type Statement, statementsOf } from "../finding.ts"
import { ruleOf } from "../findings/all.ts"
import { replacesTasks } from "../findings/conditions.ts"
import type { Proposal } from "../findings/rule.ts"
import { noticed, wholeStack } from "../findings/rule.ts"
import type { OpenedRehearsal } from "../open.ts"
import { outcomeOf, type ServiceOutcome } from "../outcome.ts"
import type { Report } from "../rehearse.ts"
import { clusterName } from "../shape.ts"
import { duration } from "../words.ts"
import { deploymentSections, timelineSections } from "./deployment.ts"
import type { Case, Cell, Item, ReportDocument, Section } from "./document.ts"
import { labelCommand, patchLines, shortPatch } from "./patch.ts"
import { targetSentence } from "./target.ts"

/** Options for rendering a report. */
export interface Rehearsed
  extends Pick<
    OpenedRehearsal,
    "stack" | "nodes" | "assumed" | "baseline" | "as" | "runner" | "why" | "previous" | "loads" | "isTargetGuessed"
  > {
  /** The name under which the report is shown. Default: the paths of the stack's files. */
  readonly name?: string | undefined
  /** Whether `--fix` has already written the safe changes to the files. */
  readonly isFixed?: boolean
}

/** The report of a rehearsal's scenarios: the findings, worst first, then the changes that help, then its limits. */
export function scenariosDocument(report: Report, rehearsed: Rehearsed): ReportDocument {
  const { findings, outcomes, unexamined } = report
  const { stack, nodes, assumed, baseline, name = stack.files.map(({ path }) => path).join(", ") } = rehearsed
  const statements = statementsOf(findings).map((statement) => withVolumeKeys(statement, stack.specs.namespace))
  const shown = withAdviceMerged(statements)
  const count = (verdict: Statement["level"]): number => shown.filter(({ level }) => level === verdict).length
  const noun = baseline ? "new problem" : "problem"
  const passed = (["known", "accepted"] as const).flatMap((verdict) =>
    count(verdict) > 0 ? `, ${count(verdict)} ${verdict}` : [],
  )
  const problems = `${count("problem") === 0 ? `no ${noun}s` : counted(count("problem"), noun)}${passed.join("")}`
  // Warnings about ports that a swarm opens on all addresses are left out, because exposed-port reports those.
  const covered = new Set(stack.widenedPorts?.map(({ warning }) => warning))
  const warnings = [...new Set(stack.warnings)].filter((warning) => !covered.has(warning))
  const services = outcomes[0]?.services.map(({ service }) => service) ?? []
  return {
    name,
    headline: `${name}: ${problems} in ${counted(outcomes.length, "scenario")} on ${stack.project ? "one host" : clusterName(nodes)}. ${targetSentence(rehearsed)}`,
    items: folded(shown),
    results: findings.flatMap((finding) => statementsOf([finding]).map(itemOf)),
    sections: [
      ...deploymentSections(report, rehearsed),
      ...remedies(report, shown, rehearsed),
      ...timelineSections(report),
      ...(warnings.length > 0 ? [{ text: `Warnings from reading the files: ${warnings.join("; ")}` }] : []),
      ...(assumed.length > 0 ? [{ text: `Assumed: ${assumed.join("; ")}` }] : []),
      { text: `Not looked at: ${unexamined.join("; ")}` },
    ],
    cases: casesOf(report, statements),
    table: {
      head: ["What happened", ...services],
      rows: outcomes.map((outcome) => [
        { text: outcome.scenario.title },
        ...services.map((service) => cellOf(outcomeOf(outcome, service))),
      ]),
    },
  }
}

/**
 * Removes the rehearsal's own stack name, which the user has never seen, from the volumes in the scheduler's reasons.
 */
function withVolumeKeys(statement: Statement, namespace: string): Statement {
  const { detail } = statement
  return detail && namespace
    ? { ...statement, detail: detail.replaceAll(`volume ${namespace}_`, "volume ") }
    : statement
}

const inBaseline = "also in the baseline"

function itemOf({ level, text, detail, findings }: Statement): Item {
  const [{ id, service, file, position, accepted, severity }] = findings
  const said = level === "accepted" ? `accepted: ${accepted}` : level === "known" ? inBaseline : detail
  const updated = findings.flatMap((one) => (one.inDeployment ? one.service : []))
  const trigger = updated.length > 0 ? [`this applies now: the deployment updates ${joined(updated, "and")}`] : []
  return {
    verdict: level,
    severity,
    id,
    subject: service,
    text: level === "problem" ? `${severity.replace("-", " ")}: ${text}` : text,
    details: [...(said ? [said] : []), ...trigger],
    location: file && service !== wholeStack ? { file, position } : undefined,
  }
}

const isFolded = ({ level, findings }: Statement): boolean => level !== "accepted" && isAdvice(findings[0])

/**
 * Whether a statement is a serious problem. While there is one, general advice is kept short. The JSON report always
 * has all of it.
 */
const isSerious = ({ level, findings }: Statement): boolean => level === "problem" && !isAdvice(findings[0])

const phraseOf = ({ findings: [{ id, facts }] }: Statement): string => ruleOf(id).advice?.(facts) ?? ""

/** Merges advice that reads the same, so that it is shown and counted once. */
function withAdviceMerged(statements: ReadonlyArray<Statement>): ReadonlyArray<Statement> {
  const merged = new Map<string | Statement, Statement>()
  for (const statement of statements) {
    const key = isFolded(statement) ? `${statement.level} ${phraseOf(statement)}` : statement
    const first = merged.get(key)
    merged.set(key, first ? { ...first, findings: [...first.findings, ...statement.findings] } : statement)
  }
  return [...merged.values()]
}

/**
 * Makes one item for each statement. All general advice with the same verdict shares one item, so that no problem hides
 * among notes. Accepted advice keeps its own items.
 */
function folded(statements: ReadonlyArray<Statement>): ReadonlyArray<Item> {
  const partOf = (statement: Statement): string => {
    const names = statement.findings.flatMap(({ service }) => (service === wholeStack ? [] : service))
    return `${phraseOf(statement)}${names.length > 0 ? ` (${joined(names, "and")})` : ""} [${statement.findings[0].id}]`
  }
  return statements.flatMap((statement): ReadonlyArray<Item> => {
    if (!isFolded(statement)) return [itemOf(statement)]
    const { level } = statement
    const advice = statements.filter((one) => one.level === level && isFolded(one))
    if (statement !== advice[0]) return []
    const count = level !== "note" && advice.length > 1 ? ` (${counted(advice.length, "problem")})` : ""
    const isBrief = level === "note" && statements.some(isSerious)
    // Ignored keys are spelled out even when the other advice is shortened.
    const whole = advice.filter(({ findings }) => !isBrief || findings[0].id === "ignored-key")
    const ids = new Set(advice.flatMap((one) => (whole.includes(one) ? [] : `[${one.findings[0].id}]`)))
    const parts = [
      ...whole.map(partOf),
      ...(ids.size > 0 ? [`fix the problems above and rehearse again to see the advice on ${[...ids].join(" ")}`] : []),
    ]
    const text = `hardening: ${parts.join("; ")}${count}`
    return [{ verdict: level, subject: wholeStack, text, details: level === "known" ? [inBaseline] : [] }]
  })
}

/** Describes how many problems the safe changes fix. `partly` counts those that they fix for only some services. */
function fixedShare(whole: number, partly: number, all: number): string {
  const total = counted(all, "problem")
  if (whole === 0) return partly === 0 ? "no problem, but follow the notes" : `${partly} of ${total} in part`
  return `${whole} of ${total}${partly > 0 ? `, and ${partly} more in only some of the affected services` : ""}`
}

const isSafe = ({ proposal }: Finding): boolean => proposal !== undefined && proposal.caveat === undefined

function remedies(
  { findings, mended }: Report,
  statements: ReadonlyArray<Statement>,
  { stack, isFixed }: Rehearsed,
): ReadonlyArray<Section> {
  const problems = statements.filter(({ level }) => level === "problem" || level === "known")
  const whole = problems.filter((one) => one.findings.every(isSafe)).length
  const partly = problems.filter((one) => one.findings.some(isSafe)).length - whole
  const patch = (linesOf: typeof patchLines): ReadonlyArray<string> =>
    stack.files.flatMap(({ path, text }, i) => {
      const lines = linesOf(text, mended.files[i]?.text ?? text)
      return lines.length > 0 && stack.files.length > 1 ? [`--- ${path}`, ...lines] : lines
    })
  const share = fixedShare(whole, partly, problems.length)
  const replaced = new Set(
    findings.filter((one) => isSafe(one) && one.proposal?.edits.some(replacesTasks)).map(({ service }) => service),
  )
  const needed = [...new Set([...replaced].flatMap((name) => stack.calls.get(name) ?? []))].filter((name) =>
    replaced.has(name),
  )
  const order =
    needed.length > 0
      ? ` Deploy those of ${joined(needed, "and")} first: a caller that crashes meanwhile would be rolled back.`
      : ""
  const restart: Section = {
    text: `Deploying them replaces the containers of ${joined([...replaced], "and")}. Files outside volumes are lost.${stack.project ? "" : order}`,
  }
  const safe: Section = {
    text: `These changes fix ${share}; ${isFixed ? "they have been written" : "--fix writes them"}:`,
    code: { language: "diff", lines: patch(patchLines), short: patch(shortPatch) },
  }
  const written = new Set(
    findings.filter(isSafe).flatMap(({ proposal }) => proposal?.edits.map((edit) => JSON.stringify(edit)) ?? []),
  )
  // General advice that must wait for another fix is left out. The rehearsal after that fix proposes it.
  const hasWorse = statements.some(isSerious)
  const due = findings.filter((one) => !(isAdvice(one) && (hasWorse || one.proposal?.after)))
  const decisions = grouped(due, ({ proposal, id, service }) => proposal?.nodeLabel?.label ?? `${id} ${service}`)
  const lines = decisions.flatMap((group) => decisionOf(group, written))
  const left = problems.flatMap(({ findings: own }) => {
    const names = own.flatMap(({ service, proposal }) => (proposal ? [] : service))
    return names.length === 0 ? [] : `${own[0].id} (${joined(names, "and")})`
  })
  return [
    ...(findings.some(isSafe) ? [safe] : []),
    ...(replaced.size > 0 ? [restart] : []),
    ...(lines.length > 0 ? [{ text: "For you to decide:", code: { language: "text" as const, lines } }] : []),
    ...(left.length > 0
      ? [{ text: `No automatic fix for ${left.join(", ")}: see drydock rehearse --explain ID` }]
      : []),
  ]
}

/**
 * The lines that describe a proposal which the user has to decide on, with its steps in order. The edits in `written`
 * are left out, because they are among the safe changes.
 */
function decisionOf(group: readonly [Finding, ...Array<Finding>], written: ReadonlySet<string>): ReadonlyArray<string> {
  const [{ service, proposal }] = group
  if (proposal?.caveat === undefined) return []
  const { caveat, nodeLabel, edits, onDrydock } = proposal
  const commands = nodeLabel && [
    ...(nodeLabel.node
      ? []
      : [
          `docker service ps --filter desired-state=running --format '{{.Node}}' ${shellWord(`STACK_${nodeLabel.service}`)}`,
        ]),
    labelCommand({ node: "NODE", ...nodeLabel }),
  ]
  const heading = group.map((one) => `${one.service} [${one.id}]`).join(", ")
  const steps = [...(commands ?? []).map((line) => `$ ${line}`), ...changesOf(edits, service, written)]
  const indented = (line: string): string => `    ${line}`
  if (onDrydock === undefined) return [`${heading}: ${caveat}`, ...steps.map(indented)]

  return [
    `${heading}: Drydock keeps the task with its data, and moves both in a drain. If you run it, pass --as drydock`,
    `  on Docker Swarm, pin it to its node: ${caveat}`,
    ...steps.map(indented),
  ]
}

const changesOf = (edits: Proposal["edits"], service: string, written: ReadonlySet<string>): ReadonlyArray<string> =>
  edits
    .filter((edit) => !written.has(JSON.stringify(edit)))
    .map(({ path, value, replaces }) => {
      const [key, text] = [
        path.slice(edits.every((one) => one.path[1] === service) ? 2 : 0).join("."),
        stringify(value, { collectionStyle: "flow", lineWidth: 0 }).trim(),
      ]
      if (replaces !== undefined) return `in ${key}, replace ${replaces} with ${value}`
      return Array.isArray(value) ? `add to ${key}: ${value.join(", ")}` : `${key}: ${text}`
    })

/**
 * The JUnit cases of a report: one for each scenario, which fails if it shows a problem, and one for the findings that
 * come from the file alone.
 */
function casesOf({ outcomes }: Report, statements: ReadonlyArray<Statement>): ReadonlyArray<Case> {
  const caseOf = (name: string, seconds: number, shows: (finding: Finding) => boolean): Case => {
    const told = (...levels: ReadonlyArray<Statement["level"]>): string | undefined =>
      statements
        .flatMap(({ level, text, findings }) =>
          levels.includes(level) && findings.some(shows) ? `${text} [${findings[0].id}]` : [],
        )
        .join("\n") || undefined
    return { name, seconds, failure: told("problem"), skipped: told("known", "accepted") }
  }
  return [
    caseOf("the file is checked", 0, (finding) => finding.outcomes.length === 0),
    ...outcomes.map((outcome) =>
      caseOf(outcome.scenario.title, outcome.lasted_ms / 1_000, (finding) => finding.outcomes.includes(outcome)),
    ),
  ]
}

/** A cell of the scenario table: the lasting damage to the service, or else how long its requests failed. */
function cellOf(own: ServiceOutcome | undefined): Cell {
  if (own === undefined) return { text: "" }
  const { running, desired, failed_ms, data, waiting } = own
  const damage = running < desired ? `${running}/${desired}` : data ? "without its data" : waiting && "waits"
  return damage ? { text: damage, isBad: true } : { text: failed_ms < noticed ? "ok" : duration(failed_ms) }
}
