import { newId } from "../../core/id.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import type { DiskReport, NodeDescription, NodeProblem } from "../../core/model/node.ts"
import type {
  AgentMessage,
  DesiredNode,
  DispatchMessage,
  ManagerAddress,
  ManagerRedirect,
  RefusedClone,
} from "../protocol/dispatcher.ts"
import type { AgentOptions } from "./io.ts"
import { registrable } from "./sendable.ts"
import type { AgentTiming } from "./timing.ts"

type Phase =
  /** Backing off: registers again at `until`. */
  | { readonly kind: "idle"; readonly until: Instant }
  | { readonly kind: "registering"; readonly manager: string; readonly attempt: string; readonly until: Instant }
  | {
      readonly kind: "connected"
      readonly manager: string
      readonly session: string
      readonly period: Millis
      readonly beatAt: Instant
      /** The deadline for the heartbeat's reply; undefined while none is expected. */
      readonly answerBy: Instant | undefined
      readonly missed: number
    }

interface ConnectionOptions extends Omit<AgentOptions, "now" | "timing"> {
  readonly timing: AgentTiming
}

export interface Outgoing {
  readonly to: string
  readonly message: AgentMessage
}

/** The most redirects to follow before backing off. Two managers may each name the other as the leader. */
const hopsMax = 4

/**
 * After this many failures in a row, registrations repeat as steadily as heartbeats, and are also delayed by
 * `heartbeatSlack_ms`.
 */
const lastingFailures = 10

/** After this many failures in a row, each attempt has the longest timeout, and the managers are tried in turn. */
const outageFailures = 3

/** Limit on the managers learned from nodes that are not managers. It is more than any swarm has. */
const shownMax = 64

/**
 * The agent's connection to the leader: finds it, registers, sends heartbeats, and fails over when it stops responding.
 * Outgoing messages are buffered until `take`.
 */
export class Session {
  readonly #options: ConnectionOptions
  #managers: ReadonlyArray<ManagerAddress>
  #description: NodeDescription
  #wanted: DesiredNode | undefined
  /** Caches the result of `session`, which is read several times in each step. */
  #last: { readonly id: string; readonly manager: string } | undefined
  #phase: Phase
  #hops = 0
  /** Managers learned only from nodes that are not managers, since the last session. */
  readonly #shown = new Set<string>()
  /**
   * The attempts that have no reply yet, by manager. They are repeated, not replaced: a leader that needs longer than
   * the timeout would otherwise only ever start sessions that the agent has given up.
   */
  readonly #unanswered = new Map<string, string>()
  #failures = 0
  /** The node has given up a working session only in order to send a new description. */
  #isRenewing = false
  /** When the current registration attempt began. */
  #askedAt: Instant = 0
  /** The timeout for the reply to a heartbeat. */
  #timeout: Millis
  /** Why the node's engine is unreachable; undefined while it is reachable. */
  #engineError: string | undefined
  /** Why the last registration had only a minimal description: the full one would have been refused. */
  #descriptionError: string | undefined
  /** The engine error that was last sent to the leader. */
  #toldEngineError: string | undefined
  #outgoing: Array<Outgoing> = []
  /** The problems of this node. Every heartbeat reports them, along with `answering` and `disk`. */
  problems: ReadonlyArray<NodeProblem> = []
  answering: ReadonlyArray<string> = []
  disk: DiskReport | undefined
  /** The addresses of this node, which every registration reports. */
  address: Pick<AgentOptions, "addr" | "managerAddr">

  /** Extra time between heartbeats, which only a simulation sets: see `ClockState`. */
  heartbeatSlack_ms: Millis = 0

  constructor(options: ConnectionOptions, now: Instant) {
    this.#options = options
    this.address = options
    this.#managers = options.managers
    this.#description = options.description
    this.#timeout = options.timing.heartbeatTimeout
    this.#phase = { kind: "idle", until: now }
  }

