import fc from "fast-check"
import { Random } from "../../core/random.ts"
import { type Behaviour, defaultLimits, type Limits, type Timing } from "../../raft/index.ts"
import { drawBasicPlan, type RaftPlan } from "../../sim/chaos/raft/plan.ts"
import type { Fault, TimedFault } from "../../sim/raft/fault.ts"

/** A run of a Raft group without clients. */
export interface Scenario {
  readonly seed: number
  readonly size: number
  /** Number of members that may be added later. */
  readonly spares: number
  readonly timing: Timing
  readonly limits: Limits
  readonly behaviour: Behaviour
  readonly schedule: ReadonlyArray<TimedFault>
  /** Members in the order in which they are healed in the end: first a majority, then the others. */
  readonly order: ReadonlyArray<number>
}

/**
 * A plan of the chaos tests for a group without clients: each step comes with a write and a read. Damaged disks are
 * left out, as all members must come back in the end.
 */
function scenarioOf(plan: RaftPlan, order: ReadonlyArray<number>): Scenario {
  const schedule = plan.steps.slice(0, steps_max).flatMap((step, i): ReadonlyArray<TimedFault> => {
    if (step.fault.type === "damage") return []
    const member = (i % plan.size) + 1
    return [{ fault: { type: "propose-to-leader" }, run_ms: 0 }, { fault: { type: "read", member }, run_ms: 0 }, step]
  })
  return { ...plan, schedule, order }
}

/** Shorter than plans: many short runs find more than a few long ones. */
const steps_max = 40
const seed = fc.integer({ min: 0, max: 2 ** 31 - 1 })
const idsOf = (size: number) => Array.from({ length: size }, (_, i) => i + 1)

/** Random faults, without membership changes. */
export const scenario: fc.Arbitrary<Scenario> = seed.map((drawn) => {
  const plan = drawBasicPlan(drawn)
  const steps = plan.steps.filter(({ fault }) => fault.type !== "change")
  return scenarioOf({ ...plan, steps }, shuffled(idsOf(plan.size), drawn))
})

/**
 * Leaders that fail soon after their election, with entries that reached only some members: the conditions of figure 8.
 */
export const churn: fc.Arbitrary<Scenario> = seed.map((drawn) => {
  const plan = drawBasicPlan(drawn, "churn")
  return scenarioOf(plan, idsOf(plan.size))
})

/** Random faults and membership changes. */
export const reconfiguration: fc.Arbitrary<Scenario> = seed
  .map((drawn) => drawBasicPlan(drawn, "storm"))
  .filter(({ steps }) => steps.some(({ fault }) => fault.type === "change"))
  .map((plan) => scenarioOf(plan, idsOf(plan.size + plan.spares)))

const shuffled = (ids: ReadonlyArray<number>, by: number): ReadonlyArray<number> => {
  const random = new Random(by)
  return ids
    .map((id) => ({ id, at: random.next() }))
    .sort((a, b) => a.at - b.at)
    .map(({ id }) => id)
}

/**
 * For the schedules below, which each aim at one kind of fault: the paper's Raft, without pre-vote and check-quorum.
 */
const quickElections = {
  seed,
  timing: fc.constant({ heartbeat_ms: 40, election_ms_min: 100, election_ms_max: 200, saveRetry_ms: 100 }),
  behaviour: fc.constant({ preVote: false, checkQuorum: false }),
}
const lossy = fc.record({ loss: fc.constantFrom(0, 0.3, 0.6), latency_ms_max: fc.constantFrom(5, 40) })

/**
 * Round after round: an entry that only a few get, and the death of its leader; then somebody else's turn, who may die
 * as soon as it has committed something, be it of an earlier term.
 */
export const figure8: fc.Arbitrary<Scenario> = fc.constantFrom(3, 3, 5).chain((size) => {
  const member = fc.integer({ min: 1, max: size })
  const round = fc
    .record({
      few: fc.subarray(idsOf(size), { minLength: 1, maxLength: Math.ceil(size / 2) }),
      dying: fc.subarray(idsOf(size)),
      passes: fc.constantFrom(1, 1, 1, 2),
      start: member,
      reach_ms: fc.integer({ min: 1, max: 20 }),
      elect_ms: fc.integer({ min: 90, max: 220 }),
      conditions: lossy,
    })
    .map(({ few, dying, passes, start, reach_ms, elect_ms, conditions }): Scenario["schedule"] => [
      { fault: { type: "split", group: few }, run_ms: 0 },
      { fault: { type: "network", conditions }, run_ms: 0 },
      { fault: { type: "propose-to-leader" }, run_ms: reach_ms },
      { fault: { type: "crash-leader" }, run_ms: 0 },
      { fault: { type: "heal" }, run_ms: 0 },
      ...dying.map((member) => ({
        fault: { type: "restart-at" as const, member, point: "committed" as const, passes },
        run_ms: 0,
      })),
      { fault: { type: "start", member: start }, run_ms: elect_ms },
    ])
  return fc.record({
    ...quickElections,
    size: fc.constant(size),
    spares: fc.constant(0),
    limits: fc.constant({ ...defaultLimits, append_bytes_max: 1 }),
    schedule: fc.array(round, { minLength: 4, maxLength: 14, size: "max" }).map((rounds) => rounds.flat()),
    order: fc.shuffledSubarray(idsOf(size), { minLength: size, maxLength: size }),
  })
})

