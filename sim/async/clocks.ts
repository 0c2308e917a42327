import os from "node:os"
import hooks, { type MarkOptions, type MeasureOptions } from "node:perf_hooks"
import { hours, type Millis } from "../../core/instant.ts"
import { currentZone, outside, refuseCalls, wrap, wrapGetter, type Zone } from "./zone.ts"

const elapsed_ms = ({ clock }: Zone): Millis => clock.now - clock.start

/** The time since the host's boot, from which Linux counts its monotonic clock. */
const uptime_ms = (zone: Zone): Millis => (zone.clock.uptime_ms ?? hours(24)) + elapsed_ms(zone)

/** Makes each of Node's clocks show a zone's virtual time, or report its use. */
export function wrapClocks(): void {
  wrapDate()
  wrapTemporal()
  wrapMonotonicClocks()
  wrapCpuTimes()
  refuseCalls("clock", "Atomics", Atomics, ["wait", "waitAsync"])
  wrapGetter(Event.prototype, "timeStamp", ({ zone, original }) => {
    zone.clock.report("clock", "read an event's timeStamp, which uses the real clock")
    return original()
  })
}

function wrapDate(): void {
  wrap(Date, "now", ({ zone }) => zone.clock.now)
  globalThis.Date = new Proxy(Date, {
    construct(target, args, newTarget) {
      const zone = args.length === 0 ? currentZone() : undefined
      return Reflect.construct(target, zone ? [zone.clock.now] : args, newTarget)
    },
    apply: (target) => new target(target.now()).toString(),
  })
  // Keeps `date.constructor === Date` true.
  Date.prototype.constructor = Date

  // Without a date, these format the present.
  const { prototype } = Intl.DateTimeFormat
  wrap(prototype, "formatToParts", ({ zone, self, original }, date?: Date) =>
    date === undefined ? (self as Intl.DateTimeFormat).formatToParts(zone.clock.now) : original(),
  )
  wrapGetter(prototype, "format", ({ original }) => {
    const format = original() as Intl.DateTimeFormat["format"]
    return (date: Date | number = Date.now()) => format(date)
  })
}

/** What is used of `Temporal`, which Node 20 has only behind a flag. */
interface TemporalApi {
  readonly Now: object
  readonly Instant: {
    fromEpochMilliseconds(at: number): { toZonedDateTimeISO(zone: unknown): Record<string, () => unknown> }
  }
}

function wrapTemporal(): void {
  const temporal: TemporalApi | undefined = Reflect.get(globalThis, "Temporal")
  if (temporal === undefined) return
  const { Now, Instant } = temporal
  const systemZone = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone
  wrap(Now, "instant", ({ zone }) => Instant.fromEpochMilliseconds(zone.clock.now))
  const conversions = {
    zonedDateTimeISO: undefined,
    plainDateTimeISO: "toPlainDateTime",
    plainDateISO: "toPlainDate",
    plainTimeISO: "toPlainTime",
  }
  for (const [name, conversion] of Object.entries(conversions)) {
    wrap(Now, name, ({ zone }, timeZone: unknown = systemZone()) => {
      const zoned = Instant.fromEpochMilliseconds(zone.clock.now).toZonedDateTimeISO(timeZone)
      return conversion ? zoned[conversion]?.() : zoned
    })
  }
  // Only the draft of Temporal has these.
  refuseCalls("clock", "Temporal.Now", Now, ["zonedDateTime", "plainDateTime", "plainDate"])
}

function wrapMonotonicClocks(): void {
  wrap(performance, "now", ({ zone }) => elapsed_ms(zone))
  wrapGetter(Object.getPrototypeOf(performance), "timeOrigin", ({ zone }) => zone.clock.origin ?? zone.clock.start)
  wrap(performance, "mark", ({ zone }, name: string, options?: MarkOptions) =>
    outside(() => performance.mark(name, { ...options, startTime: options?.startTime ?? elapsed_ms(zone) })),
  )
  wrap(
    performance,
    "measure",
    ({ zone, original }, name: string, start?: string | MeasureOptions | null, end?: string) => {
      const options: MeasureOptions = typeof start === "object" && start !== null ? start : { start: start ?? 0 }
      if ((end ?? options.end ?? options.duration) !== undefined) return original()
      const span = { detail: options.detail, start: options.start ?? 0, end: elapsed_ms(zone) }
      return outside(() => performance.measure(name, span))
    },
  )
  refuseCalls("clock", "performance", performance, ["timerify"])

  wrap(process, "uptime", ({ zone }) => elapsed_ms(zone) / 1_000)
  wrap(os, "uptime", ({ zone }) => uptime_ms(zone) / 1_000)
  wrap(process.hrtime, "bigint", ({ zone }) => BigInt(uptime_ms(zone)) * 1_000_000n)
  wrap(process, "hrtime", ({ zone }, [seconds, nanos]: readonly [number, number] = [0, 0]) => {
    const span_ms = uptime_ms(zone) - seconds * 1_000 - nanos / 1e6
    return [Math.floor(span_ms / 1_000), Math.round((span_ms % 1_000) * 1e6)]
  })
}

/** Code takes no virtual time, so a zone's process is always idle. */
function wrapCpuTimes(): void {
  for (const name of ["cpuUsage", "threadCpuUsage"].filter((name) => name in process))
    wrap(process, name, () => ({ user: 0, system: 0 }))
  wrap(process, "resourceUsage", ({ original }) => ({ ...Object(original()), userCPUTime: 0, systemCPUTime: 0 }))
  const times = { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 }
  wrap(os, "cpus", ({ original }) => (original() as Array<os.CpuInfo>).map((cpu) => ({ ...cpu, times })))
  wrap(os, "loadavg", () => [0, 0, 0])

  type Times = { readonly idle: number } | undefined
  for (const owner of [performance, hooks].filter((one) => "eventLoopUtilization" in one))
    wrap(owner, "eventLoopUtilization", ({ zone }, first: Times, second: Times) => {
      const idle = first && second ? first.idle - second.idle : elapsed_ms(zone) - (first?.idle ?? 0)
      return { idle, active: 0, utilization: 0 }
    })
}
