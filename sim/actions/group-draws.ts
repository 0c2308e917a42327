import type { Random } from "../../core/random.ts"
import type { ConfigurationChange, MemberId } from "../../raft/index.ts"
import type { DiskConditions } from "../disk/disk.ts"
import type { Conditions } from "../network/conditions.ts"

/** What a seed draws the arguments of a group's fault from. */
export interface GroupChoice {
  readonly random: Random
  readonly members: ReadonlyArray<MemberId>
  /** Number of initial voters, which are the first members. */
  readonly voters: number
  /** The member that the step is aimed at. */
  readonly member: MemberId
}

export const drawMember = ({ random, members }: Omit<GroupChoice, "member">): MemberId => random.pick(members) ?? 1

export function drawGroup(choice: GroupChoice): ReadonlyArray<MemberId> {
  const share = choice.random.next()
  const group = choice.members.filter(() => choice.random.chance(share))
  return group.length > 0 ? group : [drawMember(choice)]
}

/** Draws changes of membership, mostly valid ones: spares join, voters leave. The leader refuses the others. */
export function drawChanges(choice: GroupChoice): ReadonlyArray<ConfigurationChange> {
  const { random, members, voters } = choice
  return Array.from({ length: random.pick([1, 1, 1, 2, 3]) ?? 1 }, () => {
    const id = drawMember(choice)
    const comes = members.length > voters ? id > voters : random.chance(0.5)
    const type = random.pick(comes !== random.chance(0.2) ? comings : goings)
    return { type: type ?? "join", id }
  })
}

const comings = ["join", "join", "add-voter", "add-learner"] as const
const goings = ["remove", "demote"] as const

export function drawConditions(random: Random): Conditions {
  const latency_ms_min = random.pick([0, 1, 5]) ?? 1
  return {
    latency_ms_min,
    latency_ms_max: latency_ms_min + (random.pick([4, 30, 100]) ?? 4),
    loss: random.pick([0, 0, 0.05, 0.3]) ?? 0,
    duplication: random.pick([0, 0, 0.05, 0.5]) ?? 0,
    delay: random.pick([0, 0, 0.05, 0.3]) ?? 0,
    extra_ms_min: 30,
    extra_ms_max: random.pick([300, 2000, 5000]) ?? 300,
    reorder: random.chance(0.5),
  }
}

export function drawDisk(random: Random): DiskConditions {
  const fsync_ms_min = random.pick([0, 1, 10]) ?? 1
  return {
    fsync_ms_min,
    fsync_ms_max: fsync_ms_min + (random.pick([2, 20, 100, 500]) ?? 2),
    torn: random.pick([0, 0.5, 1]) ?? 0,
  }
}