  /** The current session and its manager; undefined without one. */
  get session(): { readonly id: string; readonly manager: string } | undefined {
    const phase = this.#phase
    if (phase.kind !== "connected") return undefined
    if (this.#last?.id !== phase.session || this.#last.manager !== phase.manager)
      this.#last = { id: phase.session, manager: phase.manager }
    return this.#last
  }

  /** Whether the node has a leader. A node that is only renewing its session counts as having one, until that fails. */
  get hasLeader(): boolean {
    return this.#phase.kind === "connected" || (this.#isRenewing && this.#failures === 0)
  }

  /** The last known list of managers. */
  get managers(): ReadonlyArray<ManagerAddress> {
    return this.#managers
  }

  /** The node's desired role and root certificate; undefined before the first session. */
  get wanted(): DesiredNode | undefined {
    return this.#wanted
  }

  /** Sets a new description and list of managers, and registers again so that the leader gets the description. */
  describe(now: Instant, description: NodeDescription, managers: ReadonlyArray<ManagerAddress>): void {
    this.#isRenewing = this.hasLeader
    this.#description = description
    this.#unanswered.clear()
    this.#managers = managers
    this.#failures = 0
    const phase = this.#phase
    const current = phase.kind === "idle" ? undefined : phase.manager
    const isThere = managers.some((manager) => manager.nodeId === current)
    this.#register(now, isThere ? current : this.#choose(undefined))
  }

  /** Reports at once that the engine is down. Every later heartbeat repeats it. */
  engineLost(now: Instant, error: string): void {
    this.#engineError = error
    this.#tellEngineError(now)
  }

  /**
   * Registers again when the engine is back, so that the leader learns which tasks have survived before it has any of
   * them stopped.
   */
  engineAnswers(now: Instant): void {
    if (this.#engineError === undefined) return
    this.#engineError = undefined
    this.describe(now, this.#description, this.#managers)
  }

  /**
   * Reports a refused clone to the leader, because only other managers meet a clone of the leader. The clone is refused
   * repeatedly, so it does no harm if a report is lost.
   */
  reportClone(clone: RefusedClone): void {
    if (this.#phase.kind === "connected") this.#sendHeartbeat(this.#phase, { clone })
  }

  answerRollCall(confirms: Instant): void {
    if (this.#phase.kind === "connected") this.#sendHeartbeat(this.#phase, { confirms })
  }

  nextWake(): Instant {
    const phase = this.#phase
    if (phase.kind === "connected") return phase.answerBy ?? phase.beatAt + this.heartbeatSlack_ms
    return phase.until + (this.#failures < lastingFailures ? 0 : this.heartbeatSlack_ms)
  }

  take(): ReadonlyArray<Outgoing> {
    const outgoing = this.#outgoing
    this.#outgoing = []
    return outgoing
  }

  wake(now: Instant): void {
    if (now < this.nextWake()) return
    const phase = this.#phase
    if (phase.kind === "connected") this.#beat(now, phase)
    else if (phase.kind === "idle") this.#register(now, this.#choose(undefined))
    else {
      this.#failures++
      const next = this.#choose(phase.manager)
      // Reuse the attempt ID for the same manager, so that a reply in flight still counts.
      this.#register(now, next, next === phase.manager ? phase.attempt : undefined)
    }
  }

  /**
   * Whether to accept a message from this node. The current manager may send anything, and other known managers may
   * announce that they lead. A manager's certificate is not enough, because it stays valid after a demotion.
   */
  hears(from: string, message: DispatchMessage): boolean {
    const phase = this.#phase
    if (phase.kind !== "idle" && phase.manager === from) return true
    const isCall = message.type === "redirect" && message.leader === from
    return isCall && this.#managers.some(({ nodeId }) => nodeId === from)
  }

  /** Handles messages about the session itself. Returns true when a new session began. */
  receive(now: Instant, from: string, message: DispatchMessage): boolean {
    this.#hear(from)
    switch (message.type) {
      case "session":
        return this.#open(now, from, message)
      case "heartbeat-ack":
        if (this.session?.id === message.session) this.#wanted = message.wanted
        return false
      case "session-lost":
        if (this.session?.id === message.session) this.#register(now, from)
        return false
      case "redirect":
        this.#redirect(now, from, message)
        return false
      default:
        return false
    }
  }

  /**
   * Follows a redirect from a node that is no longer a manager. That node is not trusted, so the known managers are
   * kept: the agent tries the named one once, then returns to them. Returns the named manager if its address is new.
   */
  follow(now: Instant, from: string, { leader, managers }: ManagerRedirect): ManagerAddress | undefined {
    const phase = this.#phase
    if (phase.kind !== "registering" || phase.manager !== from) return undefined
    const others = managers.filter(({ nodeId }) => nodeId !== from)
    const next = others.find(({ nodeId }) => nodeId === leader) ?? this.#options.random.pick(others)
    const isKnown = this.#managers.some(({ nodeId }) => nodeId === next?.nodeId)
    if (next === undefined || this.#hops >= hopsMax || (!isKnown && this.#shown.size >= shownMax)) {
      this.#pause(now)
      return undefined
    }
    this.#hops++
    if (!isKnown) this.#shown.add(next.nodeId)
    this.#register(now, next.nodeId)
    return isKnown ? undefined : next
  }

  /**
   * Registers at once when a link to a manager returns after an outage. A restarted leader could not announce itself
   * without the link, and gives new tasks to the other nodes long before a lost registration times out.
   */
  linkUp(now: Instant, manager: string): void {
    if (this.#phase.kind === "connected" || this.#failures === 0) return
    if (this.#managers.some(({ nodeId }) => nodeId === manager)) this.#register(now, manager)
  }

  /** The link to this manager broke. */
  linkDown(now: Instant, manager: string): void {
    const phase = this.#phase
    if (phase.kind !== "idle" && phase.manager === manager) this.#pause(now)
  }

  #hear(from: string): void {
    const phase = this.#phase
    if (phase.kind === "connected" && phase.manager === from && phase.answerBy !== undefined)
      this.#phase = { ...phase, answerBy: undefined, missed: 0 }
  }

  #open(now: Instant, from: string, message: Extract<DispatchMessage, { readonly type: "session" }>): boolean {
    const phase = this.#phase
    const { session, heartbeatPeriod: period } = message
    if (phase.kind === "connected" && phase.session === session) {
      // Never postpone the next heartbeat: the manager's deadline is still based on the old period.
      const beatAt = Math.min(phase.beatAt, this.#nextBeat(now, period))
      if (period !== phase.period) this.#phase = { ...phase, period, beatAt }
      this.#managers = message.managers
      this.#wanted = message.wanted
      return false
    }
    if (phase.kind !== "registering" || phase.attempt !== message.attempt) return false
    this.#managers = message.managers
    this.#wanted = message.wanted
    this.#hops = 0
    this.#isRenewing = false
    this.#shown.clear()
    this.#unanswered.clear()
    this.#failures = 0
    // Scale the timeout with the registration's round trip, so that a slow link does not look like a failed manager.
    const { heartbeatTimeout } = this.#options.timing
    this.#timeout = Math.max(heartbeatTimeout, Math.min(2 * (now - this.#askedAt), period))
    const beatAt = this.#nextBeat(now, period)
    this.#phase = { kind: "connected", manager: from, session, period, beatAt, answerBy: undefined, missed: 0 }
    this.#tellEngineError(now)
    return true
  }

  #redirect(now: Instant, from: string, message: Extract<DispatchMessage, { readonly type: "redirect" }>): void {
    const phase = this.#phase
    const { leader } = message
    if (message.managers.length > 0) this.#managers = message.managers
    const current = phase.kind === "idle" ? undefined : phase.manager
    if (leader === from) {
      // A new leader announces itself. Register with it, unless it is already the current manager.
      if (current !== from) this.#register(now, from)
    } else if (current !== from) return
    else if (leader !== undefined && this.#hops < hopsMax) {
      this.#hops++
      this.#register(now, leader)
    } else this.#pause(now)
  }

  #beat(now: Instant, phase: Extract<Phase, { readonly kind: "connected" }>): void {
    const silent = phase.answerBy !== undefined
    if (silent && phase.missed > 0) {
      this.#failures++
      this.#register(now, this.#choose(phase.manager))
      return
    }
    this.#sendHeartbeat(phase)
    this.#phase = {
      ...phase,
      beatAt: this.#nextBeat(now, phase.period),
      answerBy: now + this.#timeout,
      missed: silent ? phase.missed + 1 : 0,
    }
  }

  #register(now: Instant, manager: string | undefined, fresh = newId(this.#options.random)): void {
    const { timing } = this.#options
    const { addr, managerAddr } = this.address
    const timeout = Math.min(timing.registerTimeout * 2 ** Math.min(this.#failures, 10), timing.registerTimeoutMax)
    if (manager === undefined) {
      this.#pause(now)
      return
    }
    const attempt = this.#unanswered.get(manager) ?? fresh
    this.#unanswered.set(manager, attempt)
    if (this.#phase.kind !== "registering" || this.#phase.attempt !== attempt) this.#askedAt = now
    this.#phase = { kind: "registering", manager, attempt, until: now + this.#vary(timeout) }
    const isOwn = manager === this.#options.nodeId
    const { description, error } = isOwn ? { description: this.#description } : registrable(this.#description)
    this.#descriptionError = error
    const manages = managerAddr === undefined ? {} : { managerAddr }
    this.#send(manager, { type: "register", attempt, description, addr, ...manages, ...this.#engineState() })
  }

  #tellEngineError(now: Instant): void {
    const phase = this.#phase
    if (phase.kind !== "connected" || this.#toldEngineError === this.#engineError) return
    this.#sendHeartbeat(phase)
    // Expect a reply, so that a lost heartbeat is soon sent again.
    this.#phase = { ...phase, answerBy: phase.answerBy ?? now + this.#timeout }
  }

  #sendHeartbeat(
    { manager, session }: Extract<Phase, { readonly kind: "connected" }>,
    news?: { readonly clone?: RefusedClone; readonly confirms?: Instant },
  ): void {
    const { problems, answering, disk } = this
    this.#send(manager, {
      type: "heartbeat",
      session,
      ...this.#engineState(),
      ...(problems.length > 0 && { problems }),
      ...(answering.length > 0 && { answering }),
      ...(disk && { disk }),
      ...news,
    })
  }

  #engineState(): { readonly engineError?: string } {
    this.#toldEngineError = this.#engineError
    const engineError = this.#engineError ?? this.#descriptionError
    return engineError === undefined ? {} : { engineError }
  }

  #pause(now: Instant): void {
    const { retry, retryMax } = this.#options.timing
    const wait = Math.min(retry * 2 ** Math.min(this.#failures, 10), retryMax)
    this.#failures++
    this.#hops = 0
    this.#phase = { kind: "idle", until: now + this.#vary(wait) }
  }

  /**
   * Chooses the manager to register with, preferably the node's own. Otherwise picks one at random, avoiding the one
   * that just failed.
   */
  #choose(failed: string | undefined): string | undefined {
    const { nodeId, random } = this.#options
    const managers = this.#managers.map((manager) => manager.nodeId)
    if (this.#failures === 0 && failed === undefined && managers.includes(nodeId)) return nodeId

    // In a long outage the managers are tried in turn, so that the agent finds a manager that was restored from a
    // backup while that manager still waits for nodes that the backup lacks.
    if (failed !== undefined && this.#failures >= outageFailures && managers.length > 2)
      return managers[(managers.indexOf(failed) + 1) % managers.length]

    const others = managers.filter((manager) => manager !== failed)
    return random.pick(others) ?? failed
  }

  #nextBeat(now: Instant, period: Millis): Instant {
    return now + Math.max(1, Math.round(period * (0.9 + 0.2 * this.#options.random.next())))
  }

  #vary(wait: Millis): Millis {
    return Math.max(1, Math.round(wait * (0.75 + 0.5 * this.#options.random.next())))
  }

  #send(to: string, message: AgentMessage): void {
    this.#outgoing.push({ to, message })
  }
}
