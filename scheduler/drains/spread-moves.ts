// Finds replicas with data that share a node needlessly, as drains leave them, and moves them apart.

import * as Result from "effect/Result"
import { volumeState } from "../../core/model/data/volume-state.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { usesOf } from "../../core/model/mounts.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { Random } from "../../core/random.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { scan, type Work } from "../../core/work.ts"
import { storeOf, writtenFolders } from "../data/holdings.ts"
import { pinOf } from "../data/whereabouts.ts"
import { hostFoldersOf } from "../folders/anchors.ts"
import { TieGraph } from "../groups/graph.ts"
import { isPaused, isUnderWay } from "../orchestrator/update/status.ts"
import type { Move } from "../rebalance.ts"
import { bindingOf, boundVolumes } from "../volumes/binding.ts"
import { claimsOfTask } from "../volumes/claims.ts"
import { beginAttempt } from "../volumes/move-steps.ts"
import { Targets, type VolumeGroup, volumeGroupOf } from "../volumes/targets.ts"
import { serves } from "./majority.ts"

/** A move of a replica together with its volumes. */
export interface SpreadMove extends Move {
  readonly volumes: ReadonlyArray<string>
}

/**
 * The moves that take replicas with their own volumes to nodes with at least two replicas fewer. A service is left alone
 * unless all its replicas serve, and none is being updated or moved.
 */
export function* spreadMoves(reader: Reader, most: number, mostOfService = most): Work<ReadonlyArray<SpreadMove>> {
  const found: Array<SpreadMove> = []
  if (reader.count("volumes") === 0 || !policyOf(reader).knowsVolumes) return found
  const targets = new Targets(reader)
  for (const service of reader.all("services")) {
    if (found.length >= most) break
    if (mayBeSpread(reader, service))
      found.push(...(yield* spreadMovesOf(reader, targets, service, Math.min(mostOfService, most - found.length))))
    yield
  }
  return found
}

function mayBeSpread(reader: Reader, service: Service): boolean {
  const { Spec } = service
  if (modeOf(Spec) !== "replicated" || replicasOf(Spec) < 2 || isUnderWay(service) || isPaused(service)) return false
  const volumes = reader.find("volumes", "service", Spec.Name)
  if (!volumes.some(({ Fixed }) => Fixed) || volumes.some(({ Move }) => Move)) return false
  // No move copies a host folder, and a tie to another service may be why the replicas are on one node.
  return writtenFolders(Spec.TaskTemplate).length === 0 && new TieGraph(reader).tiesOf(service).length === 0
}

function* spreadMovesOf(
  reader: Reader,
  targets: Targets,
  service: Service,
  most: number,
): Work<ReadonlyArray<SpreadMove>> {
  const serving: Array<Task> = []
  yield* scan(reader.find("tasks", "service", service.ID), (task) => serves(reader, task) && serving.push(task))
  if (serving.length !== replicasOf(service.Spec)) return []

  const counts = new Map<string | undefined, number>()
  const countOn = (nodeId: string | undefined): number => counts.get(nodeId) ?? 0
  for (const { NodeID } of serving) counts.set(NodeID, countOn(NodeID) + 1)

  const found: Array<SpreadMove> = []
  for (const task of serving.sort((a, b) => countOn(b.NodeID) - countOn(a.NodeID) || (b.Slot ?? 0) - (a.Slot ?? 0))) {
    yield
    const { NodeID: from = "" } = task
    const group = countOn(from) > 1 ? ownGroupOf(reader, service, task) : undefined
    if (group === undefined) continue
    const isEmptier = (nodeId: string): boolean => countOn(nodeId) + 1 < countOn(from)
    const target = yield* targets.choose(group, { From: from }, undefined, isEmptier)
    // The other replicas have the same needs, and no more to gain.
    if (Result.isFailure(target)) break

    const to = target.success
    found.push({ taskId: task.ID, serviceId: service.ID, from, to, volumes: group.volumes.map(({ ID }) => ID) })
    counts.set(from, countOn(from) - 1).set(to, countOn(to) + 1)
    if (found.length >= most) break
  }
  return found
}

/** The volumes that would move with a task. Undefined if it would leave data behind, or take that of others along. */
function ownGroupOf(reader: Reader, { Spec }: Service, task: Task): VolumeGroup | undefined {
  const [first] = boundVolumes(reader, task)
  if (first === undefined || first.Home !== task.NodeID || pinOf(reader, task)) return undefined
  const group = volumeGroupOf(reader, first)
  const { volumes, users } = group
  const mayMove = volumes.every(
    (record) => volumeState(record) === "settled" && bindingOf(reader, record).policy === "follow",
  )
  const isOwn = users.every(({ service, slot }) => service.ID === task.ServiceID && slot === task.Slot)
  if (!mayMove || !isOwn || hostFoldersOf(reader, volumes).length > 0) return undefined

  const claims = claimsOfTask(reader, task)
  const isTaken = claims.every(({ name, label }) => label === "per-node" || volumes.some(({ ID }) => ID === name))
  const hasUnclaimed = usesOf(Spec).some(
    (use) => use.isWritable && storeOf(use) === "unnamed" && !claims.some(({ mount }) => mount.Target === use.target),
  )
  return isTaken && !hasUnclaimed ? group : undefined
}

/** Begins to copy the volumes. The replica then stops as in a drain, so that a majority keeps serving. */
export function beginSpreadMove(tx: Transaction, random: Random, { volumes, from: From, to: To }: SpreadMove): void {
  const records = volumes.flatMap((name) => tx.get("volumes", name) ?? [])
  const intent = {
    From,
    Chosen: To,
    Reason: "request",
    IsRebalance: true,
    StartedAt: tx.timestamp,
    Failures: 0,
  } as const
  beginAttempt({ tx, random }, records, intent, { State: "copying", To })
}
