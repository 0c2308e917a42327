import { setTimeout as pause } from "node:timers/promises"

/**
 * Time after which an operation counts as hung. Not a performance limit: loaded hosts may be many times slower than
 * idle ones.
 */
export const hang_ms = 100_000

export interface EventuallyOptions {
  readonly every_ms?: number
  /** Longer than usual, for what is much work. */
  readonly timeout_ms?: number
  /** What the error shows besides the reason: a log, a screen. */
  readonly context?: () => string
}

/**
 * Polls until the attempt neither throws nor returns false, and returns its result. Fails with the last error when it
 * hangs.
 */
export async function eventually<A>(
  what: string,
  attempt: () => A | Promise<A>,
  { every_ms = 20, timeout_ms = hang_ms, context = () => "" }: EventuallyOptions = {},
): Promise<Exclude<A, false>> {
  const end = performance.now() + timeout_ms
  for (;;) {
    let reason = ""
    try {
      const given = await attempt()
      if (given !== false) return given as Exclude<A, false>
    } catch (error) {
      reason = `: ${error instanceof Error ? error.message : error}`
    }
    if (performance.now() > end) throw new Error(`timed out waiting for: ${what}${reason}\n${context()}`)
    await pause(every_ms)
  }
}
