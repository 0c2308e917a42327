import { Random } from "../../../core/random.ts"
import {
  type Behaviour,
  defaultBehaviour,
  defaultLimits,
  defaultTiming,
  type Limits,
  type Timing,
} from "../../../raft/index.ts"
import { drawConditions, drawDisk } from "../../actions/group-draws.ts"
import type { DiskConditions } from "../../disk/disk.ts"
import { type Conditions, goodConditions } from "../../network/conditions.ts"
import type { TimedFault } from "../../raft/fault.ts"
import type { ClientPlan } from "./client.ts"
import { type FaultScope, FaultSource } from "./fault-mix.ts"

/** A plan of one run, as plain data. It determines everything that happens. */
export interface RaftPlan {
  readonly seed: number
  /** Number of initial voters, with the IDs 1 to `size`. */
  readonly size: number
  /** Number of further members, which may be added later. */
  readonly spares: number
  readonly timing: Timing
  readonly limits: Limits
  readonly behaviour: Behaviour
  /** Initial conditions between members and of their disks. */
  readonly network: Conditions
  readonly disk: DiskConditions
  /** Conditions between clients and members. */
  readonly clientNetwork: Conditions
  readonly clients: ReadonlyArray<ClientPlan>
  readonly steps: ReadonlyArray<TimedFault>
}

const keys_max = 3

/** Draws the plan of a seed: size, faults, their probabilities, and clients. */
export function drawPlan(seed: number): RaftPlan {
  const plan = drawBasicPlan(seed)
  const random = new Random(`rare faults ${seed}`)
  const short: ReadonlyArray<TimedFault> = random.chance(0.15) ? [{ fault: { type: "short-appends" }, run_ms: 0 }] : []
  // The stall is long enough for the others to elect a leader and commit.
  const for_ms = 3 * plan.timing.election_ms_max
  const stall: ReadonlyArray<TimedFault> = random.chance(0.1)
    ? [
        { fault: { type: "stall-leader", for_ms }, run_ms: for_ms },
        { fault: { type: "heal" }, run_ms: 0 },
      ]
    : []
  const whole = { ...plan, steps: [...short, ...stall, ...plan.steps] }
  return random.chance(0.3) ? withWipes(whole, random) : whole
}

/** Adds wiped disks to a plan, and the behaviour that survives them. A plan that cannot have it stays as it is. */
export function withWipes(plan: RaftPlan, random: Random): RaftPlan {
  const isFixed =
    plan.spares === 0 && plan.steps.every(({ fault }) => fault.type !== "change" && fault.type !== "damage")
  if (!isFixed || plan.size < 2 || !plan.behaviour.preVote) return plan
  const steps = plan.steps.flatMap((step): ReadonlyArray<TimedFault> => {
    if (!random.chance(0.15)) return [step]
    return [step, { fault: { type: "wipe", member: random.range(1, plan.size) }, run_ms: random.range(0, 500) }]
  })
  return { ...plan, behaviour: { ...plan.behaviour, recoverEmpty: true }, steps }
}

/** A plan without the faults that a few seeds begin with. */
export function drawBasicPlan(seed: number, style?: FaultScope["style"]): RaftPlan {
  const random = new Random(`chaos ${seed}`)
  const drawn = random.chance(0.25) ? "churn" : "storm"
  return (style ?? drawn) === "churn" ? drawChurn(seed, random) : drawStorm(seed, random)
}

/** Draws a plan with any kind of fault. */
function drawStorm(seed: number, random: Random): RaftPlan {
  const size = random.pick([1, 2, 3, 3, 3, 4, 5, 5, 6, 7]) ?? 3
  const spares = size <= 5 && random.chance(0.4) ? random.range(1, Math.min(3, 7 - size)) : 0
  const behaviour = drawBehaviour(random)
  const timing = random.pick(timings) ?? defaultTiming
  const membership = spares > 0 || (size > 2 && random.chance(0.2))
  const scope = {
    members: idsOf(size + spares),
    voters: size,
    membership,
    clocks: true,
    damage: size > 2 && !membership,
    style: "storm" as const,
  }
  const faults = new FaultSource(random.fork("faults"), scope)
  const pace_ms = random.pick([200, 500, 1500]) ?? 500
  const run_ms = () => random.range(0, random.chance(0.5) ? 30 : pace_ms)
  const network = drawConditions(random)
  return {
    seed,
    size,
    spares,
    behaviour,
    timing,
    limits: { ...defaultLimits, ...random.pick(limits) },
    network: random.chance(0.4) ? { ...network, loss: 0, duplication: 0, delay: 0 } : network,
    disk: drawDisk(random),
    // The clients' network duplicates nothing, as with TCP. Clients repeat requests themselves.
    clientNetwork: { ...drawConditions(random), duplication: 0 },
    clients: drawClients(random, [150, 600, 2500], [10, 50, 300]),
    steps: Array.from({ length: random.range(10, 150) }, () => ({ fault: faults.next(), run_ms: run_ms() })),
  }
}

