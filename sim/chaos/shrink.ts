import type { ChaosPlan, Failure } from "./suite.ts"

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

/** The plan with only these steps and clients. Absent: all. */
export function selectParts<Plan extends ChaosPlan>(plan: Plan, { steps, clients }: Partial<PlanParts>): Plan {
  return {
    ...plan,
    ...(steps && { steps: plan.steps.filter((_, i) => steps.includes(i)) }),
    ...(clients && plan.clients && { clients: plan.clients.filter((_, i) => clients.includes(i)) }),
  }
}

/**
 * Removes steps and clients as long as the same kind of failure occurs (Zeller's delta debugging). Plays at most
 * `runs_max` plans.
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
  const stillFails = (candidate: PlanParts): boolean => {
    if (runs >= runs_max) return false
    runs++
    const now = run(selectParts(plan, candidate))
    if (now?.kind !== failure.kind) return false
    found = now
    kept = candidate
    return true
  }
  for (let before: PlanParts | undefined; before !== kept && runs < runs_max; ) {
    before = kept
    minimize(
      () => kept.steps,
      (steps) => stillFails({ ...kept, steps }),
    )
    minimize(
      () => kept.clients,
      (clients) => clients.length > 0 && stillFails({ ...kept, clients }),
    )
  }
  return { kept, plan: selectParts(plan, kept), failure: found, runs }
}

/** Tries to remove parts of the list: halves first, then ever smaller ones. */
function minimize(current: () => ReadonlyArray<number>, works: (list: ReadonlyArray<number>) => unknown): void {
  for (let size = Math.ceil(current().length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    // From the end, as later steps depend on earlier ones.
    for (let end = current().length; end > 0; end -= size) {
      const list = current()
      works([...list.slice(0, Math.max(0, end - size)), ...list.slice(end)])
    }
  }
}
