import { Random } from "../../../core/random.ts"
import type { Limits } from "../../../raft/index.ts"
import type { DrawGroup } from "../../actions/cluster-row.ts"
import type { NetworkFaults } from "../../world/input.ts"
import { type Load, usualLoad } from "./load.ts"
import { operationsIn, type TimedOperation, weightedKinds } from "./operation.ts"
import { type Outage, outageAttempts, outageCauses } from "./outages.ts"

/** A run as plain data. It determines everything that happens. */
export interface ClusterPlan {
  readonly seed: number
  readonly managers: number
  readonly workers: number
  /** The number of hosts that belong to no swarm at first. */
  readonly spares: number
  readonly raftLimits: Partial<Limits>
  readonly network: NetworkFaults
  /** The load to put on the cluster. Without one, the cluster starts empty, and work takes no time. */
  readonly load?: Load | undefined
  /** An outage to cause once the cluster has settled. */
  readonly outage?: Outage | undefined
  readonly steps: ReadonlyArray<TimedOperation>
}

/** Draws sizes, probabilities and operations from a seed. */
export function drawPlan(seed: number): ClusterPlan {
  const random = new Random(`orchestration ${seed}`)
  const managers = random.pick([1, 3, 3, 3, 5]) ?? 3
  const workers = random.range(1, 5)
  const bags = [
    random.chance(0.75) ? bag("machines") : [],
    random.chance(0.8) ? bag("engines") : [],
    bag("users"),
    random.chance(0.5) ? bag("membership") : [],
  ].filter((b) => b.length > 0)
  const pace_ms = random.pick([300, 2_000, 8_000]) ?? 2_000
  const bad = random.chance(0.3)
  return {
    seed,
    managers,
    workers,
    spares: random.int(3),
    // A run under load costs as much as twenty others.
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
        kind: random.pick(random.pick(bags) ?? []) ?? "create",
        n: random.int(1_000),
        m: random.int(1_000),
      },
      run_ms: random.range(0, random.chance(0.3) ? 50 : pace_ms),
    })),
  }
}

/**
 * Adds freezes, clock steps, bad disks, slow links and hangs to half of all plans. They come from a sequence of their
 * own, so a seed's other steps stay the same.
 */
export function withConditions(plan: ClusterPlan): ClusterPlan {
  const random = new Random(`conditions ${plan.seed}`)
  if (random.chance(0.5)) return plan
  const kinds = bag("conditions")
  const drawStep = (): TimedOperation => ({
    act: { kind: random.pick(kinds) ?? "thaw", n: random.int(1_000), m: random.int(1_000) },
    run_ms: random.range(0, random.pick([50, 2_000, 8_000]) ?? 0),
  })
  return { ...plan, steps: plan.steps.flatMap((step) => (random.chance(0.3) ? [step, drawStep()] : [step])) }
}

/** Changes a third of all plans, so that joins and forwarded requests arrive again, long after they were answered. */
export function withRepeatedRequests(plan: ClusterPlan): ClusterPlan {
  const random = new Random(`repeated requests ${plan.seed}`)
  if (!random.chance(1 / 3)) return plan
  const repeat: TimedOperation = { act: { kind: "repeat requests", n: random.int(1_000), m: 0 }, run_ms: 0 }
  // Healing ends the fault, so it is added again after each heal.
  const steps = plan.steps.flatMap((step) => (step.act.kind === "heal" ? [step, repeat] : [step]))
  return { ...plan, steps: [repeat, ...steps] }
}

/** Changes a third of all plans, so that hosts withdraw their tasks from traffic before they stop. */
export function withShutdowns(plan: ClusterPlan): ClusterPlan {
  if (!new Random(`shutdowns ${plan.seed}`).chance(1 / 3)) return plan
  const replace = (step: TimedOperation): TimedOperation =>
    step.act.kind === "stop" ? { ...step, act: { ...step.act, kind: "shut down" } } : step
  return { ...plan, steps: plan.steps.map(replace) }
}

/** Adds a long outage to the end of a tenth of all plans. Its half hour costs more than the rest of the run. */
export function withOutage(plan: ClusterPlan): ClusterPlan {
  if (plan.seed % 10 !== 3) return plan
  const random = new Random(`outage ${plan.seed}`)
  const [cause, attempt] = [random.pick(outageCauses), random.pick(outageAttempts)]
  return { ...plan, outage: cause && attempt && { cause, attempt } }
}

const bag = (group: DrawGroup): ReadonlyArray<string> => weightedKinds(operationsIn(group))
