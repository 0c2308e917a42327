import { createHash } from "node:crypto"
import { namespaceLabel } from "../../compose/index.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import type { PortConfig } from "../../core/model/endpoint.ts"
import { movedLabel, slotLabelPrefix } from "../../core/model/labels/migration-labels.ts"
import { mountsOf, outlineOf } from "../../core/model/mounts.ts"
import type { NetworkCreate } from "../../core/model/network.ts"
import type { NodeSpec } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { vxlanIds } from "../../scheduler/allocator/networks.ts"
import { needsOneWriter } from "../../scheduler/data/holdings.ts"
import { constraintsOf, nodeMatches } from "../../scheduler/placement/constraint.ts"
import { CliError } from "../errors.ts"
import type { Node, Service } from "../types.ts"
import { type Inventory, networksOf, type SwarmObjects } from "./inventory.ts"
import type { ServiceMove } from "./plan.ts"

/** A constraint that no node meets. */
export const parking = "node.labels.drydock.parked==true"
/**
 * The label of a service that was stopped for the move: how many replicas it had, or "global". It is set in the same
 * update as the replicas, so the number is never lost.
 */
export const stoppedLabel = "drydock.migrate.stopped"
/** The label that holds the name of a retired service's stack, or "". */
const stackLabel = "drydock.migrate.stack"
/** The label that holds a service's own placement, as JSON, while its slots are placed one by one. */
const placementLabel = "drydock.migrate.placement"
/** The label of the new swarm that holds the ID of the old one. */
export const originLabel = "drydock.migrate.from"
/** The label of a node in the old swarm that was active until the migration paused it. */
const pausedLabel = "drydock.migrate.paused"
/** The prefix of the names of services that exist only during the move. */
export const helperPrefix = "drydock-migrate-"

export const isStopped = ({ Labels }: ServiceSpec): boolean => Labels?.[stoppedLabel] !== undefined

export const isRetired = ({ Labels }: ServiceSpec): boolean => Labels?.[stackLabel] !== undefined

export const isBeingPlaced = ({ Labels }: ServiceSpec): boolean => Labels?.[placementLabel] !== undefined

/** Matches the ID in a constraint on a node's ID. */
export const nodeIdInConstraint = /(?<=^\s*node\.id\s*[=!]=\s*)\w+/i

const constraintsIn = ({ TaskTemplate }: ServiceSpec): ReadonlyArray<string> =>
  TaskTemplate.Placement?.Constraints ?? []

const withConstraints = (spec: ServiceSpec, Constraints: ReadonlyArray<string>): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, Placement: { ...spec.TaskTemplate.Placement, Constraints } },
})

export const parked = (spec: ServiceSpec): ServiceSpec => withConstraints(spec, [...constraintsIn(spec), parking])

export function stopped(given: ServiceSpec): ServiceSpec {
  const spec = resumed(given)
  const replicated = spec.Mode?.Replicated
  const Labels = { ...spec.Labels, [stoppedLabel]: replicated ? String(replicated.Replicas ?? 1) : "global" }
  return replicated ? { ...spec, Labels, Mode: { Replicated: { Replicas: 0 } } } : parked({ ...spec, Labels })
}

/**
 * A spec that is stopped so that habitual commands cannot start it beside its successor: `service scale` finds no node
 * for it, and `stack deploy` fails because a service outside the stack has its name.
 */
export function retired(given: ServiceSpec): ServiceSpec {
  const spec = stopped(given)
  const { [namespaceLabel]: stack, ...others } = spec.Labels ?? {}
  const Labels = { ...others, [stackLabel]: stack ?? "" }
  return spec.Mode?.Replicated ? parked({ ...spec, Labels }) : { ...spec, Labels }
}

/**
 * A spec with only its first slots, at most one per node and none on the excluded nodes. If all but one of the other
 * nodes have a task, the scheduler has one choice for the next slot. Running tasks are not replaced when only the
 * placement changes.
 */
