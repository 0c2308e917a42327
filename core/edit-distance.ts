/**
 * The number of characters to change, insert, delete or swap with their neighbour to turn one word into the other.
 * `swap` is the cost of a swap; with 2, the result is Levenshtein's distance.
 */
export function editDistance(a: string, b: string, swap = 1): number {
  let before: Array<number> = []
  let previous = Array.from({ length: b.length + 1 }, (_, j) => j)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const same = a[i - 1] === b[j - 1]
      const best = Math.min((previous[j] ?? 0) + 1, (row[j - 1] ?? 0) + 1, (previous[j - 1] ?? 0) + (same ? 0 : 1))
      const swapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      row.push(swapped ? Math.min(best, (before[j - 2] ?? 0) + swap) : best)
    }
    before = previous
    previous = row
  }
  return previous[b.length] ?? 0
}

const errorsAllowed = (candidate: string): number => Math.max(1, Math.min(2, Math.floor(candidate.length / 3)))

/**
 * The known words that are closest to `word`. A match may have up to two typing errors, or one if it has fewer than six
 * characters.
 */
export function closestMatches(word: string, known: ReadonlyArray<string>): Array<string> {
  const near = known
    // Filter by length first, which is much cheaper: each missing or extra character is an error.
    .filter((candidate) => Math.abs(candidate.length - word.length) <= errorsAllowed(candidate))
    .map((candidate) => ({ candidate, away: editDistance(word, candidate) }))
    .filter(({ candidate, away }) => away <= errorsAllowed(candidate))
    .sort((a, b) => a.away - b.away)
  return near.filter(({ away }) => away === near[0]?.away).map(({ candidate }) => candidate)
}

export const closestMatch = (word: string, known: ReadonlyArray<string>): string | undefined =>
  closestMatches(word, known)[0]
