import { type CopyVerdict, isRecreated, judgeCopy } from "../../core/model/data/volume-mark.ts"
import type { VolumeReport } from "../../core/model/data/volume-orders.ts"
import type { CopyAge, VolumeRecord, VolumeUser } from "../../core/model/volume.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { mayBeAlive } from "../tasks.ts"
import { bindingOf } from "./binding.ts"
import { applyImportReport } from "./imports.ts"
import { applyToMove } from "./move-reports.ts"
import { copyLookId, guardId, heldSince } from "./orders.ts"
import { noteCopy } from "./other-copies.ts"
import { applyMerge, mergeId } from "./project-files/second-copies.ts"
import {
  ageOf,
  changeVolume,
  copies_max,
  copyOn,
  endMove,
  expectedCopy,
  hostOf,
  isBeforeStop,
  newHome,
  noHome,
  withoutCopy,
} from "./records.ts"
import { unconfirmHome } from "./recovery.ts"
import { liveUsers } from "./users.ts"

/**
 * Applies a node's report on a volume, if it answers an order that this node still has. Answers to surveys go to
 * `finishSurvey`.
 */
export function applyVolumeReport(tx: Transaction, nodeId: string, report: VolumeReport): void {
  const record = tx.get("volumes", report.name)
  if (record === undefined) return
  const { Query, Move, Home } = record
  const isAnswer = Query?.ID === report.id && Query.Of === "home"
  if (report.state === "removed") {
    if (report.id === heldSince(record, nodeId)) removeCopy(tx, record, nodeId, report.wasUnused === true)
  } else if (record.Import?.To === nodeId) {
    // During an import, the node's other reports are ignored, because they may be about the old or the new copy.
    if (report.id === record.Import.ID) applyImportReport(tx, record, nodeId, report)
  } else if (Home === nodeId && (isAnswer || report.id === guardId(record))) applyLook(tx, record, report, isAnswer)
  else if (Home === nodeId && report.id === mergeId) applyMerge(tx, record, report)
  else if (Home !== nodeId && report.id === copyLookId(record, nodeId)) applyCopyLook(tx, record, nodeId, report)
  else if (Move?.ID === report.id && (nodeId === Move.From || nodeId === Move.To))
    applyToMove(tx, record, Move, nodeId, report)
}

function applyCopyLook(tx: Transaction, record: VolumeRecord, nodeId: string, { state, mark }: VolumeReport): void {
  // An absent copy stays recorded while a task on that node may still create the volume.
  const isExpected = liveUsers(tx, record).some(({ tasks }) =>
    tasks.some((task) => task.NodeID === nodeId && mayBeAlive(task)),
  )
  if (state === "absent" && !isExpected) removeCopy(tx, record, nodeId, false)
  else noteCopy(tx, record.ID, nodeId, mark)
}

/** Records that somebody has removed the volume on this node. */
export function removeCopy(tx: Transaction, record: VolumeRecord, nodeId: string, wasUnused: boolean): void {
  const { ID, Home, Copies, Move, Fixed, Unconfirmed, NewBy } = record
  if (nodeId !== Home) {
    // A prune does not mean that the user wants to start empty. So a service that still exists stays bound to this
    // node, and waits.
    const keeping = wasUnused ? [] : liveUsers(tx, record).map(({ user }) => user.Service)
    const Users = forgetNode(record.Users, nodeId).map((user) =>
      user.OwnCopy === nodeId && !keeping.includes(user.Service) ? { ...user, OwnCopy: undefined } : user,
    )
    if (Fixed && copyOn(record, nodeId)?.Kind !== "foreign")
      changeVolume(tx, ID, { Vacated: [...new Set(record.Vacated).add(nodeId)].slice(-copies_max) })
    // The doubt may have been about this copy, so it is cleared and the nodes are queried again.
    const rest = changeVolume(tx, ID, { Copies: withoutCopy(Copies, nodeId), Users, Doubt: undefined })
    // The empty home only kept tasks off the outdated copies. Now that the last of them is gone, and no service uses
    // the volume, the home is dropped too.
    if (NewBy === "user" && rest.Copies.length === 0 && !rest.Import && liveUsers(tx, rest).length === 0)
      changeVolume(tx, ID, { ...noHome(rest), Policy: rest.Policy && "per-node", Vacated: undefined })
    return
  }
  // The ID of the node's order depends on `Since`. Changing it makes sure that a repeated report of this removal is
  // ignored.
  const renewed = changeVolume(tx, ID, { Since: tx.timestamp, Doubt: undefined })
  // The volume does not count as removed while a move installs it, or after the cluster's recovery: its data may be
  // under another name or on another node. The next start of a task finds out.
  if (Move?.State === "installing" || Unconfirmed) return
  endMove(tx, renewed, { Result: "failed", Error: `${ID} was removed on ${hostOf(tx, nodeId)}` })
  const hasUsers = liveUsers(tx, record).length > 0
  // If the removed volume was not the expected one, the user may be about to put the right one in its place. The data
  // then counts as missing, and not as deleted.
  const isUnwanted = !hasUsers || (wasUnused && !record.Replaced)
  const isProtected = Fixed && bindingOf(tx, record).policy !== "per-node"
  // A prune also removes the volume of a stopped service. That is no wish to start empty, so the volume counts as
  // missing.
  if (isProtected && !isUnwanted) return void (NewBy || setMissing(tx, ID, undefined))

  // The home stays, with a new and empty volume, because a task on any other node might find an outdated copy.
  if (isProtected && (hasUsers || wasUnused) && Copies.some(({ Kind }) => Kind !== "foreign"))
    return void changeVolume(tx, ID, { ...newHome(tx, record, nodeId, "diverged"), Fixed: true, NewBy: "user" })

  const Users = forgetNode(record.Users, nodeId)
  const Policy = hasUsers ? record.Policy : record.Policy && "per-node"
  changeVolume(tx, ID, { ...noHome({ ...record, Users }), Policy, NotLocal: undefined, Share: undefined })
}

