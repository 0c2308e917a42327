// An election in the manner of Redis Cluster and Sentinel, for one shard whose nodes all vote. Nodes gossip about who is
// primary. One that misses its primary raises the epoch and asks for votes, and gets those of the nodes that miss it too.
// The search was not tuned on this election. If it ever is, the manual's figure needs a new one.
import type { ElectionNode, NodeStatus } from "../../../sim/chaos/index.ts"
import type { Protocol } from "../protocol.ts"
import { overSend } from "../transports.ts"

/** Each is adapted to this protocol from the report above it, on github.com. */
const bugs = [
  // redis/redis/issues/8752
  "keeps the votes of an election that it won",
  // redis/redis/pull/2230
  "asks in the newest epoch, and wins in its own",
  // valkey-io/valkey/pull/4655
  "counts a vote while it waits to ask again",
  // ongardie/raft.tla/pull/5, which is about Raft's term
  "does not save its epoch",
  // valkey-io/valkey/issues/1015
  "believes a stale claim to be primary",
  // redis/redis/pull/1422
  "asks without a random delay",
  // redis/redis/issues/13234
  "does not ask after a restart, until it has a primary",
  // redis/redis/issues/5784
  "takes a restarted node for one more voter",
  // helm/charts/issues/15115
  "restarts as a primary, and stays one",
  // redis/redis/issues/3138
  "stays primary without a majority",
] as const

type Bug = (typeof bugs)[number]

interface Ping {
  readonly type: "ping"
  readonly epoch: number
  readonly runId: number
  readonly primary: string | undefined
  readonly configEpoch: number
}

type Message = Ping | { readonly type: "ask" | "vote"; readonly epoch: number }

interface Config {
  currentEpoch: number
  /** The epoch in which the newest known primary won. */
  configEpoch: number
  vote?: { readonly epoch: number; readonly candidate: string }
  wasPrimary?: boolean
}

interface Attempt {
  readonly startsAt: number
  /** Set once it has voted for itself. */
  epoch?: number
}

const tick_ms = 50
const node_timeout_ms = 200

class Member {
  readonly #node: ElectionNode
  readonly #bug: Bug | undefined
  readonly #send: (to: string, message: Message) => void
  readonly #config: Config
  readonly #runId = Math.random()
  readonly #runIds = new Set<number>()
  readonly #heardAt = new Map<string, number>()
  readonly #votes = new Set<string>()
  #primary: string | undefined
  #primaryHeardAt = performance.now()
  #attempt: Attempt | undefined
  #hasWon = false
  #mayAsk: boolean
  #isStubborn = false

  constructor(node: ElectionNode, bug: Bug | undefined) {
    this.#node = node
    this.#bug = bug
    this.#send = overSend<Message>(node, (from, message) => this.#receive(from, message))
    const saved = node.disk.get<Config>("config")
    this.#config = { currentEpoch: 0, configEpoch: 0, ...saved }
    this.#mayAsk = saved === undefined || bug !== "does not ask after a restart, until it has a primary"
    if (saved?.wasPrimary && bug === "restarts as a primary, and stays one") {
      this.#primary = node.id
      this.#isStubborn = true
    }
    for (const peer of node.peers) this.#heardAt.set(peer, performance.now())
    setInterval(() => this.#tick(), tick_ms)
  }

  get status(): NodeStatus {
    const { configEpoch, currentEpoch } = this.#config
    return { leads: this.#leads, term: configEpoch, currentEpoch, primary: this.#primary }
  }

  get #leads(): boolean {
    return this.#primary === this.#node.id
  }

  get #missesPrimary(): boolean {
    return !this.#leads && performance.now() - this.#primaryHeardAt > node_timeout_ms
  }

  get #quorum(): number {
    const known = this.#bug === "takes a restarted node for one more voter" ? this.#runIds.size : 0
    return Math.floor((Math.max(known, this.#node.peers.length) + 1) / 2) + 1
  }

  #save(): Promise<void> {
    const { configEpoch } = this.#config
    const forgetful = { configEpoch, currentEpoch: configEpoch }
    return this.#node.disk.set("config", this.#bug === "does not save its epoch" ? forgetful : { ...this.#config })
  }

  #broadcast(message: Message): void {
    for (const peer of this.#node.peers) this.#send(peer, message)
  }

  #ping(): void {
    const { currentEpoch: epoch, configEpoch } = this.#config
    this.#broadcast({ type: "ping", epoch, runId: this.#runId, primary: this.#primary, configEpoch })
  }

