import { descope, type StackSpecs } from "../compose/index.ts"
import { modeOf, replicasOf, type ServiceSpec } from "../core/model/index.ts"
import { describeHost } from "../sim/docker/engine/description.ts"
import type { ScenarioOutcome } from "./outcome.ts"
import { type ServiceOutcome, unharmed } from "./outcome.ts"
import type { Scenario } from "./scenario.ts"
import type { RehearsedNode } from "./shape.ts"
import { programCalls } from "./stack/calls.ts"

/** Scenarios that run on one cluster at the same time. */
export interface Batch {
  readonly scenario: Scenario
  readonly parts: ReadonlyArray<Scenario>
}

/**
 * The cost of starting a thread, in scenarios on a cluster of one node. A thread has to load and warm up all code of
 * the simulation.
 */
export const threadCost = 300

/**
 * Groups scenarios of the same kind that do not affect each other: those of services that do not call each other, and
 * those of nodes that have no replicated service in common. Every other scenario is a batch of its own.
 */
export function batchesOf(scenarios: ReadonlyArray<Scenario>, surroundings: Surroundings): ReadonlyArray<Batch> {
  const batches: Array<Scenario[]> = []
  for (const scenario of scenarios) {
    const fitting = batches.find((batch) => fits(scenario, batch, surroundings))
    if (fitting) fitting.push(scenario)
    else batches.push([scenario])
  }
  return batches.flatMap((parts) => {
    const [first] = parts
    if (first === undefined) return []
    const undo = first.undo && parts.flatMap((part) => part.undo ?? [])
    const steps = together(parts)
    return [{ parts, scenario: parts.length === 1 ? first : { ...first, steps, ...(undo && { undo }) } }]
  })
}

/**
 * Groups batches into chains that can probably run on one cluster, one after the other. The longest chains come first.
 * `nodes` is the size of the cluster. A small rehearsal gets only one chain, because it is over before a second thread
 * has started.
 */
export function chainsOf(batches: ReadonlyArray<Batch>, nodes: number): ReadonlyArray<ReadonlyArray<Batch>> {
  const isSmall = batches.length * nodes < threadCost
  const chains = new Map<string, Array<Batch>>()
  for (const batch of batches) {
    const { kind, title, node } = batch.scenario
    const isOfCluster = kind === "power cut" || kind === "leader lost" || kind === "network cut"
    const key = isSmall ? "" : isOfCluster ? title : node === undefined ? "services" : kind
    chains.set(key, [...(chains.get(key) ?? []), batch])
  }
  const size = (chain: ReadonlyArray<Batch>): number =>
    chain.reduce((sum, { scenario }) => sum + scenario.steps.length, 0)
  return [...chains.values()].sort((a, b) => size(b) - size(a))
}

function fits(scenario: Scenario, batch: ReadonlyArray<Scenario>, surroundings: Surroundings): boolean {
  const { asks, placed, nodes_max, managers, hasSpareCapacity } = surroundings
  const { kind, release, service, node = "" } = scenario
  if (batch.some((one) => one.kind !== kind || one.release !== release || one.cluster?.name !== scenario.cluster?.name))
    return false
  if (service !== undefined) {
    const areRelated = (a: string, b = ""): boolean => asks.get(a)?.includes(b) || asks.get(b)?.includes(a) || false
    return hasSpareCapacity && !batch.some((one) => areRelated(service, one.service))
  }
  const own = placed.get(node)
  if (own === undefined || batch.length >= nodes_max) return false
  if (managers.has(node) && batch.some((one) => managers.has(one.node ?? ""))) return false
  return batch.every((one) => [...(placed.get(one.node ?? "") ?? own)].every((name) => !own.has(name)))
}

/** Interleaves scenarios: the first steps of all, then the second ones. A wait that they share happens only once. */
function together(parts: ReadonlyArray<Scenario>): Scenario["steps"] {
  const longest = Math.max(...parts.map(({ steps }) => steps.length))
  return Array.from({ length: longest }, (_, i) => parts.flatMap(({ steps }) => steps[i] ?? [])).flatMap((steps) => {
    const [first] = steps
    return first && "wait" in first ? [first] : steps
  })
}

/** The outcome of one scenario as if it had run alone. */
export function partOf(
  outcome: ScenarioOutcome,
  { parts }: Batch,
  scenario: Scenario,
  { placed }: Surroundings,
): ScenarioOutcome {
  if (parts.length === 1) return { ...outcome, scenario }
  const isHere = (service: string, { node = "" }: Scenario): boolean => placed.get(node)?.has(service) === true
  const services = outcome.services.flatMap((own): ReadonlyArray<ServiceOutcome> => {
    if (scenario.service !== undefined) return own.service === scenario.service ? [own] : []
    if (isHere(own.service, scenario)) return [own]
    // A service on none of the batch's nodes is global, and lost one task with each node, so its failures are split
    // evenly.
    return parts.some((part) => isHere(own.service, part))
      ? [unharmed(own)]
      : [{ ...own, failed_ms: own.failed_ms / parts.length }]
  })
  return { ...outcome, scenario, services }
}

/** The facts about a stack and its cluster that decide which scenarios can share a batch. */
export interface Surroundings {
  /** By service, the services that its simulated program calls. */
  readonly asks: ReadonlyMap<string, ReadonlyArray<string>>
  /** By node, the services with a fixed number of tasks that run there. */
  readonly placed: ReadonlyMap<string, ReadonlySet<string>>
  /** The most nodes that are lost at once. Only one of them may be a manager, to keep a quorum. */
  readonly nodes_max: number
  readonly managers: ReadonlySet<string>
  /** Whether the cluster has capacity for an extra copy of every task, so that updates can run at the same time. */
  readonly hasSpareCapacity: boolean
}

export function surroundingsOf(
  stack: StackSpecs,
  nodes: ReadonlyArray<RehearsedNode>,
  placed: ScenarioOutcome["placed"],
): Surroundings {
  const replicated = new Set(
    stack.services.filter((spec) => modeOf(spec) === "replicated").map(({ Name }) => descope(stack.namespace, Name)),
  )
  return {
    asks: programCalls(stack),
    placed: new Map(
      Object.entries(placed).map(([node, services]) => [
        node,
        new Set(services.filter((name) => replicated.has(name))),
      ]),
    ),
    nodes_max: Math.max(1, Math.floor(nodes.length / 5)),
    managers: new Set(nodes.flatMap(({ name, role }) => (role === "manager" ? [name] : []))),
    hasSpareCapacity: hasSpareCapacity(stack.services, nodes),
  }
}

/**
 * Whether all reservations take at most a third of the cluster, and those of constrained services at most a third of
 * one node.
 */
function hasSpareCapacity(services: ReadonlyArray<ServiceSpec>, nodes: ReadonlyArray<RehearsedNode>): boolean {
  const sizes = nodes.map(({ name, role: _, ...size }) => describeHost(name, size).Resources)
  const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((all, one) => all + one, 0)
  return (["NanoCPUs", "MemoryBytes"] as const).every((kind) => {
    const reserved = (spec: ServiceSpec): number =>
      (spec.TaskTemplate.Resources?.Reservations?.[kind] ?? 0) *
      (modeOf(spec) === "replicated" ? replicasOf(spec) : nodes.length)
    const bound = services.filter(({ TaskTemplate: { Placement = {} } }) => (Placement.Constraints ?? []).length > 0)
    return (
      sum(services.map(reserved)) * 3 <= sum(sizes.map((size) => size[kind])) &&
      sum(bound.map(reserved)) * 3 <= Math.min(...sizes.map((size) => size[kind]))
    )
  })
}
