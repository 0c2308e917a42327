import type { MemberId, RaftStatus } from "../../raft/index.ts"

/** The consensus group as its leader sees it. */
export interface ConsensusGroup {
  readonly own: MemberId
  /** The voters. During a joint configuration, they include those of the old configuration. */
  readonly voters: ReadonlyArray<MemberId>
  readonly learners: ReadonlyArray<MemberId>
  readonly removed: ReadonlyArray<MemberId>
  /** Whether no configuration change is under way. */
  readonly settled: boolean
  /** Voters that responded recently, including the leader. */
  readonly reachable: ReadonlySet<MemberId>
}

/**
 * The reachable voters, which count towards the quorum of a configuration change. A voter whose node is down is left
 * out, even if it has just responded.
 */
export const alive = ({ reachable }: ConsensusGroup, down: ReadonlySet<MemberId>): ReadonlySet<MemberId> =>
  new Set([...reachable].filter((voter) => !down.has(voter)))

/** How long a voter counts as reachable after its last message: twice the longest election timeout. */
const reachable_ms = 2_400

export function groupOf(status: RaftStatus): ConsensusGroup {
  const { voters, outgoing, learners, removed } = status.configuration
  // A leader's timer is its heartbeat interval, which a user may have made long, so voters get at least two of them.
  const silent_ms_max = Math.max(reachable_ms, 2 * status.timer_ms_max)
  // A follower that has never responded to this leader may be down permanently.
  const heard = status.progress.filter((follower) => follower.heard && follower.silent_ms <= silent_ms_max)
  return {
    own: status.id,
    voters: [...new Set([...voters, ...outgoing])],
    learners,
    removed,
    settled: status.configurationIndex <= status.commit && outgoing.length === 0,
    reachable: new Set([status.id, ...heard.map((follower) => follower.id)]),
  }
}
