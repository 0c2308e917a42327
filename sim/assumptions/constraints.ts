// Gives nodes what a stack's constraints and drivers ask for.

import type { StackSpecs } from "../../compose/index.ts"
import { modeOf, type ServiceSpec } from "../../core/model/index.ts"
import { pluginsOf, type Role } from "../../core/model/node.ts"
import { type Constraint, constraintsOf, nodeMatches } from "../../scheduler/placement/constraint.ts"
import type { Plugin } from "../docker/engine/description.ts"
import { attributesOf, type PlannedNode } from "./nodes.ts"
import { type Room, reserved, tasksOf, tasksThatFit } from "./room.ts"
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

/** A node, with the room that the services before this one have left on it. */
interface Place {
  node: PlannedNode
  room: Room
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
      room: { NanoCPUs, MemoryBytes },
      promised: [],
      given: [],
    }
  })
  const usable = places.filter(({ node: { availability = "active" } }) => !fixed.hosts || availability === "active")
  const given = stack.services.flatMap((spec) => provideFor(spec, usable, { ...fixed, taken: places }))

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

/** Gives values to nodes until those that meet a service's constraints have room for it. Returns what it has given. */
function provideFor(spec: ServiceSpec, places: ReadonlyArray<Place>, limits: Limits): ReadonlyArray<Constraint> {
  const constraints = constraintsOf(spec.TaskTemplate)
  if (constraints.length === 0) return []
  const tasks = modeOf(spec) === "replicated" ? Math.max(1, tasksOf(spec)) : 1
  const chosen = places.filter(({ node }) => meets(constraints, node))
  const isFull = (): boolean => chosen.reduce((sum, { room }) => sum + tasksThatFit(spec, room), 0) < tasks
  // Replicas were probably meant to spread. Labels that some node has already say where this service belongs.
  const spread = chosen.length === 0 ? tasks : 0

  const given: Array<Constraint> = []
  for (const place of candidatesFor(constraints, places, limits)) {
    const isWelcome = chosen.length < spread && place.node.role === (chosen[0] ?? place).node.role
    const isNeeded = isFull() && (chosen.length === 0 || tasksThatFit(spec, place.room) > 0)
    const lacking = lackOf(constraints, place.node)
    const node = isWelcome || isNeeded ? withValues(place, constraints, limits) : undefined
    if (node === undefined) continue
    place.node = node
    place.given.push(...lacking)
    given.push(...lacking)
    chosen.push(place)
  }
  occupy(spec, tasks, chosen)
  return given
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
    .map((place) => ({ place, most: tasksThatFit(spec, place.room) }))
    .sort((a, b) => Math.sign(a.most - b.most) || 0)
  let left = tasks
  for (const [i, { place, most }] of bySize.entries()) {
    const count = Math.min(most, Math.ceil(left / (bySize.length - i)))
    if (count === 0) continue
    left -= count
    place.promised.push(...constraintsOf(spec.TaskTemplate))
    const rest = (one: keyof Room): number => place.room[one] - count * reserved(spec, one)
    place.room = { NanoCPUs: rest("NanoCPUs"), MemoryBytes: rest("MemoryBytes") }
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
