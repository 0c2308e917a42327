import { EventEmitter } from "node:events"
import type { Instant, Millis } from "../../../core/instant.ts"
import type { Random } from "../../../core/random.ts"
import type { Unrepeatable } from "../../async/errors.ts"
import type { Timeline } from "../../async/timeline.ts"
import { type Job, wrap, Zone, type ZoneClock } from "../../async/zone.ts"
import type { Disk } from "../../disk/disk.ts"
import { CheckMisuse } from "../property/check.ts"
import type { StoreNews } from "./fencing.ts"
import type { Segment, Transmit } from "./socket.ts"
import type { ElectionNode, NodeStatus } from "./spec.ts"

/** What survives a crash. */
export interface Host {
  readonly id: string
  readonly peers: ReadonlyArray<string>
  readonly random: Random
  /** The speed of its clock. */
  readonly rate: number
  readonly durable: ReadonlyMap<string, string>
  readonly disk: Disk<readonly [key: string, json: string]>
  /** Counted across boots, so that a late reply never answers a newer request. */
  requests: number
  clockStep_ms: Millis
  process: NodeProcess | undefined
}

export interface Envelope {
  /** Undefined for a message that is itself undefined. */
  readonly json: string | undefined
  readonly request?: number
  readonly replyTo?: number | undefined
  readonly sentAt?: Millis
  /** For what kernels exchange: it runs on arrival, and `json` only describes it. It outlives its sender. */
  readonly arrive?: () => void
}

/** What a process needs of its world. */
export interface Surroundings {
  readonly timeline: Timeline
  readonly now: Millis
  readonly isStream: boolean
  /** The simulated Redis or Postgres. */
  readonly store:
    | { connect(client: NodeProcess, host: string, port: number, receive: (segment: Segment) => void): Transmit }
    | undefined
  send(from: Host, to: string, envelope: Envelope, isAnswer: boolean): void
  /** Sends on behalf of a kernel. Steps that wait for a message do not see it. */
  post(from: string, to: string, envelope: Envelope): void
  exited(host: Host, how: string): void
  notSimulated(what: string, advice?: string): Error
  countEvent(): void
  threw(id: string, error: unknown): void
}

const parse = (json: string | undefined): unknown => (json === undefined ? undefined : JSON.parse(json))

/** One boot of a host, and the clock of its code. It holds events while it is frozen, and drops them after a crash. */
export class NodeProcess implements ZoneClock {
  readonly jobs: Map<number, Job>
  readonly zone: Zone
  readonly world: Surroundings
  readonly pid: number
  /** Stands in for `process` as an emitter of signals. */
  readonly events = new EventEmitter()
  readonly disconnectListeners: Array<(id: string) => unknown> = []
  /** What it has got from the store since it last took the lead, and the message before that. */
  readonly storeNews: Array<StoreNews> = []
  /** What `start` returned. */
  readStatus: (() => NodeStatus) | undefined
  /** The last status that was read. */
  status: NodeStatus | undefined
  readonly #host: Host
  readonly #bootedAt: Instant
  readonly #listeners: Array<Parameters<ElectionNode["onMessage"]>[0]> = []
  readonly #replies = new Map<number, (reply: unknown) => void>()
  /** The senders of messages since this process last sent one to them. */
  readonly #unanswered = new Set<string>()
  readonly #held: Array<{ readonly fire: () => void; readonly isTimer: boolean }> = []
  #isFrozen = false

  constructor(host: Host, world: Surroundings, pid: number) {
    this.pid = pid
    this.#host = host
    this.world = world
    this.#bootedAt = world.timeline.now
    this.jobs = world.timeline.jobs
    this.zone = new Zone(this, host.random.fork("boot"), () => {
      this.report("outside", "made an HTTP request, but only send() and request() reach other nodes")
      throw new Error("a node has no HTTP: use send() or request()")
    })
  }

  get id(): string {
    return this.#host.id
  }

  get now(): Instant {
    return this.#wallClock(this.world.timeline.now)
  }

  /** It moves with a clock step, so that `performance.now()` does not. */
  get start(): Instant {
    return this.#wallClock(this.#bootedAt)
  }

  get isFrozen(): boolean {
    return this.#isFrozen
  }