export function withFirstSlots(given: ServiceSpec, Replicas: number, excludedIds: ReadonlyArray<string>): ServiceSpec {
  const spec = resumed(given)
  const { Placement = {} } = spec.TaskTemplate
  const Constraints = [...constraintsIn(spec), ...excludedIds.map((id) => `node.id!=${id}`)]
  return {
    ...spec,
    Labels: { ...stopped(spec).Labels, [placementLabel]: JSON.stringify(Placement) },
    Mode: { Replicated: { Replicas } },
    TaskTemplate: { ...spec.TaskTemplate, Placement: { ...Placement, Constraints, MaxReplicas: 1 } },
  }
}

/** A service's spec as it was before it was stopped, retired or partly placed. */
export function resumed(given: ServiceSpec): ServiceSpec {
  const { [stoppedLabel]: replicas, [stackLabel]: stack, [placementLabel]: placement, ...others } = given.Labels ?? {}
  if (replicas === undefined) return given
  const spec: ServiceSpec = {
    ...given,
    Labels: { ...others, ...(stack && { [namespaceLabel]: stack }) },
    ...(given.Mode?.Replicated && { Mode: { Replicated: { Replicas: Number(replicas) } } }),
    ...(placement !== undefined && { TaskTemplate: { ...given.TaskTemplate, Placement: JSON.parse(placement) } }),
  }
  const constraints = constraintsIn(spec).filter((constraint) => constraint !== parking)
  return constraintsIn(spec).includes(parking) ? withConstraints(spec, constraints) : spec
}

export const paused = (spec: NodeSpec): NodeSpec =>
  spec.Availability === "active"
    ? { ...spec, Availability: "pause", Labels: { ...spec.Labels, [pausedLabel]: "true" } }
    : spec

/** A node's spec as it was before the migration paused it. */
export function unpaused(spec: NodeSpec): NodeSpec {
  const { [pausedLabel]: isOwn, ...Labels } = spec.Labels ?? {}
  return isOwn ? { ...spec, Labels, ...(spec.Availability === "pause" && { Availability: "active" }) } : spec
}

export const isEngineSocket = ({ Source = "" }: Pick<Mount, "Source">): boolean => Source.endsWith("/docker.sock")

export const writesData = (spec: ServiceSpec): boolean => mountsOf(spec).some(needsOneWriter)

export const markedAsMoved = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  Labels: { ...spec.Labels, [movedLabel]: "true" },
})

/** A spec without the labels that only the new swarm's services and nodes get. */
export function withoutMarks<Spec extends ServiceSpec | NodeSpec>(spec: Spec): Spec {
  const labels = Object.entries(spec.Labels ?? {}).filter(
    ([key]) => key !== movedLabel && !key.startsWith(slotLabelPrefix),
  )
  return spec.Labels ? { ...spec, Labels: Object.fromEntries(labels) } : spec
}

/** Whether a mount is an NFS or CIFS volume. Volumes of plugins count as local, because some are. */
export const isOnFileServer = ({ VolumeOptions }: Mount): boolean =>
  /^(nfs4?|cifs)$/.test(VolumeOptions?.DriverConfig?.Options?.type ?? "")

/** The active nodes that meet a service's constraints. */
export const eligibleNodes = ({ Spec }: Pick<Service, "Spec">, nodes: ReadonlyArray<Node>): ReadonlyArray<Node> =>
  nodes.filter((node) => node.Spec.Availability === "active" && nodeMatches(constraintsOf(Spec.TaskTemplate), node))

/**
 * A digest of what the plan depends on: a service's mounts, ports, networks and constraints, but not its image or
 * environment.
 */
export function digestOf(given: ServiceSpec): string {
  const Spec = resumed(given)
  const parts = [
    mountsOf(Spec).map(outlineOf),
    (Spec.EndpointSpec?.Ports ?? []).map(
      (port) => `${port.PublishedPort} ${port.TargetPort} ${port.Protocol} ${port.PublishMode}`,
    ),
    networksOf({ Spec }),
    constraintsIn(Spec),
  ]
  // The lists are sorted, because the docker command reorders them when it updates a service.
  return createHash("sha256")
    .update(JSON.stringify(parts.map((part) => part.toSorted())))
    .digest("hex")
    .slice(0, 16)
}

