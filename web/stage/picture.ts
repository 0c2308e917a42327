/** A Raft group at one moment, as the stage draws it. Stories and clusters both come down to this. */
export interface Picture {
  readonly members: ReadonlyArray<Member>
  /** Who needs a majority: one set of voters, or in a joint configuration the old and the new one. */
  readonly quorums: ReadonlyArray<ReadonlyArray<string>>
}

export type Role = "leader" | "follower" | "candidate" | "pre-candidate" | "learner" | "outside" | "removed" | "down"

export interface Member {
  readonly name: string
  readonly role: Role
  /** Undefined where it is not known, as of the other managers of a real cluster. */
  readonly term?: number | undefined
  /** While its term has no leader. */
  readonly votedFor?: string | undefined
  readonly votes?: { readonly granted: number; readonly needed: number } | undefined
  /** What is left of its election timeout: 1 is the longest that there is. */
  readonly timer?: number | undefined
  /** The last entries, as far as they are known. */
  readonly log: ReadonlyArray<LogEntry>
  readonly lastIndex: number
  /** As far as this member knows. */
  readonly commit: number
  readonly snapshot?: LogEntry | undefined
  /** Members that it cannot reach. */
  readonly cutFrom: ReadonlyArray<string>
  /** The leader's nextIndex for it, the present one last. */
  readonly nextIndexes?: ReadonlyArray<number> | undefined
  /** The last of them has fitted: the leader has sent its log from there on. */
  readonly isMatched?: boolean | undefined
  readonly client?: Client | undefined
}

export interface LogEntry {
  readonly index: number
  readonly term: number
  readonly text?: string | undefined
}

export interface Client {
  /** "x=1", or "x?" for a read. Empty: it asks nothing now. */
  readonly request: string
  /** Undefined: it waits. */
  readonly answer?: string
}

export interface Message {
  readonly from: string
  readonly to: string
  /** As Raft calls it; "commit" for an append that only brings the commit index. */
  readonly type: string
  readonly term: number
  /** Terms of the entries that it carries. */
  readonly entries?: ReadonlyArray<number>
  readonly isRefusal?: boolean
  /** In place of the words that the lessons use. */
  readonly label?: string
  /** It ends at a cut. */
  readonly isLost?: boolean
}

/** Messages on the stage. */
export interface Traffic {
  /** Those that have arrived. They stay as arcs, for whoever looked away or wants no motion. */
  readonly said: ReadonlyArray<Message>
  readonly flying: ReadonlyArray<Message>
  readonly flight_ms: number
  /** Another number for each flight. */
  readonly flight: number
  /** Those that are to come, where they are known: arcs leave room for them. */
  readonly coming?: ReadonlyArray<Message>
}

export const noTraffic: Traffic = { said: [], flying: [], flight_ms: 0, flight: 0 }

const labels: Readonly<Record<string, string>> = {
  vote: "vote?",
  "pre-vote": "would you?",
  "vote-reply": "yes",
  "pre-vote-reply": "I would",
  append: "match?",
  commit: "commit",
  heartbeat: "heartbeat",
  snapshot: "snapshot",
  "timeout-now": "take over",
  "read-index": "how far?",
  "read-index-reply": "this far",
}

export const isReply = ({ type }: Message): boolean => type.endsWith("-reply")

/** What a message says, in a word or two. */
export function labelOf(message: Message): string {
  const { type, isRefusal, entries = [] } = message
  if (entries.length > 0) return entries.length === 1 ? "1 entry" : `${entries.length} entries`
  return isRefusal ? "no" : (message.label ?? labels[type] ?? (isReply(message) ? "ok" : type))
}

/** Messages of the same key share an arc. */
export const arcKey = ({ from, to, isLost }: Message): string => (isLost ? from : [from, to].sort().join(" "))

/** What stays to be seen of messages: for each two members, the last that was more than a formality. */
export function lastSaid(messages: ReadonlyArray<Message>): ReadonlyArray<Message> {
  const said = new Map<string, Message>()
  for (const message of messages) {
    const isFormality = ["ok", "commit", "heartbeat"].includes(labelOf(message))
    if (!isFormality || !said.has(arcKey(message))) said.set(arcKey(message), message)
  }
  return [...said.values()]
}

/** Members that reach each other, directly or through others. */
export function sidesOf(members: ReadonlyArray<Member>): ReadonlyArray<ReadonlyArray<Member>> {
  const [first] = members
  if (first === undefined) return []
  const side = new Set([first])
  for (const { cutFrom } of side) for (const other of members) if (!cutFrom.includes(other.name)) side.add(other)
  return [members.filter((one) => side.has(one)), ...sidesOf(members.filter((one) => !side.has(one)))]
}

export const holds = ({ log }: Member, { index, term }: LogEntry): boolean =>
  log.some((entry) => entry.index === index && entry.term === term)

/** How many voters of each quorum have an entry. */
export const copiesOf = (
  { members, quorums }: Picture,
  entry: LogEntry,
): ReadonlyArray<readonly [has: number, of: number]> =>
  quorums.map((voters) => [
    members.filter((one) => voters.includes(one.name) && holds(one, entry)).length,
    voters.length,
  ])

/** All that a member's column shows, for those who do not see it. */
export function describeMember(member: Member): string {
  const { name, role, term, votedFor, votes, log, lastIndex, commit, snapshot, cutFrom, nextIndexes, client } = member
  const { timer = 0 } = member
  return [
    name,
    role,
    term !== undefined && `term ${term}`,
    votedFor && `voted for ${votedFor}`,
    votes && `${votes.granted} of ${votes.needed} votes`,
    timer > 0 && timer < 1 && `ring ${Math.round(100 * timer)} % full`,
    cutFrom.length > 0 && `cut off from ${cutFrom.join(" and ")}`,
    snapshot && `snapshot up to entry ${snapshot.index}`,
    lastIndex > 0 && `log up to entry ${lastIndex}`,
    log.length > 0 && `committed up to ${commit}`,
    log.length > 0 && log.length <= 12 && `terms of its entries: ${log.map((entry) => entry.term).join(" ")}`,
    log.at(-1)?.text && `last entry: ${log.at(-1)?.text}`,
    nextIndexes && `next index ${nextIndexes.join(" then ")}${member.isMatched ? ", which fits" : ""}`,
    client && (client.request ? `client ${client.request}: ${client.answer ?? "waits"}` : "has a client"),
  ]
    .filter(Boolean)
    .join(", ")
}
