import type { Arbitrary } from "fast-check"
import { checkOptionNames } from "../../cluster/arguments.ts"
import { savesFailures } from "../../session/save-file.ts"
import type { Failure } from "../suite.ts"
import type { FastCheck } from "./arbitraries.ts"
import { type Check, CheckMisuse, checkList } from "./check.ts"
import { ClusterTarget } from "./cluster-target.ts"
import { type RunOf, type RunOptions, runSchedule, type Verdict } from "./run-schedule.ts"
import type { Schedule } from "./schedule.ts"
import { type ChaosRun, offset } from "./target.ts"

export interface PropertyOptions extends Pick<RunOptions, "setup"> {
  /** Default: that of your fast-check, usually 100. */
  readonly numRuns?: number
  /** fast-check's seed. Default: that of your fast-check, usually a new one each time. */
  readonly seed?: number
}

export interface PropertyResult {
  readonly runs: number
  /** For each `sometimes` check, the number of runs that reached its case. */
  readonly reached: Readonly<Record<string, number>>
}

/** A check did not hold. The message has what is wrong, the shrunk schedule in words, and how to see it again. */
export class ChaosError<S = Schedule> extends Error {
  override readonly name = "ChaosError"
  /** The smallest schedule that fails; undefined if a `sometimes` was never reached. Give it to `runSchedule`. */
  readonly schedule: S | undefined

  constructor(message: string, schedule?: S) {
    super(message)
    // Not enumerable: test runners would print it again below the message.
    Object.defineProperty(this, "schedule", { value: schedule, enumerable: false })
  }
}

/**
 * Runs many schedules with these checks. If one fails, it shrinks the schedule and throws ChaosError.
 *
 * @example
 * assertProperty(fc, clusterSchedules(fc), [oneLeaderPerTerm(), leaderWithin("5s"), noLostWrites()])
 */
export function assertProperty<S extends Schedule>(
  fc: FastCheck,
  schedules: Arbitrary<S>,
  checks: ReadonlyArray<Check<NoInfer<RunOf<S>>>>,
  options: PropertyOptions = {},
): PropertyResult {
  checkOptionNames("assertProperty", options, ["numRuns", "seed", "setup"])
  checkList("assertProperty", checks)
  const { setup, ...parameters } = options
  return searchSchedules(fc, schedules, checks, parameters, (schedule) => runSchedule(schedule, checks, { setup }))
}

type Steps = { readonly steps: ReadonlyArray<unknown> }

/** What a failure's message needs of a run. */
interface Explainable extends Verdict {
  readonly steps: ReadonlyArray<string>
  readonly run: ChaosRun
}

/** Runs many schedules through `play`, which applies the checks. Shrinks one that fails, and throws ChaosError. */
export function searchSchedules<S extends Steps>(
  fc: FastCheck,
  schedules: Arbitrary<S>,
  checks: ReadonlyArray<Pick<Check, "name" | "spansRuns">>,
  parameters: Omit<PropertyOptions, "setup">,
  play: (schedule: S) => Explainable,
): PropertyResult {
  const cases = checks.filter((check) => check.spansRuns).map(({ name }) => name)
  const twice = cases.find((name, i) => cases.indexOf(name) !== i)
  if (twice !== undefined) throw new TypeError(`two sometimes checks have the name "${twice}"`)
  const reached = new Map<string, number>(cases.map((name) => [name, 0]))
  let first: Failure | undefined
  let misuse: unknown
  const passes = (schedule: S): boolean => {
    if (misuse !== undefined) return true
    try {
      const { failure, reached: names } = play(schedule)
      for (const name of names) reached.set(name, (reached.get(name) ?? 0) + 1)
      first ??= failure
      // Shrinking keeps to the check that failed first.
      return failure === undefined || failure.kind !== first?.kind
    } catch (error) {
      misuse = error
      return true
    }
  }
  const details = fc.check(fc.property(schedules, passes), parameters)
  if (misuse !== undefined) throw misuse instanceof CheckMisuse ? new TypeError(misuse.message) : misuse
  const [schedule] = details.counterexample ?? []
  if (schedule !== undefined) {
    const found = `run ${details.numRuns} of fast-check's seed ${details.seed}`
    throw new ChaosError(explain(play(schedule), schedule, found), schedule)
  }
  if (details.failed || details.numRuns === 0) throw new ChaosError("fast-check stopped before it had run the property")
  const missed = [...reached].filter(([, runs]) => runs === 0).map(([name]) => `"${name}"`)
  if (missed.length > 0) {
    const advice = "draw more runs, more steps or other faults"
    throw new ChaosError(
      `none of ${details.numRuns} runs reached ${missed.join(", ")}, so the property does not test it: ${advice}`,
    )
  }
  return { runs: details.numRuns, reached: Object.fromEntries(reached) }
}

function explain({ failure, steps, run }: Explainable, schedule: Steps, found: string): string {
  if (failure === undefined)
    return `a schedule failed once and passed when it was run again: a check or the setup is not deterministic (${found})`
  const what = failure.what.startsWith(failure.kind) ? failure.what : `${failure.kind}: ${failure.what}`
  const count = schedule.steps.length
  const lines = [
    what,
    "",
    `shrunk to ${count} ${count === 1 ? "step" : "steps"} (${found}):`,
    ...[...steps, `${offset(failure.at_ms)} the check fails`].map((step) => `  ${step}`),
  ]
  if (run instanceof ClusterTarget && savesFailures()) {
    lines.push("", run.cluster.recordingHint())
  } else {
    const { members } = run.raft()
    const states = members.map(({ name, role, term, commitIndex, lastIndex }) =>
      role === "stopped"
        ? `  ${name} is stopped`
        : `  ${name} is ${role} in term ${term}, with ${commitIndex} of ${lastIndex} entries committed`,
    )
    lines.push("", "at that moment:", ...states)
  }
  return lines.join("\n")
}
