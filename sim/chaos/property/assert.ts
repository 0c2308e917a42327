import type * as FastCheckModule from "fast-check"
import type { Arbitrary, RunDetails } from "fast-check"
import { orchestratorNames } from "../../../core/model/differences.ts"
import type { Policy } from "../../../core/store/policy.ts"
import { checkOptionNames } from "../../cluster/arguments.ts"
import { warnOnce } from "../../cluster/warnings.ts"
import { savesFailures } from "../../session/save-file.ts"
import { foldRepeats } from "../fold-repeats.ts"
import type { Failure } from "../suite.ts"
import type { CallCounts } from "../workload/history.ts"
import { countCalls } from "../workload/verdicts.ts"
import type { Check } from "./check.ts"
import { ClusterTarget } from "./cluster-target.ts"
import { addCoverage, type Coverage } from "./coverage.ts"
import { describeServices } from "./describe-services.ts"
import { type Effect, reportUntested } from "./effects.ts"
import { andThen, checkFastCheck, type FastCheck, runProperty, type Searched } from "./fast-check.ts"
import { describeSpared, HostTour } from "./host-tour.ts"
import { withoutNeedlessSettings, withServiceHosts } from "./kept-schedule.ts"
import { leftOutOf } from "./left-out.ts"
import {
  type RunOf,
  type RunOptions,
  type RunResult,
  type RunVerdict,
  runOptionNames,
  runSchedule,
  surveyPlacement,
  withAfterRun,
} from "./run-schedule.ts"
import type { ClusterSchedule, Schedule, WrittenSchedule } from "./schedule.ts"
import { inContext } from "./schedule-arbitrary.ts"
import { askedRuns, ChaosError, describePass, describeShrinking, Search } from "./search.ts"
import { withoutDefaults } from "./short-schedule.ts"
import { describeStayedDown, type StayedDown } from "./stayed-down.ts"
import { type ChaosRun, offset } from "./target.ts"

export interface PropertyOptions extends Pick<RunOptions, (typeof runOptionNames)[number]> {
  /**
   * How many schedules to run. Default: that of your fast-check, usually 100. If neither is set, clusters stop after 50
   * once every `sometimes` is reached.
   */
  readonly numRuns?: number
  /** fast-check's seed. Default: that of your fast-check, usually a new one each time. */
  readonly seed?: number
}

export interface PropertyResult {
  readonly runs: number
  /** For each `sometimes` check, the number of runs that reached its case. */
  readonly reached: Readonly<Record<string, number>>
  /** What the runs reached. `assertProperty` always reports it. */
  readonly coverage?: Coverage
  /** What has passed, in one sentence. `assertProperty` and `assertMachine` always report it. */
  readonly summary?: string
}

/**
 * The default number of runs of a cluster. One costs several of a Raft group, and a property should fit a test runner's
 * default timeout.
 */
const clusterRuns = 50

const shorten = (schedule: Schedule): WrittenSchedule =>
  schedule.target === "raft" ? withoutDefaults(schedule) : schedule

/**
 * Runs many schedules with these checks. If one fails, it shrinks the schedule and throws ChaosError.
 *
 * @example
 * await assertProperty(fc, clusterSchedules(fc), [oneLeaderPerTerm(), leaderWithin("5s"), noLostWrites()])
 */
