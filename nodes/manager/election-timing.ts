import { type Instant, type Millis, seconds } from "../../core/instant.ts"
import { type ClusterSpec, defaultClusterSpec } from "../../core/model/cluster.ts"
import { defaultTiming, type MemberId, type Message, none, type Term, type Timing } from "../../raft/index.ts"
import type { SoftState } from "./io.ts"

/** The length of a tick in Swarm's settings ElectionTick and HeartbeatTick. */
const tick_ms = seconds(1)

/**
 * The upper limit of ElectionTick. A larger value counts as this, because a wrong setting can only be corrected once
 * there is a leader.
 */
const ticks_max = 600

/** A leader was short-lived if it was lost within this many of the longest election timeouts. */
const shortTerm_timeouts = 10

/** The limit up to which election timeouts grow. It is the longest that Swarm has by default. */
const grown_ms_max = seconds(20)

/** After this long with one leader, a grown timeout is halved. */
const stable_ms = seconds(60)

/**
 * The number of terms in a row without a winner after which candidates double their timeout, which they do at most
 * twice. Ordinary split votes cause fewer such terms.
 */
const failedTerms = 4

/**
 * A manager that needs this long to load its state starts with twice the timeout, and four times if it needs twice as
 * long.
 */
const slowStart_ms = seconds(3)

/** The timing that a swarm's settings ask for. Undefined for the defaults, which every swarm stores. */
export function configuredTiming({ ElectionTick = 0, HeartbeatTick = 0 }: ClusterSpec["Raft"]): Timing | undefined {
  const { ElectionTick: usualElection = 0, HeartbeatTick: usualHeartbeat = 0 } = defaultClusterSpec.Raft
  const election = ElectionTick > 0 ? Math.min(ElectionTick, ticks_max) : usualElection
  const heartbeat = HeartbeatTick > 0 ? HeartbeatTick : usualHeartbeat
  if (election === usualElection && heartbeat === usualHeartbeat) return undefined
  return timingFor(election * tick_ms, heartbeat * tick_ms)
}

function timingFor(election_ms: Millis, heartbeat_ms: Millis): Timing {
  return {
    ...defaultTiming,
    // Followers must be able to miss a few heartbeats, whatever the two settings are.
    heartbeat_ms: Math.min(heartbeat_ms, Math.floor(election_ms / 4)),
    election_ms_min: election_ms,
    election_ms_max: 2 * election_ms,
  }
}

interface Leadership {
  readonly term: Term
  readonly leader: MemberId
  readonly since: Instant
  lostAt: Instant | undefined
  isHandedOver: boolean
}

/**
 * Chooses a manager's election timeouts. On hosts that are too slow for the usual ones, each leader would be deposed
 * before it gets anything done. So from the second short-lived leader on, the time that a leader may be silent doubles.
 * The longer timeout is not used once the leader is known to be gone.
 */
export class ElectionTiming {
  readonly #usual: Timing
  readonly #chosen: Timing | undefined
  #base: Timing
  #leadership: Leadership | undefined
  #term: Term = 0
  /** The first term that this process has seen. It does not know which earlier ones had a leader. */
  #firstTerm: Term | undefined
  #shortTerms = 0
  /** How long this process was blocked before it knew a leader. */
  #startup_ms: Millis = 0
  #shrinkAt: Instant = Number.POSITIVE_INFINITY
  /** Whether the leader is known to be gone, because the link to it broke, or it asks for votes itself. */
  #isLeaderGone = false
  #inUse: Timing
  /** Added to the heartbeat interval, and to the election timeouts. */
  #slack = { heartbeat_ms: 0, election_ms: 0, until: Number.NEGATIVE_INFINITY }

  /**
   * `usual` has the timeouts of this process, unless the swarm's settings ask for others. `chosen_ms` overrides both.
   */
  constructor(usual: Partial<Timing> = {}, chosen_ms?: Millis) {
    this.#usual = { ...defaultTiming, ...usual }
    this.#chosen = chosen_ms === undefined ? undefined : timingFor(chosen_ms, this.#usual.heartbeat_ms)
    this.#base = this.#chosen ?? this.#usual
    this.#inUse = this.#usual
  }

  /** The shortest election timeout at present. */
  get timeout_ms(): Millis {
    return this.#inUse.election_ms_min
  }

  configure(settings: ClusterSpec["Raft"]): void {
    this.#base = this.#chosen ?? configuredTiming(settings) ?? this.#usual
  }

