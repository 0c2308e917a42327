// Decides about the tasks that belong on one particular node, and so are not ranked like the others. The first reason
// that applies decides:
//
// 1. A label pins the task's slot to a node. It waits for that node, however long that takes.
// 2. Its volumes are on a node, or a proxy or DNS record expects its ports there (returning.ts).
// 3. Some nodes have more of the files that it bind-mounts than others.
// 4. Capacity is reserved for it on a node (reserved-capacity.ts).
// 5. A node has pulled its image for an update, a drain or a job.
//
// A database never gets a node on which another server uses its directory. If that is the node with its data, and it
// has one replica, it waits. Otherwise it goes to the best of the remaining nodes. Likewise, no task gets a node whose
// copy of a volume is barred to it.

import type { Instant } from "../../core/instant.ts"
import { specId, type Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { conflictsByNode, localServerOf } from "../data/local-servers.ts"
import {
  isAnswerDue,
  isKeptFrom,
  mayHaveWhereabouts,
  pinOf,
  type Whereabouts,
  whereabouts,
} from "../data/whereabouts.ts"
import { conflictWaitReason, folderWaitReason } from "../folders/advice.ts"
import { localFoldersOf } from "../folders/local-folders.ts"
import { mayMeetHolder } from "../folders/network-storage.ts"
import { mountingSpec, runsAlone } from "../folders/rules.ts"
import { barredNodes, ownCopiesOf } from "../volumes/barred-copies.ts"
import { type CapacityClaim, promisedNodeOf } from "./capacity-claims.ts"
import type { NodeFacts } from "./node-facts.ts"
import type { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import { Pipeline } from "./pipeline.ts"
import { nodesPulledAhead } from "./pulled.ts"
import type { Request } from "./request.ts"
import { nodesWithMostFiles, nodeWithData, nodeWithImage, nodeWithTies, pullerFor, staysOnNode } from "./returning.ts"
import { Verdicts } from "./waiting.ts"

export type Destination =
  | { readonly type: "node"; readonly info: NodeInfo }
  /** The task waits. If there is no reason to show, the wait is expected to be short. */
  | { readonly type: "wait"; readonly reason?: string | undefined }
  | { readonly type: "anywhere" }

/** What the placer knows of the nodes, and of the reserved capacity. */
interface Facts extends NodeFacts {
  readonly reserved: { claimOf(task: Task): CapacityClaim | undefined }
}

/** A quick test of whether a task may have a node of its own, which spares most tasks the search. */
export const mayHaveOwnNode = (reader: Reader, task: Task, request: Request): boolean =>
  Boolean(
    request.hasLocalVolumes ||
      pullerFor(reader, task) ||
      promisedNodeOf(reader, task) ||
      nodesPulledAhead(reader, task).length > 0 ||
      staysOnNode(reader.get("services", task.ServiceID)?.Spec) ||
      mayHaveWhereabouts(reader, task) ||
      mayMeetHolder(reader, task) ||
      localServerOf(reader, task),
  )

export interface Search {
  readonly reader: Reader
  readonly now: Instant
  /** The ID of the node on which this round has placed the users of each volume, by volume name. */
  readonly nodeOfVolume: ReadonlyMap<string, string>
}

/**
 * Decides whether a task goes to a node of its own, waits, or is placed anywhere. `isGroupUndecided`: its group has yet
 * to choose its node.
 */
export function destinationOf(search: Search, facts: Facts, task: Task, isGroupUndecided: boolean): Destination {
  const { reader, now } = search
  const own = ownDestination(search, facts, task, isGroupUndecided)
  if (own.type === "wait") return own
  const conflicts = conflictsByNode(reader, task)
  const barred = barredNodes(reader, task)
  const isTaken = ({ id }: NodeInfo): boolean => conflicts.has(id) || barred.has(id)
  if (conflicts.size + barred.size === 0 || (own.type === "node" && !isTaken(own.info))) return own

  function waitAt({ id }: NodeInfo): Destination {
    const conflict = conflicts.get(id)
    return { type: "wait", reason: conflict ? conflictWaitReason(reader, task, id, conflict) : barred.get(id) }
  }
  const hasOneNode = runsAlone(mountingSpec(reader, task)) || pinOf(reader, task)
  if (own.type === "node" && hasOneNode && conflicts.has(own.info.id)) return waitAt(own.info)

  const request = facts.nodes.requestOf(reader, task)
  const pipeline = new Pipeline(request)
  const passing = [...facts.nodes.present()].filter(
    (info) => pipeline.passes(info) && !isKeptFrom(reader, task, info.id),
  )
  const free = passing.filter((info) => !isTaken(info))
  // A ranking by placement preferences cannot be limited to some nodes, so its choice counts only if it is free.
  const preferred = facts.ranking(now, request).next()
  const info =
    preferred && free.includes(preferred) ? preferred : facts.ranking(now, { ...request, preferences: [] }, free).next()
  if (info) return { type: "node", info }
  const paused = pausedNode(reader, facts, task, ownCopiesOf(reader, task)[0]?.nodeId)
  if (paused && !isTaken(paused)) return { type: "node", info: paused }
  return passing[0] ? waitAt(passing[0]) : { type: "anywhere" }
}

function ownDestination(search: Search, facts: Facts, task: Task, isGroupUndecided: boolean): Destination {
  const { reader, now, nodeOfVolume } = search
  const { nodes, failures } = facts
  const pin = pinOf(reader, task)
  if (pin) return pinnedNode(reader, nodes, task, pin)
  if (isGroupUndecided) return { type: "wait" }

  // Capacity is reserved only where the task will fit once the evicted tasks have stopped, so this wait is short.
  const claim = facts.reserved.claimOf(task)
  const hasCapacity = claim !== undefined && new Pipeline(claim.request).passes(claim.info)
  if (claim?.mayEvict && claim.info.isOpen && !hasCapacity) return { type: "wait" }

  const home =
    nodeWithData(reader, nodes, task, nodeOfVolume) ??
    nodeWithTies(reader, nodes, task, failures.avoided(specId(task.ServiceID, task.SpecVersion), now))
  if (home === "wait") return { type: "wait" }
  if (home && !isKeptFrom(reader, task, home.id)) return { type: "node", info: home }
  if (home && isAnswerDue(reader, task, home.id))
    return { type: "wait", reason: folderWaitReason(reader, task, [home.id]) }

  const byFiles = nodeWithFiles(search, facts, task)
  if (byFiles.type !== "anywhere") return byFiles

  const promised = claim?.isPromised && hasCapacity ? claim.info : undefined
  const info = promised ?? nodeWithImage(reader, nodes, task) ?? nodePulledAhead(search, facts, task)
  return info ? { type: "node", info } : { type: "anywhere" }
}

/**
 * The best of the nodes that have already pulled the task's image. `among` limits the choice to the nodes that its
 * files allow.
 */
function nodePulledAhead(
  { reader, now }: Search,
  facts: NodeFacts,
  task: Task,
  among?: ReadonlyArray<NodeInfo>,
): NodeInfo | undefined {
  const ids = new Set(nodesPulledAhead(reader, task))
  if (ids.size === 0) return undefined
  const request = facts.nodes.requestOf(reader, task)
  const pipeline = new Pipeline(request)
  const avoided = facts.failures.avoided(request.specId, now)
  const passing = [...(among ?? facts.nodes.present())].filter(
    (info) => ids.has(info.id) && pipeline.passes(info) && !avoided?.has(info),
  )
  return facts.ranking(now, { ...request, preferences: [] }, passing).next()
}

function pinnedNode(reader: Reader, nodes: NodeIndex, task: Task, pin: Whereabouts): Destination {
  const label = pin.data
  const info = nodes.get(pin.nodes[0] ?? "")
  const node = info?.node
  if (!node || !info)
    return { type: "wait", reason: `waiting for a node with this replica's data and the label ${label}` }

  const pipeline = new Pipeline(nodes.requestOf(reader, task))
  if (pipeline.passes(info)) return { type: "node", info }

  const obstacle = new Verdicts(pipeline, [info], info.order + 1).explain()
  const reason = `waiting for ${node.Description.Hostname}, whose label ${label} keeps this replica with its data (${obstacle})`
  return { type: "wait", reason }
}

/**
 * Chooses a node by the task's host folders, and by other database servers on its data. Returns "anywhere" if these
 * make no difference between the nodes that have capacity.
 */
function nodeWithFiles(search: Search, facts: NodeFacts, task: Task): Destination {
  const { reader, now } = search
  if (task.Folders === undefined && !mayMeetHolder(reader, task) && localFoldersOf(reader, task).length === 0)
    return { type: "anywhere" }
  if (task.Folders?.IsOpen) return { type: "wait" }

  const request = facts.nodes.requestOf(reader, task)
  const pipeline = new Pipeline(request)
  const passing = [...facts.nodes.present()].filter((info) => pipeline.passes(info))
  const allowed = passing.filter(({ id }) => !isKeptFrom(reader, task, id))
  const best = nodesWithMostFiles(reader, task, allowed)
  const paused = best.length === 0 ? pausedNodeWithFiles(reader, facts, task) : undefined
  if (paused) return { type: "node", info: paused }
  if (best.length === passing.length) return { type: "anywhere" }

  const info =
    nodePulledAhead(search, facts, task, best) ?? facts.ranking(now, { ...request, preferences: [] }, best).next()
  if (info) return { type: "node", info }
  const nodeIds = passing.map(({ id }) => id)
  return { type: "wait", reason: folderWaitReason(reader, task, nodeIds) }
}

/** The paused node with a folder that a task must have. */
function pausedNodeWithFiles(reader: Reader, facts: NodeFacts, task: Task): NodeInfo | undefined {
  const [row] = whereabouts(reader, task, { store: "folder", strength: "must" })
  return pausedNode(reader, facts, task, row?.nodes[0])
}

/** The node with a task's data, if it is paused. The task restarts there, because it can run nowhere else. */
function pausedNode(reader: Reader, { nodes }: NodeFacts, task: Task, nodeId = ""): NodeInfo | undefined {
  const info = nodes.get(nodeId)
  if (info?.node?.Spec.Availability !== "pause" || !policyOf(reader).guardsStackData) return undefined
  const fits = new Pipeline({ ...nodes.requestOf(reader, task), returnsHome: true }).passes(info)
  return fits && !isKeptFrom(reader, task, info.id) ? info : undefined
}
