import { earliest, hours, type Instant, type Millis, seconds } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import { returnWait_ms } from "../../../core/model/node.ts"
import type { Random } from "../../../core/random.ts"
import { Timers } from "../../../core/timers.ts"

/** Heartbeat periods without a heartbeat after which a node is down. */
const gracePeriods = 3
/**
 * Heartbeat periods after which a node that has not registered with this leader is down. A node that misses the new
 * leader's announcement notices within one period and two heartbeat timeouts. The old leader's host is among these
 * nodes, and has already been silent for a whole election.
 */
const gracePeriodsUnknown = 2.5

/**
 * Heartbeat periods after which a node whose daemon has announced its stop is down. They are 30 s by default, which is
 * enough for a backup or an upgrade.
 */
export const gracePeriodsStopped = 6

/** How long an agent at its maximum backoff may take to reconnect and register. */
const reconnect_ms = seconds(20)

/** How long a node must be down before its tasks are orphaned (swarmkit defaultNodeDownPeriod). */
const orphaned_ms = hours(24)

const orphanedAtOnce = 10

/** The most nodes that one cycle declares down. It also replaces their tasks, and requests wait for it. */
const downAtOnce = 50

/**
 * Heartbeat periods after which a heartbeat is overdue. Agents vary the period by a tenth, and a heartbeat may have to
 * queue.
 */
const overduePeriods = 1.5

/** Why a node is down: Docker's message for its status, and a detail for `drydock why`. */
export interface Silence {
  readonly message: string
  readonly detail: string
}

/** While many nodes register with a new leader, deadlines are suspended until none has registered for this long. */
const crowdPause_ms = seconds(3)

/** The heartbeat deadlines of nodes, and how long they have been down. */
export class Liveness {
  readonly #random: Random
  readonly #silence = new Timers()
  readonly #orphans = new Timers()
  /** Nodes whose deadline has passed. */
  readonly #silent = new Map<string, Silence>()
  /** The time of each node's last heartbeat, or since when it is expected. */
  readonly #heardAt = new Map<string, Instant>()
  /** Nodes whose links broke after their last heartbeat. */
  readonly #unlinked = new Set<string>()
  /** Nodes that have not registered with this leader yet. */
  readonly #unheard = new Set<string>()
  /** The nodes of a large swarm that were expected when this leader started, and have not registered yet. */
  #crowd = new Set<string>()
  /** Nodes whose daemons have announced their stop. */
  readonly #stopped = new Set<string>()
  /** Silent nodes whose deadline was extended after a recovery. */
  readonly #awaited = new Set<string>()
  readonly #orphaned = new Set<string>()
  /** No node is declared silent before this time. */
  #heldUntil: Instant = Number.NEGATIVE_INFINITY
  /** When the leader's pause began that led to `#heldUntil`. */
  #pausedAt: Instant = Number.NEGATIVE_INFINITY
  /** Added to every heartbeat deadline. */
  #slack_ms: Millis = 0
  /** The heartbeat period. */
  period: Millis
  /**
   * Whether a broken link shortens a node's deadline. If false, only missed heartbeats count, as in swarmkit, and a new
   * leader waits twice the usual timeout for a node's registration.
   */
  judgesByCause = true

  constructor(random: Random, period: Millis) {
    this.#random = random
    this.period = period
  }

  /** Starts to expect a node that has yet to register. */
  expect(now: Instant, nodeId: string): void {
    this.#unheard.add(nodeId)
    this.#heardAt.set(nodeId, now)
    const periods = this.judgesByCause ? gracePeriodsUnknown : 2 * gracePeriods
    this.#silence.set(nodeId, now + this.#vary(periods * this.period))
  }

  isExpected(nodeId: string): boolean {
    return this.#unheard.has(nodeId) && !this.#awaited.has(nodeId)
  }

