// Proposes the change that keeps services with their data: a label on the node that has the data plus a constraint, or
// on Drydock a service label.

import { descope, namespaceLabel } from "../../compose/index.ts"
import { joined } from "../../core/counted.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { claimsOfSpec } from "../../scheduler/volumes/claims.ts"
import { bindingOf, needsCapacity, type ServiceProfile, startsFirst } from "../stack/profile.ts"
import { mostFragile, readsHostFiles } from "../stack/storage.ts"
import { type Draft, edit, type Subject } from "./rule.ts"
import { sidesOf } from "./sides.ts"
import { stopFirst } from "./updates.ts"

/** The change that keeps a service with its data. It is the same for all services that share volumes. */
export function stayWithData({ stack, runsOn, as }: Subject, service: ServiceProfile): Draft | undefined {
  if (service.replicas !== 1 || service.mode !== "replicated") return undefined
  const together = sharingVolumes(service, stack)
  const canFollow = together.every(
    ({ spec, data }) => claimsOfSpec(spec).length > 0 && data.every(({ kind }) => kind === "local"),
  )
  const labels = together.map((one) => edit(one, "deploy.labels", [`${volumeLabel}=follow`]))
  if (sidesOf(as).knowsVolumes && canFollow)
    return {
      edits: labels,
      onlyIf: [
        "you accept an outage while its node is down (a drain then moves its data, and needs rsync on the nodes)",
      ],
    }
  // A node label cannot bring together services that their other constraints may keep apart.
  const places = new Set(together.flatMap(constraintsOf))
  const isApart = together.some((one) => bindingOf(one).length > 0)
  // Replicas with a host port, or with a limit per node, may not all fit on one node.
  if (together.some((one) => one.replicas > 1 && (one.hasHostPort || one.spec.TaskTemplate.Placement?.MaxReplicas)))
    return undefined
  if (together.length > 1 && (isApart || places.size > 1)) return undefined
  const writers = together.filter(({ mode, data }) => mode !== "job" && data.length > 0).map(({ name }) => name)
  const [owner = service.name] = writers
  const [label, node] = [`${owner}-data`, runsOn.get(owner)?.[0]]
  const isDatabase = service.known.data !== undefined
  const caveats = [
    "before you deploy, label the node that has the data now, and no other: without the label it stays pending, on another node it starts empty",
    ...(writers.length > 1
      ? [
          `if ${joined(writers, "and")} run on several nodes, choose whose files stay: those on other nodes are no longer used`,
        ]
      : []),
    ...together.flatMap((one) =>
      together.length > 1 && readsHostFiles(one.container) ? `the node needs the files that ${one.name} mounts` : [],
    ),
    ...(together.length > 1 ? [...places].map((text) => `the node must meet ${text}`) : []),
  ]
  return {
    edits: together.flatMap((one) => [
      edit(one, "deploy.placement.constraints", [`node.labels.${label} == true`]),
      ...(meetsItself(one) ? stopFirst(one).edits : []),
    ]),
    onlyIf: [
      ...together.flatMap((one) => (one.areReplicasMadeUp ? `${one.name} has one replica` : [])),
      `you accept an outage while its node is down${isDatabase ? "" : " (if the data is a cache, list it under stateless instead)"}`,
      ...(together.some(meetsItself) ? ["requests may fail in every update (old tasks then stop first)"] : []),
      ...(together.length > 1 && together.some((one) => one.hasReservations)
        ? ["that node has capacity for the reservations of all"]
        : []),
    ],
    caveat: caveats.join("; "),
    ...(canFollow && { onDrydock: labels }),
    nodeLabel: { label, service: owner, ...(node !== undefined && { node }) },
  }
}

/**
 * Whether a service's new task would collide with its old one on one node: wait for its place for ever, or write to the
 * same files.
 */
const meetsItself = (service: ServiceProfile): boolean =>
  (startsFirst(service) || service.spec.RollbackConfig?.Order === "start-first") &&
  (needsCapacity(service) || service.hasHostNetwork || mostFragile(service.data)?.isUploads === false)

/**
 * The service, and all that have to stay with it because they share data with it, directly or through others. Other
 * services are left out if they are global. The list is in the stack's order.
 */
function sharingVolumes(service: ServiceProfile, stack: ReadonlyArray<ServiceProfile>): ReadonlyArray<ServiceProfile> {
  const reads = (one: ServiceProfile, { data }: ServiceProfile): boolean =>
    data.some(({ source, kind, isOfOneHost }) => (kind === "local" || isOfOneHost) && sourcesOf(one).includes(source))
  const found = new Set([service])
  for (const one of found)
    for (const other of stack) if (other.mode !== "global" && (reads(one, other) || reads(other, one))) found.add(other)
  return stack.filter((one) => found.has(one))
}

const sourcesOf = ({ container, spec }: ServiceProfile): ReadonlyArray<string> =>
  (container.Mounts ?? []).map(({ Source = "" }) => descope(spec.Labels?.[namespaceLabel] ?? "", Source))

const constraintsOf = ({ spec }: ServiceProfile): ReadonlyArray<string> =>
  (spec.TaskTemplate.Placement?.Constraints ?? []).map((text) => text.trim().replace(/\s*([=!]=)\s*/, " $1 "))
