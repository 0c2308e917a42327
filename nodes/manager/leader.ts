import * as Result from "effect/Result"
import type { ClockChange } from "../../core/clock.ts"
import { type Answer, rpcError } from "../../core/errors.ts"
import { earliest, type Instant, type Millis } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import type { Random } from "../../core/random.ts"
import type { Applied } from "../../core/store/change.ts"
import { sizeOf } from "../../core/store/size.ts"
import { ControlPlane } from "../../scheduler/control-plane.ts"
import { bootstrap } from "./bootstrap.ts"
import { groupOf } from "./consensus-group.ts"
import type { ControlContext } from "./controlapi/context.ts"
import { Dispatcher } from "./dispatcher/dispatcher.ts"
import { toAgent } from "./dispatcher/session.ts"
import { type CycleEntry, entriesOf } from "./entries.ts"
import type { BootstrapOptions } from "./initial-members.ts"
import type { ManagerOutput } from "./io.ts"
import type { Membership } from "./membership.ts"
import type { RaftStore } from "./raft-store.ts"
import { deleteExpiredRecords, executeOnce, type PendingRequest, RequestQueue, replyTo, tooBusy } from "./requests.ts"
import { RoleManager } from "./role-manager.ts"
import { finishRootRotation } from "./root-rotation.ts"
import { StoreQuota } from "./store-quota.ts"

/** A request and its answer, which waits until the control cycle that executed it is committed. */
export interface RequestResult {
  readonly pending: PendingRequest
  readonly answer: Answer<unknown>
}

/** The context of a control cycle's entry, kept until it is applied. */
export interface CycleContext {
  readonly leader: Leader
  /** To be answered now: the first entry of a cycle has all of them. */
  readonly results: ReadonlyArray<RequestResult>
  readonly isLast: boolean
}

export interface LeaderOptions {
  /** This manager's own node. */
  readonly nodeId: string
  readonly raft: RaftStore<CycleContext>
  readonly membership: Membership
  readonly random: Random
  readonly now: Instant
  /** Wall clock minus `now`. */
  readonly wallOffset: Millis
  readonly unlinked: ReadonlySet<string>
  /** No control cycle runs before this instant. */
  readonly notBefore: Instant
  /** The options of a new cluster; used while the store is empty. */
  readonly founding: BootstrapOptions | undefined
  /** Default: `limits.storeBytes`. */
  readonly storeBytes_max?: number | undefined
}

/** How long a leader that transfers its leadership waits before it looks whether it still leads. */
const transfer_ms = 20

/**
 * What a manager does while it leads, in control cycles: one transaction over the store executes the queued requests, writes what agents
 * reported and runs the control loops; its changes are proposed to Raft. One cycle is in flight at a time. A leader starts when everything committed
 * before its term is applied, and is dropped when the term ends: what it remembers is in the store too, or no longer true.
 */
export class Leader {
  readonly dispatcher: Dispatcher
  readonly roles = new RoleManager()
  readonly #options: LeaderOptions
  readonly #controlPlane: ControlPlane
  readonly #queue = new RequestQueue()
  /** Requests of a cycle that Raft did not take. */
  #undone: ReadonlyArray<PendingRequest> = []
  /** IDs of the requests that are queued or in flight: a manager that forwards one may send it again. */
  readonly #requestIds = new Set<string>()
  /** The cycle that is being replicated, and what its entries have changed so far. */
  #inFlight: { readonly results: ReadonlyArray<RequestResult>; readonly changes: Array<Applied> } | undefined
  #isFirstCycle = true
  #hasFailed = false
  #notBefore: Instant
  #wallOffset: Millis
  /** Steps of the wall clock that no cycle has recorded yet. */
  #clockSteps: Millis = 0

