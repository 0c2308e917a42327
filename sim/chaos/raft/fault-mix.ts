import type { Random } from "../../../core/random.ts"
import type { MemberId } from "../../../raft/index.ts"
import { drawMember } from "../../actions/group-draws.ts"
import { type Fault, raftRows } from "../../raft/fault.ts"

export interface FaultScope {
  readonly members: ReadonlyArray<MemberId>
  /** Number of initial voters, which are the first members. */
  readonly voters: number
  /** Whether the membership changes. */
  readonly membership: boolean
  /** Whether clocks run fast or slow, and jump. */
  readonly clocks: boolean
  /** Whether one disk may be damaged. */
  readonly damage: boolean
  /** `storm`: any fault. `churn`: leaders that fail soon after their election, as in figure 8. */
  readonly style: "storm" | "churn"
}

type Kind = Fault["type"]

/** The faults that end others. Every run has them, so that there is always progress to disturb. */
const recoveries: ReadonlyArray<Kind> = ["heal", "start-all", "resume"]

/** The other kinds of faults. Most are left out of each run, as they would hide each other's effects. */
const disturbances: ReadonlyArray<Kind> = [
  "crash",
  "crash-leader",
  "crash-group",
  "start",
  "restart",
  "restart-all",
  "restart-at",
  "cut",
  "isolate",
  "isolate-leader",
  "split",
  "deafen-leader",
  "mute-leader",
  "bridge",
  "chain",
  "link",
  "network",
  "disk",
  "disk-full",
  "pause",
  "transfer",
  "late-leader",
  "leader-disk",
  "load",
]

interface Weighted {
  readonly kind: Kind
  readonly weight: number
}

const churn: ReadonlyArray<Weighted> = [
  { kind: "crash-leader", weight: 4 },
  { kind: "start", weight: 6 },
  { kind: "crash", weight: 1 },
  { kind: "restart", weight: 2 },
  { kind: "restart-all", weight: 1 },
  { kind: "restart-at", weight: 3 },
  { kind: "start-all", weight: 1 },
]

function drawKinds(random: Random, { membership, clocks, damage }: FaultScope): ReadonlyArray<Weighted> {
  const share = random.pick([0.1, 0.3, 0.6]) ?? 0.3
  const weigh = (kind: Kind) => ({ kind, weight: random.chance(share) ? random.range(1, 8) : 0 })
  return [
    ...recoveries.map((kind) => ({ kind, weight: random.range(3, 10) })),
    ...disturbances.map(weigh),
    ...(membership ? [{ kind: "change" as const, weight: random.range(10, 50) }] : []),
    ...(clocks ? [weigh("clock")] : []),
    ...(damage ? [{ kind: "damage" as const, weight: random.chance(0.2) ? 2 : 0 }] : []),
  ]
}

/** Draws the kinds of faults of one run, and then the faults. */
export class FaultSource {
  readonly #random: Random
  readonly #scope: FaultScope
  readonly #kinds: ReadonlyArray<Weighted>
  readonly #sum: number
  #damaged = false

  constructor(random: Random, scope: FaultScope) {
    this.#random = random
    this.#scope = scope
    this.#kinds = scope.style === "storm" ? drawKinds(random, scope) : churn
    this.#sum = this.#kinds.reduce((sum, { weight }) => sum + weight, 0)
  }

  next(): Fault {
    let left = this.#random.int(this.#sum)
    for (const { kind, weight } of this.#kinds) {
      if (left < weight) return this.#draw(kind)
      left -= weight
    }
    return { type: "heal" }
  }

  #draw(type: Kind): Fault {
    const source = { ...this.#scope, random: this.#random }
    const member = drawMember(source)
    // Two damaged disks might leave no quorum.
    if (type === "damage" && this.#damaged) return { type: "heal" }
    this.#damaged ||= type === "damage"
    return { type, ...raftRows[type].draw?.({ ...source, member }) } as Fault
  }
}
