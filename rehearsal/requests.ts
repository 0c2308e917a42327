import type { Instant, Millis } from "../core/instant.ts"
import { clientTimeout } from "../sim/ports/entry.ts"
import type { Action } from "./action.ts"
import type { ServiceLoad } from "./file/settings.ts"
import type { Sample } from "./monitor.ts"

/** Errors and response times of a service's requests over a period. */
export interface RequestFigures {
  /** The share of requests that failed, 0 to 1. */
  readonly errors: number
  /** The total time during which every request failed. */
  readonly outage_ms: Millis
  /** Percentiles of the response time, among the requests that were answered. */
  readonly p50: Millis
  readonly p95: Millis
  readonly p99: Millis
}

export interface TrafficChange {
  readonly at: Instant
  readonly action: Action
}

/** What is known of a stack's traffic. */
export interface Traffic {
  /**
   * The samples of each service. A dependency without samples, such as an external database, responds unless a step
   * makes it fail.
   */
  readonly samples: ReadonlyMap<string, ReadonlyArray<Sample>>
  readonly loads: ReadonlyMap<string, ServiceLoad>
  /** Which services call which. A request fails if a service that it needs fails. */
  readonly calls: ReadonlyMap<string, ReadonlyArray<string>>
  /** The actions of the test so far, oldest first. */
  readonly changes?: ReadonlyArray<TrafficChange>
}

const usual: ServiceLoad = { rate: 1, latency_ms: 20 }

const hour: Millis = 3_600_000
/** Load that grows over time does so in this many steps. */
const rampSteps = 50

/** A period in which a service's state and load are constant. `weight` is proportional to its number of requests. */
interface Span extends State {
  readonly at: Instant
  readonly length: Millis
  readonly weight: number
}

/**
 * Splits a period into spans. Everything is constant between two changes, so rates are computed instead of simulating
 * each request.
 */
export function spansOf(service: string, traffic: Traffic, from: Instant, to: Instant): ReadonlyArray<Span> {
  const involved = [...calledBy(service, traffic.calls)]
  const changes = [
    ...involved.flatMap((name) => (traffic.samples.get(name) ?? []).map(({ at }) => at)),
    ...(traffic.changes ?? []).flatMap((change) => turnsOf(change, to)),
  ]
  const times = [...new Set([from, ...changes.filter((at) => at > from && at < to)])].sort((a, b) => a - b)
  return times.map((at, i) => {
    const length = (times[i + 1] ?? to) - at
    const answered = involved.reduce((share, name) => share * stateOf(name, traffic, at).answered, 1)
    // A period of length 0 counts as 1 ms, so that a single instant still has a weight.
    return {
      ...stateOf(service, traffic, at),
      at,
      length,
      answered,
      weight: (to > from ? length : 1) * rateOf(service, traffic, at),
    }
  })
}

export function figuresOf(service: string, traffic: Traffic, from: Instant, to: Instant): RequestFigures {
  const spans = spansOf(service, traffic, from, to)
  const sum = (of: (span: Span) => number): number => spans.reduce((all, span) => all + of(span), 0)
  const [total, answered] = [sum(({ weight }) => weight), sum((span) => span.weight * span.answered)]
  const { latency_ms, timeout_ms = clientTimeout } = traffic.loads.get(service) ?? usual
  const quantile = (share: number): Millis => Math.min(timeout_ms, latencyQuantile(spans, latency_ms, answered, share))
  return {
    errors: total > 0 ? 1 - answered / total : 0,
    outage_ms: sum((span) => (span.answered === 0 ? span.length : 0)),
    p50: quantile(0.5),
    p95: quantile(0.95),
    p99: quantile(0.99),
  }
}

/** The instants at which an action changes the traffic. */
function turnsOf({ at, action }: TrafficChange, to: Instant): ReadonlyArray<Instant> {
  const series = (first: Instant, gap: Millis, count: number) =>
    Array.from({ length: count + 1 }, (_, i) => first + i * gap)
  if ("load" in action)
    return Object.values(action.load).flatMap(({ over_ms }) => series(at, over_ms / rampSteps, rampSteps))
  if ("clock" in action) return [at, ...series(at - (action.clock % hour), hour, Math.ceil((to - at) / hour))]
  return "fail" in action ? [at, ...Object.values(action.fail).map((span) => at + span)] : [at]
}

const changesUntil = ({ changes = [] }: Traffic, at: Instant): ReadonlyArray<TrafficChange> =>
  changes.filter((change) => change.at <= at)

