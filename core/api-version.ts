/**
 * Compares two versions, such as the API level "1.41". The result is negative if `b` is higher, and 0 if they are
 * equal.
 */
export function compareVersions(a: string, b: string): number {
  const left = a.split(".").map(Number)
  const right = b.split(".").map(Number)
  for (let i = 0; i < Math.max(left.length, right.length); i++) {
    const difference = (left[i] ?? 0) - (right[i] ?? 0)
    if (difference !== 0) return difference
  }
  return 0
}

export const atLeast = (level: string, wanted: string): boolean => compareVersions(level, wanted) >= 0

/** The API levels that an engine serves. */
export interface ApiRange {
  readonly apiVersion: string
  readonly minApiVersion: string
}

/** The API range of each Docker release that changed it, newest first. Simulated engines have nothing after 1.55. */
const ranges: ReadonlyArray<readonly [release: string, range: ApiRange]> = [
  ["29.6", { apiVersion: "1.55", minApiVersion: "1.40" }],
  ["29.3", { apiVersion: "1.54", minApiVersion: "1.40" }],
  ["29.2", { apiVersion: "1.53", minApiVersion: "1.44" }],
  ["29.0", { apiVersion: "1.52", minApiVersion: "1.44" }],
]

/** The API levels that a release of Docker serves, or undefined before Docker 29. */
export const apiRangeOf = (release: string): ApiRange | undefined =>
  ranges.find(([since]) => atLeast(release, since))?.[1]
