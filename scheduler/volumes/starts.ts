import { modeOf } from "../../core/model/defaults.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord, VolumeUser } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { isDesiredRunning } from "../tasks.ts"
import { bindingOf } from "./binding.ts"
import { type Claim, claimsOfTask } from "./claims.ts"
import { awayFromHome, changeVolume, copies_max, copyOn, newHome, withCopy } from "./records.ts"
import { acceptsNode, type LiveUser, liveUsers } from "./users.ts"

/* Records where tasks have used their volumes. */

/** Whether a task has had a container. One that has ended may have had one without ever being reported as running. */
export const hasStarted = ({ Status }: Task): boolean =>
  Status.State === "running" || (Status.ContainerStatus?.ContainerID ?? "") !== ""

/** The node on which a slot last used the volume. */
export const lastNode = (user: VolumeUser | undefined, { isShared }: Claim, slot = 0): string | undefined =>
  isShared ? user?.Nodes?.[slot] : user?.Node

export const userOf = ({ Users }: VolumeRecord, service: Service | undefined): VolumeUser | undefined =>
  Users.find(({ Service }) => Service === service?.Spec.Name)

/**
 * The claims of a task whose use is recorded. Shared claims count only up to slot `copies_max`, because a record has no
 * room for a copy on each node of a large cluster.
 */
const recordedClaims = (reader: Reader, task: Task): ReadonlyArray<Claim> =>
  claimsOfTask(reader, task).filter(({ isShared }) => !isShared || (task.Slot !== undefined && task.Slot <= copies_max))

export const isUnrecorded = (reader: Reader, task: Task): boolean =>
  recordedClaims(reader, task).some((claim) => {
    const record = reader.get("volumes", claim.name)
    if (record === undefined || (record.Home !== task.NodeID && copyOn(record, task.NodeID) === undefined)) return true
    return lastNode(userOf(record, reader.get("services", task.ServiceID)), claim, task.Slot) === undefined
  })

/**
 * Records that a task's container has started, so that its node has the volumes. `isNews` is true if it has started
 * just now, and false if an earlier start is recorded late.
 */
export function noteStart(tx: Transaction, task: Task, isNews: boolean): void {
  const { NodeID, Slot = 0 } = task
  if (NodeID === undefined || !tx.get("nodes", NodeID)) return
  for (const { name, isShared, isWritable } of recordedClaims(tx, task)) {
    const record = tx.get("volumes", name)
    if (record === undefined) continue
    const live = liveUsers(tx, record)
    const own = live.find(({ service }) => service.ID === task.ServiceID)
    const start = { record, nodeId: NodeID, others: live.filter((one) => one !== own && isSingle(one)) }
    const { policy, isImplied } = bindingOf(tx, record)
    // An implied volume counts as unprotected until it has a home. So a start on another node gets the same warning as
    // for any unprotected volume.
    const isProtected = record.Move !== undefined || (isImplied ? record.Fixed === true : policy !== "per-node")
    const isNewHome = !isProtected && !isShared && record.Home !== NodeID && takesHome(start, own)
    const Users = record.Users.map((user): VolumeUser => {
      if (user !== own?.user)
        return isNewHome && isNews && readsElsewhere(start, user) ? { ...user, DataOn: NodeID } : user
      if (isShared) return { ...user, Nodes: { ...user.Nodes, [Slot]: NodeID } }
      // After a service is scaled down to one replica, the remaining one may never have had the data. So its node is
      // checked, although it has not just started.
      const isJudged = !isProtected && (isNews || user.Nodes !== undefined)
      const DataOn = isJudged ? nodeWithOtherData(tx, start, own) : user.DataOn
      const hasFoundData = DataOn === NodeID && (isJudged || followsOthers(record, own))
      return { ...user, Node: NodeID, Nodes: undefined, DataOn: hasFoundData ? undefined : DataOn }
    })
    if (record.Home === NodeID) changeVolume(tx, name, { Users, ...(record.NewBy && created) })
    else if (!isNewHome) changeVolume(tx, name, { Users, ...usedCopy(tx, record, NodeID, isWritable) })
    else {
      // The node is queried, because only it knows whether an external volume is on a file server, where no task leaves
      // it behind.
      const Query = { ID: task.ID, Of: "home" } as const
      changeVolume(tx, name, { ...newHome(tx, record, NodeID, "diverged"), Users: awayFromHome(Users), Query })
    }
  }
}

