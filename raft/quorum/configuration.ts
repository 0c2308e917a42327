import { InvariantViolation } from "../invariant.ts"
import type { ConfigurationData, Index, MemberId } from "../types.ts"
import { majorityIndex, majorityValue, type VoteResult, voteResult } from "./majority.ts"

/**
 * Membership of a group, and its quorums. In a joint configuration, both the old and the new voters must agree (§6).
 *
 * @example new Configuration({ voters: [1, 2, 3], learners: [4] }).isVoter(4) // false
 */
export class Configuration implements ConfigurationData {
  readonly voters: ReadonlyArray<MemberId>
  readonly outgoing: ReadonlyArray<MemberId>
  readonly learners: ReadonlyArray<MemberId>
  readonly joining: ReadonlyArray<MemberId>
  readonly demoted: ReadonlyArray<MemberId>
  readonly removed: ReadonlyArray<MemberId>
  /** All voters and learners, in ascending order. */
  readonly members: ReadonlyArray<MemberId>

  constructor(data: Partial<ConfigurationData>) {
    this.voters = ids(data.voters)
    this.outgoing = ids(data.outgoing)
    this.learners = ids(data.learners)
    this.joining = ids(data.joining)
    this.demoted = ids(data.demoted)
    this.removed = ids(data.removed)
    this.members = ids([...this.voters, ...this.outgoing, ...this.learners])
    const { voters, outgoing, learners, joining, demoted, removed } = this
    const sound =
      learners.every((id) => !voters.includes(id) && !outgoing.includes(id)) &&
      joining.every((id) => learners.includes(id)) &&
      demoted.every((id) => outgoing.includes(id) && !voters.includes(id)) &&
      removed.every((id) => !voters.includes(id) && !learners.includes(id))
    if (!sound) throw new InvariantViolation("a configuration contradicts itself", this.data())
  }

  /** Whether this is a joint configuration. */
  get joint(): boolean {
    return this.outgoing.length > 0
  }

  isVoter(id: MemberId): boolean {
    return this.voters.includes(id) || this.outgoing.includes(id)
  }

  isMember(id: MemberId): boolean {
    return this.members.includes(id)
  }

  /** Whether this member alone is a quorum. */
  isSoleVoter(id: MemberId): boolean {
    return this.voters.length === 1 && this.voters[0] === id && !this.joint
  }

  /** The highest index that is durable on a quorum. */
  committedIndex(progress: ReadonlyMap<MemberId, { readonly match: Index }>): Index {
    const index = majorityIndex(this.voters, progress)
    return this.joint ? Math.min(index, majorityIndex(this.outgoing, progress)) : index
  }

  /** The highest value that a quorum has reached. `select` gives each member's value. */
  quorumValue<T>(known: ReadonlyMap<MemberId, T>, select: (known: T) => number): number {
    const value = majorityValue(this.voters, known, select)
    return this.joint ? Math.min(value, majorityValue(this.outgoing, known, select)) : value
  }

  tallyVotes(votes: ReadonlyMap<MemberId, boolean>): VoteResult {
    const result = voteResult(this.voters, votes)
    if (!this.joint || result === "lost") return result
    const other = voteResult(this.outgoing, votes)
    return result === "won" ? other : other === "lost" ? "lost" : "pending"
  }

  data(): ConfigurationData {
    const { voters, outgoing, learners, joining, demoted, removed } = this
    return { voters, outgoing, learners, joining, demoted, removed }
  }
}

function ids(list: ReadonlyArray<MemberId> = []): ReadonlyArray<MemberId> {
  for (const id of list) {
    if (!Number.isSafeInteger(id) || id <= 0)
      throw new InvariantViolation("a member's id must be a positive integer", { list })
  }
  return [...new Set(list)].sort((a, b) => a - b)
}

/** The data of a configuration entry: JSON in UTF-8. */
export const encodeConfiguration = (configuration: Configuration): Uint8Array =>
  new TextEncoder().encode(JSON.stringify(configuration.data()))

/** Inverse of encodeConfiguration(). Throws InvariantViolation for other data. */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const text = new TextDecoder().decode(bytes)
  let data: unknown
  try {
    data = JSON.parse(text)
  } catch {
    data = undefined
  }
  if (!isConfigurationData(data)) throw new InvariantViolation("the log has a configuration that cannot be read", text)
  return new Configuration(data)
}

function isConfigurationData(data: unknown): data is ConfigurationData {
  if (typeof data !== "object" || data === null) return false
  const lists: Record<string, unknown> = { ...data }
  return listNames.every((name) => {
    const list = lists[name]
    return Array.isArray(list) && list.every((id) => typeof id === "number")
  })
}

const listNames = ["voters", "outgoing", "learners", "joining", "demoted", "removed"]
