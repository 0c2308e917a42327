import { setTimeout as pause } from "node:timers/promises"

export interface Visit {
  /** Both count from the start of the work. */
  readonly began_ms: number
  readonly ended_ms: number
  readonly error: string | undefined
}

/** Sends the requests in turn until the work is done, ten a second. One that hangs does not delay the next. */
export async function visitDuring(
  requests: ReadonlyArray<() => Promise<unknown>>,
  work: () => Promise<unknown>,
): Promise<ReadonlyArray<Visit>> {
  const start = performance.now()
  async function send(turn: number): Promise<Visit> {
    const began_ms = performance.now() - start
    const error = await requests[turn % requests.length]?.().then(() => undefined, String)
    return { began_ms, ended_ms: performance.now() - start, error }
  }

  const done = work().then(() => true)
  const visits: Array<Promise<Visit>> = []
  do visits.push(send(visits.length))
  while (!(await Promise.race([done, pause(100)])))
  return Promise.all(visits)
}

export function describeVisits(visits: ReadonlyArray<Visit>): string {
  const seconds = (time_ms: number): string => `${(time_ms / 1_000).toFixed(1)} s`
  const failed = visits.filter(({ error }) => error)
  const last = failed.at(-1)
  const slowest = Math.max(0, ...visits.map(({ began_ms, ended_ms, error }) => (error ? 0 : ended_ms - began_ms)))
  const until = last ? `, the last one sent after ${seconds(last.began_ms)}` : ""
  return `${failed.length} of ${visits.length} requests failed${until}; the slowest answer took ${seconds(slowest)}`
}
