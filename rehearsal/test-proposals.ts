import type { SourceFile } from "../compose/index.ts"
import type { Millis } from "../core/instant.ts"
import { StackError } from "../sim/cluster/stack.ts"
import type { Surroundings } from "./batch.ts"
import { examine, type Finding, harmIn } from "./finding.ts"
import { ruleOf } from "./findings/all.ts"
import { updateHangs } from "./findings/update-hangs.ts"
import { outcomeOf } from "./outcome.ts"
import { playAll, playProject, type RehearseOptions, subjectsOf } from "./play.ts"
import { type Scenario, start, tightUpdates, updateOf } from "./scenario.ts"
import type { RehearsedNode } from "./shape.ts"
import { editStack, isEditable, type StackEdit } from "./stack/edit.ts"
import { locatorOf } from "./stack/locate.ts"
import { profilesOf, type RehearsedStack } from "./stack/profile.ts"

/** The stack's files after every safe change that helps has been applied. */
export interface Mended {
  readonly files: ReadonlyArray<SourceFile>
  /** The text of the first file. */
  readonly text: string
  /** Labels that nodes need for the changes that are left to the user, as far as `--like` identifies the nodes. */
  readonly labels: ReadonlyArray<{ readonly node: string; readonly label: string }>
}

/** The caveat for a proposal whose edit cannot be made automatically, and which is therefore not tested. */
const byHand = ({ files }: RehearsedStack): string =>
  files.every(({ text }) => isEditable(text))
    ? "edit this yourself: the value comes from a variable or another file, or other services share it (not tested)"
    : "edit this yourself: --fix cannot parse the layout of this file, although Docker can (not tested)"

/**
 * Tests the proposals: first the safe ones, which have to hold on their own, then on top of them those that the user
 * has to decide. Findings keep the proposals that help and do no harm, and untested, with a caveat, those that cannot
 * be written into the files.
 */
export async function testProposals(
  options: RehearseOptions,
  surroundings: Surroundings,
  found: ReadonlyArray<Finding>,
): Promise<{ readonly findings: ReadonlyArray<Finding>; readonly mended: Mended }> {
  const proposing = options.stack.files.length === 0 ? [] : found.filter(({ proposal }) => proposal?.edits.length)
  const helping = new Map<Finding, Millis>()
  const unwritable = new Set<Finding>()
  let { files } = options.stack
  for (const isSafe of [true, false]) {
    const settled = [...helping.keys()]
    let tried = proposing.filter(({ proposal }) => (proposal?.caveat === undefined) === isSafe)
    let unsure = tried
    while (tried.length > 0) {
      const edited = withEdits(options, [...settled, ...tried])
      const refused = tried.filter((finding) => edited.refused.includes(finding))
      for (const finding of refused) unwritable.add(finding)
      if (refused.length === 0 && unsure.length > 0) {
        const changed = {
          ...options,
          stack: edited.stack,
          nodes: withLabels(options.nodes, tried),
        }
        for (const finding of unsure) helping.delete(finding)
        for (const [finding, harm] of await trial(changed, surroundings, unsure, found)) helping.set(finding, harm)
      }
      const dropped = refused.length > 0 ? refused : tried.filter((finding) => !helping.has(finding))
      if (dropped.length === 0) {
        if (isSafe) files = edited.stack.files
        break
      }
      for (const finding of dropped) helping.delete(finding)
      tried = tried.filter((finding) => !dropped.includes(finding))
      // A proposal may only have helped together with an edit that is now gone.
      const kept = editsOf([...settled, ...tried])
      const lacking = [...editsOf(dropped)].flatMap(([key, { path }]) => (kept.has(key) ? [] : [path[1]]))
      unsure = tried.filter((finding) => !helping.has(finding) || lacking.includes(finding.service))
    }
  }
  const findings = found.map((finding): Finding => {
    const { proposal, ...seen } = finding
    const mended_ms = helping.get(finding)
    // A note becomes a problem if it has a fix, unless it depends on something unknown.
    const level = finding.condition === undefined ? "problem" : finding.level
    if (mended_ms !== undefined) return { ...finding, level, mended_ms }
    if (proposal === undefined || !unwritable.has(finding)) return seen
    return {
      ...seen,
      level,
      proposal: { ...proposal, caveat: [proposal.caveat ?? [], byHand(options.stack)].flat().join("; ") },
    }
  })
  const homes = new Map(findings.map(({ proposal }) => [proposal?.nodeLabel?.label, proposal?.nodeLabel?.node]))
  const labels = [...homes].flatMap(([label, node]) => (label && node ? [{ node, label }] : []))
  return { findings, mended: { files, text: files[0]?.text ?? "", labels } }
}

