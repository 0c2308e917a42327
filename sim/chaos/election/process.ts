import { EventEmitter } from "node:events"
import type { Duplex } from "node:stream"
import { inspect, types } from "node:util"
import type { Instant, Millis } from "../../../core/instant.ts"
import type { Random } from "../../../core/random.ts"
import type { Unrepeatable } from "../../async/errors.ts"
import type { Timeline } from "../../async/timeline.ts"
import { currentZone, type Destination, type Job, wrap, Zone, type ZoneClock } from "../../async/zone.ts"
import type { Disk } from "../../disk/disk.ts"
import { CheckMisuse } from "../property/check.ts"
import type { Failure } from "../suite.ts"
import { restoreExitCode, saveExitCode } from "./exit-code.ts"
import type { StoreNews } from "./fencing.ts"
import { type Folders, ProcessFiles } from "./folders.ts"
import type { LastMessages } from "./last-messages.ts"
import type { Printed } from "./printed.ts"
import { noteTimerUse } from "./sharing.ts"
import type { Segment, Transmit } from "./sockets/socket.ts"
import type { ElectionNode, NodeStatus } from "./spec.ts"
import type { Exchange, Traffic } from "./traffic.ts"
import { inbox_max, type Received } from "./votes.ts"
import { describeLine, type Warnings } from "./warnings.ts"

/** A node's host: the state that survives a crash. */
export interface Host {
  readonly id: string
  readonly peers: ReadonlyArray<string>
  readonly random: Random
  /** The speed of the host's clock. */
  readonly rate: number
  readonly durable: Map<string, string>
  /** Performs each write when it becomes durable. */
  readonly disk: Disk<() => void>
  readonly sent: LastMessages
  readonly got: LastMessages
  /** The number of requests sent. It is counted across boots, so that a late reply never answers a newer request. */
  requests: number
  clockStep_ms: Millis
  /** When the host got power, in the run's time. A crash of its process does not change that. */
  poweredAt: Instant
  process: NodeProcess | undefined
}

export interface Envelope {
  /** The message as JSON, or undefined for a message that is itself undefined. */
  readonly json: string | undefined
  readonly request?: number | undefined
  readonly replyTo?: number | undefined
  readonly sentAt?: Millis
  /** The sender's process ID. */
  readonly pid?: number | undefined
  readonly exchange?: Exchange | undefined
  /**
   * Delivers a packet between kernels. It runs on arrival, and `json` only describes it. Such a packet outlives its
   * sender.
   */
  readonly arrive?: () => void
  /**
   * The protocol of a packet between sockets of nodes. It decides what faults do, in place of the election's
   * `transport`.
   */
  readonly protocol?: "tcp" | "udp"
  /** Whether the packet opens or closes a connection, and has no data. */
  readonly isControl?: boolean
}

/** What a process needs of its world. */
export interface Surroundings {
  readonly timeline: Timeline
  readonly now: Millis
  readonly isStream: boolean
  /** Whether listeners, UDP sockets and interfaces are those of the real host. */
  readonly hasRealSockets: boolean
  readonly traffic: Traffic
  readonly folders: Folders
  readonly warnings: Warnings
  readonly printed: Array<Printed>
  /** The IDs of all hosts. */
  readonly ids: ReadonlyArray<string>
  readonly failure: Failure | undefined
  /** The simulated Redis or Postgres. */
  readonly store:
    | { connect(client: NodeProcess, host: string, port: number, receive: (segment: Segment) => void): Transmit }
    | undefined
  send(from: Host, to: string, envelope: Envelope, isAnswer: boolean): void
  /** Sends on behalf of a kernel. Steps that wait for a message do not see it. */
  post(from: string, to: string, envelope: Envelope): void
  addressOf(id: string): string
  connectHttp(node: NodeProcess, to: Destination): Duplex
  exited(host: Host, how: string): void
  notSimulated(what: string, advice?: string): Error
  countEvent(): void
  noteDiskUse(id: string): void
  note(what: string): void
  threw(id: string, error: unknown): void
}

const parse = (json: string | undefined): unknown => (json === undefined ? undefined : JSON.parse(json))

/** The error that Node raises for a rejection that has no listener. */
function asError(reason: unknown): unknown {
  if (types.isNativeError(reason) || reason instanceof Error) return reason
  return Object.assign(new Error(`a promise was rejected with ${inspect(reason)}`), { code: "ERR_UNHANDLED_REJECTION" })
}

