/** One call of a client. `call` and `end` only order the calls; without an end the outcome is unknown. */
export interface TimelineCall {
  readonly client: string
  readonly text: string
  readonly call: number
  readonly end: number | undefined
  /** Whether no order of the calls explains this one's result. */
  readonly isSuspect: boolean
}

/**
 * Draws calls as bars from left to right, so that overlaps can be seen:
 *
 *     client 1  |---|         x1 := 1 -> true
 *     client 2        |---|   x1 -> 0   <- impossible
 */
export function drawTimeline(calls: ReadonlyArray<TimelineCall>): ReadonlyArray<string> {
  const instants = [...new Set(calls.flatMap(({ call, end }) => [call, end ?? call]))].sort((a, b) => a - b)
  const column = (instant: number): number => 2 * instants.indexOf(instant)
  const width = 2 * instants.length + 1
  const nameWidth = Math.max(0, ...calls.map(({ client }) => client.length))
  return calls
    .toSorted((a, b) => a.call - b.call)
    .map(({ client, text, call, end, isSuspect }) => {
      const from = column(call)
      const rest =
        end === undefined ? `${".".repeat(width - from - 2)}?` : `${"-".repeat(Math.max(0, column(end) - from - 1))}|`
      const bar = `${" ".repeat(from)}|${rest}`.padEnd(width)
      return `${client.padEnd(nameWidth)}  ${bar}  ${text}${isSuspect ? "   <- impossible" : ""}`
    })
}
