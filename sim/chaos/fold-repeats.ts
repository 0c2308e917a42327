// Shortens the log of a failure. Each of its lines is a time, a space and what happened.
import { counted } from "../../core/counted.ts"

type Lines = ReadonlyArray<string>

interface Fold {
  /** How many lines the fold replaces. */
  readonly length: number
  readonly lines: Lines
}

const rounds_min = 3
const period_lines_max = 6

const timeOf = (line = ""): string => line.slice(0, line.indexOf(" "))
const textOf = (line = ""): string => line.slice(line.indexOf(" ") + 1)

/** Folds consecutive restarts into one line. They come in no order, so they are counted by node. */
function foldRestarts(story: Lines, start: number): Fold | undefined {
  const counts = new Map<string, number>()
  let end = start
  for (; ; end++) {
    const node = /^(\S+) restarts$/.exec(textOf(story[end]))?.[1]
    if (node === undefined) break
    counts.set(node, (counts.get(node) ?? 0) + 1)
  }

  const length = end - start
  if (length < rounds_min) return undefined
  const nodes = [...counts].map(([node, count]) => (count > 1 ? `${node} (${count} times)` : node)).sort()
  const line = `${timeOf(story[start])} ${length} restarts until ${timeOf(story[end - 1])}: ${nodes.join(", ")}`
  return { length, lines: [line] }
}

function foldCycle(story: Lines, start: number): Fold | undefined {
  for (let period = 1; period <= period_lines_max; period++) {
    let end = start + period
    while (end < story.length && textOf(story[end]) === textOf(story[end - period])) end++
    const rounds = Math.floor((end - start) / period)
    if (rounds < rounds_min) continue

    const length = rounds * period
    const what = period === 1 ? "that line repeats" : `those ${period} lines repeat`
    const note = `... ${what} ${counted(rounds - 1, "more time")}, until ${timeOf(story[start + length - 1])}`
    return { length, lines: [...story.slice(start, start + period), note] }
  }
  return undefined
}

/** Folds repeated lines. Only neighbours are folded, so that the order of different events stays visible. */
export function foldRepeats(story: Lines): Lines {
  const folded: Array<string> = []
  for (let start = 0; start < story.length; ) {
    const fold = foldRestarts(story, start) ?? foldCycle(story, start)
    folded.push(...(fold?.lines ?? story.slice(start, start + 1)))
    start += fold?.length ?? 1
  }
  return folded
}
