import { stringify } from "yaml"
import { shellWord } from "../../core/shell-word.ts"
import { type Finding, grouped, type Statement, statementsOf } from "../finding.ts"
import { replacesTasks } from "../findings/conditions.ts"
import { noticed } from "../findings/rule.ts"
import type { OpenedRehearsal } from "../open.ts"
import { outcomeOf, type ServiceOutcome } from "../outcome.ts"
import type { Report } from "../rehearse.ts"
import { clusterName } from "../shape.ts"
import { counted, duration, listed } from "../words.ts"
import type { Case, Cell, Item, ReportDocument, Section } from "./document.ts"
import { labelCommand, patchLines, shortPatch } from "./patch.ts"

/** What a report does not know of itself. */
export interface Rehearsed extends Pick<OpenedRehearsal, "stack" | "nodes" | "assumed" | "baseline"> {
  /** Default: the names of the stack's files. */
  readonly name?: string | undefined
  /** The safe changes are in the files by now (`--fix`). */
  readonly isFixed?: boolean
}

/** Worst first, then the changes that help, then the limits of it all. */
export function scenariosDocument(report: Report, rehearsed: Rehearsed): ReportDocument {
  const { findings, outcomes, unexamined } = report
  const { stack, nodes, assumed, baseline, name = stack.files.map(({ path }) => path).join(", ") } = rehearsed
  const statements = statementsOf(findings)
  const count = (verdict: Statement["level"]): number => statements.filter(({ level }) => level === verdict).length
  const noun = baseline ? "new problem" : "problem"
  const passed = (["known", "accepted"] as const).flatMap((verdict) =>
    count(verdict) > 0 ? `, ${count(verdict)} ${verdict}` : [],
  )
  const problems = `${count("problem") === 0 ? `no ${noun}s` : counted(count("problem"), noun)}${passed.join("")}`
  const services = outcomes[0]?.services.map(({ service }) => service) ?? []
  return {
    name,
    headline: `${name}: ${problems} in ${outcomes.length} scenarios on ${clusterName(nodes)}`,
    items: statements.map(itemOf),
    results: findings.flatMap((finding) => statementsOf([finding]).map(itemOf)),
    sections: [
      ...remedies(report, statements, rehearsed),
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

function itemOf({ level, text, detail, findings: [{ id, service, file, position, accepted }] }: Statement): Item {
  const said = level === "accepted" ? `accepted: ${accepted}` : level === "known" ? "the baseline has it, too" : detail
  return {
    verdict: level,
    id,
    subject: service,
    text,
    details: said ? [said] : [],
    location: file ? { file, position } : undefined,
  }
}

const isSafe = ({ proposal }: Finding): boolean => proposal !== undefined && proposal.caveat === undefined

function remedies(
  { findings, mended }: Report,
  statements: ReadonlyArray<Statement>,
  { stack, isFixed }: Rehearsed,
): ReadonlyArray<Section> {
  const problems = statements.filter(({ level }) => level === "problem" || level === "known")
  if (problems.length === 0) return []
  const whole = problems.filter((one) => one.findings.every(isSafe)).length
  const partly = problems.filter((one) => one.findings.some(isSafe)).length - whole
  const patch = (linesOf: typeof patchLines): ReadonlyArray<string> =>
    stack.files.flatMap(({ path, text }, i) => {
      const lines = linesOf(text, mended.files[i]?.text ?? text)
      return lines.length > 0 && stack.files.length > 1 ? [`--- ${path}`, ...lines] : lines
    })
  const share = `${whole} of ${counted(problems.length, "problem")}${partly > 0 ? `, and ${partly} in part` : ""}`
  const replaced = new Set(
    findings.filter((one) => isSafe(one) && one.proposal?.edits.some(replacesTasks)).map(({ service }) => service),
  )
  const needed = [...new Set([...replaced].flatMap((name) => stack.calls.get(name) ?? []))].filter((name) =>
    replaced.has(name),
  )
  const order =
    needed.length > 0
      ? ` Deploy those of ${listed(needed, "and")} first: a caller that ends meanwhile would be rolled back.`
      : ""
  const restart: Section = {
    text: `Deploying them replaces the tasks of ${listed([...replaced], "and")}, as any update does: what they keep outside volumes is lost.${order}`,
  }
  const safe: Section = {
    text: `These changes mend ${share}; ${isFixed ? "they are written" : "--fix writes them"}:`,
    code: { language: "diff", lines: patch(patchLines), short: patch(shortPatch) },
  }
  const written = new Set(
    findings.filter(isSafe).flatMap(({ proposal }) => proposal?.edits.map((edit) => JSON.stringify(edit)) ?? []),
  )
  const decisions = grouped(findings, ({ proposal, id, service }) => proposal?.nodeLabel?.label ?? `${id} ${service}`)
  const lines = decisions.flatMap((group) => decisionOf(group, written))
  const left = problems.flatMap(({ findings: own }) => {
    const names = own.flatMap(({ service, proposal }) => (proposal ? [] : service))
    return names.length === 0 ? [] : `${own[0].id} (${names.join(", ")})`
  })
  return [
    ...(whole + partly > 0 ? [safe] : []),
    ...(replaced.size > 0 ? [restart] : []),
    ...(lines.length > 0 ? [{ text: "For you to decide:", code: { language: "text" as const, lines } }] : []),
    ...(left.length > 0 ? [{ text: `Nothing here mends ${left.join(", ")}: see drydock rehearse --explain ID` }] : []),
  ]
}

/** One proposal of these findings, in the order in which it has to be done. `written`: the edits that are among the safe ones anyway. */
function decisionOf(group: readonly [Finding, ...Array<Finding>], written: ReadonlySet<string>): ReadonlyArray<string> {
  const [{ service, proposal }] = group
  if (proposal?.caveat === undefined) return []
  const { caveat, nodeLabel, edits } = proposal
  const commands = nodeLabel && [
    ...(nodeLabel.node
      ? []
      : [
          `docker service ps --filter desired-state=running --format '{{.Node}}' ${shellWord(`STACK_${nodeLabel.service}`)}`,
        ]),
    labelCommand({ node: "NODE", ...nodeLabel }),
  ]
  const changes = edits
    .filter((edit) => !written.has(JSON.stringify(edit)))
    .map(({ path, value }) => {
      const [key, text] = [
        path.slice(edits.every((one) => one.path[1] === service) ? 2 : 0).join("."),
        stringify(value, { collectionStyle: "flow", lineWidth: 0 }).trim(),
      ]
      return Array.isArray(value) ? `add to ${key}: ${value.join(", ")}` : `${key}: ${text}`
    })
  return [
    `${group.map((one) => `${one.service} [${one.id}]`).join(", ")}: ${caveat}`,
    ...(commands ?? []).map((line) => `    $ ${line}`),
    ...changes.map((line) => `    ${line}`),
  ]
}

/** A scenario fails when it shows a problem. What the file alone shows is a case of its own. */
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
    caseOf("the stack's file is read", 0, (finding) => finding.outcomes.length === 0),
    ...outcomes.map((outcome) =>
      caseOf(outcome.scenario.title, outcome.lasted_ms / 1_000, (finding) => finding.outcomes.includes(outcome)),
    ),
  ]
}

/** How long requests to the service failed, and what is left of it. */
function cellOf(own: ServiceOutcome | undefined): Cell {
  if (own === undefined) return { text: "" }
  const { running, desired, failed_ms, data, waiting } = own
  const damage = running < desired ? `${running}/${desired}` : data ? "without its data" : waiting && "waits"
  return damage ? { text: damage, isBad: true } : { text: failed_ms < noticed ? "ok" : duration(failed_ms) }
}
