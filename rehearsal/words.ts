import type { Millis } from "../core/instant.ts"

/** "3 s", "1 min 20 s", "0.4 s". */
export function duration(ms: Millis): string {
  if (ms < 9_950) return `${Number((ms / 1_000).toFixed(1))} s`
  const whole = Math.round(ms / 1_000)
  if (whole < 60) return `${whole} s`
  return whole % 60 === 0 ? `${whole / 60} min` : `${Math.floor(whole / 60)} min ${whole % 60} s`
}

/** Longer lists are cut short. */
const listed_max = 8

/** "a", "a or b", "a, b or c"; of many the first: "a, b, c, d, e, f, g and 23 more". */
export function listed(words: ReadonlyArray<string>, last: "and" | "or"): string {
  const shown = words.length > listed_max ? words.slice(0, listed_max - 1) : words.slice(0, -1)
  const rest = words.length > listed_max ? `${words.length - shown.length} more` : words.at(-1)
  return shown.length === 0 ? (rest ?? "") : `${shown.join(", ")} ${last} ${rest}`
}

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`
