// Schedules for an election with a workload. Each of their rounds hits the nodes just after a write is acknowledged,
// when a copy that is only in memory, or only on one node, is all that there is.

import type { Arbitrary } from "fast-check"
import { seeds } from "../property/arbitraries.ts"
import type { FastCheck } from "../property/fast-check.ts"
import type { ElectionSpec } from "./spec.ts"
import { type ElectionSchedule, type ElectionStep, fastLatency_ms, nodeIds } from "./steps.ts"

type Name = ElectionStep["do"]

/** The steps that can follow an acknowledgement. Only a blackout empties the memory of every copy at once. */
const ways: ReadonlyArray<Name> = ["crash", "blackout", "blackout", "isolate", "hide", "freeze", "outage"]

const rounds_max = 5

/** The length of a round in timeouts: its fault, and an election after it. */
const round_timeouts = 5

/** Such schedules, or undefined if none of the `wanted` steps can follow an acknowledgement. */
export function acknowledgedFaults(
  fc: FastCheck,
  { timeout_ms, store, sizes = [3, 4, 5] }: ElectionSpec,
  wanted: ReadonlyArray<Name>,
): Arbitrary<ElectionSchedule> | undefined {
  const allowed = ways.filter((name) => wanted.includes(name))
  if (allowed.length === 0) return undefined
  const span = (timeouts: number): number => Math.round(timeouts * timeout_ms)

  const round = fc.record({
    way: fc.constantFrom(...allowed),
    for_ms: fc.constantFrom(span(3), span(3), 0),
    hasSlowDisks: wanted.includes("disk") ? fc.boolean() : fc.constant(false),
  })
  // In a small cluster, one copy decides.
  const smallest = Math.min(...sizes)
  return fc
    .record({
      rounds: fc.array(round, { minLength: 1, maxLength: rounds_max, size: "max" }),
      size: fc.constantFrom(smallest, smallest, ...sizes),
      seed: seeds(fc),
    })
    .map(({ rounds, size, seed }): ElectionSchedule => {
      const hosts = [...nodeIds(size), ...(typeof store === "function" ? ["store"] : [])]
      const steps = rounds.flatMap(({ way, for_ms, hasSlowDisks }, i): Array<ElectionStep> => {
        const at_ms = span(i * round_timeouts)
        // A slow disk widens the time between an answer and a save that it has not waited for.
        const disks = hasSlowDisks ? hosts.map((host) => ({ at_ms, do: "disk", host, for_ms: span(1) }) as const) : []
        return [...disks, { at_ms: at_ms + 1, do: way, host: "acknowledger", for_ms }]
      })
      return { seed, size, latency_ms: fastLatency_ms(timeout_ms), drift: 0, origin: "leader", steps }
    })
}
