import { earliest, type Instant, type Millis } from "../../../core/instant.ts"
import {
  type LogAck,
  type LogBatch,
  type LogMember,
  type LogMessage,
  type LogOptions,
  type LogPosition,
  type LogSelector,
  samePosition,
} from "../../protocol/log-broker.ts"
import type { LogChunk, LogLines } from "./chunk.ts"

/** The interval at which a subscription is renewed. An agent forgets it after five such intervals without a renewal. */
const renew_ms: Millis = 2_000
/** How often a subscription is repeated until the leader answers. */
const retry_ms: Millis = 500
/** How long a node may be without a session before the client is warned that its logs are missing. */
const gap_ms: Millis = 3_000
/**
 * Without `follow`, or for a removed task: how long a node that is not awaited may be silent before its logs are
 * reported as missing.
 */
const silence_ms: Millis = 10_000
/** How long to look for a leader that knows where the tasks are. */
const leaderless_ms: Millis = 10_000
/** Without `follow`: how long a read that has begun waits for the next leader. An election may take 20 s. */
const election_ms: Millis = 30_000

/** One log stream of a client, at the manager where the client reads. */
export class LogSubscription {
  readonly id: string
  readonly #selector: LogSelector
  readonly #options: LogOptions
  readonly #read = new Map<string, LogPosition>()
  readonly #done = new Set<string>()
  /** Tasks whose logs were reported to the client as missing. */
  readonly #missing = new Set<string>()
  /** When each node was first reported as having no session with the leader. */
  readonly #unreachable = new Map<string, Instant>()
  readonly #heard = new Map<string, Instant>()
  /** Acknowledgements that wait for the client, by ticket. */
  readonly #waiting = new Map<string, { readonly nodeId: string; readonly ack: LogAck }>()
  /**
   * Nodes that have sent lines of an unknown task, each with the batch, and whether the leader has listed the tasks
   * since.
   */
  readonly #early = new Map<string, { readonly batchId: string; isListed: boolean }>()
  /** When a leader last reported where the tasks are. Until then, when the read began. */
  #answeredAt: Instant
  #members: ReadonlyMap<string, LogMember> | undefined
  /** The subscription's tasks that the leader no longer knows. They stay until their logs have ended. */
  #removed: ReadonlySet<LogMember> = new Set()
  #hasGap = false
  #gone = false
  #renewAt: Instant
  #outgoing: Array<LogMessage> = []
  #chunks: Array<LogChunk> = []
  #over = false

  constructor(id: string, selector: LogSelector, options: LogOptions, now: Instant) {
    this.id = id
    this.#selector = selector
    this.#options = options
    this.#answeredAt = now
    this.#renewAt = now
  }

  get isOver(): boolean {
    return this.#over
  }

  /** Messages for the leader. */
  messages(): ReadonlyArray<LogMessage> {
    const outgoing = this.#outgoing
    this.#outgoing = []
    return outgoing
  }

  chunks(): ReadonlyArray<LogChunk> {
    const chunks = this.#chunks
    this.#chunks = []
    return chunks
  }

