/** A part of a text. `end` is the first index after it. */
export interface Span {
  readonly start: number
  readonly end: number
}

/** Replaces parts of a text with `***`. Parts that touch or overlap become one. */
export function masked(text: string, spans: Iterable<Span>): string {
  let result = ""
  let done: number | undefined
  for (const { start, end } of [...spans].sort((a, b) => a.start - b.start)) {
    if (done === undefined || start > done) result += `${text.slice(done, start)}***`
    done = Math.max(done ?? 0, end)
  }
  return result + text.slice(done)
}
