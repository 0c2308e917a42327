// Raft with a log, as in figure 2 of the paper, whose leader writes on a timer. Each bug can lose a committed entry.
// The sources are the extended paper "In Search of an Understandable Consensus Algorithm", Ongaro's dissertation, and
// Gjengset's "Students' Guide to Raft", which reports the bugs of MIT's course 6.824.
import type { ElectionNode, ElectionRun, NodeStatus } from "../../../sim/chaos/index.ts"
import { always } from "../../../sim/chaos/property/check.ts"
import type { Protocol } from "../protocol.ts"
import { overSend } from "../transports.ts"

const bugs = [
  "commits an older term's entry by counting",
  "votes for the longer log",
  "truncates its log at every append",
  "does not match its log at a heartbeat",
  "commits entries that it has not matched",
  "acknowledges entries before it has saved",
  "keeps the match indexes of its last term",
  "takes a reply for its whole log",
] as const

type Bug = (typeof bugs)[number]

interface Entry {
  readonly term: number
  readonly value: string
}

/** What a member saves. The first entry of a log has index 1. */
interface HardState {
  readonly term: number
  readonly votedFor?: string | undefined
  readonly log: ReadonlyArray<Entry>
}

interface RequestVote {
  readonly rpc: "RequestVote"
  readonly term: number
  readonly lastIndex: number
  readonly lastTerm: number
}

interface Append {
  readonly rpc: "Append"
  readonly term: number
  readonly prevIndex: number
  readonly prevTerm: number
  readonly entries: ReadonlyArray<Entry>
  readonly commitIndex: number
}

interface AppendReply {
  readonly rpc: "AppendReply"
  readonly term: number
  readonly success: boolean
  /** The last index that matches, or after a refusal the last that may match. */
  readonly index: number
}

type Message = RequestVote | Append | AppendReply | { readonly rpc: "Vote"; readonly term: number }

interface Status extends NodeStatus {
  readonly term: number
  readonly log: ReadonlyArray<Entry>
  /** The values that this process has applied since its boot. */
  readonly committed: ReadonlyArray<string>
}

const election_ms_min = 150
const heartbeat_ms = 50
const write_ms = 100
const entriesPerAppend = 8

class Member {
  readonly #node: ElectionNode
  readonly #bug: Bug | undefined
  readonly #send: (to: string, message: Message) => void
  readonly #quorum: number
  #hard: HardState
  /** Resolves when every save so far is durable. */
  #saved: Promise<unknown> = Promise.resolve()
  #role: "follower" | "candidate" | "leader" = "follower"
  #votes = new Set<string>()
  #committed: ReadonlyArray<string> = []
  readonly #nextIndex = new Map<string, number>()
  /** By member, including the leader: the last index that it has saved. */
  readonly #matchIndex = new Map<string, number>()
  #timer: NodeJS.Timeout | undefined

  constructor(node: ElectionNode, bug: Bug | undefined) {
    this.#node = node
    this.#bug = bug
    this.#send = overSend<Message>(node, (from, message) => this.#step(from, message))
    this.#quorum = Math.floor((node.peers.length + 1) / 2) + 1
    this.#hard = node.disk.get<HardState>("hard state") ?? { term: 0, log: [] }
    this.#resetTimer()
  }