  nextWake(): Instant {
    let next = this.#renewAt
    for (const since of this.#unreachable.values()) next = earliest(next, since + gap_ms) ?? next
    return next
  }

  /**
   * Handles a change of leader. Nodes could send nothing during the election, so their silence counts only from the
   * next leader's answer.
   */
  leaderChanged(now: Instant): void {
    this.#heard.clear()
    this.#unreachable.clear()
    this.renew(now)
  }

  /** Subscribes again now, because the subscription's tasks have changed. */
  renew(now: Instant): void {
    this.#renewAt = now
  }

  concerns(task: { readonly ID: string; readonly ServiceID: string }): boolean {
    return this.#selector.services.includes(task.ServiceID) || this.#selector.tasks.includes(task.ID)
  }

  wake(now: Instant): void {
    if (this.#over) return
    this.#reportGaps(now)
    if (now < this.#renewAt) return
    if (this.#members === undefined && now - this.#answeredAt >= leaderless_ms) {
      this.#end("the swarm does not have a leader, so the tasks cannot be found")
      return
    }
    if (!this.#options.follow && now - this.#answeredAt >= election_ms) {
      this.#end("incomplete log stream: the swarm does not have a leader")
      return
    }
    this.#renewAt = now + (this.#members === undefined ? retry_ms : renew_ms)
    const { id } = this
    const read = Object.fromEntries(this.#read)
    this.#outgoing.push({ type: "subscribe", id, selector: this.#selector, options: this.#options, read })

    const byNode = new Map<string, Array<string>>()
    for (const { nodeId, taskId } of this.#removed) byNode.set(nodeId, [...(byNode.get(nodeId) ?? []), taskId])
    for (const [nodeId, removed] of byNode) this.#acknowledge({ nodeId, ack: { batchId: "", resume: [], removed } })
  }

  members(now: Instant, { members, gone }: Extract<LogMessage, { readonly type: "members" }>): void {
    if (this.#over) return
    const current = new Map(members.map((member) => [member.taskId, member]))
    const removed = [...(this.#members?.values() ?? [])].filter(
      ({ taskId }) => !current.has(taskId) && this.#isOpen(taskId),
    )
    for (const member of removed) {
      current.set(member.taskId, member)
      // A node's silence counts only from the task's removal, because until then it had to send nothing but new lines.
      if (!this.#removed.has(member) || !this.#heard.has(member.nodeId)) this.#heard.set(member.nodeId, now)
    }
    this.#members = current
    this.#removed = new Set(removed)
    this.#gone = gone
    this.#answeredAt = now
    for (const early of this.#early.values()) early.isListed = true

    for (const { nodeId, taskId, reachable, isAwaited } of members) {
      if (!this.#heard.has(nodeId)) this.#heard.set(nodeId, now)
      if (reachable) {
        this.#unreachable.delete(nodeId)
        // A node that is back sends what was missing.
        if (this.#options.follow) this.#missing.delete(taskId)
      } else if (!isAwaited && !this.#unreachable.has(nodeId)) this.#unreachable.set(nodeId, now)
    }
    this.#reportGaps(now)
  }

  batch(now: Instant, nodeId: string, batch: LogBatch): void {
    if (this.#over) return
    this.#heard.set(nodeId, now)
    const ticket = batch.batchId
    // A node has one batch in flight; another one before the client has taken it is a repetition.
    for (const before of this.#waiting.values()) if (before.nodeId === nodeId) return
    if (this.#isEarly(nodeId, batch)) return
    const lines: Array<LogLines> = []
    const resume: Array<LogAck["resume"][number]> = []
    for (const { taskId, from, to, entries, done, hasGap } of batch.parts) {
      const member = this.#members?.get(taskId)
      if (member?.nodeId !== nodeId) continue
      const position = this.#read.get(taskId)
      if (samePosition(from, position)) {
        if (to) this.#read.set(taskId, to)
        if (entries.length > 0) lines.push({ member, entries })
        if (done) this.#done.add(taskId)
        if (hasGap) this.#hasGap = true
      } else if (!samePosition(to, position)) resume.push({ taskId, ...(position && { position }) })
      else if (done) this.#done.add(taskId)
    }
    const ack = { nodeId, ack: { batchId: ticket, resume } }
    if (lines.length > 0) {
      this.#waiting.set(ticket, ack)
      this.#chunks.push({ type: "lines", ticket, parts: lines })
    } else this.#acknowledge(ack)
    this.#endWhenDone(now)
  }

  /**
   * Whether a batch has overtaken the list of tasks. It then gets no acknowledgement, so that its node sends it again.
   */
  #isEarly(nodeId: string, { batchId, parts }: LogBatch): boolean {
    if (parts.every(({ taskId }) => this.#members?.has(taskId) || !this.#isOpen(taskId))) return false
    const early = this.#early.get(nodeId)
    if (early?.batchId === batchId) return !early.isListed
    this.#early.set(nodeId, { batchId, isListed: false })
    return true
  }

  taken(ticket: string): void {
    const ack = this.#waiting.get(ticket)
    this.#waiting.delete(ticket)
    if (ack) this.#acknowledge(ack)
  }

  /** Ends the subscription, because the client has disconnected. */
  stop(): void {
    if (!this.#over) this.#unsubscribe()
    this.#over = true
  }

  #acknowledge({ nodeId, ack }: { readonly nodeId: string; readonly ack: LogAck }): void {
    this.#outgoing.push({ type: "ack", id: this.id, nodeId, ack })
  }

  #isOpen(taskId: string): boolean {
    return !this.#done.has(taskId) && !this.#missing.has(taskId)
  }

  /** Warns the client of missing logs, once per task and outage. */
  #reportGaps(now: Instant): void {
    for (const member of this.#members?.values() ?? []) {
      const { nodeId, taskId } = member
      if (!this.#isOpen(taskId)) continue
      const since = this.#unreachable.get(nodeId)
      const absent = since !== undefined && now - since >= gap_ms
      const isRemoved = this.#removed.has(member)
      const mustSend = isRemoved || !(this.#options.follow || member.isAwaited)
      const mute = mustSend && this.#answeredAt - (this.#heard.get(nodeId) ?? now) >= silence_ms
      if (!absent && !mute) continue

      this.#hasGap ||= isRemoved
      this.#missing.add(taskId)
      this.#chunks.push({ type: "lines", parts: [{ member, entries: [missing(now, member)] }] })
    }
    for (const [nodeId, since] of this.#unreachable) if (now - since >= gap_ms) this.#unreachable.set(nodeId, Infinity)
    this.#endWhenDone(now)
  }

  #endWhenDone(now: Instant): void {
    if (this.#members === undefined || this.#over) return
    const endless = this.#options.follow && this.#selector.services.length > 0 && !this.#gone
    if (endless) return
    const open = [...this.#members.keys()].some((taskId) => this.#isOpen(taskId))
    const isIncomplete = this.#hasGap || [...this.#missing].some((taskId) => !this.#done.has(taskId))
    if (!open) this.#end(isIncomplete ? "incomplete log stream: some lines are missing" : undefined)
    else this.#renewAt = Math.min(this.#renewAt, now + renew_ms)
  }

  #end(error: string | undefined): void {
    this.#unsubscribe()
    this.#over = true
    this.#chunks.push({ type: "end", ...(error !== undefined && { error }) })
  }

  #unsubscribe(): void {
    const nodes = [...new Set([...(this.#members?.values() ?? [])].map(({ nodeId }) => nodeId))]
    if (nodes.length > 0) this.#outgoing.push({ type: "unsubscribe", id: this.id, nodes })
  }
}

const missing = (at: Instant, { hostname, name }: LogMember) => ({
  stream: "stderr" as const,
  at,
  data: `drydock: ${hostname} is unreachable: the logs of ${name} are missing\n`,
})