  constructor(options: LeaderOptions) {
    this.#options = options
    this.#notBefore = options.notBefore
    this.#wallOffset = options.wallOffset
    this.#controlPlane = new ControlPlane({ random: options.random.fork("control plane") })
    this.dispatcher = new Dispatcher({
      random: options.random.fork("dispatcher"),
      now: options.now,
      store: options.raft.store,
      nodeId: options.nodeId,
      unlinked: options.unlinked,
    })
  }

  /** Whether a cycle could not be proposed. Its control loops have seen changes that never happened: a new leader has to replace this one. */
  get hasFailed(): boolean {
    return this.#hasFailed
  }

  /** How many requests wait for the next cycle. */
  get queued(): number {
    return this.#queue.length
  }

  /** Queues a request for the next cycle. False when the queue is full. */
  submit(pending: PendingRequest): boolean {
    if (this.#requestIds.has(pending.id)) return true
    if (!this.#queue.add(pending)) return false
    this.#requestIds.add(pending.id)
    return true
  }

  clockChanged(now: Instant, { wallOffset, paused_ms }: ClockChange): void {
    this.#clockSteps += wallOffset - this.#wallOffset
    this.#wallOffset = wallOffset
    if (paused_ms > 0) this.dispatcher.resumed(now, paused_ms)
  }

  /** Takes back the requests that had no effect. */
  takeQueue(): ReadonlyArray<PendingRequest> {
    return [...this.#undone, ...this.#queue.takeAll()]
  }

  /** Runs a control cycle. Undefined when there is no reason for one, or it has to wait. */
  runCycle(now: Instant): ReadonlyArray<ManagerOutput> | undefined {
    const { raft } = this.#options
    if (now < this.#notBefore) return undefined
    if (raft.isTransferring) {
      this.#notBefore = now + transfer_ms
      return undefined
    }
    if (this.#inFlight !== undefined || !this.#wantsCycle(now)) return undefined
    const { results, entries } = this.#executeCycle(now)
    if (entries.length === 0) return [...this.#endCycle(now, results, []), ...this.#replyWhenConfirmed(now, results)]
    const proposed = raft.propose(
      now,
      entries.map((entry, i) => ({
        ...entry,
        context: { leader: this, results: i === 0 ? results : [], isLast: i === entries.length - 1 },
      })),
    )
    if (Result.isSuccess(proposed)) {
      this.#inFlight = { results, changes: [] }
      return []
    }
    this.#hasFailed = true
    if (proposed.failure !== "entry too large") {
      // The refusal is temporary. The next leader gets the requests, perhaps this manager again.
      this.#undone = results.map(({ pending }) => pending)
      return []
    }
    const failure = Result.fail(rpcError("Unknown", `raft: ${proposed.failure}`))
    return results.map(({ pending }) => replyTo(pending, failure))
  }

  /** An entry of this leader is applied. */
  applied(now: Instant, { isLast }: CycleContext, changes: ReadonlyArray<Applied>): ReadonlyArray<ManagerOutput> {
    const cycle = this.#inFlight
    if (cycle === undefined) return []
    for (const change of changes) cycle.changes.push(change)
    if (!isLast) return []
    this.#inFlight = undefined
    return this.#endCycle(now, cycle.results, cycle.changes)
  }

  /** Takes the next step towards the consensus group that the nodes' roles ask for, if one is due. */
  changeGroup(now: Instant): void {
    const { raft } = this.#options
    if (!this.roles.isDue(now)) return
    const step = this.roles.next(now, raft.store, groupOf(raft.status()))
    if (step?.type === "transfer") raft.transferLeadership(now, step.to)
    else if (step) raft.changeConfiguration(now, step.change)
  }

  /** The messages to agents when this manager stops leading. `leader`: the next leader's node ID, if it is known. */
  end(leader: string | undefined): ReadonlyArray<ManagerOutput> {
    return this.dispatcher.stepDown(leader).map(toAgent)
  }

  nextWake(now: Instant): Instant | undefined {
    const next = this.#nextWake(now)
    return next === undefined ? undefined : Math.max(next, this.#notBefore)
  }

  #nextWake(now: Instant): Instant | undefined {
    if (this.#inFlight !== undefined) return this.dispatcher.nextWake()
    if (this.#wantsCycle(now)) return now
    return earliest(earliest(this.dispatcher.nextWake(), this.#controlPlane.nextWake()), this.roles.nextWake())
  }

  #wantsCycle(now: Instant): boolean {
    const due = this.#controlPlane.nextWake()
    return (
      this.#isFirstCycle ||
      this.#clockSteps !== 0 ||
      this.#queue.length > 0 ||
      this.dispatcher.wantsCycle(now) ||
      this.roles.wantsCycle() ||
      this.#controlPlane.pending() ||
      (due !== undefined && due <= now)
    )
  }

  #executeCycle(now: Instant): {
    readonly results: ReadonlyArray<RequestResult>
    readonly entries: ReadonlyArray<CycleEntry>
  } {
    const { raft, membership, random, founding } = this.#options
    const tx = raft.store.begin(now + this.#wallOffset)
    if (this.#clockSteps !== 0) tx.recordClockStep(this.#clockSteps)
    this.#clockSteps = 0
    if (this.#isFirstCycle) {
      if (founding) bootstrap(tx, founding, random)
      this.dispatcher.begin(tx, now)
      this.#isFirstCycle = false
    }
    const group = groupOf(raft.status())
    const context = { tx, now: tx.wallTime, random, managers: membership.reachable(group) }
    const results = this.#executeRequests(context)
    const requested = tx.steps.length
    this.dispatcher.write(tx, now)
    if (this.roles.wantsCycle() || tx.steps.length > 0) this.roles.write(tx, group)
    if (tx.steps.length > 0) finishRootRotation(tx)
    this.#controlPlane.turn(now, tx)
    if (tx.steps.length > 0) deleteExpiredRecords(tx)
    return { results, entries: entriesOf(raft.store, tx.changeSet(), tx.steps.slice(0, requested)) }
  }

  /** Executes the queued requests, as far as their writes fit into one entry: they are committed whole. The others wait for the next cycle. */
  #executeRequests(context: ControlContext): ReadonlyArray<RequestResult> {
    const { steps } = context.tx
    const quota = new StoreQuota(context.tx, this.#options.raft.store.bytes, this.#options.storeBytes_max)
    const results: Array<RequestResult> = []
    let bytes = 0
    while (bytes < limits.entryBytes) {
      const pending = this.#queue.take()
      if (pending === undefined) break
      const before = context.tx.savepoint()
      const answer = executeOnce(context, pending)
      const refusal = quota.refusal(before.steps)
      if (refusal !== undefined) context.tx.rollback(before)
      results.push({ pending, answer: refusal === undefined ? answer : Result.fail(refusal) })
      for (let i = before.steps; i < steps.length; i++) bytes += sizeOf(steps[i]?.after)
    }
    return results
  }

  /** The cycle's changes are applied, or it had none. */
  #endCycle(
    now: Instant,
    results: ReadonlyArray<RequestResult>,
    changes: ReadonlyArray<Applied>,
  ): ReadonlyArray<ManagerOutput> {
    for (const { pending } of results) this.#requestIds.delete(pending.id)
    this.roles.committed(changes)
    return this.dispatcher.committed(now, changes, this.#options.raft.store).map(toAgent)
  }

  /** Answers that no entry commits are given once a quorum confirms that this manager led when it read them (ReadIndex). */
  #replyWhenConfirmed(now: Instant, results: ReadonlyArray<RequestResult>): ReadonlyArray<ManagerOutput> {
    if (results.length === 0) return []
    const read = this.#options.raft.readIndex(now, { leader: this, results, isLast: true })
    return Result.isSuccess(read) ? [] : results.map(({ pending }) => replyTo(pending, Result.fail(tooBusy)))
  }
}
