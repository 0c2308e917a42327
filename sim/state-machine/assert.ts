import type * as FastCheckModule from "fast-check"
import type { Arbitrary } from "fast-check"
import { type AnyMachine, checkMachine, type MachineCall } from "../../raft/machine/definition.ts"
import { checkCount } from "../chaos/property/arbitraries.ts"
import { type PropertyResult, requirePassed, searchSchedules } from "../chaos/property/assert.ts"
import type { Check } from "../chaos/property/check.ts"
import { linearizable } from "../chaos/property/checks.ts"
import { type Effect, reportUntested } from "../chaos/property/effects.ts"
import { andThen, checkFastCheck, type FastCheck, type Searched } from "../chaos/property/fast-check.ts"
import { runChecks } from "../chaos/property/run-schedule.ts"
import { inContext } from "../chaos/property/schedule-arbitrary.ts"
import { describePass } from "../chaos/property/search.ts"
import type { Failure } from "../chaos/suite.ts"
import { checkOptionNames, shown } from "../cluster/arguments.ts"
import type { GroupOptions } from "./group.ts"
import type { MachineRun } from "./run.ts"
import type { MachineSchedule } from "./schedule.ts"
import { checkSteps } from "./schedule.ts"
import { MachineTarget } from "./target.ts"

/** Options of `assertMachine`. */
export interface MachinePropertyOptions {
  /** The number of schedules. Default: that of your fast-check, usually 100. Rare bugs need a few thousand. */
  readonly numRuns?: number
  /** fast-check's seed. Default: that of your fast-check, usually a new one each time. */
  readonly seed?: number
}

/** What `runMachine` found. */
export interface MachineRunResult<M extends AnyMachine> {
  /** The first check that did not hold. */
  readonly failure: Failure | undefined
  /** The names of the `sometimes` checks whose case was reached. */
  readonly reached: ReadonlyArray<string>
  /** What was done, in words. */
  readonly steps: ReadonlyArray<string>
  /** The run as it stood at its end, or at its failure. */
  readonly run: MachineRun<M>
}

/**
 * Runs a machine under many schedules. Every run checks that the calls are linearizable, that the members agree, and
 * that the state is immutable JSON; `checks` adds your own. If one fails, it shrinks the schedule and throws ChaosError.
 *
 * @example
 * const schedules = machineSchedules(fc, counter, () => fc.constantFrom(["add", 1], ["count"]))
 * await assertMachine(fc, counter, schedules, [always("not negative", ({ state }) => state >= 0)])
 */
export function assertMachine<M extends AnyMachine, FC extends FastCheck = typeof FastCheckModule>(
  fc: FC,
  machine: M,
  schedules: Arbitrary<MachineSchedule<MachineCall<NoInfer<M>>>>,
  checks: ReadonlyArray<Check<MachineRun<NoInfer<M>>>> = [],
  options: MachinePropertyOptions = {},
): Searched<FC, PropertyResult> {
  checkFastCheck("assertMachine", fc)
  checkMachine("assertMachine", machine)
  if (typeof schedules?.generate !== "function")
    throw new TypeError("assertMachine takes the result of machineSchedules")
  checkChecks("assertMachine", checks)
  checkOptionNames("assertMachine", options, ["numRuns", "seed"])

  const listed = new Set<string>()
  const effects: Array<Effect> = []
  let writes = 0
  const play = (schedule: MachineSchedule<MachineCall<M>>): MachineRunResult<M> => {
    const outcome = runMachine(machine, schedule, checks)
    if (outcome.run instanceof MachineTarget) effects.push(...outcome.run.effects)
    writes += outcome.run.acknowledgedWrites
    return outcome
  }
  const searched = searchSchedules(
    fc,
    inContext(fc, schedules, { keepsMembers: true, listed }),
    checks,
    options,
    play,
    "a command or query of the machine, or else a check,",
  )
  return andThen(searched, (result): PropertyResult => {
    const counts = { fault: effects.length, "acknowledged write": writes }
    const summary = describePass([linearizable(), ...checks], result.runs, counts)
    return { summary: reportUntested(summary, listed, effects), ...result }
  }) as Searched<FC, PropertyResult>
}

/** Runs one schedule as a regression test, and throws ChaosError if a check fails. */
export function assertMachineSchedule<M extends AnyMachine>(
  machine: M,
  schedule: MachineSchedule<MachineCall<NoInfer<M>>>,
  checks: ReadonlyArray<Check<MachineRun<NoInfer<M>>>> = [],
): MachineRunResult<M> {
  return requirePassed(runMachine(machine, schedule, checks), schedule)
}

/**
 * Runs one schedule, and returns its failure without throwing. The same schedule gives the same result, if the machine
 * and the checks are deterministic.
 */
export function runMachine<M extends AnyMachine>(
  machine: M,
  schedule: MachineSchedule<MachineCall<NoInfer<M>>>,
  checks: ReadonlyArray<Check<MachineRun<NoInfer<M>>>> = [],
): MachineRunResult<M> {
  checkMachine("runMachine", machine)
  checkChecks("runMachine", checks)
  if (!Array.isArray(schedule?.steps) || typeof schedule.seed !== "number") {
    throw new TypeError(`a machine's schedule has seed, members and steps, unlike ${shown(schedule)}`)
  }
  checkCount("members", schedule.members, 1, 9)
  checkSteps(schedule)
  return runWithDriver(machine, schedule, checks)
}

/**
 * Runs one schedule as `runMachine` does, without checking the arguments. `createDriver` is for our own tests, which
 * plant bugs in the driver.
 */
export function runWithDriver<M extends AnyMachine>(
  machine: M,
  schedule: MachineSchedule<MachineCall<M>>,
  checks: ReadonlyArray<Check<MachineRun<M>>>,
  createDriver?: GroupOptions["createDriver"],
): MachineRunResult<M> {
  const target = new MachineTarget(machine, schedule, createDriver)
  const { failure, reached } = runChecks<MachineRun<M>>(target, target, [
    { name: "a wrong machine", watch: () => ({ event: () => target.defect }) },
    { name: "the members disagree", watch: () => ({ event: () => target.disagreement }) },
    ...checks,
    linearizable(),
  ])
  return {
    failure,
    reached,
    get steps() {
      return target.steps
    },
    run: target,
  }
}

function checkChecks(method: string, checks: ReadonlyArray<Pick<Check<never>, "name" | "raftCheckers">>): void {
  if (!Array.isArray(checks) || checks.some((check) => typeof check?.watch !== "function")) {
    throw new TypeError(`${method} takes a list of checks, such as [always("a name", ({ state }) => true)]`)
  }
  const ofLogs = checks.find((check) => check.raftCheckers !== undefined)
  if (ofLogs === undefined) return
  throw new TypeError(`"${ofLogs.name}" is not a check for machines, whose linearizability is always checked`)
}