  /** Extends a silent node's deadline to `returnWait_ms` after it was first expected. Returns false if it was extended before. */
  awaitReturn(now: Instant, nodeId: string): boolean {
    if (this.#awaited.has(nodeId)) return false
    this.#awaited.add(nodeId)
    this.#silence.set(nodeId, (this.#heardAt.get(nodeId) ?? now) + returnWait_ms)
    return true
  }

  /** Ends the extension of a node's deadline, if it has one. */
  stopAwaiting(now: Instant, nodeId: string): void {
    if (this.#awaited.has(nodeId)) this.#silence.set(nodeId, now)
  }

  /** Notes that all expected nodes will register at once. If they exceed one cycle's limit, some have to queue. */
  expectCrowd(): void {
    if (this.#unheard.size > limits.registrationsPerCycle) this.#crowd = new Set(this.#unheard)
  }

  /** Notes that a node's session starts. */
  registered(now: Instant, nodeId: string): void {
    if (this.#crowd.delete(nodeId)) this.#heldUntil = Math.max(this.#heldUntil, now + crowdPause_ms)
    this.#unheard.delete(nodeId)
    this.#stopped.delete(nodeId)
    this.#awaited.delete(nodeId)
    this.heartbeat(now, nodeId)
  }

  heartbeat(now: Instant, nodeId: string): void {
    this.#heardAt.set(nodeId, now)
    this.#unlinked.delete(nodeId)
    this.#silent.delete(nodeId)
    this.#silence.set(nodeId, now + this.heartbeatTimeout())
  }

  /** Notes that a node's daemon stops, and is expected back. */
  stopped(now: Instant, nodeId: string): void {
    this.#stopped.add(nodeId)
    this.#heardAt.set(nodeId, now)
    this.#silent.delete(nodeId)
    this.#silence.set(nodeId, now + gracePeriodsStopped * this.period)
  }

  /** The heartbeat timeout after which a node is down, with jitter. */
  heartbeatTimeout(): Millis {
    return gracePeriods * this.#vary(this.period)
  }

  /**
   * Moves a node's deadline to one heartbeat period from now, unless it is earlier or the node has announced its stop.
   */
  shorten(now: Instant, nodeId: string): void {
    if (this.#stopped.has(nodeId) || this.#awaited.has(nodeId) || !this.judgesByCause) return
    const due = this.#silence.at(nodeId)
    if (due === undefined) return
    this.#unlinked.add(nodeId)
    this.#silence.set(nodeId, Math.min(due, now + this.#vary(this.period)))
  }

  /**
   * Suspends the deadlines after the leader was paused. Heartbeats are waiting in its sockets, and after a long pause
   * the nodes have given up their links and are backing off. They need time to reconnect, even those whose links are
   * now reported as broken.
   */
  resumed(now: Instant, paused_ms: Millis): void {
    if (!this.isHeld(now)) this.#pausedAt = now - paused_ms
    const hold = Math.min(2 * paused_ms, Math.max(gracePeriods * this.period, reconnect_ms))
    this.#heldUntil = Math.max(this.#heldUntil, now + hold)
  }

  /**
   * Sets the extra time between heartbeats (see `ClockState.heartbeatSlack_ms`). When it shrinks, all heartbeats look
   * overdue, so the deadlines are suspended as after a pause.
   */
  setSlack(now: Instant, slack_ms: Millis): void {
    if (slack_ms < this.#slack_ms) this.resumed(now, this.#slack_ms)
    this.#slack_ms = slack_ms
  }

  /** When the deadline `due` takes effect, which is later while deadlines are suspended. */
  held(due: Instant | undefined): Instant | undefined {
    return due === undefined ? undefined : Math.max(due, this.#heldUntil)
  }

  isHeld(now: Instant): boolean {
    return now < this.#heldUntil
  }

  /** Whether a node has lost its link or missed a heartbeat. Silence during the leader's own pause does not count. */
  isOverdue(now: Instant, nodeId: string): boolean {
    if (this.#unlinked.has(nodeId)) return true
    const listenedUntil = this.isHeld(now) ? this.#pausedAt : now
    return listenedUntil - (this.#heardAt.get(nodeId) ?? now) > overduePeriods * this.period + this.#slack_ms
  }

  /**
   * Notes that a node is down, so that its tasks are orphaned if it stays so. `elapsed_ms` is how long it was down
   * under earlier leaders.
   */
  down(now: Instant, nodeId: string, elapsed_ms: Millis = 0): void {
    const left_ms = orphaned_ms - Math.max(0, elapsed_ms)
    // The managers may have been down themselves, so the node always gets the time to reconnect.
    this.#orphans.set(nodeId, now + Math.max(left_ms, reconnect_ms))
  }

  /** Marks a node as no longer down. */
  up(nodeId: string): void {
    this.#orphans.clear(nodeId)
    this.#orphaned.delete(nodeId)
  }

  /** Stops expecting heartbeats. The timer that orphans the node's tasks keeps running. */
  forget(nodeId: string): void {
    this.#silence.clear(nodeId)
    this.#heardAt.delete(nodeId)
    this.#unlinked.delete(nodeId)
    this.#silent.delete(nodeId)
    this.#unheard.delete(nodeId)
    this.#crowd.delete(nodeId)
    this.#stopped.delete(nodeId)
    this.#awaited.delete(nodeId)
  }

  /** Forgets a node that was removed from the swarm. */
  removed(nodeId: string): void {
    this.forget(nodeId)
    this.#orphans.clear(nodeId)
  }

  /** Collects the deadlines that have passed. */
  update(now: Instant): void {
    for (const nodeId of this.isHeld(now) ? [] : this.#silence.due(now - this.#slack_ms)) {
      const message = this.#unheard.has(nodeId) ? 'heartbeat failure for node in "unknown" state' : "heartbeat failure"
      this.#silent.set(nodeId, { message, detail: this.#describe(now, nodeId) })
    }
    for (const nodeId of this.#orphans.due(now)) this.#orphaned.add(nodeId)
  }

  /** Whether a deadline has passed. */
  get hasExpired(): boolean {
    return this.#silent.size > 0 || this.#orphaned.size > 0
  }

  /** Removes and returns up to `downAtOnce` of the nodes whose deadlines have passed. */
  takeSilent(): ReadonlyArray<readonly [nodeId: string, silence: Silence]> {
    const silent = [...this.#silent].slice(0, downAtOnce)
    for (const [nodeId] of silent) this.#silent.delete(nodeId)
    return silent
  }

  /**
   * Removes and returns up to `orphanedAtOnce` of the nodes whose tasks are to be orphaned. After the loss of a site
   * there may be too many for one step.
   */
  takeOrphaned(): ReadonlyArray<string> {
    const orphaned = [...this.#orphaned].slice(0, orphanedAtOnce)
    for (const nodeId of orphaned) this.#orphaned.delete(nodeId)
    return orphaned
  }

  nextWake(): Instant | undefined {
    const silence = this.#silence.next()
    return earliest(this.held(silence === undefined ? undefined : silence + this.#slack_ms), this.#orphans.next())
  }

  #describe(now: Instant, nodeId: string): string {
    const span = `${Math.round((now - (this.#heardAt.get(nodeId) ?? now)) / 1_000)} s`
    if (this.#stopped.has(nodeId)) return `was shut down and did not come back within ${span}`
    if (this.#unheard.has(nodeId)) return `did not connect to the leader within ${span}`
    return `${this.#unlinked.has(nodeId) ? "lost its connection and " : ""}missed its heartbeats for ${span}`
  }

  /** Adds 10 % of jitter. */
  #vary(span: Millis): Millis {
    return Math.round(span * (0.9 + 0.2 * this.#random.next()))
  }
}
