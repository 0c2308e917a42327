import type { StackSpecs } from "../../compose/index.ts"
import type { Millis } from "../../core/instant.ts"
import { StackError } from "../cluster/stack.ts"
import type { ImageBehaviour } from "../machine/engine/image-behaviour.ts"
import { mayOverlap, type Proposal } from "./advice.ts"
import { type Batch, batchesOf, chainsOf, partOf, type Surroundings, surroundingsOf } from "./batch.ts"
import type { Player } from "./job.ts"
import { isWhole } from "./outcome.ts"
import type { RehearsalOptions } from "./rehearsal.ts"
import type { ScenarioOutcome } from "./run-scenario.ts"
import { allScenarios, type Scenario, start } from "./scenario.ts"
import type { RehearsedNode } from "./shape.ts"
import { editStack, positionsIn, type StackEdit } from "./stack/edit.ts"
import { profilesOf } from "./stack/profile.ts"
import { harmOf, outcomeOf, type Symptom, symptomsOf, themes } from "./symptoms.ts"

/** A stack file as it is rehearsed. */
export interface RehearsedStack {
  readonly text: string
  readonly specs: StackSpecs
  /** Which services call which. */
  readonly calls: ReadonlyMap<string, ReadonlyArray<string>>
}

export interface RehearseOptions {
  readonly stack: RehearsedStack
  readonly nodes: ReadonlyArray<RehearsedNode>
  readonly seed: string | number
  /** What runs on the cluster besides. */
  readonly others?: StackSpecs | undefined
  readonly images?: ReadonlyArray<ImageBehaviour>
  /** Whose time-outs the managers have. */
  readonly as?: RehearsalOptions["as"]
  /** Reads the stack file anew when its text has been changed. */
  readonly read: (text: string) => StackSpecs
  readonly player: Player
}

/** Something about a service that its owner should know. */
export interface Finding extends Symptom {
  /** A problem can be mended, or must be; a note is how things are. */
  readonly level: "problem" | "note"
  /** Where the stack file says what leads to it. */
  readonly position: { readonly line: number; readonly column: number }
  /** In the scenario that shows it worst. */
  readonly harm_ms: Millis
  /** What that became when the proposal was played. Undefined: there is none that helps. */
  readonly mended_ms?: Millis
}

/** The stack file with everything that helps. */
export interface Mended {
  readonly text: string
  /** That nodes need for it. */
  readonly labels: ReadonlyArray<NonNullable<Proposal["nodeLabel"]>>
}

export interface Report {
  /** The worst themes first, and in the order of the file. */
  readonly findings: ReadonlyArray<Finding>
  readonly outcomes: ReadonlyArray<ScenarioOutcome>
  readonly mended: Mended
}

/** Plays everything that sooner or later happens to a stack, and looks for changes to its file that help. */
export async function rehearse(options: RehearseOptions): Promise<Report> {
  const { stack, nodes } = options
  const profiles = profilesOf(stack.specs, stack.calls, options.images)
  const [[started] = []] = await options.player.scenarios([
    { ...runOptions(options, options.seed), scenarios: [start] },
  ])
  if (started === undefined) throw new Error("the stack was not played")
  const surroundings = surroundingsOf(stack.specs, nodes, started.placed)
  const outcomes = await playAll(
    options,
    surroundings,
    allScenarios(nodes, new Set(Object.keys(started.placed)), profiles),
  )
  const symptoms = profiles.flatMap((profile) => symptomsOf(profile, started, outcomes))
  const { helping, text } = await tryProposals(options, surroundings, symptoms)
  // What these lack for a smooth update is a health check that only their owner can write.
  const unchecked = new Set(
    profiles
      .filter((profile) => !profile.hasHealthcheck && !profile.healthcheck && mayOverlap(profile))
      .map(({ name }) => name),
  )
  const positionOf = positionsIn(stack.text)
  const findings = symptoms.map((symptom): Finding => {
    const harm_ms = harmOf(symptom, symptom.outcomes[0])
    const mended_ms = helping.get(symptom)
    const isProblem =
      mended_ms !== undefined ||
      seriousThemes.has(symptom.theme) ||
      (symptom.theme === "fails in updates" && unchecked.has(symptom.service))
    const position = positionOf(symptom.path)
    const { proposal, ...seen } = symptom
    return {
      ...seen,
      level: isProblem ? "problem" : "note",
      position,
      harm_ms,
      ...(mended_ms !== undefined && { proposal, mended_ms }),
    }
  })
  const labels = [...helping.keys()].flatMap(({ proposal }) => proposal?.nodeLabel ?? [])
  return { findings: findings.sort(worstFirst), outcomes: [started, ...outcomes], mended: { text, labels } }
}

/** Of these, one has to know even if no change of the file helps. */
const seriousThemes = new Set<Symptom["theme"]>([
  "does not start",
  "loses volume",
  "has no volume",
  "does not return",
  "no health check",
])

const worstFirst = (a: Finding, b: Finding): number =>
  Number(b.level === "problem") - Number(a.level === "problem") ||
  themes.indexOf(a.theme) - themes.indexOf(b.theme) ||
  a.position.line - b.position.line

