import type { MemberId, RaftOutput } from "../../../raft/index.ts"

/** The events that a step can wait for, and their wording in a run's log. */
export const eventWords = {
  leads: "leads",
  elected: "wins an election",
  campaigns: "asks for votes",
  votes: "grants a vote",
  proposes: "appends an entry as the leader",
  appends: "appends an entry as a follower",
  commits: "commits an entry as the leader",
  truncates: "truncates its log",
  reconfigures: "changes the members",
  compacts: "takes a snapshot",
  installs: "installs a snapshot",
} as const

export type ProtocolEvent = keyof typeof eventWords

function classify(output: RaftOutput, leads: boolean): ProtocolEvent | undefined {
  switch (output.type) {
    case "role":
      return leads ? "elected" : undefined
    case "send":
      if (output.message.type === "vote") return "campaigns"
      return output.message.type === "vote-reply" && output.message.granted ? "votes" : undefined
    case "save":
      if (output.truncateFrom !== undefined) return "truncates"
      if (output.entries.length === 0) return undefined
      return leads ? "proposes" : "appends"
    case "committed":
      return leads ? "commits" : undefined
    case "configuration":
      return leads ? "reconfigures" : undefined
    case "snapshot-due":
      return "compacts"
    default:
      return undefined
  }
}

/** Counts the events of a Raft group, and remembers to whom each happened last. */
export class ProtocolEvents {
  readonly #counts = new Map<ProtocolEvent, number>()
  readonly #last = new Map<ProtocolEvent, MemberId>()
  readonly #leading = new Set<MemberId>()
  /** The indexes at which each member began a snapshot. Any other snapshot that it saves is the leader's. */
  readonly #snapshots = new Set<string>()

  count(event: ProtocolEvent): number {
    return this.#counts.get(event) ?? 0
  }

  last(event: ProtocolEvent): MemberId | undefined {
    return this.#last.get(event)
  }

  started(id: MemberId): void {
    this.#leading.delete(id)
  }

  stepped(id: MemberId, outputs: ReadonlyArray<RaftOutput>): void {
    for (const output of outputs) {
      if (output.type === "role") this.#leading[output.role === "leader" ? "add" : "delete"](id)
      if (output.type === "snapshot-due") this.#snapshots.add(`${id} ${output.index}`)
      if (output.type === "save" && output.snapshot) this.#noteSnapshot(id, `${id} ${output.snapshot.index}`)
      const event = classify(output, this.#leading.has(id))
      if (event !== undefined) this.#note(id, event)
    }
  }

  #noteSnapshot(id: MemberId, key: string): void {
    if (!this.#snapshots.has(key)) this.#note(id, "installs")
    this.#snapshots.add(key)
  }

  #note(id: MemberId, event: ProtocolEvent): void {
    this.#counts.set(event, this.count(event) + 1)
    this.#last.set(event, id)
  }
}
