// Raft's election without a log, with pre-vote and check-quorum (Ongaro's dissertation, 9.6 and 6.2), and leases (6.4.1).
import type { ElectionNode, ElectionSpec, NodeStatus } from "../../sim/chaos/index.ts"
import type { Transport } from "./transports.ts"

/** Each of these can give a term two leaders. */
export const voteBugs = [
  "does not save its vote",
  "answers before it has saved",
  "counts a vote of an earlier term",
  "counts a pre-vote as a vote",
  "keeps the votes of its last campaign",
  "forgets its vote when it steps down",
  "campaigns on after a save, in a newer term",
  "takes half for a majority",
] as const

/** Each of these can keep a majority from having a leader. */
export const progressBugs = ["has no pre-vote", "has no check-quorum"] as const

/** Each of these can give two nodes a lease at once. */
export const leaseBugs = ["counts its lease from the reply", "forgets its promise in a restart"] as const

export type RaftBug = (typeof voteBugs | typeof progressBugs | typeof leaseBugs)[number] | "counts a voter twice"

type Message =
  | { readonly rpc: "PreVote" | "RequestVote"; readonly term: number }
  | { readonly rpc: "PreVoteReply" | "RequestVoteReply"; readonly term: number; readonly granted: boolean }
  | { readonly rpc: "Append" | "AppendReply"; readonly term: number; readonly sentAt: number }

interface HardState {
  readonly term: number
  readonly votedFor?: string | undefined
}

const election_ms_min = 150
const heartbeat_ms = 50
const lease_ms = 135

class Member {
  readonly #node: ElectionNode
  readonly #bug: RaftBug | undefined
  readonly #hasLease: boolean
  readonly #send: (to: string, message: Message) => void
  readonly #quorum: number
  #hard: HardState
  #role: "follower" | "pre-candidate" | "candidate" | "leader" = "follower"
  #preVotes = new Set<string>()
  #votes: Array<string> = []
  /** By follower: when the last heartbeat that it has answered was sent. */
  #confirmed = new Map<string, number>()
  #electedAt = 0
  /** Until then, it helps no other node to replace its leader. */
  #loyalUntil = 0
  #timer: NodeJS.Timeout | undefined

  constructor(node: ElectionNode, transport: Transport, bug: RaftBug | undefined, hasLease: boolean) {
    this.#node = node
    this.#bug = bug
    this.#hasLease = hasLease
    this.#send = transport<Message>(node, (from, message) => this.#step(from, message))
    const half = (node.peers.length + 1) / 2
    this.#quorum = bug === "takes half for a majority" ? Math.ceil(half) : Math.floor(half) + 1
    this.#hard = node.disk.get<HardState>("hard state") ?? { term: 0 }
    if (hasLease && bug !== "forgets its promise in a restart") this.#loyalUntil = performance.now() + election_ms_min
    this.#resetTimer()
  }

