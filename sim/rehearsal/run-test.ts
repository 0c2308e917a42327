import { descope } from "../../compose/index.ts"
import type { Instant, Millis } from "../../core/instant.ts"
import { RequestError, TimeoutError } from "../cluster/cluster-view.ts"
import type { Action } from "./action.ts"
import type { Expectation, Position, RehearsalTest, ServiceLoad, TestStep } from "./file/settings.ts"
import type { Sample } from "./monitor.ts"
import { ActionError, Rehearsal, type RehearsalOptions } from "./rehearsal.ts"
import { figuresOf, type Traffic } from "./requests.ts"
import { duration } from "./words.ts"

/** All that one test needs: plain data, which another thread can be given. */
export interface TestRun extends RehearsalOptions {
  readonly test: RehearsalTest
  readonly loads: ReadonlyMap<string, ServiceLoad>
  readonly calls: ReadonlyMap<string, ReadonlyArray<string>>
}

export interface TestFailure {
  /** E.g. "vote errors: < 1%". */
  readonly expected: string
  /** E.g. "8.3%". */
  readonly actual: string
  /** Since the first step. */
  readonly after_ms: Millis
  readonly position: Position
  /** What happened in the cluster first. */
  readonly events: ReadonlyArray<{ readonly after_ms: Millis; readonly text: string }>
  /** Who failed to answer, if requests did fail. */
  readonly cause?: string
}

export interface TestOutcome {
  readonly title: string
  readonly seed: string | number
  readonly lasted_ms: Millis
  /** Undefined: everything was as expected. */
  readonly failure?: TestFailure
  readonly recording?: string
}

/** How often is looked while something has to come true. */
const interval: Millis = 100
const shownEvents = 12

/** Plays a test on a new cluster, up to its end or the first expectation that is not met. */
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
  const samples = () => new Map([...monitor.samples].map(([name, list]) => [descope(namespace, name), list]))
  for (const step of test.steps) {
    const missed =
      step.kind === "step"
        ? attempt(rehearsal, step.step)
        : expect(rehearsal, step, started, () => ({ samples: samples(), loads, calls }))
    if (missed === undefined) continue
    const events = cluster.events.filter(({ at }) => at >= started).slice(0, shownEvents)
    const cause = mainCause(samples().get(missed.service ?? "") ?? [], started, rehearsal.now)
    const plain = (text: string): string => text.replaceAll(`${namespace}_`, "")
    return {
      expected: missed.expected,
      actual: missed.actual,
      after_ms: rehearsal.now - started,
      position: step.position,
      events: events.map(({ at, text }) => ({ after_ms: at - started, text: plain(text) })),
      ...(cause !== undefined && { cause: plain(cause) }),
    }
  }
  return undefined
}

/** What kept requests from being answered for the longest time. */
function mainCause(samples: ReadonlyArray<Sample>, from: Instant, to: Instant): string | undefined {
  const times = new Map<string, Millis>()
  samples.forEach(({ at, cause }, i) => {
    const span = (samples[i + 1]?.at ?? to) - Math.max(at, from)
    if (cause !== undefined && span > 0) times.set(cause, (times.get(cause) ?? 0) + span)
  })
  return [...times].sort(([, a], [, b]) => b - a)[0]?.[0]
}

interface Missed {
  /** Undefined: it was a step. */
  readonly service?: string
  readonly expected: string
  readonly actual: string
}

function attempt(rehearsal: Rehearsal, step: Action): Missed | undefined {
  try {
    rehearsal.do(step)
    return undefined
  } catch (error) {
    if (!(error instanceof ActionError || error instanceof TimeoutError || error instanceof RequestError)) throw error
    const [reason = ""] = error.message.split("\n")
    return { expected: `${Object.keys(step)[0]} to be possible`, actual: `impossible: ${reason}` }
  }
}

function expect(
  rehearsal: Rehearsal,
  { expectations, within, during }: Extract<TestStep, { kind: "expect" }>,
  started: Instant,
  traffic: () => Traffic,
): Missed | undefined {
  const from = during === undefined ? started : rehearsal.now
  if (during !== undefined) rehearsal.run(during)
  const firstMissed = (): Missed | undefined => {
    const seen = traffic()
    for (const expectation of expectations) {
      const actual = actualOf(expectation, seen, from, rehearsal.now, during !== undefined)
      if (!holds(expectation, actual.value)) {
        const time =
          during === undefined
            ? within === undefined
              ? ""
              : ` within ${duration(within)}`
            : ` during ${duration(during)}`
        return { service: expectation.service, expected: `${expectation.text}${time}`, actual: actual.text }
      }
    }
    return undefined
  }
  const end = rehearsal.now + (within ?? 0)
  for (;;) {
    const missed = firstMissed()
    if (missed === undefined || rehearsal.now >= end) return missed
    rehearsal.run(interval)
  }
}

/** The figure as it is now, or over the time that counts; of replicas, the worst that there was. */
function actualOf(
  { service, figure, value }: Expectation,
  traffic: Traffic,
  from: Instant,
  to: Instant,
  always: boolean,
): { readonly value: number; readonly text: string } {
  const samples = traffic.samples.get(service)
  if (samples === undefined) return { value: Number.NaN, text: `there is no service ${service}` }
  if (figure === "replicas") {
    const first = samples.findLastIndex(({ at }) => at <= from)
    const counted = always ? samples.slice(Math.max(0, first)) : samples.slice(-1)
    const farthest = [...counted].sort((a, b) => Math.abs(b.running - value) - Math.abs(a.running - value))[0]
    const { running = 0, desired = 0 } = farthest ?? {}
    return { value: running, text: `${running}/${desired}` }
  }
  const figures = figuresOf(service, traffic, from, to)
  if (figure === "errors") return { value: figures.errors, text: `${Number((figures.errors * 100).toPrecision(3))}%` }
  const time = figure === "outage" ? figures.outage_ms : figures[figure]
  return { value: time, text: duration(time) }
}

function holds({ comparison, value }: Expectation, actual: number): boolean {
  switch (comparison) {
    case "<":
      return actual < value
    case "<=":
      return actual <= value
    case ">":
      return actual > value
    case ">=":
      return actual >= value
    case "=":
      return actual === value
  }
}
