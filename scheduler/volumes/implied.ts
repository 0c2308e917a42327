/*
 * The binding of a volume for which nobody has chosen a policy.
 *
 * 1. Its first owners are the writers with one replica, if one node can hold them all. Otherwise the first of them is.
 * 2. The record keeps them as owners, each with the slot that has the data. A later writer joins them if it can.
 * 3. Only the user ends the protection, by giving the last owner `per-node`. It outlasts the owners' removal.
 * 4. Other single replicas and jobs run at the home, or wait, unless they have a copy of their own: see `keepsOwnCopy`.
 *    A writer with such a copy starts on no other (own-copies.ts).
 * 5. Global services and further replicas are never bound.
 */

import { isCheck } from "../../core/model/check.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { slotLabelPrefix } from "../../core/model/labels/migration-labels.ts"
import type { Node } from "../../core/model/node.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { hostPortsOf } from "../allocator/ports.ts"
import { compareRanks } from "../placement/ranking.ts"
import { claimsOfService } from "./claims.ts"
import { copyOn } from "./records.ts"
import {
  acceptOneNode,
  acceptsNode,
  hasFinished,
  isApart,
  isLongRunning,
  isSpread,
  type LiveUser,
  nodesUsedBy,
  serversAmong,
} from "./users.ts"

/** The users that a volume binds, and those of them that own it. */
interface Parties {
  readonly bound: ReadonlyArray<LiveUser>
  readonly owners: ReadonlyArray<LiveUser>
}

/** The services that must run at the home of a volume without a policy. Undefined if the volume is not protected. */
export function impliedBinding(
  reader: Reader,
  record: VolumeRecord,
  live: ReadonlyArray<LiveUser>,
): Parties | undefined {
  if (live.some((one) => hasCopyPerSlot(reader, one))) return undefined

  const willing = live.filter(
    (one) => one.claim.label !== "per-node" && (!one.claim.isShared || (!isSpread(one) && isAtHome(record, one))),
  )
  const writers = withoutOneShots(reader, willing.filter(isLastingWriter))
  const members = record.Fixed ? ownersAtHome(reader, record, writers) : firstOwners(reader, record, writers)
  if (members.length === 0 && (!record.Fixed || live.some((one) => givesUp(one, live)))) return undefined

  const place = record.Fixed ? record.Home : members.flatMap((owner) => nodesUsedBy(reader, owner))[0]
  const apart = writers.filter(
    (writer) =>
      !members.includes(writer) &&
      (hasOwnCopy(reader, record, place, writer) || !fitTogether(reader, record, [...members, writer])),
  )

  /**
   * Whether a user is free to run on another node than the home. A writer is if it cannot join the owners. A reader or
   * a job is only if it cannot run at the home, and either has used another copy before, or can run beside a writer
   * that has one. For example, the backup job of a standby stays with the standby.
   */
  function keepsOwnCopy(user: LiveUser): boolean {
    if (writers.includes(user) || isAtHome(record, user)) return apart.includes(user)
    // If the home has been removed from the swarm, there are no constraints to check. Every service stays bound to it,
    // and waits until the user runs `volume use`.
    const node = reader.get("nodes", place ?? "")
    const canJoin =
      (node ? acceptsNode(user.service, node) : place !== undefined || acceptOneNode(reader, [...members, user])) &&
      !sharesHostPort([...members, user]) &&
      otherHomesOf(reader, record, user).every((home) => home === (place ?? home))
    if (canJoin) return false
    return hasOwnCopy(reader, record, place, user) || apart.some((writer) => acceptOneNode(reader, [writer, user]))
  }

  // An owner that is scaled to 0 does not limit where the volume may move, unless all owners are.
  const present = members.filter(({ service }) => replicasOf(service.Spec) > 0)
  const owners = present.length > 0 ? present : members
  return { bound: willing.filter((user) => !keepsOwnCopy(user)), owners }
}

/**
 * Whether an owner now has several replicas, each of which a node's slot label pins to its own copy. `drydock migrate`
 * sets such labels.
 */
const hasCopyPerSlot = (reader: Reader, { claim, slot, service }: LiveUser): boolean =>
  claim.isShared && slot !== undefined && reader.find("nodes", "slot", slotLabelPrefix + service.Spec.Name).length > 0

const isAtHome = ({ Fixed }: VolumeRecord, { user }: LiveUser): boolean => Fixed === true && user.AtHome === true

/**
 * The owners of a volume that has no home yet. These are all its writers if they run on one node, or if some node could
 * run them all. Otherwise it is the first writer alone. Among writers that are otherwise equal, a database is the
 * first.
 */
function firstOwners(reader: Reader, record: VolumeRecord, writers: ReadonlyArray<LiveUser>): ReadonlyArray<LiveUser> {
  function haveOnePlace(users: ReadonlyArray<LiveUser>): boolean {
    const places = new Set(users.flatMap((user) => nodesUsedBy(reader, user)))
    return places.size <= 1 && fitTogether(reader, record, users)
  }
  if (haveOnePlace(writers)) return writers

  // The volume gets its home only when the owner's task gets a node. So a writer that is stopped, or has never run,
  // ranks behind one that is writing: as the owner, it would leave that one's data unprotected.
  const servers = serversAmong(writers)
  const rank = (writer: LiveUser): ReadonlyArray<number> =>
    [
      writer.user.HasRun === true,
      writer.tasks.length > 0,
      servers.includes(writer),
      record.Home !== undefined && writer.user.Node === record.Home,
    ].map((isPreferred) => Number(!isPreferred))
  const first = writers.toSorted((a, b) => compareRanks(rank(a), rank(b))).find((writer) => haveOnePlace([writer]))
  return first ? [first] : []
}

