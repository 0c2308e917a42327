// The rules of `Behaviour.recoverEmpty`. A member that starts empty may have lost its storage, and with it votes and acknowledgements on which
// others rely. It recovers in three steps:
//
// 1. It answers no leader, until one has confirmed with a quorum of the others that it still leads.
// 2. It takes that leader's log, up to the index that the leader has named.
// 3. Once that index is committed, it votes again.
//
// Members of a new group start empty too, so a vote in the first election also ends the recovery.

import type { Message, PreVote, Recover, RecoverReply, Vote } from "./message.ts"
import { Progress } from "./progress.ts"
import type { Recovering, State } from "./state.ts"
import type { PersistentState } from "./storage/log-storage.ts"
import type { Index, MemberId } from "./types.ts"

/** Whether nothing was ever saved. Every first save has a term. */
export const isEmpty = ({ hardState }: PersistentState): boolean => hardState.term === 0

export const startRecovering = (request: number, lastIndex: Index): Recovering => ({
  request,
  requestedAt: Number.NEGATIVE_INFINITY,
  hasSeenEntries: lastIndex > 0,
  preVoted: new Set(),
  goal: undefined,
})

/** Whether no quorum exists without this member, as in a group of two. It then has every committed entry. */
const isInEveryQuorum = ({ configuration }: State, id: MemberId): boolean =>
  configuration.tallyVotes(new Map([[id, false]])) === "lost"

/**
 * Whether the member may grant this request, as far as its recovery is concerned. A candidate without entries passes
 * the pre-vote only if a quorum has none.
 */
export function maySupport(state: State, candidate: MemberId, request: Vote | PreVote): boolean {
  const { recovering } = state
  if (recovering === undefined) return true
  if (request.lastIndex > 0) recovering.hasSeenEntries = true
  if (isInEveryQuorum(state, candidate)) return true
  if (recovering.hasSeenEntries) return false

  if (request.type === "pre-vote") recovering.preVoted.add(candidate)
  return recovering.preVoted.has(candidate)
}

/** Returns the part of a leader's message that a recovering member may act on, and asks that leader for a goal. */
export function admitFromLeader(
  state: State,
  recovering: Recovering,
  leader: MemberId,
  message: Message,
): Message | undefined {
  const { log, term } = state
  recovering.hasSeenEntries = true
  const isConfirmed = recovering.goal?.term === term
  if (message.type !== "heartbeat") return isConfirmed ? message : undefined

  // A commit index beyond the log shows that the leader still counts acknowledgements from before the loss.
  const needsLeader = !isConfirmed || message.commit > log.lastIndex
  if (needsLeader && state.now >= recovering.requestedAt + state.timing.heartbeat_ms) {
    recovering.requestedAt = state.now
    state.outbox.send(leader, { type: "recover", term, request: recovering.request, lastIndex: log.lastIndex })
  }
  if (isConfirmed) return { ...message, commit: Math.min(message.commit, log.lastIndex) }
  // A reply could complete the quorum of a leader that was deposed with this member's lost vote.
  return isInEveryQuorum(state, leader) ? { ...message, commit: 0 } : undefined
}

/** Leader: forgets what the member has lost, and replies once the next heartbeat round is confirmed. */
export function handleRecover(state: State, member: MemberId, { request, lastIndex }: Recover): void {
  const { log, limits, reads } = state
  const progress = state.progress.get(member)
  if (progress === undefined) return
  if (progress.match > lastIndex)
    state.progress.set(member, new Progress(log.lastIndex + 1, limits.inflight_max, progress.heardAt))

  // The goal includes uncommitted entries, because the member's acknowledgements of those may still be on their way.
  if (reads.waiting < limits.waiting_max)
    reads.addRead(state, { member, request, reply: "recover-reply" }, log.lastIndex)
}

export function handleRecoverReply({ recovering }: State, leader: MemberId, reply: RecoverReply): void {
  const { request, term, index } = reply
  if (recovering?.request === request && recovering.goal?.term !== term) recovering.goal = { leader, term, index }
}

/** Ends the recovery if its goal is reached. The save that records this has the entries too, or follows theirs. */
export function finishRecovery(state: State): void {
  const goal = state.recovering?.goal
  if (goal?.term !== state.term || state.log.commit < goal.index) return
  state.recovering = undefined
  // The member may have voted in this term before the loss.
  state.vote = goal.leader
}