  #tick(): void {
    const now = performance.now()
    const reached = 1 + [...this.#heardAt.values()].filter((at) => now - at <= node_timeout_ms).length
    if (this.#leads && reached < this.#quorum && this.#bug !== "stays primary without a majority") {
      this.#primary = undefined
    }
    this.#ping()

    if (!this.#missesPrimary || !this.#mayAsk) this.#attempt = undefined
    else if (this.#attempt === undefined || now > this.#attempt.startsAt + node_timeout_ms) this.#schedule()
    else if (now >= this.#attempt.startsAt) void this.#ask(this.#attempt)
  }

  #schedule(): void {
    const delay_ms = this.#bug === "asks without a random delay" ? 0 : Math.random() * node_timeout_ms
    this.#attempt = { startsAt: performance.now() + delay_ms }
    if (!this.#hasWon || this.#bug !== "keeps the votes of an election that it won") this.#votes.clear()
    this.#hasWon = false
  }

  async #ask(attempt: Attempt): Promise<void> {
    if (attempt.epoch === undefined) {
      attempt.epoch = ++this.#config.currentEpoch
      this.#config.vote = { epoch: attempt.epoch, candidate: this.#node.id }
    }
    await this.#save()
    if (this.#attempt !== attempt) return
    this.#broadcast({ type: "ask", epoch: this.#askedEpoch ?? attempt.epoch })
    await this.#winIfElected()
  }

  get #askedEpoch(): number | undefined {
    const epoch = this.#attempt?.epoch
    const isConfused = epoch !== undefined && this.#bug === "asks in the newest epoch, and wins in its own"
    return isConfused ? this.#config.currentEpoch : epoch
  }

  async #winIfElected(): Promise<void> {
    const epoch = this.#attempt?.epoch
    if (epoch === undefined || epoch <= this.#config.configEpoch || this.#votes.size + 1 < this.#quorum) return
    this.#attempt = undefined
    this.#hasWon = true
    this.#primary = undefined
    this.#primaryHeardAt = performance.now()
    Object.assign(this.#config, { configEpoch: epoch, wasPrimary: true })
    await this.#save()
    if (this.#config.configEpoch !== epoch) return
    this.#primary = this.#node.id
    this.#attempt = undefined
    this.#ping()
  }

  async #answer(candidate: string, epoch: number): Promise<void> {
    const { vote, currentEpoch } = this.#config
    const isTaken = vote?.epoch === epoch && vote.candidate !== candidate
    if (epoch < currentEpoch || isTaken || !this.#missesPrimary) return
    this.#config.vote = { epoch, candidate }
    await this.#save()
    this.#send(candidate, { type: "vote", epoch })
  }

  #learn(from: string, { primary, configEpoch, runId }: Ping): void {
    this.#runIds.add(runId)
    if (primary === undefined || (this.#leads && this.#isStubborn)) return
    const known = this.#config.configEpoch
    const isNews = configEpoch > known || (configEpoch === known && this.#primary === undefined)
    const isGullible =
      primary === from && from !== this.#primary && this.#bug === "believes a stale claim to be primary"
    if (primary !== this.#node.id && (isNews || isGullible)) {
      this.#primary = primary
      this.#primaryHeardAt = performance.now()
      this.#attempt = undefined
      Object.assign(this.#config, { configEpoch, wasPrimary: false })
      void this.#save()
    }
    if (from !== this.#primary) return
    this.#primaryHeardAt = performance.now()
    this.#mayAsk = true
  }

  #receive(from: string, message: Message): void {
    this.#heardAt.set(from, performance.now())
    this.#config.currentEpoch = Math.max(this.#config.currentEpoch, message.epoch)
    if (message.type === "ping") this.#learn(from, message)
    else if (message.type === "ask") void this.#answer(from, message.epoch)
    else {
      const isWaiting = this.#attempt !== undefined && this.#attempt.epoch === undefined
      const countsAnyway = isWaiting && this.#bug === "counts a vote while it waits to ask again"
      if (message.epoch === this.#askedEpoch || countsAnyway) this.#votes.add(from)
      void this.#winIfElected()
    }
  }
}

export const protocol: Protocol<Bug> = {
  bugs,
  election: (bug) => ({
    timeout_ms: 2 * node_timeout_ms,
    checks: ["term", "recovery", "failover", "stability", "minority"],
    start(node) {
      const member = new Member(node, bug)
      return () => member.status
    },
  }),
}
