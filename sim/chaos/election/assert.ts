import { randomInt } from "node:crypto"
import type * as FastCheckModule from "fast-check"
import { counted } from "../../../core/counted.ts"
import { real } from "../../async/zone.ts"
import { checkOptionNames } from "../../cluster/arguments.ts"
import { warnOnce } from "../../cluster/warnings.ts"
import type { PropertyOptions, PropertyResult } from "../property/assert.ts"
import { type Effect, reportUntested } from "../property/effects.ts"
import { checkFastCheck, type FastCheck, runAsyncProperty } from "../property/fast-check.ts"
import { askedRuns, ChaosError, describePass, describeShrinking, Search } from "../property/search.ts"
import type { Failure } from "../suite.ts"
import type { CallCounts } from "../workload/history.ts"
import { countCalls } from "../workload/verdicts.ts"
import { holdDatabases } from "./databases.ts"
import { explainElection, regressionHeading } from "./explain.ts"
import { type ElectionOutcome, runElection } from "./run.ts"
import { electionSchedules, wantedSteps } from "./schedules.ts"
import { checkSpec, type ElectionSpec, type NodeStatus, setupOf } from "./spec.ts"
import { checkElectionSchedule, type ElectionSchedule, faultNamesOf } from "./steps.ts"
import { StoreReplies, type StoreReply } from "./store-replies.ts"
import { Warnings } from "./warnings.ts"
import type { ElectionWorld } from "./world.ts"

export interface ElectionOptions extends Pick<PropertyOptions, "numRuns" | "seed"> {
  /** Runs only this schedule, as a regression test. `sometimes` checks need not be reached. */
  readonly schedule?: ElectionSchedule
  /** Lists every message in a failure's report. */
  readonly trace?: boolean
}

export interface ElectionResult extends Pick<PropertyResult, "runs" | "reached"> {
  /**
   * What has passed, in one sentence. A line follows for each warning, such as one about a connection that nodes share.
   */
  readonly summary: string
  /** How often a node took the lead, in all runs together. */
  readonly elections: number
  /** The number of steps in all schedules. */
  readonly steps: number
  /** The number of steps that did nothing, because the leader or the event that they waited for never came. */
  readonly skipped: number
  /** The number of runs in which a node led at some moment of a fault. */
  readonly runsWithLeaderInFault: number
}

type Counts = Omit<ElectionResult, "summary" | "runs" | "reached">

const noCounts: Counts = { elections: 0, steps: 0, skipped: 0, runsWithLeaderInFault: 0 }

const withRun = (counts: Counts, { steps }: ElectionSchedule, outcome: ElectionOutcome): Counts => ({
  elections: counts.elections + outcome.elections.length,
  steps: counts.steps + steps.length,
  skipped: counts.skipped + outcome.skipped,
  runsWithLeaderInFault: counts.runsWithLeaderInFault + Number(outcome.hasMetLeader),
})

function resultOf(
  spec: ElectionSpec,
  runs: number,
  reached: ElectionResult["reached"],
  counts: Counts,
  effects: ReadonlyArray<Effect>,
  calls: ReadonlyArray<CallCounts>,
): Passed {
  const totals = { fault: effects.length, election: counts.elections, ...(spec.workload && countCalls(calls)) }
  const summary = describePass(spec.checks, runs, totals)
  return { summary, runs, reached, ...counts, effects }
}

/**
 * The number of runs up to which a short search is extended if its random faults have all missed the leader. It equals
 * the default number of runs.
 */
const shortSearch_runs_max = 100

const hasMissedLeaders = ({ steps, runsWithLeaderInFault }: Counts): boolean => steps > 0 && runsWithLeaderInFault === 0

const notRepeatable =
  "The failure did not repeat when its schedule was run again. Keep a node's state inside start(), and import " +
  "drydock/sim/async before modules that keep a reference to Date.now or Math.random."

async function failsAgain(spec: ElectionSpec, schedule: ElectionSchedule, known: Failure): Promise<boolean> {
  const { failure } = await runElection(spec, schedule)
  return failure?.kind === known.kind && failure.at_ms === known.at_ms
}

