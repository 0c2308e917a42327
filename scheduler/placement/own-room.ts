/*
 * Keeps the reservations and host ports of a replica with data on its node, while it does not hold them itself.
 *
 * 1. Room is kept for each claim that fits beside the tasks that stay on the node. Replicas that have last run there
 *    come first.
 * 2. If the replica can run nowhere else, replicas without data make way for it (make-way.ts).
 * 3. If that is not enough either, nothing is kept. The task gets the answer "lacking", on which its volumes move or its
 *    update fails.
 *
 * All of it follows from the store, so a new leader keeps the same room. room-claims.ts says who has a claim.
 */

import type { Instant } from "../../core/instant.ts"
import type { RoomAnswer, Task } from "../../core/model/task.ts"
import type { Applied } from "../../core/store/change.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { slotKey } from "../../core/store/tables.ts"
import type { Work } from "../../core/work.ts"
import { isDesiredRunning, mayBeAlive } from "../tasks.ts"
import { type Departure, isAboutToLeave, makeWay } from "./make-way.ts"
import type { NodeFacts } from "./node-facts.ts"
import { NodeIndex } from "./node-index.ts"
import type { NodeInfo } from "./node-info.ts"
import { Pipeline } from "./pipeline.ts"
import { claimsAmong, mayClaimRoom, type RoomClaim } from "./room-claims.ts"

/** What the scheduler has to write after room was handed out. */
export interface RoomDecisions {
  readonly answers: ReadonlyArray<{ readonly taskId: string; readonly answer: RoomAnswer | undefined }>
  readonly departures: ReadonlyArray<Departure & { readonly forServiceId: string }>
}

const nothing: RoomDecisions = { answers: [], departures: [] }

const keyOf = (task: Task): string => `room ${slotKey(task)}`

export class OwnRoom {
  readonly #facts: NodeFacts
  readonly #onFreed: (info: NodeInfo) => void
  /** The IDs of the tasks that may have a claim. */
  readonly #claimants = new Set<string>()
  /** The claims for which room is kept, by the key of their reservation. They are reserved only during a round. */
  #kept = new Map<string, RoomClaim>()
  /** The IDs of the nodes on which somebody has a claim, whether or not room is kept for it. */
  #claimedNodes = new Set<string>()
  #isOutdated = true

  /** `onFreed` is called for a node on which room is no longer kept. */
  constructor(facts: NodeFacts, onFreed: (info: NodeInfo) => void) {
    this.#facts = facts
    this.#onFreed = onFreed
  }