export function assertProperty<S extends Schedule, FC extends FastCheck = typeof FastCheckModule>(
  fc: FC,
  schedules: Arbitrary<S>,
  checks: ReadonlyArray<Check<NoInfer<RunOf<S>>>>,
  options: PropertyOptions = {},
): Searched<FC, Required<PropertyResult>> {
  checkFastCheck("assertProperty", fc)
  checkOptionNames("assertProperty", options, ["numRuns", "seed", ...runOptionNames])
  const all = withAfterRun("assertProperty", checks, options)
  const { numRuns: asked, seed, ...ofRuns } = options
  const parameters = { ...(asked !== undefined && { numRuns: asked }), ...(seed !== undefined && { seed }) }
  const covered: Array<Coverage> = []
  const fitsAnyMembers = !options.setup && !options.afterRun && checks.every((check) => check.fitsAnyMembers)
  const listed = new Set<string>()
  const effects: Array<Effect> = []
  const hosts = new Set<string>()
  const hitHosts = new Set<string>()
  const stayedDown: Array<StayedDown> = []
  const calls: Array<CallCounts> = []
  const tour =
    options.setup &&
    new HostTour({
      orchestrator: options.orchestrator ?? options.as,
      limit_ms: Math.max(...all.map(({ limit_ms = 0 }) => limit_ms)),
      survey: (settings) => surveyPlacement(settings, ofRuns),
    })
  const drawn = inContext(fc, schedules, {
    keepsMembers: !fitsAnyMembers,
    listed,
    tour,
    hasWorkload: options.workload !== undefined,
  })
  const numRuns = askedRuns(fc, options)
  const enoughRuns = ({ target }: S): number | undefined =>
    numRuns === undefined && target === "cluster" ? clusterRuns : undefined
  let policy: Policy | undefined
  const search = { ...parameters, enoughRuns, shorten }
  const searched = searchSchedules(fc, drawn, all, search, (schedule) => {
    const outcome = runSchedule(schedule, checks, ofRuns)
    policy = policyOfRun(outcome.run)
    covered.push(outcome.run.coverage)
    effects.push(...outcome.run.effects)
    if (outcome.run instanceof ClusterTarget) {
      for (const { name } of outcome.run.cluster.world.hosts) hosts.add(name)
      for (const name of outcome.run.hitHosts) hitHosts.add(name)
      stayedDown.push(...outcome.run.stayedDown)
      if (outcome.run.workloadHistory) calls.push(outcome.run.workloadHistory.counts)
    }
    return outcome
  })

  return andThen(searched, (result): Required<PropertyResult> => {
    const runs = covered.length
    const coverage = covered.reduce(addCoverage)
    // The test of a stack is not about the managers' elections and writes.
    const ofRaft = { election: coverage.elections, "acknowledged write": coverage.acknowledgedWrites }
    const counts = { fault: effects.length, ...(options.workload ? countCalls(calls) : !options.setup && ofRaft) }
    const passed = [
      describePass(all, runs, counts),
      ...reportMissingWorkload(checks, options),
      ...describeStayedDown(stayedDown),
      ...describeSpared(hosts, hitHosts),
      ...describeOrchestrator(policy, checks),
    ]
    return { summary: reportUntested(passed.join(" "), listed, effects), ...result, runs, coverage }
  }) as Searched<FC, Required<PropertyResult>>
}

/** Warns of checks that seem to judge a stack's data, and returns the warnings. */
function reportMissingWorkload(
  checks: ReadonlyArray<Pick<Check<never>, "name" | "rule">>,
  { setup, workload }: Pick<RunOptions, "setup" | "workload">,
): ReadonlyArray<string> {
  const warnings = (setup && !workload ? checks : [])
    .filter(({ rule }) => rule?.kind === "workload")
    .map(({ name }) => `Without a workload, "${name}" has judged only the managers' state, and not your data.`)
  for (const warning of warnings) warnOnce(warning)
  return warnings
}

const policyOfRun = (run: ChaosRun): Policy | undefined =>
  run instanceof ClusterTarget ? run.cluster.world.policy : undefined

function describeOrchestrator(policy: Policy | undefined, checks: ReadonlyArray<Pick<Check, "name">>): Array<string> {
  if (policy === undefined) return []
  const leftOut = checks.some(({ name }) => name === "invariants") ? leftOutOf(policy) : []
  const gaps = `It does not promise these invariants, so they were not checked: ${leftOut.join(", ")}.`
  return [`The orchestrator was ${orchestratorNames[policy.orchestrator]}.`, ...(leftOut.length > 0 ? [gaps] : [])]
}

/** Replaces the numbers in a failed schedule with the names that they have selected in its run. */
const withNamesOf = <S extends Steps>(run: ChaosRun, schedule: S): S =>
  run instanceof ClusterTarget ? { ...schedule, steps: run.chosen.namedSteps } : schedule

/** Adds the run's orchestrator to a failed schedule, so that it fails again without the option `orchestrator`. */
function withOrchestrator<S extends Steps>(schedule: S, run: ChaosRun): S {
  const { orchestrator = "drydock" } = policyOfRun(run) ?? {}
  return orchestrator === "drydock" && !("orchestrator" in schedule) ? schedule : { ...schedule, orchestrator }
}

/** Runs one schedule, such as that of a ChaosError, and throws ChaosError if a check fails. `sometimes` checks need not be reached. */
export function assertSchedule<S extends WrittenSchedule>(
  schedule: S,
  checks: ReadonlyArray<Check<RunOf<S>>>,
  options: RunOptions = {},
): RunResult<S> {
  const result = requirePassed(runSchedule(schedule, checks, options), schedule)
  reportMissingWorkload(checks, options)
  return result
}

export function requirePassed<Outcome extends Explainable>(outcome: Outcome, schedule: Steps): Outcome {
  if (outcome.failure === undefined) return outcome
  throw new ChaosError(explain(outcome.failure, outcome, "what happened"), withOrchestrator(schedule, outcome.run))
}

type Steps = { readonly steps: ReadonlyArray<unknown> }

