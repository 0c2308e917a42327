// Counts the replicas that serve, and decides how many of them a drain may stop.

import type { Millis } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { defaultUpdateConfig, modeOf, replicasOf } from "../../core/model/defaults.ts"
import { isForVolume, isMove } from "../../core/model/history.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { createdAt } from "../../core/store/steady-time.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { isDesiredRunning, isServing, newestOf } from "../tasks.ts"
import { reasonOfSurplus } from "../volumes/surplus.ts"
import { mayStartDuringDrain } from "./replacements.ts"

/** How many replicas a drain leaves serving: a majority, unless `parallelism` allows more to be down. */
export function replicasToKeep({ Spec }: Service): number {
  const { Parallelism } = Spec.UpdateConfig ?? defaultUpdateConfig
  if (modeOf(Spec) !== "replicated" || !Parallelism) return 0
  const replicas = replicasOf(Spec)
  return Math.max(0, Math.min(Math.floor(replicas / 2) + 1, replicas - Parallelism))
}

/** Whether a task gets requests, on a node that is not known to have failed. */
export function serves(reader: Reader, task: Task): boolean {
  if (!isServing(task) || task.Withdrawn || task.IsMissing) return false
  const state = reader.get("nodes", task.NodeID ?? "")?.Status.State
  // After an election, every node is unknown until it has registered.
  return state === "ready" || state === "unknown"
}

/** Whether a drain has to count the service's other replicas before it stops this task. */
export const isPaced = (reader: Reader, service: Service, task: Task): boolean =>
  replicasToKeep(service) > 0 && serves(reader, task) && policyOf(reader).drainsKeepMajority

/**
 * How long an update has to wait before it stops this task. It waits while a drain has already stopped all the replicas
 * that the service can spare, but not for a replacement that has found no node.
 */
export function updateWait(tx: Transaction, service: Service, task: Task): Millis {
  if (!isPaced(tx, service, task)) return 0
  const isComing = (other: Task): boolean =>
    isDesiredRunning(other) &&
    other.Status.State !== "running" &&
    (isForVolume(other.Cause) || (isMove(other.Cause) && other.Status.Err === undefined))
  const drained = [...tx.all("nodes")].filter(({ Spec }) => Spec.Availability === "drain")
  const left = drained.flatMap(({ ID }) => tx.find("tasks", "node", ID)).filter((old) => old.ServiceID === service.ID)
  const newest = newestOf(left.flatMap((old) => tx.find("tasks", "slot", slotKey(old))).filter(isComing))
  if (newest === undefined || new ReplicaCount(tx, service.ID).canSpare(tx, service, 1, task.NodeID)) return 0
  return Math.max(0, limits.drainHandover_ms - Math.max(0, tx.steadyTime - createdAt(newest)))
}

/**
 * Whether an evicted replica has to serve until its replacement does, because its service cannot spare it. This wait is
 * safe, because capacity is reserved for that replacement.
 */
export const isEvictedStartFirst = (reader: Reader, service: Service, task: Task): boolean =>
  task.MakesWay !== undefined &&
  isPaced(reader, service, task) &&
  !new ReplicaCount(reader, service.ID).canSpare(reader, service, 1, task.NodeID)

/**
 * Counts the slots of one service that serve, and those that may do so later. A replica that waits because another has
 * the service's data is in neither count.
 */
export class ReplicaCount {
  readonly #serving = new Set<string>()
  /** The tasks that are meant to run, by the key of each slot that does not serve. */
  readonly #coming = new Map<string, ReadonlyArray<Task>>()

  constructor(reader: Reader, serviceId: string) {
    for (const task of reader.find("tasks", "service", serviceId)) this.#add(reader, task)
  }

  /** Counts the slot of a changed task again. */
  update(reader: Reader, task: Task): void {
    const slot = slotKey(task)
    this.#serving.delete(slot)
    this.#coming.delete(slot)
    for (const other of reader.find("tasks", "slot", slot)) this.#add(reader, other)
  }

  /**
   * Whether this many serving replicas may stop on the node `fromId`. They also may if no other replica can start in the
   * meantime, since a wait cannot help.
   */
  canSpare(reader: Reader, service: Service, replicas: number, fromId: string | undefined): boolean {
    if (replicas === 0 || this.#serving.size - replicas >= replicasToKeep(service)) return true
    for (const tasks of this.#coming.values())
      if (tasks.some((task) => mayStartDuringDrain(reader, task, fromId))) return false
    return true
  }

  #add(reader: Reader, task: Task): void {
    const slot = slotKey(task)
    if (serves(reader, task)) {
      this.#serving.add(slot)
      this.#coming.delete(slot)
    } else if (isDesiredRunning(task) && !this.#serving.has(slot) && !reasonOfSurplus(reader, task))
      this.#coming.set(slot, [...(this.#coming.get(slot) ?? []), task])
  }
}