/**
 * Runs your own leader election through many schedules of faults, in virtual time. If a check fails, it shrinks the
 * schedule and rejects with ChaosError. Its first call wraps Node's timers and clocks, as `drydock/sim/async` does.
 *
 * @example
 * await assertElection(fc, { timeout_ms: 300, checks: ["term", "recovery", "failover"], start })
 */
export async function assertElection<Message, Status extends NodeStatus = NodeStatus>(
  fc: FastCheck,
  election: ElectionSpec<Message, Status>,
  options: ElectionOptions = {},
): Promise<ElectionResult> {
  checkFastCheck("assertElection", fc)
  const spec = election as ElectionSpec
  checkSpec(spec)
  checkOptionNames("assertElection", options, ["numRuns", "seed", "schedule", "trace"])
  const { schedule: given, trace = false, ...parameters } = options
  if (given !== undefined && Object.keys(parameters).length > 0)
    throw new TypeError("a given schedule runs once: leave out numRuns and seed")

  const warnings = new Warnings()
  let last: ElectionWorld | undefined
  let synchronousSave = ""
  const onEnd = (world: ElectionWorld): void => {
    // The report is about the last run that failed.
    if (!last?.failure || world.failure?.kind === last.failure.kind) last = world
    synchronousSave ||= world.folders.synchronousSave ?? ""
    for (const text of warnings.merge(world.warnings)) warnOnce(text)
  }
  const run: Run = (schedule, settings) => runElection(spec, schedule, { ...settings, trace, onEnd })
  const closeDatabases = holdDatabases()
  try {
    const { effects, ...result } = await (given
      ? assertOne(spec, given, run, trace)
      : withKnownSeed(fc, parameters, (seeded) => assertMany(fc, spec, seeded, run, trace)))
    const listed = given ? given.steps.filter((step) => step.do === "disk").map((step) => step.do) : (spec.faults ?? [])
    const disk = `A slow disk delays only node.disk and asynchronous calls in node.folder, and no synchronous save${synchronousSave}. The fault "freeze" stalls a whole process, as such a save does.`
    return {
      ...result,
      summary: [reportUntested(result.summary, listed, effects, { disk, ...onlyInStorms }), ...warnings.lines].join(
        "\n",
      ),
    }
  } catch (error) {
    if (!(error instanceof Error)) throw error
    throw withWarnings(
      last && hangsInStart(spec, last) ? withMessage(error, `${notStarted}\n\n${error.message}`) : error,
      warnings,
    )
  } finally {
    closeDatabases()
  }
}

const onlyInStorms = Object.fromEntries([
  ...["flap", "hide", "postpone"].map((name) => [
    name,
    `Only storms without a store draw "${name}", and they need "duel", "crash" or "isolate" in faults.`,
  ]),
  ["blackout", 'Only storms without a store draw "blackout", and they need "disk" in faults.'],
])

const notStarted =
  "no node's start() has returned, so the election was not tested. It may wait for something outside virtual time, " +
  "such as a native addon, or for the other nodes. If it is only slow, raise recover_ms."

const hangsInStart = ({ timeout_ms }: ElectionSpec, { hasStarted, failure, now, warnings }: ElectionWorld): boolean =>
  !hasStarted && failure?.kind !== "error" && (now >= timeout_ms || warnings.has("addon"))

/** How long a search runs before it prints its seed: less than the default timeout of any test runner. */
const seedNotice_ms = 1_000

type SearchParameters = Pick<ElectionOptions, "numRuns" | "seed">

/**
 * Runs a search, and prints the seed that it has drawn if it takes long. A test runner's timeout would end it without a
 * report.
 */
async function withKnownSeed<A>(
  fc: FastCheck,
  given: SearchParameters,
  search: (seeded: SearchParameters) => Promise<A>,
): Promise<A> {
  if ((given.seed ?? (fc as typeof FastCheckModule).readConfigureGlobal?.()?.seed) !== undefined) return search(given)
  const seed = randomInt(2 ** 31)
  const notice = real.setTimeout(
    () => console.warn(`drydock: to repeat this search, pass { seed: ${seed} }`),
    seedNotice_ms,
  )
  return search({ ...given, seed }).finally(() => notice.close())
}

/** The result of a search that has passed. `effects`: the faults that took effect. */
type Passed = ElectionResult & { readonly effects: ReadonlyArray<Effect> }

