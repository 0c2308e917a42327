import type { Millis } from "../../core/instant.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { ColourDepth } from "./ansi.ts"
import { ansiLines } from "./ansi.ts"
import { changesBetween } from "./changes.ts"
import { picture, type Size } from "./picture.ts"
import { isConverged } from "./services.ts"

export interface PageOptions {
  readonly columns: number
  readonly depth: ColourDepth
  readonly unicode: boolean
  readonly hint?: ReadonlyArray<string>
}

/** The most events on a page. A page has no screen height that would limit them. */
const pageEvents_max = 12
const pageRows = 200

/** The overview as text for pipes and files, laid out for `pageRows` rows instead of the terminal's height. */
export function page(status: ClusterStatus, { columns, depth, unicode, hint = [] }: PageOptions): string {
  const size: Size = { columns, rows: pageRows }
  const lines = ansiLines(picture(status, size, { unicode, hint, events_max: pageEvents_max }), depth)
  return lines.map((line) => `${line}\n`).join("")
}

export interface FollowOptions extends PageOptions {
  readonly status: () => ClusterStatus | Promise<ClusterStatus>
  readonly write: (text: string) => unknown
  readonly signal: AbortSignal
  readonly interval_ms?: Millis
  /** How long the first picture waits for the cluster to settle. */
  readonly timeout_ms?: Millis
  /** Called when a status cannot be read, and not again until one has been read. */
  readonly onError?: (error: unknown) => void
}

/**
 * Output without a terminal: the overview once the cluster has converged or `timeout_ms` has passed, then one line for
 * each event, until aborted. Rejects if the first status fails.
 */
export async function followLines(options: FollowOptions): Promise<void> {
  const { signal, interval_ms = 500, timeout_ms = 15_000 } = options
  let latest = await options.status()
  for (let waited = 0; !isConverged(latest) && waited < timeout_ms && !signal.aborted; waited += interval_ms) {
    await sleep(interval_ms, signal)
    latest = (await statusOr(options, () => {})) ?? latest
  }
  if (signal.aborted) return
  options.write(page(latest, options))
  let failing = false
  while (!signal.aborted) {
    await sleep(interval_ms, signal)
    if (signal.aborted) return
    const next = await statusOr(options, (error) => {
      if (!failing) options.onError?.(error)
      failing = true
    })
    if (next === undefined) continue
    failing = false
    for (const line of changesBetween(latest, next)) options.write(`${line}\n`)
    latest = next
  }
}

async function statusOr(options: FollowOptions, onError: (error: unknown) => void): Promise<ClusterStatus | undefined> {
  try {
    return await options.status()
  } catch (error) {
    onError(error)
    return undefined
  }
}

/** Waits for a time, or until the signal aborts. */
const sleep = (pause_ms: Millis, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) return resolve()
    const finish = () => {
      clearTimeout(timer)
      signal.removeEventListener("abort", finish)
      resolve()
    }
    const timer = setTimeout(finish, pause_ms)
    signal.addEventListener("abort", finish)
  })
