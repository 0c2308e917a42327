import type { Millis } from "../../../core/instant.ts"
import type { MemberId, RaftStatus } from "../../../raft/index.ts"
import { isQuorum } from "../../raft/checkers/durability.ts"
import { CheckMisuse } from "./check.ts"
import { lastRead_ms, type RunUntil } from "./target.ts"

export const partitionShapes = ["isolated", "deaf", "mute", "one-link", "no-leader"] as const

/**
 * A step in which all other faults end, and some members get faulty links. The step lasts until the others, which reach
 * each other, have a steady leader that commits.
 */
export interface PartialPartition<Name> {
  readonly minority: ReadonlyArray<Name>
  /**
   * The minority's links. `one-link`: they reach one other member. `no-leader`: they reach all but the present leader.
   */
  readonly shape: (typeof partitionShapes)[number]
}

const shapeWords: Readonly<Record<PartialPartition<never>["shape"], string>> = {
  isolated: "cut off",
  deaf: "unable to receive",
  mute: "unable to send",
  "one-link": "with a link to only one other member",
  "no-leader": "without a link to the leader",
}

export const describePartition = ({ minority, shape }: PartialPartition<string>): string =>
  `the other faults end, and a lasting partition leaves ${minority.join(" and ")} ${shapeWords[shape]}`

/** The directed links that a partition cuts. */
export function* cutLinks<Name>(
  { minority, shape }: PartialPartition<Name>,
  all: ReadonlyArray<Name>,
  leader: Name | undefined,
): Generator<readonly [from: Name, to: Name]> {
  const core = all.filter((name) => !minority.includes(name))
  const hub = core.find((name) => name === leader) ?? core.at(-1)
  const bridge = core.find((name) => name !== hub)
  for (const outsider of minority) {
    for (const insider of core) {
      if ((shape === "one-link" && insider === bridge) || (shape === "no-leader" && insider !== hub)) continue
      if (shape !== "deaf") yield [outsider, insider]
      if (shape !== "mute") yield [insider, outsider]
    }
  }
}

/** A Raft group, alone or in a cluster. */
export interface Group {
  /** The longest election timeout. */
  readonly timeout_ms: Millis
  now(): Millis
  /** The status of each running member. */
  statuses(): ReadonlyArray<RaftStatus>
  /** Sends a write to the leader. */
  write(): void
}

/** Whether these members are a quorum in the configuration of every member. */
export const canDecide = (group: Group, core: ReadonlyArray<MemberId>): boolean =>
  group.statuses().every(({ configuration }) => configuration.voters.length === 0 || isQuorum(configuration, core))

export function requireMajority(group: Group, core: ReadonlyArray<MemberId>): void {
  if (!canDecide(group, core)) throw new CheckMisuse("a partial partition must leave a majority connected")
}

const limit_ms = ({ timeout_ms }: Group): Millis => Math.max(lastRead_ms, 50 * timeout_ms)

function soleLeader(statuses: ReadonlyArray<RaftStatus>): RaftStatus | undefined {
  const leaders = statuses.filter(({ role }) => role === "leader")
  return leaders.length === 1 ? leaders[0] : undefined
}

/** Waits for two timeouts in which one member leads alone and commits a new entry, and no member changes its term. */
export function awaitSteadyLeader(group: Group, runUntil: RunUntil): string | undefined {
  const end = group.now() + limit_ms(group)
  let steady = { key: "", since: 0, lastIndex: 0 }
  while (group.now() < end) {
    const statuses = group.statuses()
    const leader = soleLeader(statuses)
    const key = `${leader?.id} ${statuses.map(({ term }) => term)}`
    if (key !== steady.key) steady = { key, since: group.now(), lastIndex: leader?.lastIndex ?? 0 }
    if (leader && leader.commit <= steady.lastIndex) group.write()
    else if (leader && group.now() - steady.since >= 2 * group.timeout_ms) return undefined
    runUntil(() => false, Math.ceil(group.timeout_ms / 4))
  }
  return `a connected majority had no single steady leader that commits, in ${limit_ms(group)} ms of a partial partition`
}

/** Waits until every member has applied all that a leader had, and no handover or membership change is left. */
export function awaitCatchUp(group: Group, runUntil: RunUntil): string | undefined {
  const end = group.now() + limit_ms(group)
  let goal: RaftStatus | undefined
  const findProblem = (): string | undefined => {
    const statuses = group.statuses()
    const leader = soleLeader(statuses)
    if (leader === undefined) return "there is no single leader"
    if (goal?.term !== leader.term) goal = leader
    const { lastIndex } = goal
    const { voters, learners, outgoing } = leader.configuration
    if (outgoing.length > 0 || !voters.includes(leader.id)) return "a membership change has not ended"
    if (leader.transferee > 0) return "a handover has not ended"
    const late = statuses.find(({ id, delivered }) => delivered < lastIndex && [...voters, ...learners].includes(id))
    return late && `member ${late.id} has applied only ${late.delivered} of ${lastIndex} entries`
  }
  for (let problem = findProblem(); problem !== undefined; problem = findProblem()) {
    if (group.now() >= end) return `${limit_ms(group)} ms after all faults had ended, ${problem}`
    runUntil(() => false, 100)
  }
  return undefined
}
