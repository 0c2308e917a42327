import type { Instant } from "../../core/instant.ts"
import type { Entry } from "../../raft/index.ts"
import type { FollowerView, LogEntryView, ManagerView } from "../protocol/status.ts"
import { describeEntry } from "./entry-text.ts"
import type { Manager } from "./manager.ts"

/** The number of log entries in a status: as many as fit on a screen. */
const shownEntries = 30

/** The part of a manager's view that comes from its Raft member. */
export type MemberView = Pick<
  ManagerView,
  "role" | "term" | "vote" | "commit" | "applied" | "lastIndex" | "followers" | "log" | "timer" | "votes" | "sent"
>

const entryView = ({ index, term, kind, data }: Entry): LogEntryView => ({
  index,
  term,
  kind: kind === "command" && data.length === 0 ? "empty" : kind,
  bytes: data.length,
})

const logWithTexts = (manager: Manager): ReadonlyArray<LogEntryView> =>
  manager.tail(shownEntries).map((entry) => ({ ...entryView(entry), ...describeEntry(entry, manager.store) }))

/**
 * A manager's view of its Raft member. `now` is on the manager's own clock. With `withTexts`, the entries are decoded
 * and described.
 */
export function memberView(manager: Manager, now: Instant, withTexts = true): MemberView {
  const status = manager.status()
  const { role, term, vote, commit, delivered, lastIndex, progress, voters, votes, timer, timer_ms_max } = status
  const { appendsSent, entriesSent, heartbeatsSent, chunksSent } = manager.metrics()
  const followers = progress.map(
    ({ id, match, silent_ms, inflight }): FollowerView => ({ id, match, silent_ms, inflight }),
  )
  const isCandidate = role === "candidate" || role === "pre-candidate"
  return {
    role,
    term,
    vote,
    commit,
    applied: delivered,
    lastIndex,
    ...(role === "leader" && { followers }),
    log: withTexts ? logWithTexts(manager) : manager.tail(shownEntries).map(entryView),
    ...(timer !== undefined && {
      timer: { left_ms: Math.max(0, Math.min(timer - now, timer_ms_max)), of_ms: timer_ms_max },
    }),
    ...(isCandidate && { votes: { granted: votes.length, needed: Math.floor(voters.length / 2) + 1 } }),
    sent: { appends: appendsSent, entries: entriesSent, heartbeats: heartbeatsSent, snapshots: chunksSent },
  }
}

/**
 * The node IDs of the voters that a manager knows of, as a field of its view. It is absent while the manager has yet to
 * learn which nodes they are.
 */
export function votersIn(manager: Manager): Pick<ManagerView, "voters"> {
  const { voters } = manager.status()
  const nodes = manager.store.find("nodes", "group", "member").filter(({ RaftID = 0 }) => voters.includes(RaftID))
  return nodes.length > 0 && nodes.length === voters.length ? { voters: nodes.map(({ ID }) => ID) } : {}
}