const withMessage = (error: Error, message: string): Error =>
  Object.assign(error, { message, stack: error.stack?.replace(error.message, () => message) })

type Run = (schedule: ElectionSchedule, settings?: Parameters<typeof runElection>[2]) => Promise<ElectionOutcome>

/**
 * Adds the warnings to an error, since they may explain the failure. The line for a regression test stays the last one.
 */
function withWarnings(error: Error, { lines }: Warnings): Error {
  if (lines.length === 0) return error
  const at = error.message.lastIndexOf(`\n\n${regressionHeading}`)
  const [before, after] = at < 0 ? [error.message, ""] : [error.message.slice(0, at), error.message.slice(at)]
  return withMessage(error, `${before}\n\n${lines.join("\n")}${after}`)
}

async function assertMany(
  fc: FastCheck,
  spec: ElectionSpec,
  parameters: SearchParameters,
  run: Run,
  trace: boolean,
): Promise<Passed> {
  const search = new Search<ElectionOutcome>(
    spec.checks.filter((check) => typeof check !== "string"),
    askedRuns(fc, parameters),
  )
  let counts = noCounts
  const effects: Array<Effect> = []
  const calls: Array<CallCounts> = []
  const replies = new StoreReplies()
  let waitsLong = true
  let mayShrink = true
  const passes = async (schedule: ElectionSchedule, isDrawn = true): Promise<boolean> => {
    if (search.isAborted || !mayShrink) return true
    try {
      // Shrinking does not wait for a failure that comes much later than the known one.
      const until_ms = (search.failed?.failure.at_ms ?? Number.POSITIVE_INFINITY) + 3 * spec.timeout_ms
      const onStoreReply = (seen: StoreReply): void => replies.note(schedule, seen)
      const outcome = await run(schedule, { until_ms, waitsLong, onEvent: search.showProgress, onStoreReply })
      if (isDrawn) {
        counts = withRun(counts, schedule, outcome)
        effects.push(...outcome.effective.map(faultNamesOf))
        if (outcome.calls) calls.push(outcome.calls)
      }
      // Nodes that never elect anyone would make every run as long as this one.
      if (schedule.origin === "leader") waitsLong = counts.elections > 0 || outcome.failure !== undefined

      // If a module remembers earlier runs, shrinking would end at a failure that only those have caused.
      if (outcome.failure && search.failed === undefined && !spec.allow?.length) {
        mayShrink = await failsAgain(spec, schedule, outcome.failure)
      }
      return search.record(isDrawn ? outcome : { ...outcome, reached: [] })
    } catch (error) {
      return search.abort(error)
    }
  }
  const schedules = electionSchedules(fc, spec)
  let details = await runAsyncProperty(fc, schedules, passes, { ...parameters, ignoreEqualValues: true })
  // A path in fast-check's global settings replays one run, and a time limit there ends the search.
  const isReplay = Boolean(details.runConfiguration.path)
  const mayDrawOn = (): boolean => !isReplay && !details.failed && !details.interrupted && !search.isAborted
  const hasTestedNothing = (): boolean => counts.elections === 0 || hasMissedLeaders(counts)
  while (hasTestedNothing() && details.numRuns < shortSearch_runs_max && mayDrawOn()) {
    // The path skips the runs so far, so this is the run that a longer search with the same seed would make next.
    const { seed, numRuns } = details
    const next = await runAsyncProperty(fc, schedules, passes, {
      seed,
      path: String(numRuns),
      numRuns: 1,
      ignoreEqualValues: true,
    })
    details = { ...next, numRuns: numRuns + 1 }
  }

  const crashes = mayDrawOn() && wantedSteps(spec).includes("crash") ? replies.crashes(spec.timeout_ms) : []
  let [found] = details.counterexample ?? []
  for (const [i, crash] of crashes.entries()) {
    if (await passes(crash, false)) continue
    found = crash
    details = { ...details, numRuns: details.numRuns + i + 1 }
    break
  }

  const isShrinking = !details.interrupted && !details.runConfiguration.endOnFailure
  const schedule = found && isShrinking ? await withoutNeedlessSteps(await lastRoundsOf(found, passes), passes) : found
  search.end()
  const { failed } = search
  if (schedule !== undefined && failed !== undefined) {
    const heading = describeSearch(schedule, failed, details, mayShrink)
    const report = explainElection(failed.failure, failed, schedule, heading, trace)
    const repeats = mayShrink && (await failsAgain(spec, schedule, failed.failure))
    throw createError(
      repeats
        ? report
        : `${report}\n\n${notRepeatable}${spec.allow?.length ? " What allow accepts may be the cause too." : ""}`,
      schedule,
      failed,
    )
  }
  const reached = search.conclude(details)
  requireElections(counts.elections)
  if (hasMissedLeaders(counts)) {
    const why = `${counts.skipped} of ${counts.steps} steps were skipped, and the others came while no node led`
    throw new ChaosError(
      `no fault met a leader, so the checks tested nothing: ${why}. Raise numRuns, or check timeout_ms`,
    )
  }
  const passed = resultOf(spec, details.numRuns, reached, counts, effects, calls)
  if (crashes.length === 0) return passed
  const more = `It also passed ${counted(crashes.length, "run")} with a crash at a reply of the store.`
  return { ...passed, summary: `${passed.summary} ${more}` }
}

