import { createHmac } from "node:crypto"
import type { ClusterSpec } from "../../core/model/cluster.ts"
import { explicitMembers, type ServiceSpec } from "../../core/model/service.ts"
import type { Node, Service } from "../types.ts"
import type { SwarmContext } from "./context.ts"
import { withoutHomes } from "./homes.ts"
import { hostnameOf, type Inventory } from "./inventory.ts"
import type { MoveRecords } from "./plan.ts"
import {
  helperPrefix,
  isRetired,
  isStopped,
  networkSpec,
  nodeIdInConstraint,
  originLabel,
  parking,
  portsOf,
  resumed,
  unpaused,
  withoutMarks,
  withPorts,
} from "./specs.ts"

export type ObjectKind = "service" | "secret" | "config" | "network" | "node" | "swarm"

/** An object as both swarms would describe it: with names in place of IDs. */
interface Comparable {
  readonly kind: ObjectKind
  readonly name: string
  readonly fields: Readonly<Record<string, unknown>>
  readonly createdAt: string
  /** When somebody other than the migration last changed the object, or undefined if that is not known. */
  readonly changedAt: string | undefined
}

/** A change in the old swarm, made after the object was copied, that the new swarm does not have. */
export interface Difference {
  readonly kind: ObjectKind
  readonly name: string
  readonly fields: ReadonlyArray<string>
}

/** Names an object in the journal and in messages. */
export const objectKey = (kind: ObjectKind, name = ""): string => `${kind} ${name}`.trim()

/** Records digests of these objects of the old swarm in the journal, before they are copied. */
export function recordCopies({ journal }: SwarmContext, old: Inventory, keys: ReadonlyArray<string>): void {
  if (keys.length === 0) return
  const digests = { ...journal.records.digests }
  for (const [key, object] of comparables(old)) if (keys.includes(key)) digests[key] = digestFields(object, old)
  journal.amend({ ...journal.records, digests })
}

/** What has changed in the old swarm since it was copied, unless the new swarm has the same change. */
export function lostChanges(records: MoveRecords, old: Inventory, now: Inventory): ReadonlyArray<Difference> {
  const copies = comparables(now)
  return [...comparables(old)].flatMap(([key, original]) => {
    const copy = copies.get(key)
    if (copy === undefined) return []
    const recorded = records.digests[key]
    // Dates are compared only where digests cannot help: without a record, and for a secret that somebody has replaced
    // in both swarms.
    const isCopyNewer = Date.parse(copy.createdAt) >= Date.parse(original.changedAt ?? "")
    if (isCopyNewer && recorded === undefined) return []
    const settled = isCopyNewer && original.kind === "secret" ? "Data" : undefined

    const digests = digestFields(original, old)
    const fields = [...new Set([...Object.keys(original.fields), ...Object.keys(copy.fields)])].filter(
      (field) =>
        field !== settled &&
        (recorded === undefined || recorded[field] !== digests[field]) &&
        canonicalText(original.fields, field) !== canonicalText(copy.fields, field),
    )
    return fields.length === 0 ? [] : [{ kind: original.kind, name: original.name, fields }]
  })
}

/** The keys of objects that were copied and then removed from the old swarm only. */
export function lostRemovals(records: MoveRecords, old: Inventory, now: Inventory): ReadonlyArray<string> {
  const originals = comparables(old)
  const copies = comparables(now)
  return Object.keys(records.digests).filter((key) => !originals.has(key) && copies.has(key))
}

function comparables(inventory: Inventory): ReadonlyMap<string, Comparable> {
  const { services, secrets, configs, networks, nodes, swarm } = inventory
  const all: ReadonlyArray<Comparable> = [
    ...services
      .filter(({ Spec }) => !Spec.Name.startsWith(helperPrefix))
      .map((service) => comparableService(service, inventory)),
    ...secrets.map(({ ID, Spec, CreatedAt }) => ({
      kind: "secret" as const,
      name: Spec.Name,
      // The contents of a secret cannot change while it has the same ID.
      fields: { Data: ID, Labels: Spec.Labels },
      createdAt: CreatedAt,
      changedAt: CreatedAt,
    })),
    ...configs.map(({ Spec: { Name, ...fields }, CreatedAt, UpdatedAt }) => ({
      kind: "config" as const,
      name: Name,
      fields,
      createdAt: CreatedAt,
      changedAt: UpdatedAt,
    })),
    ...networks
      .filter(({ Ingress }) => !Ingress)
      .map((network) => ({
        kind: "network" as const,
        name: network.Name,
        fields: { ...networkSpec(network) },
        createdAt: network.Created,
        changedAt: network.Created,
      })),
    ...nodes.map(comparableNode),
    { kind: "swarm", name: "", fields: copiedSettings(swarm.Spec), createdAt: swarm.CreatedAt, changedAt: undefined },
  ]
  return new Map(all.map((object) => [objectKey(object.kind, object.name), object]))
}