/**
 * The writers that have run at the home, and the later ones that can join them. The former stay owners whatever their
 * constraints and reservations, because `docker stack deploy` changes one service after the other.
 */
function ownersAtHome(reader: Reader, record: VolumeRecord, writers: ReadonlyArray<LiveUser>): ReadonlyArray<LiveUser> {
  const hasWrittenAtHome = ({ user }: LiveUser): boolean => user.HasRun === true && user.Node === record.Home
  const owners = writers.filter((writer) => isAtHome(record, writer) || hasWrittenAtHome(writer))
  for (const writer of writers) {
    if (owners.includes(writer) || hasOwnCopy(reader, record, record.Home, writer)) continue
    // A database is not moved for a writer that comes later.
    const home = serversAmong(owners).length > 0 ? reader.get("nodes", record.Home ?? "") : undefined
    if ((!home || acceptsNode(writer.service, home)) && fitTogether(reader, record, [...owners, writer]))
      owners.push(writer)
  }
  return owners
}

/** Whether a writer has the label `per-node`, and has owned the volume or takes it over from removed services. */
const givesUp = (one: LiveUser, live: ReadonlyArray<LiveUser>): boolean =>
  one.claim.label === "per-node" &&
  isLastingWriter(one) &&
  (one.user.AtHome === true || (one.user.Label !== "per-node" && !live.some(({ user }) => user.AtHome)))

/** Whether a user has run on another node than `place`, on a copy that no move has left behind. */
function hasOwnCopy(reader: Reader, record: VolumeRecord, place: string | undefined, user: LiveUser): boolean {
  if (place === undefined || isAtHome(record, user)) return false
  if (isApart(record, user)) return true
  return nodesUsedBy(reader, user).some((nodeId) => {
    const { Kind, Age } = copyOn(record, nodeId) ?? {}
    // A copy with an age has been the home before. A reader or a job that last ran there has merely stayed behind, so
    // only a writer can call it its own.
    return nodeId !== place && Kind !== "kept" && (Age === undefined || isLastingWriter(user))
  })
}

/** The homes of the other volumes that a user writes to. */
const otherHomesOf = (reader: Reader, { ID }: VolumeRecord, { user, service }: LiveUser): ReadonlyArray<string> =>
  claimsOfService(reader, service, user.Slot ?? 1).flatMap(({ name, isWritable }) => {
    const other = isWritable && name !== ID ? reader.get("volumes", name) : undefined
    const isOwn = other?.Fixed && !other.Move && other.Users.some((one) => one.Service === user.Service && one.AtHome)
    return (isOwn && other.Home) || []
  })

/**
 * The writers that can own a volume. A service that runs once, such as one that sets permissions, can own it only until
 * it has finished, and only if there is no long-running writer.
 */
function withoutOneShots(reader: Reader, writers: ReadonlyArray<LiveUser>): ReadonlyArray<LiveUser> {
  const unfinished = writers.filter((writer) => !hasFinished(reader, writer))
  const lasting = unfinished.filter((one) => isLongRunning(one) || serverOfService(one.service.Spec)?.isCertain)
  return lasting.length > 0 ? lasting : unfinished
}

/** Whether a user writes to the volume, and is neither a replicated job nor a check. */
const isLastingWriter = ({ claim, service }: LiveUser): boolean =>
  claim.isWritable && modeOf(service.Spec) !== "replicated-job" && !isCheck(service.Spec)

function sharesHostPort(users: ReadonlyArray<LiveUser>): boolean {
  const ports = users.flatMap(({ service }) => [...new Set(hostPortsOf(service.Spec.EndpointSpec))])
  return new Set(ports).size < ports.length
}

/** Whether some node could run these writers at the same time, if it were empty. */
export function fitTogether(reader: Reader, record: VolumeRecord, writers: ReadonlyArray<LiveUser>): boolean {
  if (writers.length <= 1) return true
  // Two services whose other volumes are on different nodes cannot run together. A new volume that both mount does not
  // change that.
  const homes = record.Fixed && !record.NewBy ? [] : writers.flatMap((writer) => otherHomesOf(reader, record, writer))
  if (sharesHostPort(writers) || new Set(homes).size > 1) return false

  const sum = (key: "NanoCPUs" | "MemoryBytes"): number =>
    writers.reduce((total, { service }) => total + (service.Spec.TaskTemplate.Resources?.Reservations?.[key] ?? 0), 0)
  const [cpus, memory] = [sum("NanoCPUs"), sum("MemoryBytes")]
  const holdsAll = ({ Description: { Resources } }: Node): boolean =>
    cpus <= Resources.NanoCPUs && memory <= Resources.MemoryBytes
  return acceptOneNode(reader, writers, holdsAll)
}
