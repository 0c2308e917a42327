import { Random } from "../../../core/random.ts"
import type { Limits } from "../../../raft/index.ts"
import { faults, isFaultName } from "../../cluster/faults.ts"
import type { NetworkFaults } from "../../cluster/input.ts"
import { type Load, usualLoad } from "./load.ts"
import {
  engineOperations,
  hostOperations,
  membershipOperations,
  type OperationKind,
  requestOperations,
  type TimedOperation,
} from "./operation.ts"

/** A run as plain data. It determines everything that happens. */
export interface ClusterPlan {
  readonly seed: number
  readonly managers: number
  readonly workers: number
  /** Hosts that belong to no swarm at first. */
  readonly spares: number
  readonly raftLimits: Partial<Limits>
  readonly network: NetworkFaults
  /** Absent: the cluster starts empty, and work takes no time. */
  readonly load?: Load | undefined
  readonly steps: ReadonlyArray<TimedOperation>
}

/** How often each kind of act comes, beside the others of its sort. */
const weights: Partial<Record<OperationKind, number>> = {
  start: 3,
  heal: 2,
  create: 3,
  update: 4,
  scale: 3,
  activate: 2,
  calm: 2,
  "join as worker": 2,
  "join as manager": 2,
  promote: 2,
  rebalance: 2,
}

/** Draws sizes, probabilities and operations from a seed. */
export function drawPlan(seed: number): ClusterPlan {
  const random = new Random(`orchestration ${seed}`)
  const managers = random.pick([1, 3, 3, 3, 5]) ?? 3
  const workers = random.range(1, 5)
  const bags = [
    random.chance(0.75) ? bag(hostOperations) : [],
    random.chance(0.8) ? bag(engineOperations) : [],
    bag(requestOperations),
    random.chance(0.5) ? bag(membershipOperations) : [],
  ].filter((b) => b.length > 0)
  const pace_ms = random.pick([300, 2_000, 8_000]) ?? 2_000
  const bad = random.chance(0.3)
  return {
    seed,
    managers,
    workers,
    spares: random.int(3),
    // Such a run costs as much as twenty others.
    ...(seed % 100 === 25 && { load: usualLoad }),
    raftLimits: random.chance(0.5) ? {} : { snapshotInterval_entries: 10, tail_entries: 3 },
    network: bad
      ? {
          loss: random.next() * 0.1,
          duplication: random.next() * 0.3,
          delay: random.next() * 0.3,
          reorder: random.chance(0.5),
        }
      : {},
    steps: Array.from({ length: random.range(5, 60) }, () => ({
      act: {
        kind: random.pick(random.pick(bags) ?? requestOperations) ?? "create",
        n: random.int(1_000),
        m: random.int(1_000),
      },
      run_ms: random.range(0, random.chance(0.3) ? 50 : pace_ms),
    })),
  }
}

const bag = (kinds: ReadonlyArray<OperationKind>): ReadonlyArray<OperationKind> =>
  kinds.flatMap((kind) =>
    Array.from({ length: (isFaultName(kind) ? faults[kind].weight : weights[kind]) ?? 1 }, () => kind),
  )
