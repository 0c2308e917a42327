import type { SourceFile } from "../../compose/index.ts"
import { type Finding, statementsOf } from "../finding.ts"
import { ruleOf } from "../findings/all.ts"
import { outcomeOf, type ScenarioOutcome } from "../outcome.ts"
import type { Report } from "../rehearse.ts"
import { withoutPasswords } from "./file-passwords.ts"

/** A label for the node that has a service's data. */
interface NodeLabel {
  readonly label: string
  readonly service: string
  readonly node: string
  /** Set if `node` is where the data was in the simulation. In the user's swarm it may be on another node. */
  readonly isSimulated?: true
}

/**
 * Builds what `--json` prints. Programs rely on a `node` in each node label, so the simulated node fills in if the real
 * one is unknown. Reports for people never do that, because their commands are meant to be copied.
 */
export function reportJson(report: Report, files: ReadonlyArray<SourceFile>, target: string): unknown {
  const labels = new Map<string, NodeLabel>()
  const findings = report.findings.map((bare) => {
    const [{ text = "", detail = "" } = {}] = statementsOf([bare])
    const finding = {
      ...bare,
      outcomes: bare.outcomes.map(reported),
      title: text,
      advice: [detail, ruleOf(bare.id).page.remedy].filter(Boolean).join(". "),
    }
    const found = nodeLabelOf(finding, report)
    if (found === undefined) return finding
    // Services that share a volume share the label, and so its node.
    const nodeLabel = labels.get(found.label) ?? found
    labels.set(nodeLabel.label, nodeLabel)
    return { ...finding, proposal: { ...finding.proposal, nodeLabel } }
  })
  const { timeline: start, failure } = report.outcomes[0] ?? {}
  const mended = {
    files: shown(report.mended.files),
    text: withoutPasswords(report.mended.text),
    labels: [...labels.values()],
  }
  const outcomes = report.outcomes.map(reported)
  // With `files`, a later run can rehearse the deployment from this report's version.
  return {
    target,
    ...report,
    findings,
    outcomes,
    mended,
    files: shown(files),
    scenarios: outcomes.length,
    start,
    failure,
  }
}

const shown = (files: ReadonlyArray<SourceFile>): ReadonlyArray<SourceFile> =>
  files.map((file) => ({ ...file, text: withoutPasswords(file.text) }))

const reported = (outcome: ScenarioOutcome): ScenarioOutcome => ({
  ...outcome,
  services: outcome.services.map(({ programFails: _, ...own }) => own),
})

function nodeLabelOf({ proposal, outcomes: [worst] }: Finding, { outcomes: [start] }: Report): NodeLabel | undefined {
  if (proposal?.nodeLabel === undefined) return undefined
  const { label, service, node } = proposal.nodeLabel
  if (node !== undefined) return { label, service, node }
  const [firstNode = ""] = Object.entries(start?.placed ?? {}).find(([, names]) => names.includes(service)) ?? []
  const dataNode = worst && outcomeOf(worst, service)?.data?.from
  return { label, service, node: dataNode ?? firstNode, isSimulated: true }
}
