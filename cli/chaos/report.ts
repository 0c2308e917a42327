// What `drydock chaos` shows in a terminal.
import type { Progress } from "../../sim/chaos/runner.ts"
import type { Account } from "../../sim/chaos/suite.ts"

const number = (value: number): string => value.toLocaleString("en-US")

export function progressLine({ done, seeds, elapsed_ms, share }: Progress, columns: number): string {
  const bar = "█".repeat(Math.floor(20 * share)).padEnd(20, "░")
  const count = Number.isFinite(seeds) ? `${number(done)} of ${number(seeds)}` : number(done)
  return `${bar} ${count} seeds, ${Math.floor(elapsed_ms / 1_000)} s`.slice(0, columns - 1)
}

/** A list with commas, in indented lines that fit. */
function wrapped(items: ReadonlyArray<string>, columns: number): ReadonlyArray<string> {
  const lines: Array<string> = []
  for (const [i, item] of items.entries()) {
    const text = i < items.length - 1 ? `${item},` : item
    const fits = lines.length > 0 && `${lines.at(-1)} ${text}`.length < columns
    lines.push(`${fits ? lines.pop() : " "} ${text}`)
  }
  return lines.length > 0 ? lines : ["  none"]
}

function tally(names: ReadonlyArray<string>): ReadonlyArray<string> {
  const counts = new Map<string, number>()
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1)
  return [...counts].sort(([, a], [, b]) => b - a).map(([name, count]) => `${name} ${number(count)}`)
}

const bounds_s = [0.25, 0.5, 1, 2, 4, 8, Number.POSITIVE_INFINITY]

function histogram(times_ms: ReadonlyArray<number>, columns: number): ReadonlyArray<string> {
  const rows = bounds_s.map((upper, i) => {
    const lower = bounds_s[i - 1] ?? 0
    const count = times_ms.filter((time) => time >= lower * 1_000 && time < upper * 1_000).length
    return { label: Number.isFinite(upper) ? `under ${upper} s` : "longer", count }
  })

  const scale = Math.max(1, Math.min(40, columns - 26)) / Math.max(1, ...rows.map(({ count }) => count))
  return rows.map(({ label, count }) =>
    `  ${label.padEnd(12)} ${number(count).padStart(7)} ${"█".repeat(Math.ceil(count * scale))}`.trimEnd(),
  )
}

export function reportLines(account: Account, { done, elapsed_ms }: Progress, columns: number): ReadonlyArray<string> {
  const { steps, properties, untested, elections_ms, virtual_ms, remarks } = account
  const width = Math.min(columns, 100)
  const time = `${number(Math.round(virtual_ms / 60_000))} min of virtual time in ${Math.round(elapsed_ms / 1_000)} s`
  return [
    `Faults and other steps (${number(steps.length)})`,
    ...wrapped(tally(steps), width),
    "",
    "Properties that held",
    ...wrapped(properties, width),
    ...(untested.length > 0
      ? ["", `No step has tested the other ${untested.length}. Run more seeds to reach them.`]
      : []),
    "docs/internals/chaos-suites.md explains each step and property.",
    "",
    `Elections (${number(elections_ms.length)}), by how long the winner had no leader`,
    ...histogram(elections_ms, width),
    "",
    ...remarks,
    `no violation. ${number(done)} ${done === 1 ? "seed" : "seeds"}, ${time}`,
  ]
}
