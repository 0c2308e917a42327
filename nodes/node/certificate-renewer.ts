import * as Result from "effect/Result"
import { type Instant, type Millis, minutes, seconds } from "../../core/instant.ts"
import type { MemberId } from "../../raft/index.ts"
import type { DesiredNode } from "../protocol/dispatcher.ts"
import { type CertificateProblem, wallTime } from "./certificate-validity.ts"
import type { Identity } from "./identity.ts"
import type { CertificateEvent, Platform } from "./platform.ts"
import type { SigningAuthority } from "./signing-authority.ts"

/** The delay before a failed renewal is retried. A manager that signs for itself retries after `attempt_ms` instead. */
const retry_ms = seconds(1)
const attempt_ms = seconds(5)
/**
 * How long to wait for a request's outcome. A request ends by itself, after it has tried each manager. Starting another
 * one would discard the response of a slow manager.
 */
const answer_ms = minutes(5)
/**
 * How long a node is without a session before it asks for a renewal, and the delay between two such attempts. It is
 * long because all nodes may be without a session at once.
 */
const sessionless_ms = seconds(60)
/**
 * The minimum time between two regular renewals, or a tenth of the certificate's lifetime if that is shorter. On a host
 * whose clock is far ahead, every new certificate looks old.
 */
const rest_ms = minutes(5)

export interface CertificateRenewerOptions {
  readonly identity: () => Identity | undefined
  /** What the node's manager signs certificates with. Undefined on a worker. */
  readonly authority: () => SigningAuthority | undefined
  readonly problem: () => CertificateProblem | undefined
  readonly renewed: (identity: Identity) => void
  /** Called when the node gets no certificate, because it is no longer in the swarm. */
  readonly rejected: () => void
}

/**
 * Renews a node's certificate after half to four fifths of its lifetime (swarmkit ca/renewer.go), and at once when its
 * role or its root certificate has changed. Other nodes refuse an expired certificate, even for a renewal: a manager
 * then signs a new one itself, and a worker has to join again.
 */
export class CertificateRenewer {
  readonly #platform: Platform
  readonly #options: CertificateRenewerOptions
  readonly #setAlarm: (at: Instant | undefined) => void
  #desired: DesiredNode | undefined
  /** The number of the latest attempt. A response to an earlier one is ignored. */
  #attempt = 0
  #asking = false
  /** The ID of the Raft member that was removed. To be a manager again, the node needs another one. */
  #formerMember: MemberId | undefined
  #isRemoved = false
  /** Whether another manager claims that the member was removed. */
  #isDoubted = false
  /** Whether the node has had no session for about a minute. */
  #isSessionless = false
  /** The last event that was reported, so that each attempt does not repeat it. */
  #reported = ""
  readonly #setSessionlessAlarm: (at: Instant | undefined) => void

