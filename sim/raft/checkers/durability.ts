import type {
  ConfigurationData,
  HardState,
  Index,
  MemberId,
  Message,
  RaftOutput,
  RaftStatus,
  Term,
} from "../../../raft/index.ts"
import type { Checker, LogView, MemberView, Observation } from "../observation.ts"

/** A committed entry is durable on a quorum; in a joint configuration, on a quorum of each set of voters. */
export class CommittedIsDurable implements Checker {
  readonly name = "committed is durable"
  /**
   * The index up to which entries are known to be durable. It starts at the first member's snapshot, where a restored
   * log begins.
   */
  #durable: Index | undefined
  /** Each member's configuration before this event, which may have changed it. */
  readonly #before = new Map<MemberId, ConfigurationData>()
  /** Every disk that each member has had. A leader cannot know that an acknowledged entry was wiped since. */
  readonly #disks = new Map<MemberId, Set<LogView>>()

  observe(event: Observation, members: ReadonlyArray<MemberView>): string | undefined {
    if (event.type === "crashed") {
      const { id, disk } = event.member
      this.#disks.set(id, (this.#disks.get(id) ?? new Set<LogView>()).add(disk))
    }
    this.#durable ??= event.member.log.snapshot?.index ?? 0
    if (event.type === "started") this.#before.set(event.member.id, event.status.configuration)
    if (event.type !== "stepped") return undefined
    const { member, status } = event
    const configurations = [status.configuration, this.#before.get(member.id) ?? status.configuration]
    this.#before.set(member.id, status.configuration)
    for (let index = this.#durable + 1; index <= status.commit; index++) {
      const problem = this.#check(member, index, configurations, members)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #check(
    member: MemberView,
    index: Index,
    configurations: ReadonlyArray<ConfigurationData>,
    members: ReadonlyArray<MemberView>,
  ): string | undefined {
    const term = member.log.entry(index)?.term
    if (term === undefined) return `member ${member.id} has committed entry ${index} and does not have it`
    const holders = members
      .filter(({ id, disk }) => [disk, ...(this.#disks.get(id) ?? [])].some((one) => holds(one, index, term)))
      .map(({ id }) => id)
    if (!configurations.some((configuration) => isQuorum(configuration, holders))) {
      const on = holders.join(", ") || "none"
      return `member ${member.id} has committed entry ${index} of term ${term}, which is on the disks of: ${on}`
    }
    this.#durable = index
    return undefined
  }
}

const holds = (disk: LogView, index: Index, term: Term): boolean =>
  disk.entry(index)?.term === term || (disk.snapshot?.index ?? 0) >= index

export function isQuorum({ voters, outgoing }: ConfigurationData, holders: ReadonlyArray<MemberId>): boolean {
  const most = (of: ReadonlyArray<MemberId>) => of.filter((id) => holders.includes(id)).length * 2 > of.length
  return most(voters) && (outgoing.length === 0 || most(outgoing))
}

/**
 * A vote is durable before it is requested or granted, an entry before it is acknowledged (figure 2, "persistent
 * state").
 */
export class DurableBeforeSent implements Checker {
  readonly name = "durable before told"

  observe(event: Observation): string | undefined {
    if (event.type !== "stepped") return undefined
    for (const output of event.outputs) {
      if (output.type === "send" && !isDurable(event.member, output)) {
        return `member ${event.member.id} tells ${output.to} what is not on its disk: ${describe(output.message)}`
      }
    }
    return undefined
  }
}

function isDurable({ id, disk }: MemberView, { to, message }: Extract<RaftOutput, { type: "send" }>): boolean {
  const { term, vote } = disk.hardState
  switch (message.type) {
    case "vote":
      return term === message.term && vote === id && message.lastIndex <= disk.lastIndex
    case "vote-reply":
      return term >= message.term && (!message.granted || (term === message.term && vote === to))
    case "pre-vote-reply":
      return message.granted || term >= message.term
    case "append-reply":
      return term >= message.term && (!message.accepted || message.index <= disk.lastIndex)
    case "append":
    case "heartbeat":
    case "snapshot":
    case "timeout-now":
      return term >= message.term
    default:
      return true
  }
}

const describe = (message: Message): string => JSON.stringify(message)

/**
 * Order of the indexes: offset <= snapshot <= commit <= last, delivered <= min(commit, durable), durable <= last, and 0
 * <= match < next. Until a restart, term, commit and delivered never go back and a vote never changes; on disk, not
 * even after one.
 */
export class Monotonic implements Checker {
  readonly name = "monotonic"
  readonly #before = new Map<MemberId, RaftStatus>()
  readonly #disk = new Map<LogView, HardState>()

  observe(event: Observation): string | undefined {
    const { member } = event
    const problem = this.#checkDisk(member)
    if (problem !== undefined) return problem
    if (event.type === "asked") return undefined
    if (event.type === "crashed") {
      this.#before.delete(member.id)
      return undefined
    }
    const { status } = event
    const before = this.#before.get(member.id)
    this.#before.set(member.id, status)
    return checkOrder(status, member) ?? (before === undefined ? undefined : checkForward(before, status))
  }

  #checkDisk({ id, disk }: MemberView): string | undefined {
    const before = this.#disk.get(disk)
    const { hardState } = disk
    this.#disk.set(disk, hardState)
    if (before === undefined || before === hardState) return undefined
    const changedVote = before.term === hardState.term && before.vote !== 0 && before.vote !== hardState.vote
    if (hardState.term >= before.term && hardState.commit >= before.commit && !changedVote) return undefined
    return `the disk of member ${id} went from ${JSON.stringify(before)} to ${JSON.stringify(hardState)}`
  }
}

function checkOrder(status: RaftStatus, member: MemberView): string | undefined {
  const { id, offset, snapshotIndex, delivered, commit, durable, lastIndex, progress } = status
  const ordered =
    offset <= snapshotIndex &&
    snapshotIndex <= commit &&
    delivered <= commit &&
    delivered <= durable &&
    commit <= lastIndex &&
    durable <= lastIndex
  const followers = progress.every(({ match, next }) => 0 <= match && match < next && next <= lastIndex + 1)
  if (!ordered || !followers) return `member ${id} is out of order: ${JSON.stringify(status)}`
  if (member.log.lastIndex === lastIndex && member.disk.lastIndex >= durable) return undefined
  return `member ${id} says it has ${lastIndex} entries, ${durable} of them durable; its saves hold ${member.log.lastIndex}, its disk ${member.disk.lastIndex}`
}

function checkForward(before: RaftStatus, after: RaftStatus): string | undefined {
  const changedVote = before.term === after.term && before.vote !== 0 && before.vote !== after.vote
  const forward = before.term <= after.term && before.commit <= after.commit && before.delivered <= after.delivered
  if (forward && !changedVote) return undefined
  return `member ${after.id} went from ${JSON.stringify(before)} to ${JSON.stringify(after)}`
}
