import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { isDesiredRunning } from "../tasks.ts"
import { recordsOf } from "./binding.ts"
import { type Claim, claimsOfTask } from "./claims.ts"
import { copyOn } from "./records.ts"
import { followsOthers, lastNode, userOf } from "./starts.ts"
import { liveUsers } from "./users.ts"

/* Where a task would find its data if its volumes are not protected. */

export interface PreferredNode {
  /** The volume's name. */
  readonly name: string
  readonly nodeId: string
  /**
   * Whether other replicas mount a volume of the same name, so that the node is of no use if one of them runs there.
   */
  readonly isShared: boolean
}

/**
 * The nodes that have a task's unprotected volumes, the best first. `chosen`: by volume, the nodes of tasks that are
 * placed but not written yet.
 */
export function preferredNodes(
  reader: Reader,
  task: Task,
  chosen: ReadonlyMap<string, string>,
): ReadonlyArray<PreferredNode> {
  const service = reader.get("services", task.ServiceID)
  if (service === undefined) return []
  const own: Array<PreferredNode> = []
  const ofOthers: Array<PreferredNode> = []
  const earlier: Array<PreferredNode> = []
  const weight = ({ isShared, isWritable }: Claim): number => 2 * Number(isShared) + Number(!isWritable)
  for (const claim of claimsOfTask(reader, task).toSorted((a, b) => weight(a) - weight(b))) {
    const { name, isShared } = claim
    const record = reader.get("volumes", name)
    if (record === undefined || record.NotLocal) continue
    const last = lastNode(userOf(record, service), claim, task.Slot)
    const isOwn = record.Home === undefined || !followsOthers(record, { claim, service })
    const isStillThere = last !== undefined && (last === record.Home || copyOn(record, last) !== undefined)
    if (isOwn && isStillThere) own.push({ name, nodeId: last, isShared })
    if (isShared && (record.Fixed || last !== undefined)) continue
    // Only a foreign copy is considered, because former homes are known to be outdated.
    const unrelated = record.Copies.findLast(({ Kind }) => Kind === "foreign")?.Node
    const others = isShared ? [] : [...nodesOfSharers(reader, record, service), chosen.get(name), unrelated]
    for (const nodeId of [record.Home, ...others]) if (nodeId !== undefined) ofOthers.push({ name, nodeId, isShared })

    // For a per-node volume, any earlier copy beats an empty one: a proxy would have to order its certificates again.
    if (claim.label === "per-node" && !isShared)
      for (const { Node, Kind } of record.Copies.toReversed())
        if (Kind !== "kept") earlier.push({ name, nodeId: Node, isShared })
  }
  return [...own, ...ofOthers, ...earlier]
}

const nodesOfSharers = (reader: Reader, record: VolumeRecord, { ID }: Service): ReadonlyArray<string | undefined> =>
  liveUsers(reader, record)
    .filter((one) => one.service.ID !== ID && !one.claim.isShared)
    .flatMap(({ tasks }) => tasks.filter(isDesiredRunning).map(({ NodeID }) => NodeID))

/**
 * Whether a task waits for the nodes' answers after a recovery. They may show that its volume is protected, and has
 * moved.
 */
export const awaitsSurvey = (reader: Reader, task: Task): boolean =>
  recordsOf(reader, claimsOfTask(reader, task)).some(({ Unconfirmed, Doubt }) => Unconfirmed && !Doubt)

/**
 * Whether this task is the replica that has the data, in a service whose replicas all name one volume. Scaling down
 * keeps that task.
 */
export function holdsData(reader: Reader, task: Task): boolean {
  return recordsOf(reader, claimsOfTask(reader, task)).some((record) => {
    const { Slot, OwnSlot } = userOf(record, reader.get("services", task.ServiceID)) ?? {}
    if (Slot !== undefined) return false
    return record.Fixed && OwnSlot !== undefined
      ? OwnSlot === task.Slot
      : task.NodeID !== undefined && record.Home === task.NodeID
  })
}
