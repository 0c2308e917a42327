import type { Arbitrary } from "fast-check"
import { type FastCheck, seeds } from "../property/arbitraries.ts"
import { type ElectionSpec, setupOf } from "./spec.ts"
import { type ElectionSchedule, type ElectionStep, nodeIds, stepNames, stepTable } from "./steps.ts"

/** Schedules whose spans scale with the election's timeout. The first of each list of constants is what it shrinks to. */
export function electionSchedules(fc: FastCheck, spec: ElectionSpec): Arbitrary<ElectionSchedule> {
  const { timeout_ms, sizes = [3, 4, 5], drift = 0.01, faults } = spec
  const wanted = stepNames(setupOf(spec)).filter(
    (name) => faults === undefined || faults.includes(name) || faults.includes(stepTable[name].kind),
  )
  const names = wanted.filter((name) => name !== "lapse")
  const timeouts = (...shares: Array<number>): Arbitrary<number> =>
    fc.constantFrom(...shares.map((share) => Math.ceil(share * timeout_ms)))
  const index = fc.integer({ min: 0, max: Math.max(...sizes) })
  // Faults without a host need a contested election to do harm, so they are drawn twice as often.
  const weighted = [...names, ...names.filter((name) => !stepTable[name].fields.includes("host"))]
  // A lease is most at risk when its holder is frozen while a request is on its way.
  if (spec.store && names.includes("freeze")) weighted.push("freeze", "freeze", "freeze")
  if (names.includes("reset")) weighted.push("reset", "reset")
  const contested = spec.store ? "sender" : "new-term"
  const draft = fc.record({
    name: fc.constantFrom(weighted[0] ?? "crash", ...weighted.slice(1)),
    at_ms: timeouts(0, 0, 0.5, 1, 1.5, 2, 3, 4, 5, 6, 8),
    for_ms: timeouts(0, 0.3, 1, 2, 4, 8),
    aim: fc.constantFrom("leader", "sender", "elected", contested, contested, "any", "any", "any"),
    host: index,
    other: index,
    isLate: fc.boolean(),
    step_ms: timeouts(-2, 2, -100, 100),
    share: fc.constantFrom(0.2, 0.5, 0.8),
  })

  const mixed = fc
    .record({
      drafts: fc.array(draft, { maxLength: names.length > 0 ? 16 : 0, size: "max" }),
      size: fc.constantFrom(...sizes),
      latency_ms: timeouts(0.005, 0.02, 0.1),
      drift: fc.constantFrom(0, drift),
      origin: fc.constantFrom(undefined, "ready" as const, "leader" as const),
      seed: seeds(fc),
    })
    .map(({ drafts, seed, size, latency_ms, drift, origin }): ElectionSchedule => {
      const steps = drafts.map(({ name, at_ms, for_ms, aim, host, other, isLate, step_ms, share }): ElectionStep => {
        const { kind, fields } = stepTable[name]
        // No lease survives a store that forgets it or whose clock jumps.
        const hitsStore = spec.store !== undefined && kind !== "crash" && kind !== "clock"
        const idAt = (i: number): string => nodeIds(size)[i % (size + Number(hitsStore))] ?? "store"
        const hasHost = fields.includes("host")
        return {
          at_ms,
          do: name,
          ...(hasHost && { host: aim === "any" ? idAt(host) : aim }),
          ...(hasHost && aim !== "any" && isLate && { after_ms: latency_ms }),
          ...(fields.includes("other") && { other: idAt(other) }),
          ...(fields.includes("step_ms") && { step_ms }),
          ...(fields.includes("share") && { share }),
          for_ms: name === "reset" ? 0 : for_ms,
        }
      })
      return {
        seed,
        size,
        latency_ms,
        drift,
        ...(origin && { origin }),
        steps: steps.sort((a, b) => a.at_ms - b.at_ms),
      }
    })
  if (!wanted.includes("lapse")) return mixed

  // Drift takes a hundredth off a lease. That shows only on fast links, and while no other fault is in the way.
  const lapses = fc
    .record({ count: fc.integer({ min: 0, max: 6 }), size: fc.constantFrom(...sizes), seed: seeds(fc) })
    .map(({ count, size, seed }): ElectionSchedule => {
      const lapse = { do: "lapse", host: "sender", for_ms: Math.ceil(2 * timeout_ms) } as const
      const steps = Array.from({ length: count }, (_, i) => ({ at_ms: Math.ceil(3 * i * timeout_ms), ...lapse }))
      return { seed, size, latency_ms: 1, drift, origin: "leader", steps }
    })
  return fc.oneof({ arbitrary: mixed, weight: 5 }, { arbitrary: lapses, weight: 1 })
}
