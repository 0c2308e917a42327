import {
  type ConfigurationData,
  decodeConfiguration,
  type Index,
  type MemberId,
  none,
  type RaftStatus,
  type ReadContext,
  type Term,
} from "../../../raft/index.ts"
import type { Checker, LogView, MemberView, Observation } from "../observation.ts"
import { isQuorum } from "./durability.ts"
import { ElectionTimer, LeaderIsProtected } from "./timers.ts"

/*
 * The rules from which Raft's safety follows. A broken rule loses data only after several more faults, so a search
 * finds it much sooner than the loss.
 */

type Step = Extract<Observation, { type: "stepped" }>

const termAt = (log: LogView, index: Index): Term | undefined =>
  log.snapshot?.index === index ? log.snapshot.term : log.entry(index)?.term

interface LogEnd {
  readonly index: Index
  readonly term: Term
}

const logEnd = (log: LogView): LogEnd => ({ index: log.lastIndex, term: termAt(log, log.lastIndex) ?? 0 })

/** A member keeps its vote in a restart, votes only for a log as new as its own, and wins only with a quorum (§5.2, §5.4.1). */
class VotingRules implements Checker {
  readonly name = "voting rules"
  /** The campaigns, by term and candidate. */
  readonly #campaigns = new Map<string, LogEnd & { readonly voters: Array<MemberId> }>()
  readonly #before = new Map<MemberId, RaftStatus>()

  observe(event: Observation): string | undefined {
    if (event.type !== "started" && event.type !== "stepped") return undefined
    const { id, term, vote, role, configuration } = event.status
    const before = this.#before.get(id)
    this.#before.set(id, event.status)
    if (event.type === "started") {
      const saved = event.member.disk.hardState
      if (saved.term === term && saved.vote === vote) return undefined
      return `member ${id} starts in term ${term} with the vote ${vote}, but saved ${JSON.stringify(saved)}`
    }
    // A member that has recovered records its leader as its vote.
    if (before?.recovering && vote === event.status.leader) return undefined
    if (vote !== none && (before?.vote !== vote || before.term !== term)) return this.#checkVote(event)
    if (before?.role !== "candidate") return undefined
    const voters = this.#campaigns.get(`${term} ${id}`)?.voters ?? []
    const invented = role === "candidate" ? event.status.votes.find((voter) => !voters.includes(voter)) : undefined
    if (invented !== undefined) return `member ${id} counts a vote that ${invented} has not given it in term ${term}`
    // One step brings at most one vote.
    if (role !== "leader" || voters.some((last) => isQuorum(configuration, [...before.votes, last]))) return undefined
    return `member ${id} wins term ${term} before it has the votes of a quorum`
  }

  #checkVote({ member, status: { id, term, vote } }: Step): string | undefined {
    const own = logEnd(member.log)
    if (vote === id) this.#campaigns.set(`${term} ${id}`, { ...own, voters: [] })
    const candidate = this.#campaigns.get(`${term} ${vote}`)
    if (candidate === undefined) return `member ${id} votes for ${vote}, which is no candidate in term ${term}`
    candidate.voters.push(id)
    if (candidate.term > own.term || (candidate.term === own.term && candidate.index >= own.index)) return undefined
    return `member ${id} votes for ${vote} in term ${term}, whose log is older than its own`
  }
}

/**
 * A follower acknowledges only the leader's entries, and keeps them. A leader counts only those acknowledgements, and
 * commits by count only entries of its term (§5.3, §5.4.2).
 */
class ReplicationRules implements Checker {
  readonly name = "replication rules"
  /** The highest index that each member has acknowledged in each term. */
  readonly #acknowledged = new Map<Term, Map<MemberId, Index>>()
  readonly #latest = new Map<MemberId, Step>()

  observe(event: Observation): string | undefined {
    if (event.type === "crashed") this.#latest.delete(event.member.id)
    if (event.type !== "stepped") return undefined
    const { id, term, role, lastIndex } = event.status
    const before = this.#latest.get(id)?.status
    this.#latest.set(id, event)
    const acknowledged = this.#acknowledged.get(term) ?? new Map<MemberId, Index>()
    this.#acknowledged.set(term, acknowledged)
    if (role === "leader") return checkLeader(event, before, acknowledged)
    for (const output of event.outputs) {
      if (output.type !== "send" || output.message.type !== "append-reply" || !output.message.accepted) continue
      const { index } = output.message
      acknowledged.set(id, Math.max(index, acknowledged.get(id) ?? 0))
      const leader = this.#latest.get(output.to)
      if (leader?.status.term === term && differ(event.member.disk, leader.member.log, index))
        return `member ${id} acknowledges entry ${index}, but its disk has another one than the leader`
    }
    if (event.status.recovering || lastIndex >= (acknowledged.get(id) ?? 0)) return undefined
    return `member ${id} drops entry ${lastIndex + 1}, which it has acknowledged in term ${term}`
  }
}

function differ(a: LogView, b: LogView, index: Index): boolean {
  const term = termAt(a, index)
  return term !== undefined && term !== (termAt(b, index) ?? term)
}

