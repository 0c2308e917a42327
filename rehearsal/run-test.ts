import type { Instant, Millis } from "../core/instant.ts"
import { RequestError, TimeoutError } from "../sim/cluster/errors.ts"
import type { Action } from "./action.ts"
import { Expectations, type Missed } from "./expectations.ts"
import type { Position, RehearsalTest, ServiceLoad } from "./file/settings.ts"
import type { Sample } from "./monitor.ts"
import { ActionError } from "./perform.ts"
import { Rehearsal, type RehearsalOptions } from "./rehearsal.ts"
import { calledBy } from "./requests.ts"

/** The input for running one test. It is plain data, so that it can be sent to another thread. */
export interface TestRun extends RehearsalOptions {
  readonly test: RehearsalTest
  readonly loads: ReadonlyMap<string, ServiceLoad>
  readonly calls: ReadonlyMap<string, ReadonlyArray<string>>
}

export interface TestFailure {
  /** The expectation that was missed, such as "vote errors: < 1%". */
  readonly expected: string
  /** The value that was measured instead, such as "8.3%". */
  readonly actual: string
  /** The time since the first step. */
  readonly after_ms: Millis
  readonly position: Position
  /** The cluster's first events since the test began, at most `shownEvents`. */
  readonly events: ReadonlyArray<{ readonly after_ms: Millis; readonly text: string }>
  /** The task that failed to answer, and why, if requests did fail. */
  readonly cause?: string
}

export interface TestOutcome {
  readonly title: string
  readonly seed: string | number
  readonly lasted_ms: Millis
  /** The first missed expectation or failed action. Undefined if the test passed. */
  readonly failure?: TestFailure
  readonly recording?: string
}

const shownEvents = 12

/** Runs a test on a new cluster, up to its end or the first failed expectation. */
export function runTest(run: TestRun): TestOutcome {
  const rehearsal = new Rehearsal(run)
  rehearsal.settle(false)
  const started = rehearsal.now
  const failure = firstFailure(rehearsal, run, started)
  const { recording } = rehearsal
  return {
    title: run.test.title,
    seed: run.seed,
    lasted_ms: rehearsal.now - started,
    ...(failure && { failure }),
    ...(recording !== undefined && { recording }),
  }
}

function firstFailure(
  rehearsal: Rehearsal,
  { test, loads, calls }: TestRun,
  started: Instant,
): TestFailure | undefined {
  const { cluster, monitor, namespace } = rehearsal
  const expectations = new Expectations(rehearsal, { loads, calls })
  rehearsal.do({ clock: 0 })
  let missed: Missed | undefined
  for (const step of test.steps)
    missed ??= step.kind === "step" ? attempt(rehearsal, step.step, step.position) : expectations.check(step)
  missed ??= expectations.checkAftermath(test.steps)
  if (missed === undefined) return undefined
  const { service = "", ...failure } = missed
  const events = cluster.events.filter(({ at }) => at >= started).slice(0, shownEvents)
  const samples = [...calledBy(service, calls)].map((name) => monitor.samples.get(rehearsal.serviceName(name)) ?? [])
  const cause = mainCause(samples, started, rehearsal.now)
  const plain = (text: string): string => text.replaceAll(`${namespace}_`, "")
  return {
    ...failure,
    after_ms: rehearsal.now - started,
    events: events.map(({ at, text }) => ({ after_ms: at - started, text: plain(text) })),
    ...(cause !== undefined && { cause: plain(cause) }),
  }
}

/** What kept requests from being answered for the longest time. */
function mainCause(services: ReadonlyArray<ReadonlyArray<Sample>>, from: Instant, to: Instant): string | undefined {
  const times = new Map<string, Millis>()
  for (const samples of services)
    for (const [i, { at, cause }] of samples.entries()) {
      const span = (samples[i + 1]?.at ?? to) - Math.max(at, from)
      if (cause !== undefined && span > 0) times.set(cause, (times.get(cause) ?? 0) + span)
    }
  return [...times].sort(([, a], [, b]) => b - a)[0]?.[0]
}

function attempt(rehearsal: Rehearsal, step: Action, position: Position): Missed | undefined {
  try {
    rehearsal.do(step)
    return undefined
  } catch (error) {
    if (!(error instanceof ActionError || error instanceof TimeoutError || error instanceof RequestError)) throw error
    const [reason = ""] = error.message.split("\n")
    return { expected: `${Object.keys(step)[0]} to be possible`, actual: `impossible: ${reason}`, position }
  }
}