  get #isAlive(): boolean {
    return this.#host.process === this
  }

  after(span: Millis, act: () => void): () => void {
    return this.#enter(span / this.#host.rate, act, true)
  }

  report(kind: Unrepeatable, what: string): void {
    this.world.timeline.report(kind, what)
  }

  threw(error: unknown): void {
    if (this.#isAlive) this.world.threw(this.#host.id, error)
  }

  boot(main: (node: ElectionNode) => Promise<void>): void {
    this.#enter(0, () => main(this.#createNode()).catch((error) => this.threw(error)))
  }

  /** Code after `process.exit()` must not run, so this throws. Nothing that a dead process does has an effect. */
  exit(how: string): never {
    if (this.#isAlive) this.world.exited(this.#host, how)
    throw new Error(`${this.id} ${how}`)
  }

  /** Runs an event of the kernel in this process. */
  enter(act: () => void, news?: StoreNews): void {
    this.#enter(0, () => {
      if (news) this.storeNews.push(news)
      act()
    })
  }

  setFrozen(isFrozen: boolean): void {
    this.#isFrozen = isFrozen
    if (isFrozen || this.#held.length === 0) return
    // A process that wakes up may see its overdue timers first, or its sockets.
    const order = this.#host.random.chance(0.5) ? 1 : -1
    const held = this.#held.splice(0).sort((a, b) => order * (Number(a.isTimer) - Number(b.isTimer)))
    for (const { fire } of held) this.world.timeline.after(0, fire)
  }

  receive(from: string, { json, request, replyTo, sentAt }: Envelope): void {
    this.#enter(0, () => {
      if (from === "store" && sentAt !== undefined) this.storeNews.push({ sentAt, text: json ?? "" })
      if (replyTo !== undefined) {
        this.#replies.get(replyTo)?.(parse(json))
        this.#replies.delete(replyTo)
        return
      }
      this.#unanswered.add(from)
      const reply = (answer: unknown): void => this.send(from, { json: JSON.stringify(answer), replyTo: request })
      for (const listener of this.#listeners) listener(from, parse(json), reply)
    })
  }

  #wallClock(at: Instant): Instant {
    const { start } = this.world.timeline
    return start + Math.floor((at - start) * this.#host.rate) + this.#host.clockStep_ms
  }

  /** Timers, messages and the disk's replies all enter the process here. */
  #enter(span: Millis, act: () => void, isTimer = false): () => void {
    let isCancelled = false
    const fire = (): void => {
      if (isCancelled || !this.#isAlive) return
      if (this.#isFrozen) {
        this.#held.push({ fire, isTimer })
        return
      }
      this.world.countEvent()
      try {
        this.zone.run(act)
      } catch (error) {
        this.threw(error)
      }
    }
    const cancel = this.world.timeline.after(span, fire)
    return () => {
      isCancelled = true
      cancel()
    }
  }

  send(to: string, envelope: Envelope): void {
    if (this.#isAlive) this.world.send(this.#host, to, envelope, this.#unanswered.delete(to))
  }

  #createNode(): ElectionNode {
    const host = this.#host
    // As with files, a process reads its own writes before they are durable.
    const written = new Map(host.durable)
    return {
      id: host.id,
      peers: [...host.peers],
      send: (to, message) => this.send(to, { json: JSON.stringify(message) }),
      request: <Reply>(to: string, message: unknown) => {
        const request = ++host.requests
        this.send(to, { json: JSON.stringify(message), request })
        return new Promise<Reply>((resolve) => this.#replies.set(request, (reply) => resolve(reply as Reply)))
      },
      onMessage: (listener) => void this.#listeners.push(listener),
      onDisconnect: (listener) => {
        if (!this.world.isStream) throw new CheckMisuse('onDisconnect needs transport: "stream"')
        this.disconnectListeners.push(listener)
      },
      disk: {
        get: <Value>(key: string) => parse(written.get(key)) as Value | undefined,
        set: (key, value) =>
          new Promise((resolve) => {
            const json = JSON.stringify(value)
            written.set(key, json)
            if (this.#isAlive) host.disk.write([key, json], () => this.#enter(0, resolve))
          }),
      },
    }
  }
}

export interface Call {
  readonly node: NodeProcess
  readonly self: unknown
  readonly original: () => unknown
}

/** As `wrap`, but only for the code of nodes. */
export function wrapInNodes<Args extends Array<unknown>>(
  owner: object,
  name: string,
  inNode: (call: Call, ...args: Args) => unknown,
): void {
  wrap(owner, name, ({ zone: { clock }, self, original }, ...args: Args) =>
    clock instanceof NodeProcess ? inNode({ node: clock, self, original }, ...args) : original(),
  )
}