  get status(): NodeStatus {
    const leads = this.#role === "leader" && (!this.#hasLease || performance.now() < this.#quorumAt() + lease_ms)
    return { leads, term: this.#hard.term, role: this.#role }
  }

  #quorumAt(): number {
    return [...this.#confirmed.values()].sort((a, b) => b - a)[this.#quorum - 2] ?? Number.NEGATIVE_INFINITY
  }

  #resetTimer(): void {
    clearTimeout(this.#timer)
    const act = (): unknown => (this.#bug === "has no pre-vote" ? this.#campaign() : this.#preCampaign())
    this.#timer = setTimeout(act, election_ms_min + Math.random() * election_ms_min)
  }

  #broadcast(message: Message): void {
    for (const peer of this.#node.peers) this.#send(peer, message)
  }

  #save(): Promise<void> {
    const { term } = this.#hard
    return this.#node.disk.set("hard state", this.#bug === "does not save its vote" ? { term } : this.#hard)
  }

  #becomeFollower(term: number): void {
    const forgets = this.#bug === "forgets its vote when it steps down" && this.#role !== "follower"
    if (term > this.#hard.term || forgets) this.#hard = { term }
    if (this.#role === "leader") this.#resetTimer()
    this.#role = "follower"
  }

  #preCampaign(): void {
    this.#resetTimer()
    this.#role = "pre-candidate"
    this.#preVotes = new Set([this.#node.id])
    this.#broadcast({ rpc: "PreVote", term: this.#hard.term + 1 })
  }

  async #campaign(): Promise<void> {
    const { id } = this.#node
    const term = this.#hard.term + 1
    this.#resetTimer()
    this.#role = "follower"
    this.#hard = { term, votedFor: id }
    await this.#save()
    const isCurrent = this.#hard.term === term && this.#role === "follower"
    if (!isCurrent && this.#bug !== "campaigns on after a save, in a newer term") return

    this.#role = "candidate"
    this.#votes = this.#bug === "keeps the votes of its last campaign" ? [...new Set([...this.#votes, id])] : [id]
    this.#broadcast({ rpc: "RequestVote", term: this.#hard.term })
  }

  #countVote(from: string): void {
    if (!this.#votes.includes(from) || this.#bug === "counts a voter twice") this.#votes.push(from)
    if (this.#votes.length < this.#quorum) return
    this.#role = "leader"
    this.#confirmed = new Map()
    this.#electedAt = performance.now()
    this.#heartbeat()
  }

  #heartbeat(): void {
    const silence_ms = performance.now() - Math.max(this.#electedAt, this.#quorumAt())
    if (silence_ms > 2 * election_ms_min && this.#bug !== "has no check-quorum") {
      this.#becomeFollower(this.#hard.term)
      return
    }
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#heartbeat(), heartbeat_ms)
    this.#broadcast({ rpc: "Append", term: this.#hard.term, sentAt: performance.now() })
  }

  async #answerVote(candidate: string, term: number): Promise<void> {
    const granted = term === this.#hard.term && (this.#hard.votedFor ?? candidate) === candidate
    const reply = { rpc: "RequestVoteReply", term: this.#hard.term, granted } as const
    if (granted) {
      this.#role = "follower"
      this.#hard = { term, votedFor: candidate }
      this.#resetTimer()
      const saved = this.#save()
      if (this.#bug !== "answers before it has saved") await saved
    }
    this.#send(candidate, reply)
  }

  #step(from: string, message: Message): void {
    const isLoyal = this.#role === "leader" || performance.now() < this.#loyalUntil
    if (message.rpc === "RequestVote" && this.#hasLease && isLoyal) return

    // A pre-vote is about a term that has not begun.
    const isFuture = message.rpc === "PreVote" || (message.rpc === "PreVoteReply" && message.granted)
    if (message.term > this.#hard.term && !isFuture) this.#becomeFollower(message.term)
    const { term } = this.#hard

    switch (message.rpc) {
      case "PreVote": {
        const granted = message.term > term && !isLoyal
        this.#send(from, { rpc: "PreVoteReply", term: granted ? message.term : term, granted })
        break
      }
      case "PreVoteReply":
        if (!message.granted) break
        if (this.#role === "pre-candidate" && message.term === term + 1) {
          if (this.#preVotes.add(from).size >= this.#quorum) void this.#campaign()
        } else if (this.#role === "candidate" && message.term === term && this.#bug === "counts a pre-vote as a vote") {
          this.#countVote(from)
        }
        break
      case "RequestVote":
        void this.#answerVote(from, message.term)
        break
      case "RequestVoteReply": {
        const isCurrent = message.term === term || this.#bug === "counts a vote of an earlier term"
        if (message.granted && isCurrent && this.#role === "candidate") this.#countVote(from)
        break
      }
      case "Append":
        if (message.term === term) {
          this.#becomeFollower(term)
          this.#loyalUntil = performance.now() + election_ms_min
          this.#resetTimer()
        }
        // The time of an earlier term's heartbeat confirms nothing.
        this.#send(from, { rpc: "AppendReply", term, sentAt: message.term === term ? message.sentAt : -1e9 })
        break
      case "AppendReply": {
        if (this.#role !== "leader" || message.term !== term) break
        const at = this.#bug === "counts its lease from the reply" ? performance.now() : message.sentAt
        this.#confirmed.set(from, Math.max(at, this.#confirmed.get(from) ?? at))
      }
    }
  }
}

/** It gets the default faults. */
export const raft = (transport: Transport, bug?: RaftBug, { hasLease = false } = {}): ElectionSpec => ({
  timeout_ms: 2 * election_ms_min,
  checks: ["term", "recovery", "failover", "stability", "minority", ...(hasLease ? (["overlap"] as const) : [])],
  start(node) {
    const member = new Member(node, transport, bug, hasLease)
    return () => member.status
  },
})