/** Records that a service has run on its volumes. */
export function noteRun(tx: Transaction, task: Task): void {
  if (task.Status.State !== "running") return
  for (const { name } of recordedClaims(tx, task)) {
    const record = tx.get("volumes", name)
    const own = record && userOf(record, tx.get("services", task.ServiceID))
    if (record === undefined || own === undefined || own.HasRun) continue
    changeVolume(tx, name, { Users: record.Users.map((user) => (user === own ? { ...user, HasRun: true } : user)) })
  }
}

/**
 * The fields to clear once a new volume exists. The query is closed too, because its answer may be from before that.
 */
const created = { NewBy: undefined, Missing: undefined, Query: undefined } as const

/** Whether a user is a replicated service of which only one replica mounts the volume. */
export const isSingle = ({ claim, service }: Pick<LiveUser, "claim" | "service">): boolean =>
  !claim.isShared && modeOf(service.Spec) === "replicated"

/** Whether a user is a job or a reader, which needs the data of another service and has none of its own. */
export const followsOthers = ({ Users }: VolumeRecord, one: Pick<LiveUser, "claim" | "service">): boolean =>
  Users.length > 1 && !one.claim.isShared && (!isSingle(one) || !one.claim.isWritable)

/** The start of a task on an unprotected volume. `others`: the other single-replica services that mount it. */
interface Start {
  readonly record: VolumeRecord
  readonly nodeId: string
  readonly others: ReadonlyArray<LiveUser>
}

const runsOn = ({ tasks }: LiveUser, nodeId: string | undefined): boolean =>
  tasks.some((task) => task.NodeID === nodeId && isDesiredRunning(task))

function takesHome({ record, others }: Start, own: LiveUser | undefined): boolean {
  if (record.Home === undefined) return true
  if (own && followsOthers(record, own)) return false
  return !others.some((one) => one.claim.isWritable && runsOn(one, record.Home))
}

/** Whether the user is a reader that the writer leaves on an old copy. */
const readsElsewhere = ({ record, others }: Start, user: VolumeUser): boolean =>
  !record.NotLocal &&
  record.Home !== undefined &&
  others.some((one) => one.user === user && one.claim.label !== "per-node" && runsOn(one, record.Home))

/**
 * The node with the data that a starting task should have found. Undefined if it is meant to have a volume of its own.
 */
function nodeWithOtherData(reader: Reader, { record, nodeId, others }: Start, own: LiveUser): string | undefined {
  const { Home, NotLocal, Users } = record
  const { Node, DataOn } = own.user
  if (NotLocal || !isSingle(own) || own.claim.label === "per-node") return undefined
  const isPinnedApart =
    !acceptsNode(own.service, reader.get("nodes", Home ?? "")) &&
    others.some(({ user, service }) => user.Node === Home && !acceptsNode(service, reader.get("nodes", nodeId)))
  if (followsOthers(record, own)) return isPinnedApart ? undefined : Home
  // Suppose that a task has moved from node A to an empty volume on B, and now returns to A. It lacks what it has
  // written on B, so B is the result.
  if (Node !== undefined) return DataOn === undefined || DataOn === nodeId ? Node : DataOn
  // A renamed service inherits the warning.
  if (Home === nodeId) return Users.find((user) => user.Node === nodeId && user.DataOn !== undefined)?.DataOn
  const earlier = Users.filter((user) => user.Node === Home)
  const isReader = (user: VolumeUser) => others.some((one) => one.user === user && !one.claim.isWritable)
  return isPinnedApart || (earlier.length > 0 && earlier.every(isReader)) ? undefined : Home
}

/**
 * Records that a task uses another copy than the home's. A copy that a move has left behind becomes "diverged" if the
 * task writes to it, and stays "kept" if it only reads.
 */
function usedCopy(tx: Transaction, record: VolumeRecord, Node: string, isWritable: boolean): Partial<VolumeRecord> {
  const known = copyOn(record, Node)
  if (known !== undefined && (known.Kind !== "kept" || !isWritable)) return {}
  return { Copies: withCopy(record.Copies, { Node, Kind: known ? "diverged" : "foreign", AsOf: tx.timestamp }) }
}