  /**
   * Notes that the process was blocked, as when it replays its log. A slow start shows that the state is large for this
   * host, so the timeout is raised in advance, as if leaders had already been short-lived.
   */
  wasBusy(ms: Millis): void {
    if (this.#leadership !== undefined) return
    this.#startup_ms += ms
    const doublings = Math.min(2, Math.floor(this.#startup_ms / slowStart_ms))
    if (doublings > 0) this.#shortTerms = 1 + doublings
  }

  roleChanged(now: Instant, { term, leader }: SoftState): void {
    this.#term = term
    this.#firstTerm ??= term
    const last = this.#leadership
    if (last !== undefined && last.term === term && leader !== none) last.lostAt = undefined
    else if (last !== undefined) last.lostAt ??= now
    if (leader === none || last?.term === term) return
    if (last !== undefined && this.#wasShortLived(last)) this.#shortTerms = this.#nextCount()
    this.#leadership = { term, leader, since: now, lostAt: undefined, isHandedOver: false }
    this.#shrinkAt = now + stable_ms
    this.#isLeaderGone = false
  }

  /** Notes a Raft message. Call it before Raft gets the message. */
  heard(from: MemberId, message: Message): void {
    const leadership = this.#leadership
    if (leadership === undefined) return
    if (message.type === "timeout-now" || (message.type === "vote" && message.transfer)) leadership.isHandedOver = true
    if (from === leadership.leader) this.#isLeaderGone = message.type === "pre-vote" || message.type === "vote"
  }

  /**
   * Lengthens the heartbeat interval and the election timeouts, or with 0 ends that: see
   * `ClockState.heartbeatSlack_ms`.
   */
  setSlack(now: Instant, slack_ms: Millis, isLeader: boolean): void {
    if (slack_ms > 0) {
      this.#slack = { heartbeat_ms: slack_ms, election_ms: 4 * slack_ms, until: Number.POSITIVE_INFINITY }
      return
    }
    // A leader keeps the long timeout until its followers have replied again. Otherwise it would step down at once.
    this.#slack = { ...this.#slack, heartbeat_ms: 0, until: isLeader ? now + this.#base.election_ms_max : now }
  }

  linkToLeaderDown(): void {
    this.#isLeaderGone = true
  }

  /** The timing to use from now on; undefined if it has not changed. */
  takeChange(now: Instant): Timing | undefined {
    const hasLeader = this.#leadership !== undefined && this.#leadership.lostAt === undefined
    if (hasLeader && now >= this.#shrinkAt) {
      this.#shortTerms = Math.max(0, this.#shortTerms - 1)
      this.#shrinkAt = now + stable_ms
    }
    const base = this.#base
    const factor = this.#capped(hasLeader ? (this.#isLeaderGone ? 1 : this.#leaderFactor) : this.#candidateFactor)
    const slack_ms = now < this.#slack.until ? this.#slack.election_ms : 0
    const heartbeat_ms = base.heartbeat_ms + this.#slack.heartbeat_ms
    const election_ms_min = base.election_ms_min * factor + slack_ms
    if (election_ms_min === this.#inUse.election_ms_min && heartbeat_ms === this.#inUse.heartbeat_ms) return undefined
    this.#inUse = {
      ...base,
      heartbeat_ms,
      election_ms_min,
      election_ms_max: base.election_ms_max * factor + 2 * slack_ms,
    }
    return this.#inUse
  }

  get #leaderFactor(): number {
    return 2 ** Math.max(0, this.#shortTerms - 1)
  }

  get #candidateFactor(): number {
    const failed = this.#term - (this.#leadership?.term ?? this.#firstTerm ?? 0)
    const factor = 2 ** Math.min(2, Math.floor(failed / failedTerms))
    return this.#leadership === undefined ? Math.max(factor, this.#leaderFactor) : factor
  }

  #capped(factor: number): number {
    return Math.max(1, Math.min(factor, Math.floor(grown_ms_max / this.#base.election_ms_max)))
  }

  #wasShortLived({ since, lostAt = since, isHandedOver }: Leadership): boolean {
    const timeout_ms = this.#base.election_ms_max * this.#capped(this.#leaderFactor)
    return !isHandedOver && lostAt - since < shortTerm_timeouts * timeout_ms
  }

  /**
   * The count of short-lived leaders after one more. It stops at the largest timeout, because counting further would
   * only delay shrinking it again.
   */
  #nextCount(): number {
    const isAtMost = this.#shortTerms > 0 && this.#capped(2 * this.#leaderFactor) === this.#capped(this.#leaderFactor)
    return isAtMost ? this.#shortTerms : this.#shortTerms + 1
  }
}
