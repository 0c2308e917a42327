// Prepares a failed schedule of a cluster to be kept as a regression test. Each change is tried in a run.
import type { ClusterSchedule } from "./schedule.ts"

/** Whether a schedule fails the same check as the one that the search has found. */
type Fails = (schedule: ClusterSchedule) => boolean

/** A field of a step that names a host, and the references to services that meant that host when the step ran. */
export interface StepTarget {
  readonly step: number
  readonly field: string
  readonly references: ReadonlyArray<string>
}

/** The most services on one host that are tried as the step's aim. */
const references_max = 6

/** For each other placement that is tried, how many more workers it has. They separate services that shared a host. */
const moreWorkers = [0, 3, 7]

/**
 * Aims steps at the hosts of services. Every such reference repeats the failed run, so other placements show which one
 * the failure depends on. A step keeps its own host if it fails more often that way.
 */
export function withServiceHosts(
  schedule: ClusterSchedule,
  targets: ReadonlyArray<StepTarget>,
  fails: Fails,
): ClusterSchedule {
  const aim = (whole: ClusterSchedule, { step, field }: StepTarget, host: unknown): ClusterSchedule => ({
    ...whole,
    steps: whole.steps.map((one, i) => (i === step ? { ...one, [field]: host } : one)),
  })
  const writtenHost = ({ step, field }: StepTarget): unknown => Reflect.get(schedule.steps[step] ?? {}, field)
  // "leader" does not depend on the placement either, so it stays unless a service is the better aim.
  const choicesFor = (target: StepTarget): ReadonlyArray<unknown> => {
    const references = target.references.slice(0, references_max)
    return writtenHost(target) === "leader" ? ["leader", ...references] : [...references, writtenHost(target)]
  }
  const countMisses = (candidate: ClusterSchedule, misses_max: number): number => {
    let misses = 0
    for (const [i, more] of moreWorkers.entries()) {
      const moved = { ...candidate, seed: candidate.seed + i + 1, workers: candidate.workers + more }
      if (misses < misses_max && !fails(moved)) misses++
    }
    return misses
  }
  if (targets.length === 0) return schedule

  let best = targets.reduce((whole, target) => aim(whole, target, choicesFor(target)[0]), schedule)
  let fewestMisses = countMisses(best, moreWorkers.length)
  for (const target of targets) {
    for (const host of choicesFor(target).slice(1)) {
      const candidate = aim(best, target, host)
      const misses = countMisses(candidate, fewestMisses)
      if (misses >= fewestMisses) continue
      best = candidate
      fewestMisses = misses
    }
  }
  return best
}

const drawnSettings = ["raftLimits", "raftTiming", "writeEvery_ms", "atRest", "failover", "cleanStops"] as const

/** Leaves out the drawn settings that the failure does not need. */
export function withoutNeedlessSettings(schedule: ClusterSchedule, fails: Fails): ClusterSchedule {
  // On Docker's swarm, a stop without `cleanStops` cuts the power, so the test could go on failing after the fix.
  const isOptional = (name: string): boolean =>
    name in schedule && (name !== "cleanStops" || schedule.orchestrator !== "swarm")
  const names = drawnSettings.filter(isOptional)
  const without = (whole: ClusterSchedule, some: typeof names): ClusterSchedule => {
    const shorter = { ...whole }
    for (const name of some) delete shorter[name]
    return shorter
  }
  if (names.length === 0 || fails(without(schedule, names))) return without(schedule, names)

  return names.reduce((whole, name) => (fails(without(whole, [name])) ? without(whole, [name]) : whole), schedule)
}
