// Gives nodes what a stack's constraints and drivers ask for.

import type { StackSpecs } from "../../compose/index.ts"
import { joined } from "../../core/counted.ts"
import { modeOf, replicasOf, type ServiceSpec } from "../../core/model/index.ts"
import { pluginsOf } from "../../core/model/node.ts"
import type { Plugin } from "../docker/engine/description.ts"
import type { PlannedNode } from "./nodes.ts"

/** Whether a service's constraints allow only managers. */
export const isOnManagers = ({ TaskTemplate }: ServiceSpec): boolean =>
  (TaskTemplate.Placement?.Constraints ?? []).some((text) => /^\s*node\.role\s*(==\s*manager|!=\s*worker)/i.test(text))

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

/**
 * Gives nodes the labels and names that a stack's constraints ask for, and the plugins that it needs. A stack that asks
 * for `node.labels.disk == ssd` is written for a cluster that has such a node. No label's value is replaced.
 */
export function satisfyConstraints(
  nodes: ReadonlyArray<PlannedNode>,
  stack: StackSpecs,
  fixed: FixedParts = {},
): AssumedNodes {
  const plugins = fixed.hosts ? [] : pluginsFor(stack)
  const result = nodes.map((node) => (plugins.length === 0 ? node : { ...node, plugins }))
  const assumed = plugins.map(({ Type, Name }) => `every node has the ${Type.toLowerCase()} plugin ${Name}`)
  for (const spec of stack.services) {
    const constraints = spec.TaskTemplate.Placement?.Constraints ?? []
    const isManagers = isOnManagers(spec)
    const role = isManagers ? "manager" : "worker"
    const wanted = constraints.flatMap((text) => {
      const [, kind = "", label = "", value = ""] =
        /^\s*(node\.hostname|(?:node|engine)\.labels\.)([^\s=!]*)\s*==\s*(.+?)\s*$/i.exec(text) ?? []
      return kind === "" ? [] : [{ key: kind.toLowerCase() + label, value }]
    })
    const lackOf = (node: PlannedNode) => wanted.filter(({ key, value }) => valueFor(node, key) !== value)
    const names = new Set(result.map(({ name }) => name))
    // A single node must meet all of a service's constraints. Nodes with few labels are preferred, because the
    // constraints of different services probably mean different nodes.
    const candidates = result
      .filter((node) => !isManagers || node.role === role)
      .filter(({ availability = "active" }) => !fixed.hosts || availability === "active")
      .filter((node) =>
        lackOf(node).every(
          ({ key, value }) => isFree(node, key, fixed) && !(key === "node.hostname" && names.has(value)),
        ),
      )
      .reverse()
      .sort(
        (a, b) =>
          lackOf(a).length - lackOf(b).length ||
          Number(b.role === role) - Number(a.role === role) ||
          Object.keys(a.nodeLabels ?? {}).length - Object.keys(b.nodeLabels ?? {}).length,
      )
    const [best] = candidates
    const isNamed = wanted.some(({ key }) => key === "node.hostname")
    const chosen = candidates
      .filter((node) => node.role === best?.role)
      .slice(0, isNamed || modeOf(spec) !== "replicated" ? 1 : Math.max(1, replicasOf(spec)))
    for (const { key, value } of best ? lackOf(best) : []) {
      const hosts = joined(chosen.map(({ name }) => name).sort(), "and")
      const label = `${key.replace(/^node\.|engine\./, "")}=${value}`
      assumed.push(
        key === "node.hostname"
          ? `a node is called ${value}`
          : `${hosts} ${chosen.length > 1 ? "have" : "has"} ${label}`,
      )
    }
    if (best && lackOf(best).length > 0)
      for (const node of chosen)
        result[result.indexOf(node)] = lackOf(node).reduce((one, { key, value }) => withValue(one, key, value), node)
  }
  return { nodes: result, assumed }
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

const labelOf = (key: string): string => key.replace(/^(node|engine)\.labels\./, "")

function valueFor(node: PlannedNode, key: string): string | undefined {
  if (key === "node.hostname") return node.name
  return key.startsWith("engine.") ? node.labels?.[labelOf(key)] : node.nodeLabels?.[labelOf(key)]
}

/** Whether a node can be given a value for this key of a constraint. */
function isFree(node: PlannedNode, key: string, { hosts, names = [] }: FixedParts): boolean {
  if (hosts && !key.startsWith("node.labels.")) return false
  if (key !== "node.hostname") return valueFor(node, key) === undefined
  return /^(manager|worker)\d+$/.test(node.name) && !names.includes(node.name)
}

function withValue(node: PlannedNode, key: string, value: string): PlannedNode {
  if (key === "node.hostname") return { ...node, name: value }
  const label = { [labelOf(key)]: value }
  return key.startsWith("engine.")
    ? { ...node, labels: { ...node.labels, ...label } }
    : { ...node, nodeLabels: { ...node.nodeLabels, ...label } }
}

/**
 * Rewrites what a simulated node cannot offer: a constraint on a node's ID becomes one on a label, and platforms and
 * devices are assumed to be there.
 */
export function withKnowableConstraints(stack: StackSpecs): {
  readonly specs: StackSpecs
  readonly assumed: ReadonlyArray<string>
} {
  const assumed = new Set<string>()
  const services = stack.services.map((spec) => {
    const { Placement, Resources } = spec.TaskTemplate
    const { GenericResources = [], ...Reservations } = Resources?.Reservations ?? {}
    if (GenericResources.length > 0) assumed.add("nodes have the generic resources that are reserved")
    const Constraints = Placement?.Constraints?.flatMap((text) => {
      if (!/^\s*node\.platform\.(arch|os\s*==\s*windows)/i.test(text))
        return text.replace(/^\s*node\.id\b/i, "node.labels.node-id")
      assumed.add(`nodes fit ${text}`)
      return []
    })
    const changed = {
      ...(Constraints && { Placement: { ...Placement, Constraints } }),
      ...(GenericResources.length > 0 && { Resources: { ...Resources, Reservations } }),
    }
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ...changed } }
  })
  return { specs: { ...stack, services }, assumed: [...assumed] }
}