/** What a failure's message needs of a run. */
interface Explainable extends RunVerdict {
  readonly steps: ReadonlyArray<string>
  readonly run: ChaosRun
}

interface SearchOptions<S> extends Pick<PropertyOptions, "numRuns" | "seed"> {
  /** The number of passed runs after which this schedule is skipped, if the property would pass without it. */
  readonly enoughRuns?: (schedule: S) => number | undefined
  /** The form in which a schedule is printed. */
  readonly shorten?: (schedule: S) => object
}

/** Runs many schedules through `play`, which applies the checks. Shrinks one that fails, and throws ChaosError. */
export function searchSchedules<S extends Steps>(
  fc: FastCheck,
  schedules: Arbitrary<S>,
  checks: ReadonlyArray<Pick<Check, "name" | "spansRuns">>,
  { enoughRuns, shorten, ...parameters }: SearchOptions<S>,
  play: (schedule: S) => Explainable,
  usersCode = "a check or the setup",
): PropertyResult | Promise<PropertyResult> {
  const search = new Search<Explainable>(checks, askedRuns(fc, parameters))
  const passes = (schedule: S): boolean => {
    const enough = enoughRuns?.(schedule)
    if (enough !== undefined && search.mayStopAfter(enough)) return true
    search.showProgress()
    try {
      return search.isAborted || search.record(play(schedule))
    } catch (error) {
      return search.abort(error)
    }
  }
  const conclude = (details: RunDetails<[S]>): PropertyResult => {
    search.end()
    const [shrunk] = details.counterexample ?? []
    if (shrunk === undefined || search.failed === undefined)
      return { runs: details.numRuns, reached: search.conclude(details) }
    const schedule = withOrchestrator(withNamesOf(search.failed.run, shrunk), search.failed.run)
    const again = play(schedule)
    const heading = describeShrinking(schedule.steps.length, details)
    if (again.failure === undefined) {
      const cause = `${usersCode} is not deterministic. Look for Date.now(), Math.random() and state that outlives a run`
      const first = explain(search.failed.failure, search.failed, heading)
      throw new ChaosError(`a schedule failed once and passed when it was run again: ${cause}.\n\n${first}`, schedule)
    }
    const failed = { ...again, failure: again.failure }
    const isShrinking = !details.interrupted && !details.runConfiguration.endOnFailure
    const kept = isShrinking ? toKeep(schedule, failed, play) : { schedule, outcome: failed }
    const repeat = `the schedule, for a regression test:\n  ${JSON.stringify(shorten?.(kept.schedule) ?? kept.schedule)}`
    throw new ChaosError(`${explain(kept.outcome.failure, kept.outcome, heading)}\n\n${repeat}`, kept.schedule)
  }
  return andThen(runProperty(fc, schedules, passes, parameters), conclude)
}

type Failed = Explainable & { readonly failure: Failure }

/** The form of a failed schedule that is best to keep as a test, with its run. */
function toKeep<S extends Steps>(
  schedule: S,
  outcome: Failed,
  play: (schedule: S) => Explainable,
): { readonly schedule: S; readonly outcome: Failed } {
  if (!(outcome.run instanceof ClusterTarget)) return { schedule, outcome }
  // A run on a cluster has a cluster's schedule.
  const given = schedule as S & ClusterSchedule
  const failureOf = (other: ClusterSchedule): Failed | undefined => {
    try {
      const { failure, reached, steps, run } = play(other as S & ClusterSchedule)
      return failure?.kind === outcome.failure.kind ? { failure, reached, steps, run } : undefined
    } catch (error) {
      // The setup may count on the number of workers, and a service may not run in another placement.
      if (error instanceof TypeError) return undefined
      throw error
    }
  }
  const fails = (other: ClusterSchedule): boolean => failureOf(other) !== undefined

  const kept = withoutNeedlessSettings(withServiceHosts(given, outcome.run.chosen.replaceableHosts, fails), fails)
  const last = failureOf(kept)
  return last ? { schedule: kept as S & ClusterSchedule, outcome: last } : { schedule, outcome }
}

function explain(failure: Failure, { steps, run }: Explainable, heading: string): string {
  const what = failure.what.startsWith(failure.kind) ? failure.what : `${failure.kind}: ${failure.what}`
  const lines = [
    what,
    "",
    `${heading}:`,
    ...[
      ...foldRepeats(run instanceof ClusterTarget ? run.changingSteps : steps),
      `${offset(failure.at_ms)} the check fails`,
    ].map((step) => `  ${step}`),
  ]
  if (run instanceof ClusterTarget && run.hasServices) lines.push(...describeServices(run.cluster, what))
  const policy = policyOfRun(run)
  if (policy) lines.push("", `the orchestrator: ${orchestratorNames[policy.orchestrator]}`)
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
