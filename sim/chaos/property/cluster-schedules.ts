import type { Arbitrary } from "fast-check"
import type { Millis } from "../../../core/instant.ts"
import type { Random } from "../../../core/random.ts"
import { defaultTiming } from "../../../raft/index.ts"
import { flag } from "../../actions/fields.ts"
import { faultKinds, operatorKinds, routineKinds } from "../../actions/row.ts"
import { clusterEnding, clusterRows } from "../../actions/table.ts"
import { type Duration, toMillis } from "../../cluster/arguments.ts"
import { drawRoutines, withoutOrphans } from "../routines/draw.ts"
import { afterAcknowledgements } from "./acknowledged-faults.ts"
import { checkCount, checkOptions, type ScheduleOptions } from "./arbitraries.ts"
import { choose, drawPartition, drawSteps, type StepSource } from "./draw-steps.ts"
import { effectOf } from "./effects.ts"
import type { FastCheck } from "./fast-check.ts"
import { named } from "./host-tour.ts"
import { withLostAnswers } from "./lost-answers.ts"
import { operatorDraws } from "./operator-steps.ts"
import type { Draft, Step } from "./player.ts"
import { drawReleaseHistory } from "./release-histories.ts"
import type { ClusterAction, ClusterSchedule, ClusterSettings, ClusterStep } from "./schedule.ts"
import { type DrawContext, draftArbitrary } from "./schedule-arbitrary.ts"

export interface ClusterScheduleOptions extends ScheduleOptions {
  /**
   * The number of managers. Default: 3 if `workers` is given, or the property has a setup or a check of your own.
   * Otherwise each run draws 3 to 5, and some runs demote and promote managers.
   */
  readonly managers?: number
  /** The number of workers. Default: 0. */
  readonly workers?: number
  /** The most faults in a schedule. Each action of an operator counts as one. Default: as many as there are steps. */
  readonly maxFaults?: number
  /**
   * The longest wait that is drawn. Default: "2s", or with workers "20s". With a `setup`, the first runs also lose each
   * host until the cluster has settled without it.
   */
  readonly maxWait?: Duration
  /**
   * If true, steps and conditions begin at time zero, so there can be no `setup`. Default: once the cluster has formed.
   */
  readonly fromStart?: boolean
}

/** Schedules of faults and concurrent writers for a whole cluster. They shrink to fewer and simpler steps. */
export function clusterSchedules(fc: FastCheck, options: ClusterScheduleOptions = {}): Arbitrary<ClusterSchedule> {
  const names = ["managers", "workers", "maxFaults", "maxWait", "fromStart"]
  checkOptions(fc, "clusterSchedules", options, names, [...faultKinds, ...operatorKinds])
  flag.check(options.fromStart ?? false, "fromStart", {})
  const { managers = 3, workers = 0 } = options
  checkCount("managers", managers, 1, 7)
  checkCount("workers", workers, 0, 1_000)
  checkCount("maxFaults", options.maxFaults ?? 1, 1, 10_000)
  const maxWait_ms = toMillis("maxWait", options.maxWait ?? (workers > 0 ? "20s" : "2s"))
  const fixed = options.faults?.includes("membership") ? options : { ...options, managers }
  const drafts = draftArbitrary(
    fc,
    (random, context) => {
      const { settings, steps } = drawWithFault(random, context?.keepsMembers ? fixed : options, maxWait_ms, context)
      return { settings, steps: withFaultsUpTo(options.maxFaults ?? steps.length, steps, maxWait_ms) }
    },
    options.faults,
  )
  return drafts.map(({ settings, steps }) => ({
    ...settings,
    ...(options.fromStart && { fromStart: true }),
    ...(steps.some(({ action }) => ["stop", "shut-down", "engine-down"].includes(action.do)) && { cleanStops: true }),
    steps: withoutOrphans(steps).map(({ action, ...timing }): ClusterStep => {
      // An `activate` has to reach the host that was drained, so no event chooses the host of these steps.
      if (["drain", "pause", "activate"].includes(action.do)) return { ...action, wait_ms: timing.wait_ms }
      // An event may pick any manager. A user's filter that spares some host must not take the step for harmless.
      const aimed =
        timing.on && timing.on.event !== "acknowledges" && "host" in action ? { ...action, host: "leader" } : action
      return { ...aimed, ...timing }
    }),
  }))
}

/** The default of `maxSteps`. */
const singleSteps = 12

/** The default of `maxSteps` if routines follow the single steps. */
const stepsWithRoutines = 30

/** How often a run without a fault is drawn again. The options may allow no fault at all. */
const redraws_max = 8

type Steps = ReadonlyArray<Step<ClusterAction>>

const isFault = ({ action }: Step<ClusterAction>): boolean => effectOf(action.do, undefined, false) !== undefined

/** Leaves out the faults after the first `count`. Their time still passes, so that the earlier faults can take effect. */
function withFaultsUpTo(count: number, steps: Steps, maxWait_ms: Millis): Steps {
  const kept: Array<Step<ClusterAction>> = []
  let faults = 0
  for (const step of steps) {
    const before = kept.at(-1)
    if (!isFault(step) || ++faults <= count) kept.push(step)
    else if (before && before.wait_ms < maxWait_ms)
      kept[kept.length - 1] = { ...before, wait_ms: Math.min(maxWait_ms, before.wait_ms + step.wait_ms) }
  }
  return kept
}