/** The requests per second, from the last `load` step, or else from the hour of the day. */
function rateOf(service: string, traffic: Traffic, at: Instant): number {
  const changes = changesUntil(traffic, at)
  for (const [i, { at: since, action }] of [...changes.entries()].reverse()) {
    const load = "load" in action ? action.load[service] : undefined
    if (load === undefined) continue
    if (at >= since + load.over_ms) return load.rate
    const before = rateOf(service, { ...traffic, changes: changes.slice(0, i) }, since)
    return before + ((load.rate - before) * (at - since)) / load.over_ms
  }
  const { rate, hours = [] } = traffic.loads.get(service) ?? usual
  const time = changes.reduce(
    (known, change) => ("clock" in change.action ? change.action.clock + at - change.at : known),
    0,
  )
  return hours.findLast(([begins]) => begins <= (time / hour) % 24)?.[1] ?? rate
}

/** The delay that `slow` steps add to a service's responses: its own, plus those of all services that it calls. */
function delayOf(service: string, traffic: Traffic, at: Instant): Millis {
  const delays = new Map(
    changesUntil(traffic, at).flatMap(({ action }) => ("slow" in action ? Object.entries(action.slow) : [])),
  )
  return [...calledBy(service, traffic.calls)].reduce((sum, name) => sum + (delays.get(name) ?? 0), 0)
}

/** The service, and every service that it calls, directly or through others. */
export function calledBy(service: string, calls: Traffic["calls"], seen: Set<string> = new Set()): ReadonlySet<string> {
  if (seen.has(service)) return seen
  seen.add(service)
  for (const called of calls.get(service) ?? []) calledBy(called, calls, seen)
  return seen
}

/** The wait in a task's queue: its probability, and its average length. */
interface Wait {
  readonly probability: number
  readonly mean_ms: Millis
}

interface State {
  readonly answered: number
  readonly wait: Wait
  readonly delay_ms: Millis
}

function stateOf(service: string, traffic: Traffic, at: Instant): State {
  const { latency_ms, capacity: usually, timeout_ms = clientTimeout } = traffic.loads.get(service) ?? usual
  const delay_ms = delayOf(service, traffic, at)
  const state = (answered: number, probability = 0, mean_ms = 0): State => ({
    answered,
    delay_ms,
    wait: { probability, mean_ms },
  })
  if (latency_ms + delay_ms > timeout_ms) return state(0)
  const samples = traffic.samples.get(service)
  if (samples === undefined) {
    const isGone = changesUntil(traffic, at).some(
      ({ at: since, action }) => "fail" in action && at < since + (action.fail[service] ?? 0),
    )
    return state(isGone ? 0 : 1)
  }
  const { answered = 0, running = 0 } = samples.findLast((one) => one.at <= at) ?? {}
  if (usually === undefined || running === 0) return state(answered)
  // Little's law: a task handles a fixed number of requests at once, and those that take longer leave room for fewer.
  const capacity = delay_ms === 0 ? usually : (usually * latency_ms) / (latency_ms + delay_ms)
  const perTask = (rateOf(service, traffic, at) * answered) / running
  // When requests arrive faster than they are answered, they queue up until clients time out.
  if (perTask >= capacity) return state((answered * capacity) / perTask, 1, timeout_ms)
  return state(answered, perTask / capacity, 1_000 / (capacity - perTask))
}

/** Service times are log-normal: these are factors of the median, each for an equal share of the requests. */
const spread = [
  -1.89, -1.35, -1.05, -0.82, -0.63, -0.46, -0.3, -0.15, 0, 0.15, 0.3, 0.46, 0.63, 0.82, 1.05, 1.35, 1.89,
].map((z) => Math.exp(0.6 * z))

/** A quantile of the response time: `share` of the answered requests were answered within it. */
function latencyQuantile(spans: ReadonlyArray<Span>, median: Millis, total: number, share: number): Millis {
  if (total <= 0) return clientTimeout
  const within = (time: Millis): number =>
    spans.reduce((sum, { weight, answered, delay_ms, wait: { probability, mean_ms } }) => {
      const done = spread.reduce((found, factor) => {
        const left = time - delay_ms - factor * median
        return found + (left < 0 ? 0 : 1 - probability * Math.exp(-left / Math.max(mean_ms, 1e-9)))
      }, 0)
      return sum + (weight * answered * done) / spread.length
    }, 0)
  let [low, high] = [0, 6 * clientTimeout]
  while (high - low > 0.5) {
    const middle = (low + high) / 2
    if (within(middle) < share * total) low = middle
    else high = middle
  }
  return Math.round(high)
}