function checkLeader(
  { member, status }: Step,
  before: RaftStatus | undefined,
  acknowledged: ReadonlyMap<MemberId, Index>,
): string | undefined {
  const { id, term, commit, progress } = status
  for (const follower of progress) {
    if (follower.match > (acknowledged.get(follower.id) ?? 0))
      return `member ${id} counts entry ${follower.match} for ${follower.id}, which has not acknowledged it in term ${term}`
  }
  if (before === undefined || commit === before.commit) return undefined
  const { voters, outgoing } = before.configuration
  // The leader forgets a member in the step that removes it.
  const match = (voter: MemberId): Index =>
    voter === id ? status.durable : (progress.find((one) => one.id === voter)?.match ?? acknowledged.get(voter) ?? 0)
  const holders = [...voters, ...outgoing].filter((voter) => match(voter) >= commit)
  if (!isQuorum(before.configuration, holders))
    return `member ${id} commits entry ${commit} before a quorum has acknowledged it`
  if (termAt(member.log, commit) === term) return undefined
  return `member ${id}, leading term ${term}, commits up to entry ${commit}, which is of an older term`
}

/** What a member considers durable is on its disk, and is not an entry that it has replaced since. */
class DurableIsSaved implements Checker {
  readonly name = "durable is saved"

  observe(event: Observation): string | undefined {
    if (event.type !== "stepped" || !differ(event.member.log, event.member.disk, event.status.durable)) return undefined
    return `member ${event.member.id} takes entry ${event.status.durable} for durable, but its disk has another one`
  }
}

/** A read is answered only after a quorum has exchanged heartbeats since it was requested (§8). */
class ReadsAreConfirmed implements Checker {
  readonly name = "reads are confirmed"
  readonly #askedAt = new Map<ReadContext, number>()
  readonly #beatAt = new Map<MemberId, number>()
  /** For each configuration, by term and index, the number of the last event in which a leader used it. */
  readonly #used = new Map<number, { until: number; readonly configuration: ConfigurationData }>()
  #events = 0

  observe(event: Observation): string | undefined {
    const now = ++this.#events
    if (event.type === "asked") this.#askedAt.set(event.context, now)
    if (event.type !== "stepped") return undefined
    const { id, role, term, configuration, configurationIndex } = event.status
    if (role === "leader") {
      this.#beatAt.set(id, now)
      this.#used.set(term * 2 ** 20 + configurationIndex, { until: now, configuration })
    }
    for (const output of event.outputs) {
      if (output.type === "send" && output.message.type === "heartbeat-reply") this.#beatAt.set(id, now)
      if (output.type === "read" && !output.contexts.every((context) => this.#isConfirmed(context)))
        return `member ${id} answers a read, although no quorum has confirmed a leader since it was requested`
    }
    return undefined
  }

  #isConfirmed(context: ReadContext): boolean {
    const askedAt = this.#askedAt.get(context) ?? 0
    const heard: Array<MemberId> = []
    for (const [id, at] of this.#beatAt) if (at > askedAt) heard.push(id)
    for (const { until, configuration } of this.#used.values()) {
      if (until > askedAt && isQuorum(configuration, heard)) return true
    }
    return false
  }
}

/**
 * The configuration changes one step at a time, with quorums that overlap, and each member uses the configuration in
 * its log or snapshot (§6).
 */
class ChangeRules implements Checker {
  readonly name = "rules of membership changes"
  readonly #before = new Map<MemberId, RaftStatus>()

  observe(event: Observation): string | undefined {
    if (event.type !== "started" && event.type !== "stepped") return undefined
    const { member, status } = event
    const before = this.#before.get(member.id)
    this.#before.set(member.id, status)
    const hasChanged = before?.configurationIndex !== status.configurationIndex
    if (event.type === "started" || before?.snapshotIndex !== status.snapshotIndex) return checkInUse(member, status)
    if (!hasChanged || status.role !== "leader") return undefined
    if (before.configurationIndex > status.commit)
      return `member ${member.id} changes the members while the change at ${before.configurationIndex} is not committed`
    if (quorumsOverlap(before.configuration, status.configuration)) return undefined
    return `member ${member.id} changes several voters at once without joint consensus`
  }
}

function quorumsOverlap(before: ConfigurationData, after: ConfigurationData): boolean {
  const kept = after.outgoing.length > 0 ? after.outgoing : after.voters
  const common = kept.filter((id) => before.voters.includes(id))
  return kept.length + before.voters.length - 2 * common.length <= 1
}

function checkInUse({ id, log }: MemberView, { configuration }: RaftStatus): string | undefined {
  let expected = log.snapshot?.configuration
  for (let index = (log.snapshot?.index ?? 0) + 1; index <= log.lastIndex; index++) {
    const entry = log.entry(index)
    if (entry?.kind === "configuration") expected = decodeConfiguration(entry.data).data()
  }
  if (expected === undefined || JSON.stringify(expected) === JSON.stringify(configuration)) return undefined
  return `member ${id} uses other members than its snapshot and log have`
}

/** New instances of the checkers of Raft's rules, for one run. */
export const ruleCheckers = (): ReadonlyArray<Checker> => [
  new VotingRules(),
  new ReplicationRules(),
  new DurableIsSaved(),
  new ReadsAreConfirmed(),
  new ChangeRules(),
  new ElectionTimer(),
  new LeaderIsProtected(),
]
