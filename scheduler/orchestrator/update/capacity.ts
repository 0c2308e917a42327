import { detail_max, type Incident } from "../../../core/model/history.ts"
import { mayStopFirstLabel } from "../../../core/model/labels/project-labels.ts"
import { asRegistered } from "../../../core/model/node.ts"
import type { Service } from "../../../core/model/service.ts"
import { isOnNode, type Task } from "../../../core/model/task.ts"
import { shortened } from "../../../core/shown-text.ts"
import { policyOf } from "../../../core/store/policy.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { allowsOverlap } from "../../data/sharing.ts"
import { nextNodeOf } from "../../data/whereabouts.ts"
import { hasRequestedCapacity } from "../../placement/capacity-claims.ts"
import { NodeIndex } from "../../placement/node-index.ts"
import { Pipeline } from "../../placement/pipeline.ts"
import { staysOnNode } from "../../placement/returning.ts"
import { Verdicts } from "../../placement/waiting.ts"
import { isDesiredRunning, recordSpec } from "../../tasks.ts"
import { obstacleToMove } from "../../volumes/move-steps.ts"
import { hostOf } from "../../volumes/records.ts"
import { needsMoreCapacity } from "./growth.ts"
import { isUnderWay } from "./status.ts"

/**
 * Asks the scheduler for capacity beside a task's data, before the task is stopped for a larger replacement. Meanwhile
 * other replicas are evicted, or its volumes move. If neither helps, this returns why.
 */
export function requestCapacity(tx: Transaction, service: Service, old: Task): "ready" | "waiting" | Incident {
  if (old.SpecVersion.Index !== service.SpecVersion.Index) recordSpec(tx, service)
  if (!needsMoreCapacity(tx, service, old)) return "ready"
  if (!hasRequestedCapacity(service, old)) {
    tx.update("tasks", { ...old, Room: { For: service.SpecVersion.Index } })
    return "waiting"
  }
  if (old.Room?.Answer !== "lacking") return old.Room?.Answer === "kept" ? "ready" : "waiting"

  const obstacle = obstacleToMove(tx, old)
  if (obstacle === undefined) return "waiting"
  tx.update("tasks", { ...old, Room: undefined })
  const nodeId = nextNodeOf(tx, old) ?? ""
  const home = hostOf(tx, nodeId)
  const lack = lackOn(tx, { ...old, SpecVersion: service.SpecVersion }, nodeId, old)
  const Detail = `${home} has the task's data, but cannot hold the new task${lack ? ` (${lack})` : ""}, and ${obstacle}`
  return { Type: "error", Node: home, Detail: shortened(Detail, detail_max) }
}

/** The old task of a slot, if its replacement can be placed only once it has stopped, and the service allows that. */
export function taskInTheWay(reader: Reader, service: Service, next: Task): Task | undefined {
  if (!service.Spec.Labels?.[mayStopFirstLabel] || next.Status.State !== "pending" || !next.Status.Err) return undefined
  // An update that has been replaced or paused must stop nothing more.
  if (next.SpecVersion.Index !== service.SpecVersion.Index || !isUnderWay(service)) return undefined
  const old = reader
    .find("tasks", "slot", slotKey(next))
    .find((task) => isDesiredRunning(task) && isOnNode(task.Status.State))
  if (old?.NodeID === undefined) return undefined

  if (!isReady(reader, old.NodeID) || !fitsOn(reader, next, old.NodeID, old)) return undefined
  const candidates = next.NodeID ? [next.NodeID] : Array.from(reader.all("nodes"), ({ ID }) => ID)
  return candidates.some((nodeId) => isReady(reader, nodeId) && fitsOn(reader, next, nodeId)) ? undefined : old
}

/** Whether the task's replacement belongs on the same node, and fits there only in its place. */
export function lacksCapacityForBoth(tx: Transaction, service: Service, old: Task): boolean {
  const { Spec } = service
  const mustStay = allowsOverlap(Spec) || (Spec.Labels?.[mayStopFirstLabel] && staysOnNode(Spec) && !old.Moving)
  if (!mustStay || !policyOf(tx).knowsVolumes) return false
  if (old.NodeID === undefined || !isDesiredRunning(old)) return false
  recordSpec(tx, service)
  const next = { ...old, SpecVersion: service.SpecVersion }
  return !fitsOn(tx, next, old.NodeID) && fitsOn(tx, next, old.NodeID, old)
}

const isReady = (reader: Reader, nodeId: string): boolean => reader.get("nodes", nodeId)?.Status.State === "ready"

const fitsOn = (...question: Parameters<typeof lackOn>): boolean => lackOn(...question) === undefined

/**
 * Why a task does not fit on a node once the task `without` is gone. Undefined if it fits. A node that has yet to
 * register with a new leader counts as ready.
 */
function lackOn(reader: Reader, next: Task, nodeId: string, without?: Task): string | undefined {
  const nodes = new NodeIndex()
  const node = reader.get("nodes", nodeId)
  if (node) nodes.putNode(asRegistered(node))
  // Tasks that are stopping reserve nothing here, because they will free capacity by themselves.
  for (const task of reader.find("tasks", "node", nodeId))
    if (isDesiredRunning(task) && task.ID !== without?.ID) nodes.updateReservation(reader, task.ID, task)
  const info = nodes.get(nodeId)
  if (info === undefined) return "the node was removed"
  const verdicts = new Verdicts(new Pipeline(nodes.requestOf(reader, next)), [], info.order + 1)
  return verdicts.check(info) ? undefined : verdicts.explain()
}
