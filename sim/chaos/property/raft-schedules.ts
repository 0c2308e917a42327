import type { Arbitrary } from "fast-check"
import type { Random } from "../../../core/random.ts"
import {
  type Behaviour,
  type ConfigurationChange,
  defaultBehaviour,
  defaultLimits,
  defaultTiming,
  type Limits,
  type Timing,
} from "../../../raft/index.ts"
import { flag } from "../../actions/fields.ts"
import { faultKinds } from "../../actions/row.ts"
import { checkOptionNames } from "../../cluster/arguments.ts"
import { goodDisk } from "../../disk/disk.ts"
import { goodConditions } from "../../network/conditions.ts"
import { raftEnding, raftRows } from "../../raft/fault.ts"
import { checkCount, checkOptions, type ScheduleOptions } from "./arbitraries.ts"
import { behaviourFields } from "./behaviour-fields.ts"
import { choose, drawPartition, drawSteps, type StepSource } from "./draw-steps.ts"
import type { FastCheck } from "./fast-check.ts"
import type { Draft } from "./player.ts"
import type { RaftAction, RaftSchedule } from "./schedule.ts"
import { draftArbitrary } from "./schedule-arbitrary.ts"
import { defaultClient } from "./short-schedule.ts"

/** The options of `raftSchedules`. Each run draws those that are left out. */
export interface RaftScheduleOptions extends ScheduleOptions {
  /**
   * The number of members. Default: 3 to 5, or 3 if the property has a check of your own. A fixed number also turns
   * membership changes off, unless `faults` lists them.
   */
  readonly members?: number
  /** The number of clients that read and write at the same time. Default: 2. */
  readonly writers?: number
  /** Raft's timeouts. If given, missing fields have Raft's defaults, and so do those of `behaviour` and `limits`. */
  readonly timing?: Partial<Timing>
  readonly behaviour?: Partial<Behaviour>
  readonly limits?: Partial<Limits>
  /** If true, faults and conditions begin at time zero, before the first election. Default: after 1.5 s. */
  readonly fromStart?: boolean
}

type Settings = Omit<RaftSchedule, "steps">

/** Schedules of faults for a Raft group alone, whose clients read, write and compare-and-set all the time. */
export function raftSchedules(fc: FastCheck, options: RaftScheduleOptions = {}): Arbitrary<RaftSchedule> {
  checkOptions(fc, "raftSchedules", options, ["members", "writers", "timing", "behaviour", "limits", "fromStart"])
  flag.check(options.fromStart ?? false, "fromStart", {})
  checkCount("members", options.members ?? 3, 1, 9)
  checkCount("writers", options.writers ?? 2, 1, 100)
  checkOptionNames("timing", options.timing ?? {}, Object.keys(defaultTiming))
  checkOptionNames("behaviour", options.behaviour ?? {}, behaviourFields)
  checkOptionNames("limits", options.limits ?? {}, Object.keys(defaultLimits))
  if (options.faults?.length === 0) throw new TypeError("raftSchedules needs at least one kind of fault")
  const { members = 3, behaviour = {} } = options
  const fixed = options.faults?.includes("membership") ? options : { ...options, members, behaviour }
  const drafts = draftArbitrary(
    fc,
    (random, context) => drawRun(random, context?.keepsMembers ? fixed : options),
    options.faults,
  )
  return drafts.map(({ settings, steps }) => ({
    ...settings,
    ...(options.fromStart && { fromStart: true }),
    steps: steps.map(({ action, wait_ms, ...timing }) => ({ fault: action, ...timing, run_ms: wait_ms })),
  }))
}

const numbers = (length: number): Array<number> => Array.from({ length }, (_, i) => i + 1)