/**
 * Runs the changed stack: its start, the scenario that went worst for each finding, and a good release of each service, on small clusters too. Returns the
 * remaining harm of each finding that is fixed without a new problem for a service that it changes.
 */
async function trial(
  options: RehearseOptions,
  surroundings: Surroundings,
  tried: ReadonlyArray<Finding>,
  before: ReadonlyArray<Finding>,
): Promise<ReadonlyMap<Finding, Millis>> {
  const changed = profilesOf(options.stack, options.images).filter(
    ({ name, mode }) => mode !== "job" && tried.some(({ service }) => service === name),
  )
  const scenarios: ReadonlyArray<Scenario> = [
    start,
    ...tried.flatMap(({ outcomes }) => outcomes[0]?.scenario ?? []),
    ...changed.map(({ name }) => updateOf(name, "good")),
    ...(options.isClusterGuessed ? tightUpdates(options.stack.specs, changed) : []),
  ]
  const distinct = [...new Map(scenarios.map((one) => [one.title, one])).values()]
  // Nodes are lost one at a time (`nodes_max: 1`), because a service that now stays with its data waits for its node.
  const { project } = options.stack
  const outcomes = await (project
    ? playProject({ ...options, previous: undefined }, project)
    : playAll(options, { ...surroundings, nodes_max: 1 }, distinct))
  const after = subjectsOf(options, outcomes)
    .flatMap(examine)
    .filter(({ id, level }) => (level === "problem" && !ruleOf(id).isOfChange) || id === updateHangs.id)
  const isNew = ({ id, service }: (typeof after)[number]): boolean =>
    !before.some((one) => one.id === id && one.service === service)
  return new Map(
    tried.flatMap((finding) => {
      const { id, service, harm_ms } = finding
      const again = outcomes.find(({ scenario }) => scenario.title === finding.outcomes[0]?.scenario.title)
      const left = harmIn(again, ruleOf(id), service) ?? 0
      const touched = [service, ...(finding.proposal?.edits ?? []).map(({ path }) => path[1])]
      const isBad = after.some(
        (one) => (one.service === service && one.id === id) || (touched.includes(one.service) && isNew(one)),
      )
      return isBad || left > harm_ms / 2 ? [] : [[finding, left]]
    }),
  )
}

/** The distinct edits, by their JSON text. */
const editsOf = (findings: ReadonlyArray<Finding>): ReadonlyMap<string, StackEdit> =>
  new Map(findings.flatMap(({ proposal }) => proposal?.edits ?? []).map((edit) => [JSON.stringify(edit), edit]))

/**
 * The stack with the findings' edits, each in the file that decides its key. `refused` are the findings with an edit
 * that cannot be made.
 */
function withEdits(
  { stack, read }: RehearseOptions,
  findings: ReadonlyArray<Finding>,
): { readonly stack: RehearsedStack; readonly refused: ReadonlyArray<Finding> } {
  const edits = [...editsOf(findings).values()]
  const locate = locatorOf(stack.files)
  // If the edited files are refused, they are tried with version 3.8, since older versions lack keys such as `order`.
  for (const version of [[], [{ path: ["version"], value: "3.8" }]]) {
    const edited = stack.files.map(({ path, text }) => ({
      path,
      ...editStack(text, [...version, ...edits.filter((edit) => locate(edit.path).file === path)]),
    }))
    const files = edited.map(({ path, text }) => ({ path, text }))
    const left = edited.flatMap(({ refused }) => refused).map((edit) => JSON.stringify(edit))
    try {
      return {
        stack: read(files),
        refused: findings.filter((one) => left.some((key) => editsOf([one]).has(key))),
      }
    } catch (error) {
      if (!(error instanceof StackError)) throw error
    }
  }
  return { stack, refused: findings }
}

/** Puts each label that a proposal needs on the one node that had the data. */
function withLabels(
  nodes: ReadonlyArray<RehearsedNode>,
  findings: ReadonlyArray<Finding>,
): ReadonlyArray<RehearsedNode> {
  const homes = new Map(
    findings.flatMap(({ proposal, service, outcomes: [worst] }) =>
      proposal?.nodeLabel?.service === service && worst
        ? [[proposal.nodeLabel.label, outcomeOf(worst, service)?.data?.from]]
        : [],
    ),
  )
  return nodes.map((node) => {
    const added = [...homes].flatMap(([label, home]) => (home === node.name ? [[label, "true"]] : []))
    return added.length === 0 ? node : { ...node, nodeLabels: { ...node.nodeLabels, ...Object.fromEntries(added) } }
  })
}
