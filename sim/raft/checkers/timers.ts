import { type MemberId, none, type RaftStatus, type Term } from "../../../raft/index.ts"
import type { Checker, Observation } from "../observation.ts"

/**
 * Only a leader's message or a granted vote puts off a follower's election. Otherwise a hopeless candidate could delay
 * it (§5.2).
 */
export class ElectionTimer implements Checker {
  readonly name = "election timer"
  readonly #before = new Map<MemberId, RaftStatus>()

  observe(event: Observation): string | undefined {
    if (event.type !== "started" && event.type !== "stepped") return undefined
    const { status } = event
    const before = this.#before.get(status.id)
    this.#before.set(status.id, status)
    if (event.type === "started" || before?.timer === undefined || (status.timer ?? 0) <= before.timer) return undefined
    if (before.role !== "follower" || status.role !== "follower") return undefined
    // New timeouts restart the timer, and so does a timeout at which the member cannot save its vote.
    if (before.timer_ms_max !== status.timer_ms_max || before.diskRefuses || status.diskRefuses) return undefined
    const sent = event.outputs.flatMap((one) => (one.type === "send" ? [one.message] : []))
    // A vote that a slow disk has saved restarts the timer, and releases the replies that waited behind it.
    if (sent.some((message) => message.type === "vote-reply" && message.granted)) return undefined
    const answersPreVote = sent.some(({ type }) => type === "pre-vote-reply")
    if (!answersPreVote && (status.leader !== none || status.vote !== none)) return undefined
    return `member ${status.id} restarts its election timer, although it neither heard a leader nor voted`
  }
}

/** With check-quorum, a member that leads or has just heard its leader supports no other (dissertation, §4.2.3). */
export class LeaderIsProtected implements Checker {
  readonly name = "leader is protected"
  readonly #heard = new Map<MemberId, { readonly term: Term; readonly until: number }>()

  observe(event: Observation): string | undefined {
    if (event.type !== "stepped") return undefined
    const { id, role, term, leader } = event.status
    for (const output of event.outputs) {
      if (output.type !== "send") continue
      const { message } = output
      const isHeartbeat = message.type === "heartbeat-reply" && message.round > 0
      const lease =
        isHeartbeat || (message.type === "pre-vote-reply" && message.granted) ? event.member.lease : undefined
      if (lease === undefined) continue
      const heard = this.#heard.get(id)
      if (isHeartbeat) this.#heard.set(id, { term, until: lease.now + lease.length_ms })
      else if (role === "leader" || (leader !== none && heard?.term === term && lease.now < heard.until))
        return `member ${id} grants a pre-vote to ${output.to}, although its leader ${leader} is alive`
    }
    return undefined
  }
}