function drawRun(random: Random, options: RaftScheduleOptions): Draft<Settings, RaftAction> {
  const { faults = faultKinds, maxSteps = 30 } = options
  const mayChange = options.faults ? faults.includes("membership") : options.members === undefined
  const changes = mayChange && random.chance(0.35)
  const settings = drawSettings(random, options, changes)
  const { size, spares, timing, behaviour, limits } = settings
  const ids = numbers(size + spares)
  const change = (): RaftAction => ({
    type: "change",
    changes: numbers(choose(random, [1, 1, 2, 3])).map(() => drawChange(random, choose(random, ids), size)),
  })
  const burst = (): RaftAction => ({
    type: "load",
    writes: choose(random, [1, 3, 6]),
    every_ms: choose(random, [0, 2]),
  })
  const source: StepSource<RaftAction> = {
    rows: raftRows,
    tag: "type",
    faults,
    names: { member: ids },
    others: [
      ...(changes ? [change, change, change, change] : []),
      ...(random.chance(0.5) ? [burst] : []),
      ...(random.chance(0.3) ? [(): RaftAction => ({ type: "read", member: choose(random, ids) })] : []),
    ],
    events: [
      ...(changes ? (["reconfigures", "elected"] as const) : []),
      ...(limits.snapshotInterval_entries < 100 ? (["compacts", "installs"] as const) : []),
    ],
    timeout_ms: timing.election_ms_max,
    maxWait_ms: Math.min(2_000, 2 * timing.election_ms_max),
    length_ms: 6 * timing.election_ms_max,
    ending: raftEnding,
  }
  // Raft promises progress in a partial partition only with pre-vote, check-quorum and sensible timeouts.
  const mayLast = options.faults ? faults.includes("partial-partition") : options.timing === undefined
  const lasts = mayLast && behaviour.preVote && behaviour.checkQuorum && size > 2 && !changes && random.chance(0.7)
  const steps = drawSteps(random, source, random.range(1, maxSteps) - Number(lasts))
  if (lasts) {
    const rate = faults.includes("clock") ? choose(random, [1, 3]) : 1
    steps.push({ action: { type: "partial-partition", ...drawPartition(random, ids), rate }, wait_ms: 0 })
  }
  return { settings, steps }
}

/** Draws a membership change, mostly one that a leader accepts: spares are added, and voters removed. */
function drawChange(random: Random, id: number, size: number): ConfigurationChange {
  if (id > size) return { type: choose(random, ["add-voter", "add-voter", "add-learner", "join", "demote"]), id }
  return { type: choose(random, ["demote", "demote", "add-voter", "remove"]), id }
}

function drawSettings(random: Random, options: RaftScheduleOptions, changes: boolean): Settings {
  const { faults = faultKinds, writers = 2 } = options
  // Nearly equal timeouts make candidates compete.
  const timing = options.timing ?? choose(random, [{}, { election_ms_max: 700 }])
  // A test that narrows the faults may count on what pre-vote prevents, such as a higher term after a partition.
  const isOpen = [options.faults, options.maxSteps, options.timing].every((given) => given === undefined)
  const unguarded = isOpen
    ? choose(random, [{}, {}, {}, { preVote: false }, { preVote: false, checkQuorum: false }])
    : {}
  const behaviour = options.behaviour ?? { ...(!changes && unguarded), thriftyReads: random.chance(0.3) }
  const limits = options.limits ?? {
    ...choose(random, [{}, { append_bytes_max: 1 }, { append_bytes_max: 1, inflight_max: 2 }]),
    ...(random.chance(0.5) && {
      snapshotInterval_entries: choose(random, [1, 3, 8]),
      tail_entries: choose(random, [0, 0, 2]),
      snapshotChunk_bytes: choose(random, [128, 1_024]),
    }),
  }
  const isSlow = (kind: "link" | "disk"): boolean => faults.includes(kind) && !options.timing && random.chance(0.4)
  const think_ms_max = choose(random, [300, 1_000, 1_000, 3_000])
  const readsOften = random.chance(0.25)
  return {
    target: "raft",
    seed: random.int(1_000_000),
    size: options.members ?? choose(random, [3, 3, 3, 3, 3, 4, 5, 5]),
    spares: changes ? random.range(0, 2) : 0,
    timing: { ...defaultTiming, ...timing },
    limits: { ...defaultLimits, ...limits },
    behaviour: { ...defaultBehaviour, ...behaviour },
    network: isSlow("link") ? { ...goodConditions, latency_ms_max: 60, reorder: random.chance(0.5) } : goodConditions,
    disk: isSlow("disk") ? { ...goodDisk, fsync_ms_max: choose(random, [30, 150]), torn: 0.5 } : goodDisk,
    clientNetwork: goodConditions,
    clients: numbers(writers).map((id) => ({
      ...defaultClient(id),
      think_ms_max,
      ...(readsOften && id === 2 && { reads: 20, think_ms_max: 150, patience_ms: 200 }),
    })),
  }
}
