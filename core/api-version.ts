/** Which of two API levels ("1.41") is higher: below 0 when it is `b`. */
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

/** From which release of Docker on; newest first. */
const ranges: ReadonlyArray<readonly [release: string, range: ApiRange]> = [
  ["29.6", { apiVersion: "1.55", minApiVersion: "1.40" }],
  ["29.3", { apiVersion: "1.54", minApiVersion: "1.40" }],
  ["29.2", { apiVersion: "1.53", minApiVersion: "1.44" }],
  ["29.0", { apiVersion: "1.52", minApiVersion: "1.44" }],
]

/** Undefined before Docker 29. */
export const apiRangeOf = (release: string): ApiRange | undefined =>
  ranges.find(([since]) => atLeast(release, since))?.[1]
