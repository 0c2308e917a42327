import * as fc from "fast-check"
import { describe, expect, it } from "vitest"
import type { Sample } from "../../rehearsal/monitor.ts"
import { figuresOf, type Traffic } from "../../rehearsal/requests.ts"

const sample = (at: number, running: number, answered: number): Sample => ({ at, desired: 2, running, answered })
const load = (capacity?: number) => ({ rate: 100, latency_ms: 20, ...(capacity !== undefined && { capacity }) })
const traffic = (samples: ReadonlyArray<Sample>, more: Partial<Traffic> = {}): Traffic => ({
  samples: new Map([["web", samples]]),
  loads: new Map([["web", load()]]),
  calls: new Map(),
  ...more,
})

describe("requests to a service", () => {
  it("fail in proportion to the share that is routed to unresponsive tasks", () => {
    const half = traffic([sample(0, 2, 1), sample(1_000, 1, 0.5), sample(3_000, 2, 1)])
    const { errors, outage_ms, p50 } = figuresOf("web", half, 0, 10_000)
    expect({ errors: errors.toFixed(3), outage_ms, p50 }).toEqual({ errors: "0.100", outage_ms: 0, p50: 20 })
  })

  it("fail when a dependency of the service is down", () => {
    const samples = new Map([
      ["web", [sample(0, 2, 1)]],
      ["db", [sample(0, 2, 1), sample(4_000, 0, 0)]],
    ])
    const chained = traffic([], {
      samples,
      calls: new Map([
        ["web", ["db"]],
        ["db", ["web"]],
      ]),
    })
    expect(figuresOf("web", chained, 0, 10_000)).toMatchObject({ errors: 0.6, outage_ms: 6_000 })
  })

  it("slow down and then fail when the load exceeds the tasks' capacity", () => {
    const crowded = (capacity: number) => traffic([sample(0, 2, 1)], { loads: new Map([["web", load(capacity)]]) })
    expect(figuresOf("web", crowded(500), 0, 1_000).p95).toBeLessThan(80)
    expect(figuresOf("web", crowded(52), 0, 1_000).p95).toBeGreaterThan(500)
    expect(figuresOf("web", crowded(25), 0, 1_000).errors).toBeCloseTo(0.5)
  })

  it("have a valid error rate, outage and percentiles for any samples", () => {
    const states = fc.array(
      fc.record({ span: fc.integer({ min: 1, max: 9_999 }), answered: fc.double({ min: 0, max: 1, noNaN: true }) }),
      { minLength: 1, maxLength: 9 },
    )
    fc.assert(
      fc.property(states, fc.integer({ min: 1, max: 500 }), (spans, capacity) => {
        let at = 0
        const samples = spans.map(({ span, answered }) => {
          at += span
          return sample(at - span, 1, answered)
        })
        const found = figuresOf("web", traffic(samples, { loads: new Map([["web", load(capacity)]]) }), 0, at)
        expect(found.errors).toBeGreaterThanOrEqual(-1e-9)
        expect(found.errors).toBeLessThanOrEqual(1 + 1e-9)
        expect(found.outage_ms).toBeLessThanOrEqual(at)
        expect(found.p50).toBeLessThanOrEqual(found.p95)
        expect(found.p95).toBeLessThanOrEqual(found.p99)
      }),
    )
  })
})
