// Gives nodes what a stack's constraints and drivers ask for.

import type { StackSpecs } from "../../compose/index.ts"
import { modeOf, type ServiceSpec } from "../../core/model/index.ts"
import { pluginsOf, type Role } from "../../core/model/node.ts"
import { type Constraint, constraintsOf, nodeMatches } from "../../scheduler/placement/constraint.ts"
import type { Plugin } from "../docker/engine/description.ts"
import { attributesOf, type PlannedNode } from "./nodes.ts"
import { type Capacity, reserved, tasksOf, tasksThatFit } from "./resources.ts"
import { statement } from "./words.ts"

/** The constraints of a service whose key is one of these, or begins with it and a dot. */
export const constraintsOn = (
  { TaskTemplate }: ServiceSpec,
  ...keys: ReadonlyArray<string>
): ReadonlyArray<Constraint> =>
  constraintsOf(TaskTemplate).filter(({ key }) => keys.some((one) => `${key.toLowerCase()}.`.startsWith(`${one}.`)))

/** Whether a service's constraints allow only nodes with this role. */
export function isOnlyOn(role: Role, spec: ServiceSpec): boolean {
  const allows = (one: Role): boolean => meets(constraintsOn(spec, "node.role"), { name: "", role: one })
  return allows(role) && !allows(role === "manager" ? "worker" : "manager")
}

const meets = (constraints: ReadonlyArray<Constraint>, node: PlannedNode): boolean =>
  nodeMatches(constraints, attributesOf(node))

/** Nodes as a stack expects them, and what was assumed of them, in words. */
export interface AssumedNodes {
  readonly nodes: ReadonlyArray<PlannedNode>
  readonly assumed: ReadonlyArray<string>
}

/** What `satisfyConstraints` must leave as it is. */
export interface FixedParts {
  /** Whether the hosts exist already, so that only their node labels can change. */
  readonly hosts?: boolean
  /** The nodes that keep their names. */
  readonly names?: ReadonlyArray<string>
}

/** A node, with the capacity that the services before this one have left on it. */
interface Place {
  node: PlannedNode
  capacity: Capacity
  /** The constraints of the services that count on this node. */
  readonly promised: Array<Constraint>
  /** The constraints that the node meets only because it was given their value. */
  readonly given: Array<Constraint>
}

/**
 * Gives nodes the labels and names that a stack's constraints ask for, and the plugins that it needs. A stack that asks
 * for `node.labels.disk == ssd` is written for a cluster that has enough such nodes. No label's value is replaced.
 */
export function satisfyConstraints(
  nodes: ReadonlyArray<PlannedNode>,
  stack: StackSpecs,
  fixed: FixedParts = {},
): AssumedNodes {
  const plugins = fixed.hosts ? [] : pluginsFor(stack)
  const places = nodes.map((node): Place => {
    const { NanoCPUs = 0, MemoryBytes = 0 } = attributesOf(node).Description.Resources ?? {}
    return {
      node: plugins.length === 0 ? node : { ...node, plugins },
      capacity: { NanoCPUs, MemoryBytes },
      promised: [],
      given: [],
    }
  })
  const usable = places.filter(({ node: { availability = "active" } }) => !fixed.hosts || availability === "active")
  const limits = { ...fixed, taken: places }
  // The services that are hardest to place come first. Replicas spread only over the nodes that are left.
  const demands = stack.services
    .map((spec): Demand => ({ spec, constraints: constraintsOf(spec.TaskTemplate), given: [], spread: 0 }))
    .filter(({ constraints }) => constraints.length > 0)
  for (const demand of demands.toSorted((a, b) => b.constraints.length - a.constraints.length))
    provide(demand, usable, limits)
  let spreading = demands
  while (spreading.length > 0) spreading = spreading.filter((demand) => spreadFurther(demand, usable, limits))
  const given = demands.flatMap((demand) => demand.given)

  const statements = [...new Set(given.map(wordsFor))].flatMap((words) => {
    if (words.startsWith("a node is called")) return words
    const hosts = places.flatMap(({ node, given }) => (given.some((one) => wordsFor(one) === words) ? node.name : []))
    return statement(hosts.sort(), `has ${words}`, `have ${words}`)
  })
  return {
    nodes: places.map(({ node }) => node),
    assumed: [
      ...plugins.map(({ Type, Name }) => `every node has the ${Type.toLowerCase()} plugin ${Name}`),
      ...statements,
    ],
  }
}

/** The limits for new values. `taken` has all nodes, because no two get one name. */
type Limits = FixedParts & { readonly taken: ReadonlyArray<Place> }

/** A service with constraints. */
interface Demand {
  readonly spec: ServiceSpec
  readonly constraints: ReadonlyArray<Constraint>
  /** The constraints for which some node was given a value. */
  readonly given: Array<Constraint>
  /** The number of nodes that its replicas were probably meant to spread over. */
  spread: number
}

const placesOf = ({ constraints }: Demand, places: ReadonlyArray<Place>): ReadonlyArray<Place> =>
  places.filter(({ node }) => meets(constraints, node))

/** Gives values to nodes until those that meet a service's constraints have capacity for it. */
function provide(demand: Demand, places: ReadonlyArray<Place>, limits: Limits): void {
  const { spec, constraints } = demand
  const tasks = modeOf(spec) === "replicated" ? Math.max(1, tasksOf(spec)) : 1
  const chosen = [...placesOf(demand, places)]
  const isFull = (): boolean => chosen.reduce((sum, { capacity }) => sum + tasksThatFit(spec, capacity), 0) < tasks
  for (const place of isFull() ? candidatesFor(constraints, places, limits) : []) {
    const isNeeded = isFull() && (chosen.length === 0 || tasksThatFit(spec, place.capacity) > 0)
    if (!isNeeded || !give(demand, place, limits)) continue
    // Values that some node had already say where the service belongs, so it spreads only over new ones.
    if (chosen.length === 0)
      demand.spread = Math.min(tasks, places.filter(({ node }) => node.role === place.node.role).length)
    chosen.push(place)
  }
  occupy(spec, tasks, chosen)
}

