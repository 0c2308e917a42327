import type { StackSpecs } from "../compose/index.ts"
import { modeOf, replicasOf, type ServiceSpec } from "../core/model/index.ts"
import type { Availability, Role } from "../core/model/node.ts"
import { pluginsOf } from "../core/model/node.ts"
import { constraintsOf, nodeMatches } from "../scheduler/placement/constraint.ts"
import type { ClusterRequest } from "../sim/cluster/stack.ts"
import { describeHost, type HostSize, type Plugin } from "../sim/docker/engine/description.ts"
import { counted, listed } from "./words.ts"

/** A node of the cluster that a stack is rehearsed on. */
export interface RehearsedNode extends HostSize {
  readonly name: string
  readonly role: Role
  /** Labels of the node, as `docker node update --label-add` sets them; `labels` are its engine's. */
  readonly nodeLabels?: Readonly<Record<string, string>>
  readonly availability?: Availability
}

/** Nodes named manager1, worker1, ... */
export const nodesOf = (managers: number, workers: number): ReadonlyArray<RehearsedNode> => [
  ...Array.from({ length: managers }, (_, i) => ({ name: `manager${i + 1}`, role: "manager" as const })),
  ...Array.from({ length: workers }, (_, i) => ({ name: `worker${i + 1}`, role: "worker" as const })),
]

export const isOnManagers = ({ TaskTemplate }: ServiceSpec): boolean =>
  (TaskTemplate.Placement?.Constraints ?? []).some((text) => /^\s*node\.role\s*(==\s*manager|!=\s*worker)/i.test(text))

/** Those that meet a service's constraints. */
export function nodesFor(
  { TaskTemplate }: ServiceSpec,
  nodes: ReadonlyArray<RehearsedNode>,
): ReadonlyArray<RehearsedNode> {
  const constraints = constraintsOf(TaskTemplate)
  return nodes.filter((node) => {
    const Spec = { Role: node.role, Labels: node.nodeLabels ?? {} }
    return nodeMatches(constraints, { ID: node.name, Spec, Description: describeHost(node.name, node), Status: {} })
  })
}

/** The world that has these nodes. */
export function worldOf(nodes: ReadonlyArray<RehearsedNode>) {
  const managers = nodes.filter(({ role }) => role === "manager").length
  return {
    managers,
    workers: nodes.length - managers,
    nodes: nodes.map(({ name, role }) => ({ name, role })),
    sizes: Object.fromEntries(
      nodes.map(({ name, role: _, nodeLabels: __, availability: ___, ...size }) => [name, size]),
    ),
  }
}

/** Gives the nodes their labels and availability, once the cluster runs. */
export function prepareNodes(nodes: ReadonlyArray<RehearsedNode>, ask: ClusterRequest): void {
  const known = ask({ op: "node.list", filters: {} })
  for (const { name, nodeLabels = {}, availability = "active" } of nodes) {
    const node = known.find(({ Description }) => Description.Hostname === name)
    if (node === undefined || (availability === "active" && Object.keys(nodeLabels).length === 0)) continue
    const spec = { ...node.Spec, Labels: { ...node.Spec.Labels, ...nodeLabels }, Availability: availability }
    ask({ op: "node.update", name: node.ID, version: node.Version.Index, spec })
  }
}

/**
 * Labels and names that the stack's constraints ask for, and plugins that its volumes and logs need, given to nodes of a cluster that somebody made up: a stack that asks for
 * `node.labels.disk == ssd` is written for a cluster that has it. Says what was assumed.
 */
export function satisfyConstraints(
  nodes: ReadonlyArray<RehearsedNode>,
  stack: StackSpecs,
): { readonly nodes: ReadonlyArray<RehearsedNode>; readonly assumed: ReadonlyArray<string> } {
  const plugins = pluginsFor(stack)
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
    const lackOf = (node: RehearsedNode) => wanted.filter(({ key, value }) => valueFor(node, key) !== value)
    const names = new Set(result.map(({ name }) => name))
    // A node has all that a service asks for; what another service asks for is likely elsewhere.
    const candidates = result
      .filter((node) => !isManagers || node.role === role)
      .filter((node) =>
        lackOf(node).every(({ key, value }) => isFree(node, key) && !(key === "node.hostname" && names.has(value))),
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
      const hosts = listed(chosen.map(({ name }) => name).sort(), "and")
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

function valueFor(node: RehearsedNode, key: string): string | undefined {
  if (key === "node.hostname") return node.name
  return key.startsWith("engine.") ? node.labels?.[labelOf(key)] : node.nodeLabels?.[labelOf(key)]
}

/** Whether a node can be given another value. */
const isFree = (node: RehearsedNode, key: string): boolean =>
  key === "node.hostname" ? /^(manager|worker)\d+$/.test(node.name) : valueFor(node, key) === undefined

function withValue(node: RehearsedNode, key: string, value: string): RehearsedNode {
  if (key === "node.hostname") return { ...node, name: value }
  const label = { [labelOf(key)]: value }
  return key.startsWith("engine.")
    ? { ...node, labels: { ...node.labels, ...label } }
    : { ...node, nodeLabels: { ...node.nodeLabels, ...label } }
}

/** Its own and its engine's: "zone=a". */
export const labelsOf = ({ labels, nodeLabels }: RehearsedNode): ReadonlyArray<string> =>
  Object.entries({ ...labels, ...nodeLabels }).map(([key, value]) => `${key}=${value}`)

/** "3 managers and 1 worker". */
export function clusterName(nodes: ReadonlyArray<RehearsedNode>): string {
  const { managers, workers } = worldOf(nodes)
  return `${counted(managers, "manager")} and ${counted(workers, "worker")}`
}

/** Simulated nodes have IDs and a platform of their own, and no devices. A node's ID becomes a label; the rest is taken to be there. */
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