const forgetNode = (users: ReadonlyArray<VolumeUser>, nodeId: string): ReadonlyArray<VolumeUser> =>
  users.map((user) => ({
    ...user,
    Node: user.Node === nodeId ? undefined : user.Node,
    DataOn: user.DataOn === nodeId ? undefined : user.DataOn,
  }))

/**
 * Marks a volume as missing. The home is queried until the data is back, and whatever else appears under its name is
 * not adopted.
 */
function setMissing(tx: Transaction, name: string, Replaced: VolumeRecord["Replaced"], Older?: CopyAge): void {
  const { Identity, Query } = changeVolume(tx, name, { Missing: true, Replaced, Older })
  changeVolume(tx, name, {
    Identity: Identity?.Adopts === "any" ? { ...Identity, Adopts: "own" } : Identity,
    Query: Query ?? { ID: `missing ${tx.timestamp}`, Of: "home" },
  })
}

/**
 * Applies a report on what the home has under the volume's name. `isAnswer` is true if it answers the open query, and
 * false if it comes from the guard order.
 */
function applyLook(tx: Transaction, record: VolumeRecord, report: VolumeReport, isAnswer: boolean): void {
  const { ID, NewBy, Identity, Move, Unconfirmed } = record
  const { state, mark, isEmpty } = report
  // Reports are ignored in the last steps of a move, when marks change, and while the home is unconfirmed.
  if (Unconfirmed || (Move && !isBeforeStop(Move))) return
  if (!record.Fixed) return void (isAnswer && noteKind(tx, record, report))
  const closed = { Query: undefined, Missing: undefined, Replaced: undefined, Older: undefined }
  if (state === "not-local") changeVolume(tx, ID, { ...closed, NewBy: undefined, NotLocal: true, Share: report.share })
  else if (state === "absent" && NewBy && isAnswer) changeVolume(tx, ID, NewBy === "user" ? closed : { Missing: true })
  else if (state === "absent" && !NewBy) setMissing(tx, ID, undefined)
  if (state !== "plain") return

  const verdict = judgeReport(record, report)
  if (verdict === "superseded") return void unconfirmHome(tx, ID)
  changeVolume(tx, ID, { NewBy: undefined })
  // The node has found that its disk is older than a revision that it once wrote. The managers may never have heard of
  // that revision, so the record's is raised above the disk's, and the disk counts as outdated.
  if (report.isOlder && Identity) {
    const Revision = Math.max(Identity.Revision ?? 0, (ageOf(mark)?.Revision ?? 0) + 1)
    changeVolume(tx, ID, { Identity: { ...Identity, Revision } })
  }
  if (verdict === "other") return void setMissing(tx, ID, isEmpty ? "empty" : "with files", ageOf(mark))

  // A node that cannot read marks adopts its copy once it can.
  let identity = Identity
  if (Identity && mark === undefined) identity = { ...Identity, Adopts: "any", CreatedAt: report.createdAt }
  else if (Identity && verdict === "current") {
    const Revision = Math.max(Identity.Revision ?? 0, ageOf(mark)?.Revision ?? 0) || undefined
    // The answer to a query can show the new mark before the guard has listed the containers that share the volume. The
    // adoption has to last until it has. Otherwise a container that starts later would count as one that has always
    // shared the volume.
    const awaitsGuard = isAnswer && Identity.Adopts !== undefined && record.Sharers === undefined
    identity = { ...Identity, Adopts: awaitsGuard ? "own" : undefined, Revision, CreatedAt: undefined }
  }

  // Containers are not recorded as sharers while the volume's services are stopped, since they then have it to
  // themselves.
  const isInUse = liveUsers(tx, record).some(({ tasks }) => tasks.length > 0)
  const Sharers = record.Sharers ?? report.sharers?.filter(() => isInUse)
  changeVolume(tx, ID, { ...((isAnswer || NewBy) && closed), Identity: identity, Sharers })
}

function judgeReport(record: VolumeRecord, report: VolumeReport): CopyVerdict {
  const { mark, isOlder } = report
  const expected = expectedCopy(record)
  if (expected === undefined) return "current"
  if (isOlder || isRecreated(report, expected)) return "other"
  // A report may have been sent before the latest revision was written, so a lower revision in it proves nothing. Only
  // the guard's `isOlder` declares a copy outdated. Revisions are compared only to find out whether a missing volume is
  // back.
  if (record.Missing) return judgeCopy(mark, expected)
  return judgeCopy(mark, { ...expected, mark: { ...expected.mark, revision: 0 } })
}

/**
 * Records what kind of volume the home of an unprotected volume has. If it is not local, or both nodes share an engine,
 * the task has not left its data behind.
 */
function noteKind(tx: Transaction, record: VolumeRecord, { state, engine, mark, share }: VolumeReport): void {
  const { ID, Users, Engine, Generation = 0 } = record
  // If the mark has `left` and a later generation than the record, the volume has been moved away from this node. The
  // managers do not know that, because they were restored from an earlier backup.
  const isOutdated = typeof mark === "object" && mark.left !== undefined && mark.generation > Generation
  if (isOutdated && Users.every(({ Label }) => Label !== "per-node")) return void unconfirmHome(tx, ID)
  const NotLocal = state === "not-local" || undefined
  const isSameData = NotLocal || (engine !== undefined && engine === Engine)
  const cleared = isSameData && { Users: Users.map((user) => ({ ...user, DataOn: undefined })) }
  changeVolume(tx, ID, { Query: undefined, NotLocal, Share: share, Engine: engine, ...cleared })
}
