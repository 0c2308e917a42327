import type { Instant, Millis } from "../../core/instant.ts"
import type { ServiceLoad } from "./file/settings.ts"
import type { Sample } from "./monitor.ts"

/** What requests to a service met with over a time. */
export interface RequestFigures {
  /** The share that failed, 0 to 1. */
  readonly errors: number
  /** How long all of them failed. */
  readonly outage_ms: Millis
  /** Times until an answer, of those that got one. */
  readonly p50: Millis
  readonly p95: Millis
  readonly p99: Millis
}

/** What is known of a stack's traffic. */
export interface Traffic {
  readonly samples: ReadonlyMap<string, ReadonlyArray<Sample>>
  readonly loads: ReadonlyMap<string, ServiceLoad>
  /** A request that needs another service fails with it. */
  readonly calls: ReadonlyMap<string, ReadonlyArray<string>>
}

const usual: ServiceLoad = { rate: 1, latency_ms: 20 }
/** A client that waits longer gives up. */
const clientTimeout: Millis = 10_000

/** Between two samples of the services involved everything is constant: rates are computed, no request is played. */
export function figuresOf(service: string, traffic: Traffic, from: Instant, to: Instant): RequestFigures {
  const involved = [...calledBy(service, traffic.calls)]
  const changes = involved.flatMap((name) => (traffic.samples.get(name) ?? []).map(({ at }) => at))
  const times = [...new Set([from, ...changes.filter((at) => at > from && at < to)])].sort((a, b) => a - b)
  const spans = times.map((at, i) => {
    const span = (times[i + 1] ?? to) - at
    const own = stateOf(service, traffic, at)
    const answered = involved.reduce((share, name) => share * stateOf(name, traffic, at).answered, 1)
    return { span, answered, wait: own.wait }
  })
  const total = Math.max(1, to - from)
  const answered = spans.reduce((sum, { span, answered }) => sum + span * answered, 0)
  const { latency_ms } = traffic.loads.get(service) ?? usual
  const quantile = (share: number): Millis => latencyQuantile(spans, latency_ms, answered, share)
  return {
    errors: to > from ? 1 - answered / total : 1 - (spans[0]?.answered ?? 0),
    outage_ms: spans.reduce((sum, { span, answered }) => sum + (answered === 0 ? span : 0), 0),
    p50: quantile(0.5),
    p95: quantile(0.95),
    p99: quantile(0.99),
  }
}

/** The service, and all that it needs to answer. */
function calledBy(service: string, calls: Traffic["calls"], seen: Set<string> = new Set()): ReadonlySet<string> {
  if (seen.has(service)) return seen
  seen.add(service)
  for (const called of calls.get(service) ?? []) calledBy(called, calls, seen)
  return seen
}

/** Waiting in a task's queue: with this probability, and then for this long on average. */
interface Wait {
  readonly probability: number
  readonly mean_ms: Millis
}

function stateOf(service: string, { samples, loads }: Traffic, at: Instant): { answered: number; wait: Wait } {
  const sample = samples.get(service)?.findLast((one) => one.at <= at)
  const none = { probability: 0, mean_ms: 0 }
  if (sample === undefined) return { answered: 0, wait: none }
  const { rate, capacity } = loads.get(service) ?? usual
  if (capacity === undefined || sample.running === 0) return { answered: sample.answered, wait: none }
  const perTask = (rate * sample.answered) / sample.running
  // What comes faster than it is answered queues up until clients give up.
  if (perTask >= capacity)
    return { answered: (sample.answered * capacity) / perTask, wait: { probability: 1, mean_ms: clientTimeout } }
  return { answered: sample.answered, wait: { probability: perTask / capacity, mean_ms: 1_000 / (capacity - perTask) } }
}

/** Service times are log-normal: these are factors of the median, each for as many requests. */
const spread = [
  -1.89, -1.35, -1.05, -0.82, -0.63, -0.46, -0.3, -0.15, 0, 0.15, 0.3, 0.46, 0.63, 0.82, 1.05, 1.35, 1.89,
].map((z) => Math.exp(0.6 * z))

/** The time within which this share of the answered requests had their answer. */
function latencyQuantile(
  spans: ReadonlyArray<{ readonly span: Millis; readonly answered: number; readonly wait: Wait }>,
  median: Millis,
  total: number,
  share: number,
): Millis {
  if (total <= 0) return clientTimeout
  const within = (time: Millis): number =>
    spans.reduce((sum, { span, answered, wait: { probability, mean_ms } }) => {
      const done = spread.reduce((found, factor) => {
        const left = time - factor * median
        return found + (left < 0 ? 0 : 1 - probability * Math.exp(-left / Math.max(mean_ms, 1e-9)))
      }, 0)
      return sum + (span * answered * done) / spread.length
    }, 0)
  let [low, high] = [0, 6 * clientTimeout]
  while (high - low > 0.5) {
    const middle = (low + high) / 2
    if (within(middle) < share * total) low = middle
    else high = middle
  }
  return Math.round(high)
}