  /** Notes a task as it is now. */
  take(reader: Reader, id: string, task: Task | undefined): void {
    const wasClaimant = this.#claimants.size > 0 && this.#claimants.delete(id)
    const isClaimant = task !== undefined && mayClaimRoom(reader, this.#facts.nodes, task)
    if (isClaimant) this.#claimants.add(id)
    this.#isOutdated ||= wasClaimant || isClaimant || this.#claimedNodes.has(task?.NodeID ?? "")
  }

  note({ table }: Applied): void {
    this.#isOutdated ||= table === "nodes" || table === "services" || table === "volumes"
  }

  /** Reserves the kept room for a round of placement. `hasFreed` says that a task has ended on some node. */
  *reserve(reader: Reader, now: Instant, hasFreed: boolean): Work<RoomDecisions> {
    const isDue = this.#isOutdated || (hasFreed && this.#claimedNodes.size > 0)
    this.#isOutdated = false
    if (!isDue || !policyOf(reader).keepsRoom) {
      for (const [key, claim] of this.#kept) this.#assign(key, claim)
      return nothing
    }

    const before = this.#kept
    this.#kept = new Map()
    const decisions = yield* this.#handOut(reader, now)
    for (const [key, { info }] of before) if (this.#kept.get(key)?.info !== info) this.#onFreed(info)
    return decisions
  }

  /** Ends the round. Others who read the nodes would count a replica's own room against it. */
  release(reader: Reader): void {
    for (const key of this.#kept.keys()) this.#facts.nodes.updateReservation(reader, key, undefined)
  }

  claimOf(task: Task): RoomClaim | undefined {
    return this.#kept.size === 0 ? undefined : this.#kept.get(keyOf(task))
  }

  /** Frees a task's own room, so that it can be placed there. Returns a function that keeps it again, unless it was. */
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

  *#handOut(reader: Reader, now: Instant): Work<RoomDecisions> {
    const answers: Array<RoomDecisions["answers"][number]> = []
    const departures: Array<RoomDecisions["departures"][number]> = []
    const rooms = new Map<NodeInfo, NodeIndex>()
    const claims: Array<RoomClaim> = []
    const crowded: Array<RoomClaim> = []

    const keep = (claim: RoomClaim): void => {
      this.#kept.set(keyOf(claim.task), claim)
      this.#assign(keyOf(claim.task), claim)
    }
    const answer = ({ task, isAsked, mayDisplace, isMoveTarget }: RoomClaim, found: RoomAnswer | undefined): void => {
      if (isMoveTarget) return
      // Only an update waits for the answer "kept".
      const answer = found === "lacking" || isAsked ? found : undefined
      if ((isAsked || mayDisplace) && answer !== task.Room?.Answer) answers.push({ taskId: task.ID, answer })
    }

    for (const find of yield* claimsAmong(reader, now, this.#facts, this.#claimants)) {
      yield
      const claim = find()
      if (claim === undefined) continue
      claims.push(claim)
      const room = rooms.get(claim.info) ?? stayingOn(reader, claim.info)
      rooms.set(claim.info, room)
      if (yield* withoutOwnTask(reader, room, claim, takeRoom(room, claim))) {
        keep(claim)
        const isFree = !reader.find("tasks", "node", claim.info.id).some((task) => isAboutToLeave(reader, task))
        answer(claim, isFree ? "kept" : undefined)
      } else crowded.push(claim)
    }

    // Others make way only now, so that they do not go where room is kept.
    for (const claim of crowded) {
      const room = rooms.get(claim.info)
      const search = room && claim.mayDisplace && this.#makeWay(reader, now, room, claim)
      const leaving = search ? yield* withoutOwnTask(reader, room, claim, search) : undefined
      answer(claim, leaving ? undefined : "lacking")
      if (leaving === undefined) continue
      keep(claim)
      for (const departure of leaving) {
        const { task, to: info, next: request } = departure
        keep({ task, info, request, isPromised: true })
        departures.push({ ...departure, forServiceId: claim.task.ServiceID })
        this.#claimants.add(task.ID)
      }
    }
    this.#claimedNodes = new Set(claims.map(({ info }) => info.id))
    return { answers, departures }
  }

  *#makeWay(
    reader: Reader,
    now: Instant,
    room: NodeIndex,
    claim: RoomClaim,
  ): Work<ReadonlyArray<Departure> | undefined> {
    const leaving = yield* makeWay({ reader, now, facts: this.#facts, room }, claim.info.id, claim.request)
    for (const { task } of leaving ?? []) room.updateReservation(reader, task.ID, undefined)
    if (leaving) yield* takeRoom(room, claim)
    return leaving
  }

  #assign(key: string, { info, request }: RoomClaim): void {
    this.#facts.nodes.assign(key, info, request, info.chooseGeneric(request.generic))
  }
}

/** An index of only this node, with the tasks that are going to stay on it. */
function stayingOn(reader: Reader, { id, node }: NodeInfo): NodeIndex {
  const room = new NodeIndex()
  if (node) room.putNode(node)
  for (const task of reader.find("tasks", "node", id))
    if (isDesiredRunning(task) && !isAboutToLeave(reader, task)) room.updateReservation(reader, task.ID, task)
  return room
}

/** Reserves a claim in its node's own index. Returns false if it does not fit. */
function* takeRoom(room: NodeIndex, { task, info: { id }, request }: RoomClaim): Work<boolean> {
  yield
  const info = room.get(id)
  if (info === undefined || !new Pipeline(request).hasRoom(info)) return false
  room.assign(keyOf(task), info, request, info.chooseGeneric(request.generic))
  return true
}

/** Tries a claim in the place of the task that its update would stop. That task counts again if the attempt fails. */
function* withoutOwnTask<A>(reader: Reader, room: NodeIndex, { task, info }: RoomClaim, attempt: Work<A>): Work<A> {
  const isThere = task.NodeID === info.id && mayBeAlive(task)
  if (isThere) room.updateReservation(reader, task.ID, undefined)
  const result = yield* attempt
  if (isThere && !result) room.updateReservation(reader, task.ID, task)
  return result
}