/** A service's ports, with the numbers that the swarm has chosen, because clients know those by now. */
export const portsOf = ({ Spec, Endpoint }: Pick<Service, "Spec" | "Endpoint">): ReadonlyArray<PortConfig> => {
  const asked = Spec.EndpointSpec?.Ports ?? []
  return asked.some(({ PublishedPort, PublishMode }) => !PublishedPort && PublishMode !== "host")
    ? (Endpoint?.Ports ?? asked)
    : asked
}

export const isHostPort = ({ PublishMode }: PortConfig): boolean => PublishMode === "host"

export const withPorts = (spec: ServiceSpec, Ports: ReadonlyArray<PortConfig>): ServiceSpec =>
  spec.EndpointSpec ? { ...spec, EndpointSpec: { ...spec.EndpointSpec, Ports } } : spec

export const withoutHostPorts = (spec: ServiceSpec): ServiceSpec =>
  withPorts(
    spec,
    (spec.EndpointSpec?.Ports ?? []).filter((port) => !isHostPort(port)),
  )

/** A service's spec for another swarm, where networks, secrets, configs and nodes have the same names and other IDs. */
export function translate(
  service: Pick<Service, "Spec" | "Endpoint">,
  from: Pick<Inventory, "nodes" | "networkNames">,
  to: Omit<SwarmObjects, "networks">,
): ServiceSpec {
  const { Networks: legacy, ...spec } = withPorts(resumed(service.Spec), portsOf(service))
  const { ContainerSpec = {}, Networks = legacy, Placement } = spec.TaskTemplate
  const idOf = (kind: "secret" | "config", name: string): string => {
    const found = to[`${kind}s`].find(({ Spec }) => Spec.Name === name)
    if (found === undefined) throw new CliError(`${spec.Name}: the new swarm has no ${kind} ${name}`)
    return found.ID
  }
  const nodeId = (id: string): string => {
    const name = from.nodes.find(({ ID }) => ID === id)?.Description.Hostname
    return to.nodes.find(({ Description }) => Description.Hostname === name)?.ID ?? id
  }
  const Constraints = Placement?.Constraints?.map((one) => one.replace(nodeIdInConstraint, nodeId))
  const Secrets = ContainerSpec.Secrets?.map((one) => ({ ...one, SecretID: idOf("secret", one.SecretName) }))
  const Configs = ContainerSpec.Configs?.map((one) => ({ ...one, ConfigID: idOf("config", one.ConfigName) }))
  return {
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      ContainerSpec: { ...ContainerSpec, ...(Secrets && { Secrets }), ...(Configs && { Configs }) },
      ...(Constraints && { Placement: { ...Placement, Constraints } }),
      ...(Networks && {
        Networks: Networks.map(({ Target = "", ...rest }) => ({
          ...rest,
          Target: from.networkNames.get(Target) ?? Target,
        })),
      }),
    },
  }
}

export const standInName = ({ id }: ServiceMove): string => helperPrefix + id

/**
 * The spec of a stand-in: the same containers behind ports of the routing mesh. It has no aliases or labels by which it
 * could be found, and no reservations, which the service itself has.
 */
export function standIn({ TaskTemplate, Mode }: ServiceSpec, move: ServiceMove): ServiceSpec {
  const { Reservations: _, ...Resources } = TaskTemplate.Resources ?? {}
  const Networks = (TaskTemplate.Networks ?? []).map(({ Aliases: _, ...network }) => network)
  const Ports = move.ports.flatMap(({ protocol, target, standIn }) =>
    standIn === undefined ? [] : [{ Protocol: protocol, TargetPort: target, PublishedPort: standIn }],
  )
  return {
    Name: standInName(move),
    ...(Mode && { Mode }),
    TaskTemplate: { ...TaskTemplate, Resources, Networks },
    EndpointSpec: { Ports },
  }
}

/** A network's spec without its subnets and VXLAN IDs, which the old swarm still uses. */
export function networkSpec(network: NetworkCreate): NetworkCreate {
  const { Name, Driver = "overlay", Labels = {}, Attachable = false, Internal = false, EnableIPv6 = false } = network
  const { [vxlanIds]: _, ...Options } = network.Options ?? {}
  return { Name, Driver, Scope: "swarm", Options, Labels, Attachable, Internal, EnableIPv6 }
}