/** One boot of a host, and the clock of its code. It holds events while it is frozen, and drops them after a crash. */
export class NodeProcess implements ZoneClock {
  readonly jobs: Map<number, Job>
  readonly zone: Zone
  readonly world: Surroundings
  readonly pid: number
  readonly origin: Instant
  readonly uptime_ms: Millis
  readonly files: ProcessFiles
  /** Stands in for `process` as an emitter of signals and uncaught errors. */
  readonly events = new EventEmitter()
  readonly disconnectListeners: Array<(id: string) => unknown> = []
  /**
   * The messages that the process has received from the store since it last took the lead, and the one before those.
   */
  readonly storeNews: Array<StoreNews> = []
  /** The last messages that the process has read in its present term, for the report of a failure. */
  readonly inbox: Array<Received> = []
  /** The function that `start` returned, which reports the node's status. */
  readStatus: (() => NodeStatus) | undefined
  /** The last status that was read. */
  status: NodeStatus | undefined
  /** Whether the process has died with its host, so that no kernel has closed its connections. */
  hasVanished = false
  readonly #host: Host
  readonly #bootedAt: Instant
  readonly #listeners: Array<Parameters<ElectionNode["onMessage"]>[0]> = []
  readonly #replies = new Map<number, (reply: unknown) => void>()
  /** The senders of messages since this process last sent one to them. */
  readonly #unanswered = new Set<string>()
  readonly #held: Array<{ readonly fire: () => void; readonly isTimer: boolean }> = []
  /** The process's timers, sockets and writes. Each reports whether it keeps the event loop running. */
  readonly #handles = new Set<{ readonly hasRef: () => boolean }>()
  #isShuttingDown = false
  #isFrozen = false

  constructor(host: Host, world: Surroundings, pid: number) {
    this.pid = pid
    this.#host = host
    this.world = world
    this.#bootedAt = world.timeline.now
    this.origin = this.start
    this.uptime_ms = this.start - this.#wallClock(host.poweredAt)
    this.jobs = world.timeline.jobs
    this.files = new ProcessFiles(this, host.disk)
    this.zone = new Zone(this, host.random.fork("boot"), (to) => world.connectHttp(this, to))
  }

  get id(): string {
    return this.#host.id
  }

  get now(): Instant {
    return this.#wallClock(this.world.timeline.now)
  }

  /**
   * The time of the process's boot, on its wall clock. It moves with a clock step, so that `performance.now()` does
   * not.
   */
  get start(): Instant {
    return this.#wallClock(this.#bootedAt)
  }

  get isFrozen(): boolean {
    return this.#isFrozen
  }

  get isShuttingDown(): boolean {
    return this.#isShuttingDown
  }

  get isAlive(): boolean {
    return this.#host.process === this
  }

  /**
   * Whether the process is shutting down and has nothing left to wait for. Node exits then, without a call of
   * `process.exit`.
   */
  get hasDrained(): boolean {
    return this.#isShuttingDown && this.#replies.size === 0 && ![...this.#handles].some(({ hasRef }) => hasRef())
  }

  /**
   * Lets the process exit once it is idle. Until this call, it runs even without a timer or socket, as it may wait for
   * messages.
   */
  exitWhenIdle(): void {
    this.#isShuttingDown = true
  }

  /** Adds a handle that keeps the process running. Returns a function that removes it. */
  keepAlive(hasRef = (): boolean => true): () => void {
    const handle = { hasRef }
    this.#handles.add(handle)
    return () => void this.#handles.delete(handle)
  }

  after(span: Millis, act: () => void, hasRef?: () => boolean): () => void {
    const release = this.keepAlive(hasRef)
    const fire = (): void => {
      release()
      act()
    }
    const cancel = this.#enter(span / this.#host.rate, fire, true)
    return () => {
      release()
      cancel()
    }
  }

  report(kind: Unrepeatable, what: string): void {
    const { timeline } = this.world
    timeline.report(kind, timeline.allows(kind) ? what : what + describeLine())
  }

  noteAddon(name: string): void {
    const advice =
      "Its files, locks and threads are not simulated, and no crash ends them. Unless it only computes, " +
      "give the election another storage in this test: node.disk, or files or SQLite in node.folder"
    this.world.warnings.add("addon", `${this.id} called a native addon, "${name}"`, advice)
  }