/**
 * Leaders whose mail is late: answers to their last heartbeats arrive when another one has been elected and has
 * committed something.
 */
export const lateAnswers: fc.Arbitrary<Scenario> = fc.constant(3).chain((size) => {
  const member = fc.integer({ min: 1, max: size })
  const round = fc
    .record({
      member,
      slow: member,
      late_ms: fc.integer({ min: 60, max: 160 }),
      apart_ms: fc.integer({ min: 40, max: 160 }),
    })
    .map(({ member, slow, late_ms, apart_ms }): Scenario["schedule"] => [
      // Whoever leads with a slow clock begins few rounds of its own.
      { fault: { type: "clock", member: slow, rate: 0.25, jump_ms: 0 }, run_ms: 300 },
      { fault: { type: "late-leader", late_ms }, run_ms: apart_ms },
      { fault: { type: "propose-to-leader" }, run_ms: 12 },
      { fault: { type: "read", member: slow }, run_ms: 0 },
      { fault: { type: "read", member }, run_ms: 100 },
      { fault: { type: "clock", member: slow, rate: 1, jump_ms: 0 }, run_ms: 0 },
      { fault: { type: "restart-all" }, run_ms: 300 },
    ])
  return fc.record({
    ...quickElections,
    size: fc.constant(size),
    spares: fc.constant(0),
    limits: fc.constant(defaultLimits),
    schedule: fc.array(round, { minLength: 2, maxLength: 10 }).map((rounds) => rounds.flat()),
    order: fc.constant(idsOf(size)),
  })
})

/** All voters exchanged for others who have the log, by a leader whom of the old ones only some can hear. */
export const handover: fc.Arbitrary<Scenario> = fc.constant(3).chain((size) => {
  const old = idsOf(size)
  const all = idsOf(2 * size)
  const fresh = all.slice(size)
  const change = (type: "add-learner" | "demote" | "add-voter", ids: ReadonlyArray<number>) =>
    ids.map((id) => ({ type, id }))
  const round = fc
    .record({ near: fc.subarray(all, { minLength: 2, maxLength: 5 }), back: fc.boolean(), run_ms: fc.nat(300) })
    .map(({ near, back, run_ms }): Scenario["schedule"] => {
      const [out, come] = back ? [fresh, old] : [old, fresh]
      return [
        { fault: { type: "split", group: near }, run_ms: 0 },
        { fault: { type: "change", changes: [...change("demote", out), ...change("add-voter", come)] }, run_ms },
        { fault: { type: "propose-to-leader" }, run_ms: 20 },
        { fault: { type: "heal" }, run_ms: 400 },
      ]
    })
  const begin: Scenario["schedule"] = [
    { fault: { type: "change", changes: change("add-learner", fresh) }, run_ms: 500 },
  ]
  return fc.record({
    ...quickElections,
    size: fc.constant(size),
    spares: fc.constant(size),
    limits: fc.constant(defaultLimits),
    schedule: fc.array(round, { minLength: 1, maxLength: 8 }).map((rounds) => [...begin, ...rounds.flat()]),
    order: fc.constant(all),
  })
})

/**
 * Voters exchanged for others, several at once, by leaders that are cut off or die meanwhile: what joint configurations
 * are for.
 */
export const exchange: fc.Arbitrary<Scenario> = fc.constant(3).chain((size) => {
  const spares = 3
  const all = idsOf(size + spares)
  const member = fc.constantFrom(...all)
  const others = fc.record({
    out: fc.subarray(all, { minLength: 1, maxLength: 3 }),
    in: fc.subarray(all, { maxLength: 3 }),
  })
  const changes = others.map(({ out, in: come }) => [
    ...out.map((id) => ({ type: "demote" as const, id })),
    ...come.filter((id) => !out.includes(id)).map((id) => ({ type: "add-voter" as const, id })),
  ])
  const fault: fc.Arbitrary<Fault> = fc.oneof(
    { weight: 2, arbitrary: fc.constant({ type: "propose-to-leader" as const }) },
    { weight: 5, arbitrary: fc.record({ type: fc.constant("change" as const), changes }) },
    { weight: 2, arbitrary: fc.constant({ type: "isolate-leader" as const }) },
    { weight: 3, arbitrary: fc.constant({ type: "heal" as const }) },
    { weight: 2, arbitrary: fc.constant({ type: "crash-leader" as const }) },
    { weight: 3, arbitrary: fc.record({ type: fc.constant("start" as const), member }) },
    {
      weight: 3,
      arbitrary: fc.record({
        type: fc.constant("split" as const),
        group: fc.subarray(all, { minLength: 2, maxLength: 4 }),
      }),
    },
    { weight: 1, arbitrary: fc.record({ type: fc.constant("network" as const), conditions: lossy }) },
  )
  const run_ms = fc.oneof(fc.integer({ min: 0, max: 12 }), fc.integer({ min: 20, max: 400 }))
  return fc.record({
    ...quickElections,
    size: fc.constant(size),
    spares: fc.constant(spares),
    limits: fc.constant(defaultLimits),
    schedule: fc.array(fc.record({ fault, run_ms }), { minLength: 10, maxLength: 80, size: "max" }),
    order: fc.constant(all),
  })
})
