/*
 * Reserves capacity for a replica with data on its node, while it has no running task there. Suppose that a database
 * restarts, and a web replica is pending. Without this, the web replica could take the database's memory, and the
 * database could run nowhere.
 *
 * 1. Capacity is reserved for each claim that fits beside the tasks that stay on the node. Replicas that have last run
 *    there come first.
 * 2. If the claim does not fit, and the replica can run nowhere else, replicas without data are evicted (eviction.ts).
 * 3. If evictions would not free enough either, nothing is reserved. The result is `lacking`: the task's volumes then
 *    move to a larger node, or its update fails if they cannot move.
 *
 * All of it follows from the store, so a new leader reserves the same. capacity-claims.ts says who has a claim.
 */

import type { Instant } from "../../core/instant.ts"
import type { CapacityAnswer, Task } from "../../core/model/task.ts"
import type { Applied } from "../../core/store/change.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Work } from "../../core/work.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { type CapacityClaim, claimsAmong, mayClaimCapacity } from "./capacity-claims.ts"
import { type Eviction, findEvictions, isAboutToLeave } from "./eviction.ts"
import type { NodeFacts } from "./node-facts.ts"
import { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import { Pipeline } from "./pipeline.ts"

/** What the scheduler has to write after capacity was handed out. */
export interface CapacityDecisions {
  readonly answers: ReadonlyArray<{ readonly taskId: string; readonly answer: CapacityAnswer | undefined }>
  readonly evictions: ReadonlyArray<Eviction & { readonly forServiceId: string }>
}

const nothing: CapacityDecisions = { answers: [], evictions: [] }

const keyOf = (task: Task): string => `reserved ${slotKey(task)}`

export class ReservedCapacity {
  readonly #facts: NodeFacts
  readonly #onFreed: (info: NodeInfo) => void
  /** The IDs of the tasks that may have a claim. */
  readonly #claimants = new Set<string>()
  /**
   * The claims that have got capacity, by the key of their reservation. They are in the node index only during a round.
   */
  #kept = new Map<string, CapacityClaim>()
  /** The IDs of the nodes on which any replica has a claim, whether or not that has got capacity. */
  #claimedNodes = new Set<string>()
  #isOutdated = true

  /** `onFreed` is called for a node on which a reservation has ended. */
  constructor(facts: NodeFacts, onFreed: (info: NodeInfo) => void) {
    this.#facts = facts
    this.#onFreed = onFreed
  }

  /** Notes a task as it is now. */
  take(reader: Reader, id: string, task: Task | undefined): void {
    const wasClaimant = this.#claimants.size > 0 && this.#claimants.delete(id)
    const isClaimant = task !== undefined && mayClaimCapacity(reader, this.#facts.nodes, task)
    if (isClaimant) this.#claimants.add(id)
    this.#isOutdated ||= wasClaimant || isClaimant || this.#claimedNodes.has(task?.NodeID ?? "")
  }

  note({ table }: Applied): void {
    this.#isOutdated ||= table === "nodes" || table === "services" || table === "volumes"
  }

  /**
   * Adds the reservations to the node index, for one round of placement. `hasFreed` says that a task has ended on some
   * node.
   */
  *reserve(reader: Reader, now: Instant, hasFreed: boolean): Work<CapacityDecisions> {
    const isDue = this.#isOutdated || (hasFreed && this.#claimedNodes.size > 0)
    this.#isOutdated = false
    if (!isDue || !policyOf(reader).reservesCapacity) {
      for (const [key, claim] of this.#kept) this.#assign(key, claim)
      return nothing
    }

    const before = this.#kept
    this.#kept = new Map()
    const decisions = yield* this.#handOut(reader, now)
    for (const [key, { info }] of before) if (this.#kept.get(key)?.info !== info) this.#onFreed(info)
    return decisions
  }

  /**
   * Takes the reservations out of the node index again. Other readers of the index would otherwise conclude that a
   * replica does not fit on its node, because of its own reservation.
   */
  release(reader: Reader): void {
    for (const key of this.#kept.keys()) this.#facts.nodes.updateReservation(reader, key, undefined)
  }

  claimOf(task: Task): CapacityClaim | undefined {
    return this.#kept.size === 0 ? undefined : this.#kept.get(keyOf(task))
  }

  /**
   * Lifts a task's own reservation, so that the task can be placed on that node. Call the returned function afterwards:
   * it restores the reservation if the task was not placed.
   */
  lend(reader: Reader, taskId: string): () => void {
    const task = this.#kept.size === 0 ? undefined : reader.get("tasks", taskId)
    const claim = task && this.claimOf(task)
    if (task === undefined || claim === undefined) return () => {}

    const key = keyOf(task)
    const { nodes } = this.#facts
    nodes.updateReservation(reader, key, undefined)
    return () => {
      if (!nodes.hasReservation(taskId)) return this.#assign(key, claim)
      this.#kept.delete(key)
      this.#claimants.delete(taskId)
      this.#onFreed(claim.info)
    }
  }

  *#handOut(reader: Reader, now: Instant): Work<CapacityDecisions> {
    const answers: Array<CapacityDecisions["answers"][number]> = []
    const evictions: Array<CapacityDecisions["evictions"][number]> = []
    const indexes = new Map<NodeInfo, NodeIndex>()
    const claims: Array<CapacityClaim> = []
    const crowded: Array<CapacityClaim> = []

    const keep = (claim: CapacityClaim): void => {
      this.#kept.set(keyOf(claim.task), claim)
      this.#assign(keyOf(claim.task), claim)
    }
    const answer = (
      { task, isAsked, mayEvict, isMoveTarget }: CapacityClaim,
      found: CapacityAnswer | undefined,
    ): void => {
      if (isMoveTarget) return
      // Only an update waits for the answer "kept".
      const answer = found === "lacking" || isAsked ? found : undefined
      if ((isAsked || mayEvict) && answer !== task.Room?.Answer) answers.push({ taskId: task.ID, answer })
    }

    for (const find of yield* claimsAmong(reader, now, this.#facts, this.#claimants)) {
      yield
      const claim = find()
      if (claim === undefined) continue
      claims.push(claim)
      const staying = indexes.get(claim.info) ?? stayingOn(reader, claim.info)
      indexes.set(claim.info, staying)
      if (yield* withoutOwnTask(reader, staying, claim, reserveIfFits(staying, claim))) {
        keep(claim)
        const isFree = !reader.find("tasks", "node", claim.info.id).some((task) => isAboutToLeave(reader, task))
        answer(claim, isFree ? "kept" : undefined)
      } else crowded.push(claim)
    }

    // Evictions are planned last, so that no evicted replica is sent to capacity that is reserved for another.
    for (const claim of crowded) {
      const staying = indexes.get(claim.info)
      const search = staying && claim.mayEvict && this.#findEvictions(reader, now, staying, claim)
      const leaving = search ? yield* withoutOwnTask(reader, staying, claim, search) : undefined
      answer(claim, leaving ? undefined : "lacking")
      if (leaving === undefined) continue
      keep(claim)
      for (const eviction of leaving) {
        const { task, to: info, next: request } = eviction
        keep({ task, info, request, isPromised: true })
        evictions.push({ ...eviction, forServiceId: claim.task.ServiceID })
        this.#claimants.add(task.ID)
      }
    }
    this.#claimedNodes = new Set(claims.map(({ info }) => info.id))
    return { answers, evictions }
  }

  *#findEvictions(
    reader: Reader,
    now: Instant,
    staying: NodeIndex,
    claim: CapacityClaim,
  ): Work<ReadonlyArray<Eviction> | undefined> {
    const leaving = yield* findEvictions({ reader, now, facts: this.#facts, staying }, claim.info.id, claim.request)
    for (const { task } of leaving ?? []) staying.updateReservation(reader, task.ID, undefined)
    if (leaving) yield* reserveIfFits(staying, claim)
    return leaving
  }

  #assign(key: string, { info, request }: CapacityClaim): void {
    this.#facts.nodes.assign(key, info, request, info.chooseGeneric(request.generic))
  }
}

/** An index of only this node, with the tasks that are going to stay on it. */
function stayingOn(reader: Reader, { id, node }: NodeInfo): NodeIndex {
  const staying = new NodeIndex()
  if (node) staying.putNode(node)
  for (const task of reader.find("tasks", "node", id))
    if (isDesiredRunning(task) && !isAboutToLeave(reader, task)) staying.updateReservation(reader, task.ID, task)
  return staying
}

/** Reserves a claim in its node's own index. Returns false if it does not fit. */
function* reserveIfFits(staying: NodeIndex, { task, info: { id }, request }: CapacityClaim): Work<boolean> {
  yield
  const info = staying.get(id)
  if (info === undefined || !new Pipeline(request).hasCapacity(info)) return false
  staying.assign(keyOf(task), info, request, info.chooseGeneric(request.generic))
  return true
}

/** Tries a claim as if the task that its update would stop were gone. If the attempt fails, that task counts again. */
function* withoutOwnTask<A>(
  reader: Reader,
  staying: NodeIndex,
  { task, info }: CapacityClaim,
  attempt: Work<A>,
): Work<A> {
  const isThere = task.NodeID === info.id && mayBeAlive(task)
  if (isThere) staying.updateReservation(reader, task.ID, undefined)
  const result = yield* attempt
  if (isThere && !result) staying.updateReservation(reader, task.ID, task)
  return result
}
