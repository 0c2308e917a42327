import type { Millis } from "../core/instant.ts"

/** Formats a duration: "3 s", "1 min 20 s", "0.4 s". */
export function duration(ms: Millis): string {
  if (ms < 9_950) return `${Number((ms / 1_000).toFixed(1))} s`
  const whole = Math.round(ms / 1_000)
  if (whole < 60) return `${whole} s`
  return whole % 60 === 0 ? `${whole / 60} min` : `${Math.floor(whole / 60)} min ${whole % 60} s`
}