/** What every run of a rehearsal has in common. */
export const runOptions = (
  { nodes, stack, others, images = [], as }: Omit<RehearseOptions, "seed" | "player">,
  seed: string | number,
): RehearsalOptions => ({ seed, nodes, stack: stack.specs, others, images, as })

/** The outcome of each scenario, played together where that changes nothing. */
async function playAll(
  opened: RehearseOptions,
  surroundings: Surroundings,
  scenarios: ReadonlyArray<Scenario>,
): Promise<ReadonlyArray<ScenarioOutcome>> {
  const outcomes = new Map<Scenario, ScenarioOutcome>()
  const play = async (batches: ReadonlyArray<Batch>): Promise<void> => {
    const options = runOptions(opened, opened.seed)
    const chains = chainsOf(batches, opened.nodes.length)
    const played = await opened.player.scenarios(
      chains.map((chain) => ({ ...options, scenarios: chain.map(({ scenario }) => scenario) })),
    )
    const all = played.flat()
    for (const [i, batch] of chains.flat().entries()) {
      const outcome = all[i]
      for (const part of outcome ? batch.parts : [])
        if (outcome) outcomes.set(part, partOf(outcome, batch, part, surroundings))
    }
  }
  const batches = batchesOf(scenarios, surroundings)
  await play(batches)
  // Whether a service lacks a node or room for two nodes' tasks shows when one is lost alone.
  const doubtful = batches.flatMap(({ parts }) =>
    parts.filter((part) => parts.length > 1 && part.node && !outcomes.get(part)?.services.every(isWhole)),
  )
  await play(doubtful.map((scenario) => ({ scenario, parts: [scenario] })))
  return scenarios.flatMap((scenario) => outcomes.get(scenario) ?? [])
}

/**
 * Makes all proposed changes together and plays again, for each, the scenario that went worst. Those that do not help are left out, and the services that
 * had them are played once more.
 */
async function tryProposals(
  options: RehearseOptions,
  surroundings: Surroundings,
  symptoms: ReadonlyArray<Symptom>,
): Promise<{ readonly helping: ReadonlyMap<Symptom, Millis>; readonly text: string }> {
  let tried = symptoms.filter(({ proposal }) => proposal !== undefined)
  let unsure = tried
  const mended = new Map<Symptom, Millis>()
  while (unsure.length > 0) {
    const { specs } = withEdits(options, tried)
    const stack = { ...options.stack, specs }
    const nodes = withLabels(options.nodes, tried)
    const scenarios = [...new Set(unsure.flatMap(({ outcomes }) => outcomes[0]?.scenario ?? []))]
    // Services that stay with their data wait for their nodes: that shows when each is lost alone.
    const [started, ...played] = await playAll({ ...options, stack, nodes }, { ...surroundings, nodes_max: 1 }, [
      start,
      ...scenarios,
    ])
    const after = new Map(scenarios.map((scenario, i) => [scenario, played[i]]))
    const helping = (symptom: Symptom): boolean => {
      const [worst] = symptom.outcomes
      const harm = harmOf(symptom, worst && after.get(worst.scenario))
      mended.set(symptom, harm)
      // A service that no longer starts, e.g. since its health check fails, is not helped.
      const own = started && outcomeOf(started, symptom.service)
      return own !== undefined && isWhole(own) && harm < harmOf(symptom, worst) / 2
    }
    const useless = new Set(unsure.filter((symptom) => !helping(symptom)))
    const changed = new Set([...useless].map(({ service }) => service))
    tried = tried.filter((symptom) => !useless.has(symptom))
    unsure = tried.filter(({ service }) => changed.has(service))
  }
  const { text } = withEdits(options, tried)
  return { helping: new Map(tried.map((one) => [one, mended.get(one) ?? 0])), text }
}

/** The stack file with each edit once; one that cannot be made is left out. */
function withEdits(
  { stack, read }: RehearseOptions,
  symptoms: ReadonlyArray<Symptom>,
): { readonly text: string; readonly specs: StackSpecs } {
  const edits = new Map<string, StackEdit>()
  for (const { proposal } of symptoms) for (const edit of proposal?.edits ?? []) edits.set(JSON.stringify(edit), edit)
  // An old version of the format does not know keys such as `order`.
  for (const version of [[], [{ path: ["version"], value: "3.8" }]]) {
    const { text } = editStack(stack.text, [...version, ...edits.values()])
    try {
      return { text, specs: read(text) }
    } catch (error) {
      if (!(error instanceof StackError)) throw error
    }
  }
  return stack
}

const withLabels = (
  nodes: ReadonlyArray<RehearsedNode>,
  symptoms: ReadonlyArray<Symptom>,
): ReadonlyArray<RehearsedNode> =>
  nodes.map((node) => {
    const labels = symptoms
      .flatMap(({ proposal }) => proposal?.nodeLabel ?? [])
      .filter((label) => label.node === node.name)
    const added = Object.fromEntries(labels.map(({ label }) => [label, "true"]))
    return labels.length === 0 ? node : { ...node, nodeLabels: { ...node.nodeLabels, ...added } }
  })
