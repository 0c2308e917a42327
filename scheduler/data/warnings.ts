// The managers' warnings about the volumes in a service's spec.

import { isKnownDatabase } from "../../core/model/data/databases.ts"
import { hasKeepLabel } from "../../core/model/data/kept-volumes.ts"
import { needsItsData } from "../../core/model/data/servers.ts"
import { modeOf } from "../../core/model/defaults.ts"
import { asksForHomes, labelledPolicy, overlapLabel, volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { usesOf } from "../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import { shellWord } from "../../core/shell-word.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { groupOf, keyTies, servicesOf } from "../groups/graph.ts"
import { isEqualSpec } from "../spec-equality.ts"
import { oneEachAdvice } from "../volumes/advice.ts"
import { bindingOf, defaultPolicy, recordsOf } from "../volumes/binding.ts"
import { claimsOfService, claimsOfSpec } from "../volumes/claims.ts"
import { hostOf } from "../volumes/records.ts"
import { replicaAdvice } from "../volumes/surplus.ts"
import { acceptsNode, isSpread, liveUsers, protects, serviceNamed } from "../volumes/users.ts"
import { isOwnData } from "./holdings.ts"
import { ownCopyWarnings } from "./own-copy-warnings.ts"
import { allowsOverlap, returningWriter, secondWriters } from "./sharing.ts"
import { soleDataOf, soleSlotOf } from "./sole-server.ts"

/** Warnings for the cases in which volumes make a service run otherwise than its spec suggests. */
export function volumeWarnings(reader: Reader, service: Service): ReadonlyArray<string> | null {
  if (!policyOf(reader).knowsVolumes) return null
  const homes = boundByHomes(reader, service)
  const warnings = [
    ...(homes.length > 0 ? homes : unboundMounts(service.Spec)),
    ...(homes.length > 0 ? [] : soleServer(reader, service)),
    ...changedOrder(reader, service),
    ...duplicateServices(reader, service),
    ...ownCopyWarnings(reader, service),
    ...blockedMoves(reader, service),
    ...leftByOtherStack(reader, service),
    ...apartFromGroup(reader, service),
  ]
  return warnings.length === 0 ? null : warnings
}

function unboundMounts(spec: ServiceSpec): ReadonlyArray<string> {
  if (!asksForHomes(spec) || hasKeepLabel(spec.Labels)) return []
  const claims = claimsOfSpec(spec)
  const volumes = usesOf(spec).filter(({ isVolume }) => isVolume)
  if (volumes.length === 0) return [`${volumeLabel} has no effect on ${spec.Name}: it mounts no volume`]
  const reason = modeOf(spec).startsWith("global")
    ? "the service is global"
    : "only a named local volume without options has a home, and only if one replica or slot uses it"
  return volumes
    .filter(({ target }) => (labelledPolicy(spec.Labels, target) ?? "per-node") !== "per-node")
    .filter(({ mount }) => !claims.some((claim) => claim.mount === mount))
    .map(({ target }) => `${volumeLabel} has no effect on the volume at ${target} of ${spec.Name}: ${reason}`)
}

function boundByHomes(reader: Reader, service: Service): ReadonlyArray<string> {
  const { Name } = service.Spec
  const bindings = recordsOf(reader, claimsOfService(reader, service, 1)).flatMap((record) => {
    // A new service is recorded as a user only with its first task, so it is added here for the check.
    const known = record.Users.find(({ Service }) => Service === Name)
    const binding = bindingOf(reader, known ? record : { ...record, Users: [...record.Users, { Service: Name }] })
    const own = binding.bound.find((user) => user.service.ID === service.ID)
    return record.Fixed && own ? { record, known, own, ...binding } : []
  })

  // A project needs no warning, because the gatherer moves its volumes to one node.
  const [first] = bindings
  const apart = bindings.find(({ record }) => record.Home !== first?.record.Home)
  if (first && apart && (first.isImplied || apart.isImplied)) {
    const places = [first, apart].map(({ record }) => `${record.ID} on ${hostOf(reader, record.Home)}`).join(" and ")
    return [`${Name} waits for volumes ${places} to be on one node. Move one with 'drydock volume move'`]
  }

  return bindings.flatMap(({ record, known, own, policy, owners, isImplied }) => {
    const volume = `volume ${record.ID}`
    const home = hostOf(reader, record.Home)
    const optOut = `${volumeLabel}=per-node`
    if (!owners.includes(own) && !acceptsNode(service, reader.get("nodes", record.Home ?? "")))
      return [`${Name} waits for ${volume}: its constraints exclude ${home}, which has the data`]
    if (isSpread(own))
      return [
        `${Name} runs only on the node with ${volume}, now ${home}. For a volume on each node, which starts empty, give ${Name} the label ${optOut}`,
      ]
    if (own.claim.isShared && isImplied && soleSlotOf(reader, service) === undefined)
      return [
        `${Name}.${own.slot} stays with ${volume}, now on ${home}, and other nodes have their own copy. If it may start on another or an empty copy instead of waiting, set ${optOut}`,
      ]
    if (own.claim.isShared)
      return [
        `only ${Name}.${own.slot} runs, because ${volume} is protected. For more replicas, ${replicaAdvice(reader, record)}`,
      ]
    const hasLostLabel = !isImplied && known?.Label !== undefined && own.claim.label === undefined
    if (!hasLostLabel) return []
    const advice = needsItsData(service.Spec) ? "" : `. To let the service start empty on another node, set ${optOut}`
    return [`${volume} keeps the policy ${policy} without the label${advice}`]
  })
}

function soleServer(reader: Reader, service: Service): ReadonlyArray<string> {
  const slot = soleSlotOf(reader, service)
  if (slot === undefined) return []
  const fact = `only ${service.Spec.Name}.${slot} runs, because it has the database's data in ${soleDataOf(reader, service)}`
  return [`${fact}; ${oneEachAdvice}`]
}

function changedOrder(reader: Reader, service: Service): ReadonlyArray<string> {
  const { Name, UpdateConfig, RollbackConfig } = service.Spec
  const startsFirst = UpdateConfig?.Order === "start-first" || RollbackConfig?.Order === "start-first"
  const overlaps = allowsOverlap(service.Spec)
  if (overlaps && UpdateConfig?.Order !== "start-first")
    return [`${overlapLabel} has no effect on the updates of ${Name}: their order is not start-first`]

  const claim = startsFirst ? returningWriter(reader, service) : undefined
  if (!claim?.mount.Source) return []
  const reason = `so that two tasks do not write to volume ${claim.name}`
  const isProtected =
    reader.get("volumes", claim.name)?.Fixed || protects(claim.label ?? defaultPolicy(reader) ?? "follow")
  if (overlaps && isProtected) return []

  const fact = `${Name} is updated stop-first, ${reason}`
  if (isKnownDatabase(service.Spec)) return [fact]
  const labels = [...(isProtected ? [] : [`${volumeLabel}=follow`]), ...(overlaps ? [] : [`${overlapLabel}=true`])]
  return [`${fact}. If they may, and it has no embedded database, set ${labels.join(" and ")}`]
}

/**
 * Warns of two services with the same command that write to one volume. They are probably a renamed service and its old
 * self, which `docker stack deploy` leaves running.
 */
function duplicateServices(reader: Reader, { Spec }: Service): ReadonlyArray<string> {
  const program = ({ TaskTemplate: { ContainerSpec } }: ServiceSpec) => [
    ContainerSpec?.Image,
    ContainerSpec?.Command,
    ContainerSpec?.Args,
  ]
  const users = recordsOf(reader, claimsOfSpec(Spec)).flatMap((record) => liveUsers(reader, record))
  const alike = [...new Set(users.map(({ service }) => service.Spec))].filter((other) =>
    isEqualSpec(program(other), program(Spec)),
  )
  return secondWriters([Spec], alike).map(({ message }) => `${message}. If one replaces the other, remove the old one`)
}

/** Warns of a global service that writes to every copy of a protected volume, so that no node can take it in a drain. */
function blockedMoves(reader: Reader, service: Service): ReadonlyArray<string> {
  if (modeOf(service.Spec) !== "global") return []
  const written = claimsOfService(reader, service, 1).filter(({ isWritable }) => isWritable)
  return recordsOf(reader, written).flatMap((record) => {
    const { owners, isImplied } = bindingOf(reader, record)
    const [owner] = isImplied ? owners : []
    if (owner === undefined) return []
    const fact = `${service.Spec.Name} writes to each node's copy of volume ${record.ID}, so a drain cannot move that with ${owner.user.Service}`
    const optOut = `. If ${owner.user.Service} may start empty on another node, give it the label ${volumeLabel}=per-node instead`
    return `${fact}. Mount it read-only${needsItsData(owner.service.Spec) ? "" : optOut}`
  })
}

/**
 * Warns of a new volume if a removed stack has left data under the same names of service and volume. That stack has
 * probably been renamed.
 */
function leftByOtherStack(reader: Reader, { Spec }: Service): ReadonlyArray<string> {
  const stack = stackNameOf(Spec)
  const isOfStack = (name: string): boolean => name.startsWith(`${stack}_`)
  if (stack === undefined || !isOfStack(Spec.Name)) return []

  const added = claimsOfSpec(Spec).filter(
    (claim) => isOwnData(claim) && isOfStack(claim.name) && !reader.get("volumes", claim.name),
  )
  return added.flatMap(({ name }) => {
    const [volumeKey, serviceKey] = [name.slice(stack.length), Spec.Name.slice(stack.length)]
    const left = [...reader.all("volumes")].findLast(({ ID, Fixed, NewBy, Users }) => {
      const former = ID.endsWith(volumeKey) && ID.slice(0, -volumeKey.length) + serviceKey
      return (
        former && Fixed && !NewBy && Users.some(({ Service }) => Service === former) && !serviceNamed(reader, former)
      )
    })
    if (left === undefined) return []
    const fact = `${Spec.Name} starts on the new volume ${name}, while a removed stack has left ${left.ID} on ${hostOf(reader, left.Home)}`
    return `${fact}. If you have renamed the stack, give the volume "name: ${left.ID}" to get its data`
  })
}

/**
 * Warns of a service that cannot join its group. A label moves no data, so the group stays split until the user moves a
 * volume.
 */
function apartFromGroup(reader: Reader, service: Service): ReadonlyArray<string> {
  const volumesOf = (member: Service) =>
    recordsOf(reader, claimsOfService(reader, member, 1)).filter(({ Fixed }) => Fixed)
  const companions = servicesOf(groupOf(reader, { service }, keyTies))
  const theirs = companions.length > 1 ? companions.flatMap(volumesOf) : []
  const own = theirs.length > 0 ? volumesOf(service)[0]?.Home : undefined
  const apart = theirs.find(({ Home = "" }) => (own ? Home !== own : !acceptsNode(service, reader.get("nodes", Home))))
  if (apart === undefined) return []
  const command = `drydock volume move ${shellWord(apart.ID)} ${shellWord(own ? hostOf(reader, own) : "NODE")}`
  return [
    `${service.Spec.Name} cannot join its group on ${hostOf(reader, apart.Home)}. To unite them, run '${command}'`,
  ]
}