/** How many seeds are tried with each short form of a storm. */
const shortStormSeeds = 30

/**
 * Shrinks a storm to its last one, two or three rounds, if those fail alone with some seed. Earlier rounds mostly
 * only decide which random numbers the last ones get.
 */
async function lastRoundsOf(
  schedule: ElectionSchedule,
  passes: (schedule: ElectionSchedule) => Promise<boolean>,
): Promise<ElectionSchedule> {
  const openings = new Set(schedule.steps.filter((step) => step.do === "duel").map(({ at_ms }) => at_ms))
  for (const start_ms of [...openings].slice(1).slice(-3).reverse()) {
    const steps = schedule.steps
      .filter(({ at_ms }) => at_ms >= start_ms)
      .map((step) => ({ ...step, at_ms: step.at_ms - start_ms }))
    for (let seed = 0; seed < shortStormSeeds; seed++) {
      const shorter = { ...schedule, seed, steps }
      if (!(await passes(shorter))) return shorter
    }
  }
  return schedule
}

/**
 * Shrinks a schedule step by step, leaving each step at its time. fast-check removes only whole rounds of a storm,
 * which moves the later ones.
 */
async function withoutNeedlessSteps(
  schedule: ElectionSchedule,
  passes: (schedule: ElectionSchedule) => Promise<boolean>,
): Promise<ElectionSchedule> {
  let smallest = schedule
  for (let i = schedule.steps.length - 1; i >= 0; i--) {
    const smaller = { ...smallest, steps: smallest.steps.toSpliced(i, 1) }
    if (!(await passes(smaller))) smallest = smaller
  }
  return smallest
}

function describeSearch(
  { steps }: ElectionSchedule,
  { hasHadFault }: ElectionOutcome,
  details: Parameters<typeof describeShrinking>[1],
  isShrunk: boolean,
): string {
  const run = `(run ${details.numRuns} of fast-check's seed ${details.seed})`
  if (!isShrunk) return `not shrunk ${run}`
  if (steps.length === 0 && hasHadFault) return `shrunk to 0 steps, so the faults of the checks are enough ${run}`
  return describeShrinking(steps.length, details)
}

async function assertOne(spec: ElectionSpec, schedule: ElectionSchedule, run: Run, trace: boolean): Promise<Passed> {
  checkElectionSchedule(schedule, setupOf(spec))
  const outcome = await run(schedule)
  const { failure, reached, elections } = outcome
  if (failure) throw createError(explainElection(failure, outcome, schedule, "what happened", trace), schedule, outcome)
  requireElections(elections.length)
  return resultOf(
    spec,
    1,
    Object.fromEntries(reached.map((name) => [name, 1])),
    withRun(noCounts, schedule, outcome),
    outcome.effective.map(faultNamesOf),
    outcome.calls ? [outcome.calls] : [],
  )
}

function requireElections(count: number): void {
  if (count === 0) throw new ChaosError("no node ever led, so the checks tested nothing")
}

function createError(message: string, schedule: ElectionSchedule, { cause }: ElectionOutcome): Error {
  const error = new ChaosError(message, schedule)
  if (cause !== undefined) error.cause = cause
  return error
}