  get status(): Status {
    const { term, log } = this.#hard
    return { leads: this.#role === "leader", term, role: this.#role, log, committed: this.#committed }
  }

  /** Appends a value if this member leads. It sends the entry while it saves it (dissertation, 10.2.1). */
  async propose(value: string): Promise<void> {
    if (this.#role !== "leader") return
    const { term } = this.#hard
    const log = [...this.#hard.log, { term, value }]
    this.#save({ ...this.#hard, log })
    for (const peer of this.#node.peers) this.#sendAppend(peer)

    await this.#saved
    if (this.#role !== "leader" || this.#hard.term !== term) return
    this.#matchIndex.set(this.#node.id, log.length)
    this.#advanceCommit()
  }

  #termAt(index: number): number {
    return this.#hard.log[index - 1]?.term ?? 0
  }

  #save(hard: HardState): void {
    this.#hard = hard
    this.#saved = Promise.all([this.#saved, this.#node.disk.set("hard state", hard)]).then(() => {})
  }

  #resetTimer(): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#campaign(), election_ms_min + Math.random() * election_ms_min)
  }

  #commitUpTo(index: number): void {
    const entries = this.#hard.log.slice(this.#committed.length, index)
    if (entries.length > 0) this.#committed = [...this.#committed, ...entries.map(({ value }) => value)]
  }

  async #campaign(): Promise<void> {
    const { id, peers } = this.#node
    const { log } = this.#hard
    const term = this.#hard.term + 1
    this.#resetTimer()
    this.#role = "candidate"
    this.#votes = new Set([id])
    this.#save({ term, votedFor: id, log })

    const request = { rpc: "RequestVote", term, lastIndex: log.length, lastTerm: this.#termAt(log.length) } as const
    await this.#saved
    for (const peer of peers) this.#send(peer, request)
  }

  #isUpToDate({ lastIndex, lastTerm }: RequestVote): boolean {
    const { length } = this.#hard.log
    // Bug: the last entries' terms must decide first, or a long log of uncommitted entries wins (paper, 5.4.1).
    if (this.#bug === "votes for the longer log") return lastIndex >= length
    return lastTerm === this.#termAt(length) ? lastIndex >= length : lastTerm > this.#termAt(length)
  }

  async #answerVote(candidate: string, request: RequestVote): Promise<void> {
    if ((this.#hard.votedFor ?? candidate) !== candidate || !this.#isUpToDate(request)) return
    this.#resetTimer()
    this.#save({ ...this.#hard, votedFor: candidate })
    await this.#saved
    this.#send(candidate, { rpc: "Vote", term: request.term })
  }

  #countVote(from: string): void {
    if (this.#role !== "candidate" || this.#votes.add(from).size < this.#quorum) return
    const { length } = this.#hard.log
    this.#role = "leader"
    // Bug: another leader may have overwritten what matched then (paper, figure 2: "reinitialized after election").
    if (this.#bug !== "keeps the match indexes of its last term") this.#matchIndex.clear()
    this.#matchIndex.set(this.#node.id, length)
    for (const peer of this.#node.peers) this.#nextIndex.set(peer, length + 1)
    this.#heartbeat()
  }

  #heartbeat(): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#heartbeat(), heartbeat_ms)
    for (const peer of this.#node.peers) this.#sendAppend(peer)
  }

  #sendAppend(peer: string): void {
    const { term, log } = this.#hard
    const prevIndex = (this.#nextIndex.get(peer) ?? 1) - 1
    const prevTerm = this.#termAt(prevIndex)
    const entries = log.slice(prevIndex, prevIndex + entriesPerAppend)
    this.#send(peer, { rpc: "Append", term, prevIndex, prevTerm, entries, commitIndex: this.#committed.length })
  }

  /** The index at which a leader should try next. It skips a whole conflicting term (paper, end of 5.3). */
  #retryIndex(prevIndex: number): number {
    const { log } = this.#hard
    return prevIndex > log.length ? log.length : log.findIndex(({ term }) => term === this.#termAt(prevIndex))
  }

  async #answerAppend(leader: string, { term, prevIndex, prevTerm, entries, commitIndex }: Append): Promise<void> {
    this.#role = "follower"
    this.#resetTimer()

    // Bug: the leader takes the reply for a match, and the follower commits its own entries (Students' Guide,
    // "The importance of details").
    const skipsMatch = this.#bug === "does not match its log at a heartbeat" && entries.length === 0
    if (this.#termAt(prevIndex) !== prevTerm && !skipsMatch) {
      this.#send(leader, { rpc: "AppendReply", term, success: false, index: this.#retryIndex(prevIndex) })
      return
    }

    const index = prevIndex + entries.length
    const hasNews = entries.some((entry, i) => entry.term !== this.#termAt(prevIndex + i + 1))
    // Bug: a late request removes entries that the follower has acknowledged since. Only a conflict may truncate
    // (paper, figure 2, step 3 of AppendEntries; Students' Guide, "The importance of details").
    const dropsRest = this.#bug === "truncates its log at every append" && this.#hard.log.length > index
    if (hasNews || dropsRest) this.#save({ ...this.#hard, log: [...this.#hard.log.slice(0, prevIndex), ...entries] })

    // Bug: entries after the last one of the request may differ from the leader's (paper, figure 2, step 5 of
    // AppendEntries; Students' Guide, "Incorrect RPC handlers").
    const matched = this.#bug === "commits entries that it has not matched" ? this.#hard.log.length : index
    this.#commitUpTo(Math.min(commitIndex, matched))

    // Bug: a crash then loses an entry that the leader has counted (dissertation, 3.8).
    if (this.#bug !== "acknowledges entries before it has saved") await this.#saved
    this.#send(leader, { rpc: "AppendReply", term, success: true, index })
  }

  #noteReply(peer: string, { success, index }: AppendReply): void {
    if (this.#role !== "leader") return
    const { length } = this.#hard.log
    const next = this.#nextIndex.get(peer) ?? 1
    if (!success) {
      if (index + 1 >= next) return
      this.#nextIndex.set(peer, index + 1)
      this.#sendAppend(peer)
      return
    }

    // Bug: the log may be longer than what the request had (Students' Guide, "Term confusion").
    const matched = this.#bug === "takes a reply for its whole log" ? length : index
    this.#matchIndex.set(peer, Math.max(matched, this.#matchIndex.get(peer) ?? 0))
    this.#advanceCommit()
    if (index < next) return
    this.#nextIndex.set(peer, index + 1)
    if (index < length) this.#sendAppend(peer)
  }

  #advanceCommit(): void {
    const index = [...this.#matchIndex.values()].sort((a, b) => b - a)[this.#quorum - 1] ?? 0
    // Bug: a node with a later term in its log can still win, and overwrite the entry (paper, 5.4.2 and figure 8).
    const countsAnyTerm = this.#bug === "commits an older term's entry by counting"
    if (this.#termAt(index) === this.#hard.term || countsAnyTerm) this.#commitUpTo(index)
  }

  #step(from: string, message: Message): void {
    if (message.term > this.#hard.term) {
      if (this.#role === "leader") this.#resetTimer()
      this.#role = "follower"
      this.#save({ term: message.term, log: this.#hard.log })
    }
    const { term } = this.#hard
    if (message.term < term) {
      if (message.rpc === "Append") this.#send(from, { rpc: "AppendReply", term, success: false, index: 0 })
      return
    }

    if (message.rpc === "RequestVote") void this.#answerVote(from, message)
    else if (message.rpc === "Vote") this.#countVote(from)
    else if (message.rpc === "Append") void this.#answerAppend(from, message)
    else this.#noteReply(from, message)
  }
}

/** By run: each committed value, with the term of the first node that has committed it. */
const histories = new WeakMap<ElectionRun, Array<Entry>>()

/** State machine safety and leader completeness (paper, figure 3). */
const keepsCommitted = always("a committed entry is never lost or changed", (run: ElectionRun) => {
  const history = histories.get(run) ?? []
  histories.set(run, history)
  const statuses = run.nodes.flatMap(({ status }) => (status === undefined ? [] : [status as Status]))
  for (const { term, committed } of statuses) {
    for (const value of committed.slice(history.length)) history.push({ term, value })
  }

  return statuses.every(({ leads, term, log, committed }) => {
    const agrees = committed.every((value, i) => value === history[i]?.value)
    // A deposed leader need not have what later terms have committed.
    return agrees && (!leads || history.every((entry, i) => entry.term > term || entry.value === log[i]?.value))
  })
})

export const protocol: Protocol<Bug> = {
  bugs,
  election: (bug) => ({
    timeout_ms: 2 * election_ms_min,
    checks: ["term", "recovery", "failover", keepsCommitted],
    start(node) {
      const member = new Member(node, bug)
      setInterval(() => member.propose(`${node.id} at ${Date.now()}`), write_ms)
      return () => member.status
    },
  }),
}