/** The settings that are copied to the new swarm. */
export function copiedSettings({ Labels, Orchestration, Raft, Dispatcher, TaskDefaults, CAConfig }: ClusterSpec) {
  const { [originLabel]: _, ...own } = Labels ?? {}
  const { NodeCertExpiry } = CAConfig
  return { Labels: own, Orchestration, Raft, Dispatcher, TaskDefaults, CAConfig: { NodeCertExpiry } }
}

const comparableNode = ({ Description, Spec, CreatedAt }: Node): Comparable => ({
  kind: "node",
  name: Description.Hostname,
  fields: { ...unpaused(withoutMarks(Spec)), Name: undefined },
  createdAt: CreatedAt,
  changedAt: undefined,
})

function comparableService(service: Service, { nodes, networkNames }: Inventory): Comparable {
  const {
    Name,
    Networks: legacy,
    TaskTemplate,
    ...outer
  } = withPorts(intendedSpec(withoutHomes(withoutMarks(service.Spec))), portsOf(service))
  const { ContainerSpec = {}, Placement = {}, Networks = legacy, ...task } = TaskTemplate
  const { Labels: ContainerLabels, Secrets, Configs, ...container } = ContainerSpec

  const fields = {
    ...outer,
    ...task,
    ...container,
    ...Placement,
    ContainerLabels,
    Secrets: Secrets?.map(({ SecretID: _, ...reference }) => reference),
    Configs: Configs?.map(({ ConfigID: _, ...reference }) => reference),
    Networks: Networks?.map((network) => ({ ...network, Target: networkNames.get(network.Target ?? "") })),
    Constraints: Placement.Constraints?.filter((constraint) => constraint !== parking).map((constraint) =>
      constraint.replace(nodeIdInConstraint, (id) => hostnameOf(nodes, id) || id),
    ),
  }

  const changedAt = wasOnlyStopped(service) ? service.CreatedAt : service.UpdatedAt
  return { kind: "service", name: Name, fields, createdAt: service.CreatedAt, changedAt }
}

/** Whether a service's last update is one of the two with which the migration stops a service. */
function wasOnlyStopped({ Spec, PreviousSpec }: Service): boolean {
  if (PreviousSpec === undefined) return false
  return [isStopped, isRetired].some((holds) => holds(Spec) && !holds(PreviousSpec))
}

/**
 * The spec without the migration's own changes. If somebody has scaled the stopped service, that number of replicas is
 * kept.
 */
function intendedSpec(spec: ServiceSpec): ServiceSpec {
  return spec.Mode?.Replicated?.Replicas ? { ...resumed(spec), Mode: spec.Mode } : resumed(spec)
}

/**
 * A digest of each field. Specs may hold passwords, so the digests use a key that only the swarm knows: a reader of the
 * journal cannot guess them.
 */
function digestFields({ fields }: Comparable, { swarm }: Inventory): Readonly<Record<string, string>> {
  const digests: Record<string, string> = {}
  for (const field of Object.keys(fields)) {
    const text = canonicalText(fields, field)
    if (text !== undefined)
      digests[field] = createHmac("sha256", swarm.CreatedAt).update(text).digest("hex").slice(0, 8)
  }
  return digests
}

/** Lists that the docker command sorts whenever it updates a service. */
const unordered = ["Env", "Mounts", "Ports", "Networks", "Secrets", "Configs", "Constraints", "Groups", "Ulimits"]

const canonicalText = (fields: Comparable["fields"], field: string): string | undefined =>
  JSON.stringify(canonical(fields[field], field))

/** A value with sorted keys and without zero values, which clients add and drop as they like. */
function canonical(value: unknown, name: string): unknown {
  if (Array.isArray(value)) {
    const items = value.map((item) => JSON.stringify(canonical(item, "") ?? ""))
    if (unordered.includes(name)) items.sort()
    return items.length > 0 ? items : undefined
  }
  if (typeof value !== "object" || value === null) return value || (explicitMembers.has(name) ? value : undefined)
  const entries = Object.entries(value)
    // A label or an option counts even if its value is empty.
    .map(([key, member]) => [key, /Labels|Options$/.test(name) && member === "" ? "" : canonical(member, key)] as const)
    .filter(([, member]) => member !== undefined)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
  return entries.length > 0 ? entries : undefined
}