  constructor(platform: Platform, options: CertificateRenewerOptions) {
    this.#platform = platform
    this.#options = options
    this.#setAlarm = platform.alarm(() => this.#ask())
    this.#setSessionlessAlarm = platform.alarm(() => {
      this.#isSessionless = true
      if (!this.#asking) this.#ask()
    })
  }

  /** Starts renewing. Call this once the node has an identity. */
  start(): void {
    this.#schedule()
    this.sessionLost()
  }

  /**
   * Notes that the node has no session. If that lasts, it renews its certificate, which also tells it who the managers
   * are. A renewal needs only an address: a link works only with the node that was known at that address, but any
   * manager can renew.
   */
  sessionLost(): void {
    this.#setSessionlessAlarm(this.#platform.now() + this.#spread(sessionless_ms))
  }

  clockStepped(): void {
    if (!this.#asking) this.#schedule()
  }

  sessionStarted(): void {
    this.#isSessionless = false
    this.#setSessionlessAlarm(undefined)
  }

  stop(): void {
    this.#attempt++
    this.#asking = false
    this.#desired = undefined
    this.#isRemoved = false
    this.#isDoubted = false
    this.#formerMember = undefined
    this.#reported = ""
    this.sessionStarted()
    this.#setAlarm(undefined)
  }

  /** Sets the role and root certificate that the managers want this node to have. */
  setDesired(desired: DesiredNode): void {
    this.#desired = desired
    if (this.#isDue()) this.#ask()
  }

  /** Notes that the node's Raft member was removed, and renews until the response has another role or member. */
  memberRemoved(former: MemberId | undefined): void {
    this.#formerMember = former ?? this.#formerMember
    this.#isRemoved = true
    if (!this.#asking) this.#ask()
  }

  /**
   * Checks another manager's claim that the node's member was removed, by asking for a renewal. The request goes
   * through that manager to its leader, because after a recovery the former managers would confirm each other.
   */
  checkMembership(claimant: string | undefined): void {
    if (this.#asking || this.#isRemoved) return
    this.#isDoubted = true
    this.#ask(claimant)
  }

  /** Whether the node needs another certificate or member now. */
  #isDue(): boolean {
    const identity = this.#options.identity()
    if (identity === undefined) return false
    if (this.#isRemoved) return true
    const desired = this.#desired
    if (desired === undefined) return false
    const { digest, transitional = false } = identity.certificate
    const trustsTooMany = transitional && desired.rotating !== true
    return desired.role !== identity.role || (desired.root ?? digest) !== digest || trustsTooMany
  }

  /** Schedules the next renewal. `isNew` means that the certificate has just been issued. */
  #schedule({ isNew } = { isNew: false }): void {
    const identity = this.#options.identity()
    if (identity === undefined) return
    if (!isNew && this.#options.problem()) {
      this.#setAlarm(this.#platform.now())
      return
    }
    if (this.#isDue()) {
      this.#setAlarm(this.#platform.now() + retry_ms)
      return
    }
    const { issuedAt, expiresAt } = identity.certificate
    const share = 0.5 + 0.3 * this.#platform.random.next()
    const now = this.#platform.now()
    // The certificate's dates are wall-clock times; the alarm is not.
    const left = Math.round(issuedAt + share * (expiresAt - issuedAt)) - wallTime(this.#platform)
    const rest = isNew ? Math.min(rest_ms, Math.floor((expiresAt - issuedAt) / 10)) : 0
    this.#setAlarm(now + Math.max(retry_ms, rest, left))
  }

  #ask(managerId?: string): void {
    const identity = this.#options.identity()
    if (identity === undefined) return
    const attempt = ++this.#attempt
    this.#asking = true
    this.#setAlarm(this.#platform.now() + attempt_ms)
    const problem = this.#options.problem()
    const authority = this.#options.authority()
    if (problem && authority) {
      this.#renewLocally(identity, authority, problem)
      return
    }
    if (problem) this.#report({ type: "invalid", message: problem.message })
    else this.#reported = ""

    this.#setAlarm(this.#platform.now() + answer_ms)
    const chosen = identity.managers.find(({ nodeId }) => nodeId === managerId)
    this.#platform.authority.renew(chosen ? { ...identity, managers: [chosen] } : identity, (outcome) => {
      if (attempt !== this.#attempt) return
      this.#asking = false
      const current = this.#options.identity()
      if (current === undefined) return
      const isDoubted = this.#isDoubted
      this.#isDoubted = false
      if (outcome === undefined || Result.isFailure(outcome)) {
        // With an invalid certificate, a manager retries soon, because it can sign its own once it has read its log. A
        // worker waits longer, because only a change of some clock can help it.
        const isHopeless = problem !== undefined && current.raftId === undefined
        const canWait = isHopeless || (this.#isSessionless && !this.#isDue())
        this.#setAlarm(this.#platform.now() + (canWait ? this.#spread(sessionless_ms) : retry_ms))
        if (isDoubted && outcome?.failure.status === 403) this.#options.rejected()
        return
      }
      const { role, raftId } = outcome.success.admission
      // The same role and Raft ID disprove the claim that the member was removed, at least for now.
      if (isDoubted && role === current.role && raftId === current.raftId && !this.#isDue()) this.#schedule()
      else this.#take(current, outcome.success)
    })
  }

  #renewLocally(identity: Identity, authority: SigningAuthority, { message }: CertificateProblem): void {
    const attempt = this.#attempt
    this.#platform.authority.renewLocally(identity, authority, (certificate) => {
      const current = this.#options.identity()
      if (attempt !== this.#attempt || current === undefined) return
      this.#asking = false
      if (Result.isFailure(certificate)) {
        // The alarm for the next attempt is set already.
        this.#report({ type: "invalid", message, reason: certificate.failure.message })
        return
      }
      this.#reported = ""
      this.#platform.observeCertificate?.({ type: "renewed locally" })
      this.#options.renewed({ ...current, certificate: certificate.success })
      this.#schedule({ isNew: true })
    })
  }

  #report(event: CertificateEvent): void {
    const text = JSON.stringify(event)
    if (text !== this.#reported) this.#platform.observeCertificate?.(event)
    this.#reported = text
  }

  #take(current: Identity, { admission, certificate }: Pick<Identity, "certificate"> & { admission: Granted }): void {
    const { role, managers } = admission
    const isOld = role === "manager" && this.#isRemoved && admission.raftId === this.#formerMember
    if (role === "worker" || !isOld) this.#isRemoved = false
    const { raftId: _, lostMember: __, founding, wasManager, ...rest } = current
    const raftId = isOld || role === "worker" ? undefined : admission.raftId
    const isFormerManager = wasManager === true || current.role === "manager"
    this.#options.renewed({
      ...rest,
      role: isOld ? current.role : role,
      certificate,
      managers: managers.length > 0 ? managers : current.managers,
      ...(raftId !== undefined && { raftId }),
      ...(role === "worker" && isFormerManager && { wasManager: true as const }),
      ...(founding !== undefined && raftId === current.raftId && { founding }),
    })
    this.#schedule({ isNew: true })
    if (this.#isSessionless) this.sessionLost()
  }

  #spread(span: Millis): Millis {
    return Math.round(span * (0.75 + 0.5 * this.#platform.random.next()))
  }
}

type Granted = Pick<Identity, "role" | "raftId" | "managers">
