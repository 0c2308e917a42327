// Storms that depose several leaders in a row, each at a point of its own work. They give the nodes logs that conflict,
// as in figures 7 and 8 of the Raft paper. The search sees no log, so it tells those points by the time since the win.

import type { Arbitrary } from "fast-check"
import { seeds } from "../property/arbitraries.ts"
import type { FastCheck } from "../property/fast-check.ts"
import type { ElectionSpec } from "./spec.ts"
import { type ElectionSchedule, type ElectionStep, fastLatency_ms, nodeIds } from "./steps.ts"

type Name = ElectionStep["do"]

/** What the rounds of one run have in common. Each history needs the same fault several times. */
interface Theme {
  /** The ways to depose a leader. */
  readonly ways: ReadonlyArray<Name>
  /** The faults of which one lasts through all rounds. */
  readonly backgrounds: ReadonlyArray<Name | undefined>
  /** How long a leader may work before it is deposed, in timeouts. */
  readonly reigns: ReadonlyArray<number>
  /** The fewest nodes, if it matters. */
  readonly size_min?: number
}

/** At once, after the round trips of a first commit, or in the middle of its work. */
const anyReign = [0, 0, 0.03, 0.08, 0.2, 0.5, 1, 3]

const themes: ReadonlyArray<Theme> = [
  // A leader goes on writing alone.
  { ways: ["isolate", "isolate", "crash"], backgrounds: [undefined], reigns: anyReign },
  // Late messages meet a log that has moved on.
  { ways: ["isolate", "crash"], backgrounds: ["delay", "delay", "duplicate", "drop"], reigns: anyReign },
  // A leader still reaches one follower, which gets a partial copy. In a smaller cluster, those two block an election.
  { ways: ["split"], backgrounds: [undefined], reigns: [0.03, 0.4, 0.5], size_min: 5 },
  // A follower loses what it has not saved, and the leader is not there to send it again.
  { ways: ["blackout"], backgrounds: ["disk"], reigns: [0.5, 1, 3] },
]

const rounds_max = 24

/** How long a round is expected to take, in timeouts. */
const round_timeouts = 2

/** Schedules of successions, or undefined if none of the `wanted` steps can depose a leader. */
export function successions(
  fc: FastCheck,
  spec: ElectionSpec,
  wanted: ReadonlyArray<Name>,
): Arbitrary<ElectionSchedule> | undefined {
  const all = themes.flatMap((theme) => successionsOf(fc, spec, wanted, theme) ?? [])
  return all.length > 0 ? fc.oneof(...all) : undefined
}

function successionsOf(
  fc: FastCheck,
  { timeout_ms, sizes: allSizes = [3, 4, 5] }: ElectionSpec,
  wanted: ReadonlyArray<Name>,
  theme: Theme,
): Arbitrary<ElectionSchedule> | undefined {
  const ways = theme.ways.filter((name) => wanted.includes(name))
  const backgrounds = theme.backgrounds.filter((name) => name === undefined || wanted.includes(name))
  const sizes = allSizes.filter((size) => size >= (theme.size_min ?? 0))
  if (ways.length === 0 || backgrounds.length === 0 || sizes.length === 0) return undefined
  const span = (timeouts: number): number => Math.round(timeouts * timeout_ms)

  const round = fc.record({
    way: fc.constantFrom(...ways),
    after_ms: fc.constantFrom(...theme.reigns.map(span)),
    // The shorter one lets a leader return while its successor still works.
    for_ms: fc.constantFrom(span(6), span(6), span(1.5)),
    other: fc.integer({ min: 0, max: Math.max(...sizes) - 1 }),
  })
  // In a small cluster, one copy decides.
  const smallest = Math.min(...sizes)
  return fc
    .record({
      rounds: fc.array(round, { maxLength: rounds_max, size: "max" }),
      background: fc.constantFrom(...backgrounds),
      size: fc.constantFrom(smallest, smallest, ...sizes),
      seed: seeds(fc),
    })
    .map(({ rounds, background, size, seed }): ElectionSchedule => {
      const steps = rounds.map(
        ({ way, after_ms, for_ms, other }, i): ElectionStep => ({
          at_ms: 0,
          do: way,
          host: i === 0 ? "leader" : "elected",
          ...(way === "split" && { other: nodeIds(size)[other % size] ?? "n1" }),
          after_ms,
          for_ms,
          untilNext: true,
        }),
      )
      if (background !== undefined && steps.length > 0) {
        const fields = background === "disk" ? { host: "n1" } : { share: 0.2 }
        steps.unshift({ at_ms: 0, do: background, ...fields, for_ms: span(round_timeouts * rounds.length) })
      }
      return { seed, size, latency_ms: fastLatency_ms(timeout_ms), drift: 0, origin: "leader", steps }
    })
}
