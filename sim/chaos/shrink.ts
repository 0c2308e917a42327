import type { ChaosPlan, Failure } from "./suite.ts"

/** Ways to make a value simpler, the boldest first. */
export type Attempts<Value> = ReadonlyArray<() => Value>

/** The parts of a list to try without: all of it, its halves, and ever smaller ones (Zeller's delta debugging). */
export function* removableParts(length: number): Generator<readonly [start: number, count: number]> {
  for (let size = length; size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    // Parts are removed from the end first, because later steps depend on earlier ones.
    for (let end = length; end > 0; end -= size) yield [Math.max(0, end - size), Math.min(size, end)]
  }
}

/**
 * Yields the attempts, starting at the position of the last one that worked. Those before it have just failed, so they
 * come last.
 */
export function* resumeAttempts<Value>(
  attempts: Attempts<Value>,
  from: number,
): Generator<readonly [Value, position: number]> {
  const all = [...attempts.entries()]
  for (const [position, make] of [...all.slice(from), ...all.slice(0, from)]) yield [make(), position]
}

/** Indexes of the steps and clients that are left of a plan. */
export interface PlanParts {
  readonly steps: ReadonlyArray<number>
  readonly clients: ReadonlyArray<number>
}

export interface Shrunk<Plan> {
  readonly kept: PlanParts
  readonly plan: Plan
  readonly failure: Failure
  readonly runs: number
}

/** The plan with only these steps and clients. If a list is absent, all of its kind stay. */
export function selectParts<Plan extends ChaosPlan>(plan: Plan, { steps, clients }: Partial<PlanParts>): Plan {
  return {
    ...plan,
    ...(steps && { steps: plan.steps.filter((_, i) => steps.includes(i)) }),
    ...(clients && plan.clients && { clients: plan.clients.filter((_, i) => clients.includes(i)) }),
  }
}

function smallerPlans({ steps, clients }: PlanParts): Attempts<PlanParts> {
  const someClients = [...removableParts(clients.length)].filter(([, count]) => count < clients.length)
  return [
    ...[...removableParts(steps.length)].map((part) => () => ({ steps: steps.toSpliced(...part), clients })),
    ...someClients.map((part) => () => ({ steps, clients: clients.toSpliced(...part) })),
  ]
}

/**
 * Removes steps and clients as long as the same kind of failure occurs. Runs at most `runs_max` plans. For properties,
 * fast-check runs this loop.
 */
export function shrink<Plan extends ChaosPlan>(
  plan: Plan,
  failure: Failure,
  run: (plan: Plan) => Failure | undefined,
  runs_max = 400,
): Shrunk<Plan> {
  let runs = 0
  let found = failure
  let kept: PlanParts = { steps: plan.steps.map((_, i) => i), clients: plan.clients?.map((_, i) => i) ?? [] }
  let position = 0
  for (let before: PlanParts | undefined; before !== kept; ) {
    before = kept
    for (const [candidate, at] of resumeAttempts(smallerPlans(kept), position)) {
      if (runs >= runs_max) break
      runs++
      const now = run(selectParts(plan, candidate))
      if (now?.kind !== failure.kind) continue
      found = now
      kept = candidate
      position = at
      break
    }
  }
  return { kept, plan: selectParts(plan, kept), failure: found, runs }
}
