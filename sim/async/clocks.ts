import { currentZone, wrap, type Zone } from "./zone.ts"

const elapsed_ms = ({ clock }: Zone): number => clock.now - clock.start

/** Makes `Date`, `performance.now` and the clocks of `process` show a zone's virtual time. */
export function wrapClocks(): void {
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

  wrap(performance, "now", ({ zone }) => elapsed_ms(zone))
  wrap(process, "uptime", ({ zone }) => elapsed_ms(zone) / 1_000)
  wrap(process.hrtime, "bigint", ({ zone }) => BigInt(elapsed_ms(zone)) * 1_000_000n)
  wrap(process, "hrtime", ({ zone }, [seconds, nanos]: readonly [number, number] = [0, 0]) => {
    const span_ms = elapsed_ms(zone) - seconds * 1_000 - nanos / 1e6
    return [Math.floor(span_ms / 1_000), Math.round((span_ms % 1_000) * 1e6)]
  })
}