/** Draws a run that has a fault. It begins with the loss of a host, if the tour has one left. */
function drawWithFault(
  random: Random,
  options: ClusterScheduleOptions,
  maxWait_ms: Millis,
  context: DrawContext | undefined,
): Draft<ClusterSettings, ClusterAction> {
  let run = drawRun(random, options, maxWait_ms)
  for (let redraws = 0; redraws < redraws_max && !run.steps.some(isFault); redraws++)
    run = drawRun(random, options, maxWait_ms)
  // Routines are drawn last, so that listing them changes nothing else that a seed draws.
  const draft = { settings: run.settings, steps: [...run.steps, ...run.drawRoutines()] }

  if (context?.tour === undefined) return draft
  const { faults = faultKinds, maxSteps = Math.max(singleSteps, draft.steps.length) } = options
  const toured = context.tour.addLoss(random, draft, {
    faults,
    maxWait_ms: options.maxWait === undefined ? Number.POSITIVE_INFINITY : maxWait_ms,
    room: Math.min(draft.steps.length, maxSteps - 1),
  })
  if (!context.hasWorkload) return toured
  return { ...toured, steps: afterAcknowledgements(random, toured.steps, { faults, maxWait_ms, maxSteps }) }
}

/** A run's single steps, and a function that draws the routines after them. */
type SingleSteps = Draft<ClusterSettings, ClusterAction> & { drawRoutines(): ReadonlyArray<Step<ClusterAction>> }

function drawRun(random: Random, options: ClusterScheduleOptions, maxWait_ms: Millis): SingleSteps {
  const { workers = 0, faults = faultKinds, maxSteps = singleSteps } = options
  const isSized = options.managers !== undefined || options.workers !== undefined
  const managers = named("manager", options.managers ?? (isSized ? 3 : choose(random, [3, 3, 3, 4, 5])))
  const changes = (options.faults ? faults.includes("membership") : !isSized) && random.chance(0.3)
  const compacts = random.chance(0.3)
  // Nearly equal timeouts make candidates compete.
  const timeout_ms = choose(random, [defaultTiming.election_ms_max, 700, 700])
  const manager = ["leader", "leader", ...managers]
  const client = (): ClusterAction => ({
    do: choose(random, ["write", "write", "read"]),
    host: choose(random, manager),
  })
  const demote = (): ClusterAction => ({ do: "demote", host: choose(random, manager) })
  const hosts = [...managers, ...named("worker", workers)]
  const source: StepSource<ClusterAction> = {
    rows: clusterRows,
    tag: "do",
    faults,
    names: { manager, host: [...manager, ...named("worker", workers)] },
    others: [client, ...(changes ? [demote, demote] : []), ...operatorDraws(random, faults, hosts)],
    events: [...(changes ? (["reconfigures"] as const) : []), ...(compacts ? (["compacts", "installs"] as const) : [])],
    timeout_ms,
    maxWait_ms,
    length_ms: (maxSteps * Math.max(maxWait_ms, timeout_ms)) / 8,
    ending: clusterEnding,
  }
  const lasts = faults.includes("partial-partition") && managers.length > 2 && !changes && random.chance(0.15)
  const isOfReleases = faults.includes("deploy") && maxSteps > 2 && random.chance(0.4)
  const steps = isOfReleases
    ? drawReleaseHistory(random, source, maxSteps - Number(lasts))
    : drawSteps(random, source, random.range(1, maxSteps) - Number(lasts))
  if (lasts) steps.push({ action: { do: "partial-partition", ...drawPartition(random, managers) }, wait_ms: 0 })

  const seed = random.int(1_000_000)
  const settings: ClusterSettings = {
    target: "cluster",
    seed,
    managers: managers.length,
    workers,
    raftLimits: {
      ...(random.chance(0.5) && { append_bytes_max: 1 }),
      ...(compacts && { snapshotInterval_entries: choose(random, [3, 5]), tail_entries: 0 }),
    },
    raftTiming: { election_ms_max: timeout_ms },
    failover: true,
    // Watching the cluster at rest doubles the cost of a run, and a plain property should fit a test runner's default
    // timeout.
    atRest: operatorKinds.some((kind) => options.faults?.includes(kind)) || seed % 8 === 0,
    writeEvery_ms: Math.max(1_000, Math.round(maxWait_ms / 5)),
  }

  const single = withLostAnswers(random, steps, source, managers, maxSteps)
  // What becomes of a release is judged only if no later request has come.
  const hasRoutines = !isOfReleases && routineKinds.some((kind) => options.faults?.includes(kind))
  const room = (options.maxSteps ?? stepsWithRoutines) - single.length
  const names = { hosts, workers: named("worker", workers) }
  return { settings, steps: single, drawRoutines: () => (hasRoutines ? drawRoutines(random, source, names, room) : []) }
}
