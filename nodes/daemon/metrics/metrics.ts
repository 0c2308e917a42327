import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import { format } from "effect/observability/PrometheusMetrics"

/** One metric at one moment. Counters only grow while the process runs. */
export interface Sample {
  readonly name: string
  readonly help: string
  readonly type: "counter" | "gauge"
  readonly value: number
  readonly labels?: Readonly<Record<string, string>>
}

/** The daemon's metrics. Some are read on each scrape; API requests are counted as they are answered. */
export class Metrics {
  /** This daemon's own registry, because several daemons may run in one process. */
  readonly #registry: Context.Service.Shape<typeof Metric.MetricRegistry> = new Map()
  readonly #context = Context.make(Metric.MetricRegistry, this.#registry)
  /** The request counters, by method and status. */
  readonly #requests = new Map<string, typeof requests>()
  readonly #sources: Array<() => ReadonlyArray<Sample>> = []

  /** Adds a source of samples, which is read on each scrape. */
  read(source: () => ReadonlyArray<Sample>): void {
    this.#sources.push(source)
  }

  /** Counts an API request. The client chooses the method freely, so only the usual ones get a label of their own. */
  answered(method: string, status: number, ms: number): void {
    const labels = { method: usualMethods.has(method) ? method : "other", code: String(status) }
    const key = `${labels.method} ${status}`
    const count = this.#requests.get(key) ?? Metric.withAttributes(requests, labels)
    this.#requests.set(key, count)
    count.updateUnsafe(1, this.#context)
    requestSeconds.updateUnsafe(ms / 1_000, this.#context)
  }

  /** Renders all metrics in Prometheus' text format. */
  render(): string {
    const counted = this.#run(format())
    const read = Effect.forEach(
      this.#sources.flatMap((source) => source()),
      record,
      { discard: true },
    )
    return (
      counted + Effect.runSync(Effect.provideService(Effect.andThen(read, format()), Metric.MetricRegistry, new Map()))
    )
  }

  #run<A>(effect: Effect.Effect<A>): A {
    return Effect.runSync(Effect.provideService(effect, Metric.MetricRegistry, this.#registry))
  }
}

const usualMethods = new Set(["GET", "HEAD", "POST", "PUT", "DELETE"])

const requests = Metric.counter("drydock_api_requests_total", { description: "Engine API requests that were answered" })

const requestSeconds = Metric.histogram("drydock_api_request_seconds", {
  description: "Duration of Engine API requests, including streams",
  boundaries: [0.001, 0.005, 0.02, 0.1, 0.5, 2, 10],
})

const record = (sample: Sample): Effect.Effect<void> => {
  const { name, help: description, type, value, labels = {} } = sample
  return type === "counter"
    ? Metric.update(Metric.withAttributes(Metric.counter(name, { description }), labels), value)
    : Metric.update(Metric.withAttributes(Metric.gauge(name, { description }), labels), value)
}

/** Metrics of the process: memory, CPU and so on. */
export function processSamples(): ReadonlyArray<Sample> {
  const memory = process.memoryUsage()
  const cpu = process.cpuUsage()
  return [
    gauge("process_resident_memory_bytes", "Resident memory of the process", memory.rss),
    gauge("drydock_heap_used_bytes", "JavaScript heap in use", memory.heapUsed),
    counter("process_cpu_seconds_total", "Processor time used", (cpu.user + cpu.system) / 1e6),
    gauge("process_start_time_seconds", "Start time of the process", Date.now() / 1_000 - process.uptime()),
  ]
}

export const gauge = (name: string, help: string, value: number, labels?: Sample["labels"]): Sample => ({
  name,
  help,
  type: "gauge",
  value,
  ...(labels && { labels }),
})

export const counter = (name: string, help: string, value: number, labels?: Sample["labels"]): Sample => ({
  ...gauge(name, help, value, labels),
  type: "counter",
})
