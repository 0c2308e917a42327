import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord, VolumeUser } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { writtenTarget } from "../data/outside.ts"
import { isDesiredRunning } from "../tasks.ts"
import type { Binding } from "./binding.ts"
import { type Claim, claimsOfTask } from "./claims.ts"
import { fitTogether } from "./implied.ts"
import { ownCopyOf } from "./own-copies.ts"
import { changeVolume, noHome } from "./records.ts"
import { isSingle } from "./starts.ts"
import { isApart, type LiveUser, liveUsers, protects, serviceNamed } from "./users.ts"

/** Adds a task's service to the users of its volumes. Returns their names. */
export const noteUser = (tx: Transaction, task: Task): ReadonlyArray<string> =>
  noteClaims(tx, tx.get("services", task.ServiceID)?.Spec.Name ?? "", claimsOfTask(tx, task))

export function noteClaims(tx: Transaction, Service: string, claims: ReadonlyArray<Claim>): ReadonlyArray<string> {
  return claims.map(({ name, slot: Slot, label: Label }) => {
    const record = tx.get("volumes", name)
    const users = record?.Users ?? []
    const known = users.find((user) => user.Service === Service)
    if (known === undefined) {
      // Only a change to "per-node" ends the protection. A service that takes the volume over with that label is
      // recorded without it, so that it counts as such a change.
      const takesOver = record !== undefined && Label === "per-node" && liveUsers(tx, record).length === 0
      const IsLater = users.length > 0 || undefined
      changeVolume(tx, name, { Users: [...users, { Service, Slot, Label: takesOver ? undefined : Label, IsLater }] })
    } else if (known.Slot !== Slot)
      changeVolume(tx, name, { Users: users.map((user) => (user === known ? { ...user, Slot } : user)) })
    return name
  })
}

/** A record's list of users, brought up to date with their services and tasks. */
export function currentUsers(
  tx: Transaction,
  record: VolumeRecord,
  live: ReadonlyArray<LiveUser>,
  binding: Binding,
): ReadonlyArray<VolumeUser> {
  const { ID: name, Home } = record
  // A change to `per-node` cannot end the protection during a move or a recovery. Until then the users keep their old
  // labels in the record, so that the change is still noticed afterwards.
  const isEnding = record.Fixed && binding.policy === "per-node"
  return record.Users.map((user) => {
    const one = isEnding ? undefined : live.find((other) => other.user === user)
    const isBound = binding.bound.some((other) => other.user.Service === user.Service)
    const seen = one
      ? {
          ...presentUser(record, one, isBound, keepsData(record, one, live, binding)),
          OwnCopy: isBound ? undefined : ownCopyOf(tx, record, one, live),
        }
      : user
    const isMistaken = one !== undefined && isSentToOwnersCopy(tx, record, { ...one, user: seen }, binding)
    const spec = serviceNamed(tx, user.Service)?.Spec
    const known = isMistaken ? { ...seen, DataOn: undefined } : seen
    const present = spec ? { ...known, Target: writtenTarget(spec, name) } : known
    // After a move, the service's data is at the new home, even if the service has not started there yet.
    return record.Fixed && present.AtHome && present.Node ? { ...present, Node: Home } : present
  })
}

/**
 * Whether a writer's record says that its data is at the home, although it has its own copy and cannot run beside the
 * owners. That happens if it first started before the volume was protected. The warning has to be dropped, because
 * following its advice would take the owners off their data.
 */
const isSentToOwnersCopy = (reader: Reader, record: VolumeRecord, writer: LiveUser, { owners }: Binding): boolean =>
  writer.user.DataOn === record.Home && isApart(record, writer) && !fitTogether(reader, record, [...owners, writer])

export const taskAtHome = ({ Home }: VolumeRecord, { tasks }: LiveUser): Task | undefined =>
  tasks.find((task) => task.NodeID === Home)

/**
 * Whether to record a user's present slot as the one that keeps the data if the service is scaled up. True records it,
 * false forgets the recorded slot, and undefined changes nothing.
 */
function keepsData(
  { Policy }: VolumeRecord,
  user: LiveUser,
  live: ReadonlyArray<LiveUser>,
  { policy, bound, owners, isImplied }: Binding,
): boolean | undefined {
  const isAmong = (users: ReadonlyArray<LiveUser>): boolean => users.some(({ service }) => service === user.service)
  if (isImplied) return isAmong(bound) && ((isAmong(owners) && isSingle(user)) || undefined)
  if (policy === "per-node") return Policy === undefined ? false : undefined
  return (isSingle(user) && (live.filter(isSingle).length === 1 || protects(user.claim.label))) || undefined
}

function presentUser(record: VolumeRecord, one: LiveUser, isBound: boolean, keeps: boolean | undefined): VolumeUser {
  const { user, claim } = one
  const isFixed = isBound && record.Fixed
  const OwnSlot = keeps === false ? undefined : user.OwnSlot
  return {
    ...user,
    Label: claim.label,
    AtHome: isFixed && (user.AtHome || taskAtHome(record, one)) ? true : undefined,
    OwnSlot: isFixed && keeps ? (one.tasks.find(isDesiredRunning)?.Slot ?? 1) : OwnSlot,
    // A shared claim is recorded per slot in `Nodes`, so `Node` is cleared when a service is scaled up.
    Node: claim.isShared ? undefined : user.Node,
    DataOn: claim.label === "per-node" ? undefined : user.DataOn,
  }
}

/** The most removed services that a record keeps among its users. */
const removedUsers_max = 10

/**
 * Removes deleted nodes and services from a record. A fixed home on a removed node stays, and its tasks wait until the
 * user says where the data is now.
 */
export function forgetRemoved(tx: Transaction, record: VolumeRecord): VolumeRecord {
  const exists = (nodeId: string): boolean => tx.get("nodes", nodeId) !== undefined
  const removed = record.Users.filter(({ Service }) => serviceNamed(tx, Service) === undefined)
  const remembered = removed
    .filter(({ Label, AtHome, Node, Nodes, OwnCopy }) => Label ?? AtHome ?? Node ?? Nodes ?? OwnCopy)
    .slice(-removedUsers_max)
  const isHomeGone = record.Home !== undefined && !record.Fixed && !exists(record.Home)
  return changeVolume(tx, record.ID, {
    ...(isHomeGone && noHome(record)),
    Copies: record.Copies.filter(({ Node }) => exists(Node)),
    Vacated: record.Vacated?.filter(exists),
    Users: record.Users.filter((user) => !removed.includes(user) || remembered.includes(user)),
  })
}