/** Gives a service one more node, if it was meant to have that. Returns whether it has got one. */
function spreadFurther(demand: Demand, places: ReadonlyArray<Place>, limits: Limits): boolean {
  if (demand.spread <= 1 || placesOf(demand, places).length >= demand.spread) return false
  const [place] = candidatesFor(demand.constraints, places, limits)
  return place !== undefined && give(demand, place, limits)
}

/** Gives a node the values that it lacks for a service. Returns whether it could have them. */
function give({ constraints, given }: Demand, place: Place, limits: Limits): boolean {
  const node = withValues(place, constraints, limits)
  if (node === undefined) return false
  for (const list of [given, place.given]) list.push(...lackOf(constraints, place.node))
  place.node = node
  return true
}

/** The nodes that could be made to meet the constraints, with the best first. */
function candidatesFor(
  constraints: ReadonlyArray<Constraint>,
  places: ReadonlyArray<Place>,
  limits: Limits,
): ReadonlyArray<Place> {
  const labelsOf = ({ node }: Place): number => Object.keys(node.nodeLabels ?? {}).length
  // Nodes with few labels are preferred, because the constraints of different services probably mean different nodes.
  return places
    .filter((place) => !meets(constraints, place.node) && withValues(place, constraints, limits))
    .reverse()
    .sort(
      (a, b) =>
        lackOf(constraints, a.node).length - lackOf(constraints, b.node).length ||
        Number(b.node.role === "worker") - Number(a.node.role === "worker") ||
        labelsOf(a) - labelsOf(b),
    )
}

/** Spreads a service's tasks over nodes that meet its constraints. Those nodes must go on meeting them. */
function occupy(spec: ServiceSpec, tasks: number, places: ReadonlyArray<Place>): void {
  const bySize = places
    .toReversed()
    .map((place) => ({ place, most: tasksThatFit(spec, place.capacity) }))
    .sort((a, b) => Math.sign(a.most - b.most) || 0)
  let left = tasks
  for (const [i, { place, most }] of bySize.entries()) {
    const count = Math.min(most, Math.ceil(left / (bySize.length - i)))
    if (count === 0) continue
    left -= count
    place.promised.push(...constraintsOf(spec.TaskTemplate))
    const rest = (one: keyof Capacity): number => place.capacity[one] - count * reserved(spec, one)
    place.capacity = { NanoCPUs: rest("NanoCPUs"), MemoryBytes: rest("MemoryBytes") }
  }
}

const lackOf = (constraints: ReadonlyArray<Constraint>, node: PlannedNode): ReadonlyArray<Constraint> =>
  constraints.filter((one) => !meets([one], node))

/** A node with the values that it lacks. Undefined if it cannot have them, or would no longer suit another service. */
function withValues(place: Place, constraints: ReadonlyArray<Constraint>, limits: Limits): PlannedNode | undefined {
  let node: PlannedNode | undefined = place.node
  for (const one of lackOf(constraints, place.node)) node = node && withValue(node, one, limits)
  return node && meets([...constraints, ...place.promised], node) ? node : undefined
}

function withValue(node: PlannedNode, { key, value, equal }: Constraint, limits: Limits): PlannedNode | undefined {
  const { hosts, names = [], taken } = limits
  const { kind, label } = partsOf(key)
  if (!equal || (hosts && kind !== "node.labels")) return undefined
  if (kind === "node.hostname") {
    const isFree = /^(manager|worker)\d+$/.test(node.name) && !names.includes(node.name)
    return isFree && !taken.some((other) => meets([{ key, value, equal }], other.node))
      ? { ...node, name: value }
      : undefined
  }
  const field = kind === "node.labels" ? "nodeLabels" : kind === "engine.labels" ? "labels" : undefined
  if (field === undefined || Object.hasOwn(node[field] ?? {}, label)) return undefined
  return { ...node, [field]: { ...node[field], [label]: value } }
}

/** The first two words of a constraint's key, which ignore case, and the label's name after them. */
function partsOf(key: string): { readonly kind: string; readonly label: string } {
  const words = key.split(".")
  return { kind: words.slice(0, 2).join(".").toLowerCase(), label: words.slice(2).join(".") }
}

/** What a node has that meets a constraint, such as "labels.disk=ssd". */
function wordsFor({ key, value }: Constraint): string {
  const { kind, label } = partsOf(key)
  if (kind === "node.hostname") return `a node is called ${value}`
  return `${kind === "engine.labels" ? "engine." : ""}labels.${label}=${value}`
}

/** Drivers that the stack's volumes, networks and logs ask for, and that do not come with Docker. */
function pluginsFor(stack: StackSpecs): ReadonlyArray<Plugin> {
  const asked = stack.services.flatMap(({ TaskTemplate: { ContainerSpec, LogDriver } }) => [
    ...(ContainerSpec?.Mounts ?? []).map(({ VolumeOptions }) => ["Volume", VolumeOptions?.DriverConfig?.Name] as const),
    ["Log", LogDriver?.Name === "none" ? undefined : LogDriver?.Name] as const,
  ])
  const networks = stack.networks.map(({ body }) => ["Network", body.Driver] as const)
  const found = new Map<string, Plugin>()
  for (const [Type, Name] of [...asked, ...networks])
    if (Name && !pluginsOf(Type).includes(Name)) found.set(`${Type} ${Name}`, { Type, Name })
  return [...found.values()]
}