  noteTimerOf(owner: ZoneClock, how: "restarted" | "cleared"): void {
    // Clearing the timer of a dead process changes nothing.
    if (owner instanceof NodeProcess && (how === "restarted" || owner.isAlive)) noteTimerUse(this, owner)
  }

  notePrinted(text: string): void {
    const { printed, now, failure } = this.world
    if (this.isAlive && failure === undefined) printed.push({ at_ms: now, id: this.id, text })
  }

  /** The time of the run at which the process's wall clock will show `at`, unless it is stepped. */
  runTimeOf(at: Instant): Millis {
    return this.world.now + Math.ceil((at - this.now) / this.#host.rate)
  }

  /** Fails the run, whatever listeners the node has. */
  fail(error: unknown): void {
    if (this.isAlive) this.world.threw(this.#host.id, error)
  }

  /** Runs code of the node that has no caller to catch its errors. */
  attempt(act: () => void): void {
    try {
      this.#run(act)
    } catch (error) {
      this.threw(error)
    }
  }

  #run(act: () => void): void {
    saveExitCode()
    try {
      this.zone.run(act)
    } finally {
      restoreExitCode(this)
    }
  }

  threw(thrown: unknown, origin: NodeJS.UncaughtExceptionOrigin = "uncaughtException"): void {
    if (!this.#admitError("uncaughtException", thrown)) return void this.fail(thrown)
    const error = origin === "unhandledRejection" ? asError(thrown) : thrown
    try {
      this.#run(() => {
        this.events.emit("uncaughtExceptionMonitor", error, origin)
        this.events.emit("uncaughtException", error, origin)
      })
    } catch (fromListener) {
      this.fail(fromListener)
    }
  }

  rejected(reason: unknown, promise: unknown): void {
    if (!this.#admitError("unhandledRejection", reason)) this.threw(reason, "unhandledRejection")
    else this.attempt(() => this.events.emit("unhandledRejection", reason, promise))
  }

  /**
   * Whether a listener gets this error, which is then logged. Listeners never get a mistake in the test, or "not
   * simulated".
   */
  #admitError(event: NodeJS.UncaughtExceptionOrigin, error: unknown): boolean {
    const isOver = !this.isAlive || this.world.failure !== undefined
    if (isOver || error instanceof CheckMisuse || this.events.listenerCount(event) === 0) return false
    this.world.note(`${this.id} handles an ${event}: ${String(asError(error)).split("\n")[0]}`)
    // A listener that causes another error would loop without letting time pass.
    this.world.countEvent()
    return true
  }

