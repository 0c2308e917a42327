import * as Result from "effect/Result"
import { type Index, type MemberId, none, type Term } from "../../raft/index.ts"
import { undoGroupFaults } from "../actions/members.ts"
import type { RaftCluster } from "./cluster.ts"
import { raftRows } from "./fault.ts"
import type { SimulatedMember } from "./member.ts"

/**
 * Ends all faults among the members of `core`, starts them, and crashes all others. If the core is a quorum, the group
 * must then recover.
 */
export function healCore(cluster: RaftCluster, core: ReadonlyArray<MemberId>): void {
  const others = cluster.members.filter(({ id }) => !core.includes(id))
  undoGroupFaults(raftRows, cluster, others)
}

export interface SettleTimes {
  /** Virtual milliseconds until the core follows one leader. */
  readonly elected_ms: number
  /** Virtual milliseconds from then until a new write is applied everywhere in the core. */
  readonly written_ms: number
}

/**
 * Waits until the core follows one leader and has applied a new write. Fails if either takes more than
 * `bound_ms` of virtual time. Without a core: until all members follow and no membership change is in progress.
 */
export function settle(
  cluster: RaftCluster,
  core: ReadonlyArray<MemberId> | undefined,
  bound_ms: number,
): Result.Result<SettleTimes, string> {
  const start = cluster.now
  const agreed = () => followersOf(cluster, core) !== undefined
  if (!cluster.runUntil(agreed, bound_ms)) return Result.fail(`no leader that all members follow within ${bound_ms} ms`)
  const elected_ms = cluster.now - start
  let write: { readonly term: Term; readonly index: Index } | undefined
  const written = () => {
    const members = followersOf(cluster, core)
    const leader = cluster.leader()
    const term = leader?.status()?.term ?? 0
    if (members === undefined) return false
    // If the leader is deposed, its write may be lost: propose another one.
    if (write?.term !== term && cluster.propose(leader) !== undefined)
      write = { term, index: leader?.status()?.lastIndex ?? 0 }
    const { index } = write ?? { index: Number.POSITIVE_INFINITY }
    return members.every(({ state }) => (state?.index ?? 0) >= index)
  }
  if (!cluster.runUntil(written, bound_ms))
    return Result.fail(`a new write is not applied everywhere within ${bound_ms} ms`)
  return Result.succeed({ elected_ms, written_ms: cluster.now - start - elected_ms })
}

/** The members that must follow the leader, including the leader itself. Undefined unless all of them do. */
function followersOf(
  cluster: RaftCluster,
  core: ReadonlyArray<MemberId> | undefined,
): ReadonlyArray<SimulatedMember> | undefined {
  const leader = cluster.leader()?.status()
  if (leader === undefined || leader.transferee !== none) return undefined
  const { voters, outgoing, learners } = leader.configuration
  const settled = core !== undefined || (outgoing.length === 0 && leader.configurationIndex <= leader.commit)
  const ids = core ?? [...voters, ...learners]
  if (!settled || !ids.includes(leader.id)) return undefined
  const members = ids.map((id) => cluster.member(id))
  const follows = (member: SimulatedMember) => {
    const status = member.status()
    return status?.term === leader.term && status.leader === leader.id
  }
  return members.every(follows) ? members : undefined
}
