// Records the node of each single writer that runs apart from a volume's home, and asserts that none starts elsewhere.

import { slotLabelPrefix } from "../../core/model/labels/migration-labels.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { checkInvariant, isolatedCall } from "../../core/store/assertions.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { defaultPolicy, recordsOf } from "./binding.ts"
import { claimsOfTask } from "./claims.ts"
import { hostOf } from "./records.ts"
import { acceptsNode, isSingleWriter, type LiveUser, liveUsers, serversAmong } from "./users.ts"

/**
 * The node of a user's own copy, which is the node on which it has written. The user may start only there, although it
 * is not bound to the home. Undefined unless it is a database or a single writer.
 */
export function ownCopyOf(
  reader: Reader,
  { Fixed, Home, Users }: VolumeRecord,
  one: LiveUser,
  live: ReadonlyArray<LiveUser>,
): string | undefined {
  const { user, claim, service } = one
  const isServer = serversAmong(live).includes(one)
  if (!Fixed || claim.label === "per-node" || !(isServer || isSingleWriter(one))) return undefined
  // A database that is scaled up keeps the copy for its first replica.
  if (claim.isShared) return user.OwnCopy

  const accepts = (nodeId = ""): boolean => acceptsNode(service, reader.get("nodes", nodeId))
  const written = user.HasRun ? user.Node : undefined
  const own = isServer ? (user.OwnCopy ?? written) : (written ?? user.OwnCopy)
  if (own !== undefined) {
    // If an application's constraints now exclude its own node and allow the home, the user wants it to join the owner.
    // A database never leaves its copy in this way.
    const isSentHome = !isServer && reader.get("nodes", own) !== undefined && !accepts(own) && accepts(Home)
    return isSentHome ? Home : own
  }
  if (user.HasRun) return undefined

  // A service that has yet to run may be a removed one under a new name, so it takes that one's copy.
  const removed = Users.filter((other) => !live.some((present) => present.user === other))
  return removed.findLast(({ OwnCopy }) => OwnCopy && (isServer || accepts(OwnCopy)))?.OwnCopy
}

/**
 * Asserts that a single writer that has run before gets the node on which it has written, or the home. Only a move or
 * the user changes the home. It reads the records, and not the binding, so that it also notices a gap in that.
 * Where a failed assertion does not throw, the result is false.
 */
export function startsOnItsCopy(tx: Transaction, task: Task, nodeId: string): boolean {
  const claims = claimsOfTask(tx, task).filter(({ isWritable, isShared }) => isWritable && !isShared)
  if (claims.length === 0 || defaultPolicy(tx) === "per-node") return true

  for (const record of recordsOf(tx, claims)) {
    const live = liveUsers(tx, record)
    const writer = live.find(({ service }) => service.ID === task.ServiceID)
    if (writer === undefined || !isSingleWriter(writer) || writer.claim.label === "per-node") continue
    // Slot labels place the replicas of a migrated service, and leave its volume without a home.
    const isMigrated = live.some(({ user }) => tx.find("nodes", "slot", slotLabelPrefix + user.Service).length > 0)
    const { HasRun, Node, OwnCopy, Service } = writer.user
    if (record.NotLocal || isMigrated || !HasRun || !tx.get("nodes", Node ?? "")) continue

    if ([Node, OwnCopy, record.Fixed && record.Home].includes(nodeId)) continue
    const fact = `${Service} would start on ${hostOf(tx, nodeId)}, but has written volume ${record.ID} on ${hostOf(tx, Node)}`
    isolatedCall(tx, { Kind: "volume", Name: record.ID }, () => checkInvariant(tx, false, fact, record))
    return false
  }
  return true
}