  boot(main: (node: ElectionNode) => Promise<void>): void {
    this.#enter(0, () => {
      const started = main(this.#createNode())
      started.catch((error) => this.rejected(error, started))
    })
  }

  /** Sends SIGTERM. A frozen process gets it when it wakes up. */
  terminate(): void {
    this.enter(() => {
      if (!this.emit("SIGTERM", "SIGTERM", 15)) this.exit("exits, as it has no listener for SIGTERM")
    })
  }

  /** The node's `process.emit`. A node may also start its own shutdown with it. */
  emit(event: string, ...args: Array<unknown>): boolean {
    if (event === "SIGTERM" || event === "SIGINT") this.exitWhenIdle()
    return this.events.emit(event, ...args)
  }

  /**
   * Ends the process, and throws, because code after `process.exit()` must not run. Nothing that a dead process does
   * has an effect.
   */
  exit(how: string): never {
    if (this.isAlive) this.world.exited(this.#host, how)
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

  receive(from: string, { json, request, replyTo, sentAt, pid, exchange }: Envelope): void {
    const { traffic } = this.world
    this.#enter(0, () => {
      if (exchange) traffic.noteRead(exchange, replyTo === undefined ? "request" : "reply")
      if (from === "store" && sentAt !== undefined) this.storeNews.push({ sentAt, text: json ?? "" })
      this.#keep({ from, pid, sentAt: sentAt ?? this.world.now, json: String(json) })

      if (replyTo !== undefined) {
        this.#replies.get(replyTo)?.(parse(json))
        this.#replies.delete(replyTo)
        return
      }
      this.#unanswered.add(from)
      const reply = (answer: unknown): void => {
        if (request === undefined) return void this.#sendMessage(from, answer)
        if (exchange && this.isAlive) traffic.noteReplied(exchange)
        this.send(from, { json: JSON.stringify(answer), replyTo: request, exchange })
      }
      for (const listener of this.#listeners) listener(from, parse(json), reply)
    })
  }

  /** Notes that the node's code gets data from a socket. What it next sends to that host counts as an answer. */
  noteRead(exchange: Exchange): void {
    this.world.traffic.noteRead(exchange, "request")
    this.#unanswered.add(exchange.from)
    const { from, pid, request } = exchange
    if (from === "store") this.storeNews.push({ sentAt: request.sentAt, text: exchange.describe() })
    else if (this.id !== "store") this.#keep({ from, pid, sentAt: request.sentAt, json: exchange.describe() })
  }

  #keep(message: Received): void {
    if (this.inbox.push(message) > inbox_max) this.inbox.shift()
  }

  #wallClock(at: Instant): Instant {
    const { start } = this.world.timeline
    return start + Math.floor((at - start) * this.#host.rate) + this.#host.clockStep_ms
  }

  /** Schedules an event in this process. Timers, messages and the disk's replies all enter it here. */
  #enter(span: Millis, act: () => void, isTimer = false): () => void {
    let isCancelled = false
    const fire = (): void => {
      if (isCancelled || !this.isAlive) return
      if (this.#isFrozen) {
        this.#held.push({ fire, isTimer })
        return
      }
      this.world.countEvent()
      this.attempt(act)
    }
    const cancel = this.world.timeline.after(span, fire)
    return () => {
      isCancelled = true
      cancel()
    }
  }

  send(to: string, envelope: Envelope): void {
    if (this.isAlive) this.world.send(this.#host, to, envelope, this.#unanswered.delete(to))
  }

  /** Follows a message for the report of a failure. A dead process sends none. */
  track(to: string, describe: () => string): Exchange | undefined {
    return this.isAlive ? this.world.traffic.noteSent(this, to, describe) : undefined
  }

  #sendMessage(to: string, message: unknown, request?: number): void {
    const json = JSON.stringify(message)
    this.send(to, { json, request, exchange: this.track(to, () => String(json)) })
  }

  #createNode(): ElectionNode {
    const host = this.#host
    // As with files, a process reads its own writes before they are durable.
    const written = new Map(host.durable)
    const { files } = this
    return {
      id: host.id,
      peers: [...host.peers],
      address: this.world.addressOf(host.id),
      addresses: Object.fromEntries(
        this.world.ids.filter((id) => id !== "store").map((id) => [id, this.world.addressOf(id)]),
      ),
      send: (to, message) => this.#sendMessage(to, message),
      request: <Reply>(to: string, message: unknown) => {
        const request = ++host.requests
        this.#sendMessage(to, message, request)
        return new Promise<Reply>((resolve) => this.#replies.set(request, (reply) => resolve(reply as Reply)))
      },
      onMessage: (listener) => void this.#listeners.push(listener),
      onDisconnect: (listener) => {
        if (!this.world.isStream) throw new CheckMisuse('onDisconnect needs transport: "stream"')
        this.disconnectListeners.push(listener)
      },
      get folder() {
        return files.path
      },
      disk: {
        get: <Value>(key: string) => parse(written.get(key)) as Value | undefined,
        set: (key, value) =>
          new Promise((resolve) => {
            const json = JSON.stringify(value)
            written.set(key, json)
            this.world.noteDiskUse(host.id)
            const release = this.keepAlive()
            const finish = (): void => {
              release()
              resolve()
            }
            if (this.isAlive)
              host.disk.write(
                () => host.durable.set(key, json),
                () => this.#enter(0, finish),
              )
          }),
      },
    }
  }
}

/** The node whose code is running. */
export function currentNode(): NodeProcess | undefined {
  const clock = currentZone()?.clock
  return clock instanceof NodeProcess ? clock : undefined
}

export interface Call {
  readonly node: NodeProcess
  readonly self: unknown
  readonly original: () => unknown
}

/** Replaces a method with `inNode` for calls from a node's code. Other callers get the original. */
export function wrapInNodes<Args extends Array<unknown>>(
  owner: object,
  name: string,
  inNode: (call: Call, ...args: Args) => unknown,
): void {
  wrap(owner, name, ({ zone: { clock }, self, original }, ...args: Args) =>
    clock instanceof NodeProcess ? inNode({ node: clock, self, original }, ...args) : original(),
  )
}
