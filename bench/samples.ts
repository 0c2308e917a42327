export type Samples = ReadonlyArray<number>

/** NaN without samples, so that a missing measurement never looks like a fast one. */
export function median(samples: Samples): number {
  const sorted = samples.toSorted((a, b) => a - b)
  const lower = sorted[(sorted.length - 1) >> 1] ?? Number.NaN
  const upper = sorted[sorted.length >> 1] ?? Number.NaN
  return (lower + upper) / 2
}

const rounded = (value: number): string => value.toLocaleString("en-US", { maximumSignificantDigits: 3 })

/** The median and the range: "420 (390 to 510)". */
export function summary(samples: Samples): string {
  if (samples.length === 0) return "not measured"
  const range = `${rounded(Math.min(...samples))} to ${rounded(Math.max(...samples))}`
  return `${rounded(median(samples))} (${samples.length === 1 ? "one sample" : range})`
}

/** The ratio of the medians. */
export const ratio = (samples: Samples, reference: Samples): string => (median(samples) / median(reference)).toFixed(2)

/** Takes samples one after the other. */
export async function repeat<A>(rounds: number, measure: () => Promise<A>): Promise<ReadonlyArray<A>> {
  const samples: Array<A> = []
  for (let round = 0; round < rounds; round++) samples.push(await measure())
  return samples
}
