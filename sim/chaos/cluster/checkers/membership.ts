import { seconds } from "../../../../core/instant.ts"
import type { Node } from "../../../../core/model/node.ts"
import type { MemberId } from "../../../../raft/index.ts"
import type { Checker, CommittedEntry, ObservedRaftGroup } from "../observation.ts"

/**
 * How long ago a manager may have been heard and still count as reachable. The managers themselves count a member as
 * reachable for 2.4 s after its last message, and the rest allows for latency and the sampling interval.
 */
const lately_ms = seconds(4)

/**
 * Checks that a join adds one node, a removed node stays removed, and IDs of nodes and Raft members are never reused.
 * There is always a manager, no node is removed while it is a Raft member, and no membership change leaves the majority
 * unreachable.
 */
export class MembershipKept implements Checker {
  readonly name = "membership"
  isTested = false
  readonly #gone = new Set<string>()
  readonly #nodeOf = new Map<MemberId, string>()
  readonly #former = new Set<MemberId>()
  /** The node that each join has created. */
  readonly #joins = new Map<string, string>()
  #index = 0

  committed({ changes, after }: CommittedEntry): string | undefined {
    let concerns = false
    for (const change of changes) {
      if (change.table !== "nodes") continue
      concerns = true
      this.isTested ||= change.before
        ? change.before.Spec.Role !== change.after?.Spec.Role
        : change.after?.JoinID !== undefined
      const wrong = this.#judge(change.id, change.before, change.after)
      if (wrong) return `node ${change.id} ${wrong}`
    }
    if (concerns && after.find("nodes", "role", "manager").length === 0) return "no node has the manager role any more"
    return undefined
  }

  group({ at, index, voters, lastHeard }: ObservedRaftGroup): string | undefined {
    if (index <= this.#index) return undefined
    this.#index = index
    const there = voters.filter((member) => at - (lastHeard.get(member) ?? Number.NEGATIVE_INFINITY) <= lately_ms)
    return there.length > voters.length / 2
      ? undefined
      : `the group became ${voters.join(", ")}, of which only [${there.join(", ")}] are there`
  }

  #judge(id: string, before: Node | undefined, after: Node | undefined): string | undefined {
    if (after === undefined) {
      this.#gone.add(id)
      return before?.RaftID === undefined ? undefined : `was removed while it was member ${before.RaftID}`
    }
    if (this.#gone.has(id)) return "was removed, and is there again"
    if (before === undefined && after.JoinID !== undefined) {
      const first = this.#joins.get(after.JoinID)
      if (first !== undefined) return `was added by the same join as node ${first}`
      this.#joins.set(after.JoinID, id)
    }
    const [was, is] = [before?.RaftID, after.RaftID]
    if (was !== undefined && was !== is) this.#former.add(was)
    if (is === undefined || was === is) return undefined
    if (this.#former.has(is)) return `became member ${is}, which was another before`
    const owner = this.#nodeOf.get(is) ?? id
    this.#nodeOf.set(is, id)
    return owner === id ? undefined : `became member ${is}, which is node ${owner}`
  }
}