/**
 * Draws a plan with leaders that fail soon after their election (figure 8): quick elections, slow disks, one entry per
 * message.
 */
function drawChurn(seed: number, random: Random): RaftPlan {
  const size = random.pick([3, 3, 4, 5, 5]) ?? 3
  const scope = {
    members: idsOf(size),
    voters: size,
    membership: false,
    clocks: false,
    damage: false,
    style: "churn" as const,
  }
  const faults = new FaultSource(random.fork("faults"), scope)
  const run_ms = () => (random.chance(0.5) ? random.range(0, 10) : random.range(20, 300))
  const latency_ms_max = random.pick([5, 20, 40]) ?? 5
  return {
    seed,
    size,
    spares: 0,
    behaviour: { ...defaultBehaviour, preVote: false, checkQuorum: false },
    timing: { heartbeat_ms: 40, election_ms_min: 100, election_ms_max: 200, saveRetry_ms: 100 },
    limits: { ...defaultLimits, append_bytes_max: 1 },
    network: { ...goodConditions, latency_ms_max, loss: random.pick([0, 0.1, 0.4]) ?? 0 },
    disk: { fsync_ms_min: 0, fsync_ms_max: random.pick([2, 20, 60]) ?? 2, torn: random.pick([0, 0.5]) ?? 0 },
    clientNetwork: goodConditions,
    clients: drawClients(random, [150], [10, 50]),
    steps: Array.from({ length: random.range(30, 250) }, () => ({ fault: faults.next(), run_ms: run_ms() })),
  }
}

const idsOf = (count: number): ReadonlyArray<number> => Array.from({ length: count }, (_, i) => i + 1)

/** The timeouts to draw from. Short and nearly equal election timeouts cause split votes. */
const timings: ReadonlyArray<Timing> = [
  defaultTiming,
  { heartbeat_ms: 100, election_ms_min: 300, election_ms_max: 400, saveRetry_ms: 200 },
  { heartbeat_ms: 40, election_ms_min: 100, election_ms_max: 150, saveRetry_ms: 100 },
]

/** Frequent snapshots, sent in several chunks. */
const snapshotsOften = { snapshotInterval_entries: 5, snapshotChunk_bytes: 64 }

const limits: ReadonlyArray<Partial<Limits>> = [
  {},
  { append_bytes_max: 1 },
  { append_bytes_max: 100, inflight_max: 2 },
  { ...snapshotsOften, tail_entries: 0 },
  { ...snapshotsOften, tail_entries: 3, append_bytes_max: 1 },
  { ...snapshotsOften, snapshotInterval_entries: 40, tail_entries: 10, promotionLag_entries: 2 },
]

function drawBehaviour(random: Random): Behaviour {
  return { preVote: random.chance(0.75), checkQuorum: random.chance(0.75) }
}

function drawClients(
  random: Random,
  patience: ReadonlyArray<number>,
  think: ReadonlyArray<number>,
): ReadonlyArray<ClientPlan> {
  const keys = random.range(1, keys_max)
  return idsOf(random.range(2, 6)).map((id) => ({
    id,
    persistent: random.chance(0.5),
    patience_ms: random.pick(patience) ?? 600,
    think_ms_max: random.pick(think) ?? 200,
    reads: random.range(1, 6),
    writes: random.range(1, 6),
    swaps: random.range(0, 6),
    keys,
    asksAnyMember: random.chance(0.3),
  }))
}
