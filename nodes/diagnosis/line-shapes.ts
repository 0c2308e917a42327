// Decides whether two lines of a log say the same. Only their form counts, so this works for any program and language.

/**
 * How much of a line is compared. The cost grows with the square of its length, and its beginning is enough to
 * distinguish it.
 */
const shapeLength_max = 600

/** Matches what follows the status in an access log, which only describes the visitor. */
const visitor = /(HTTP\/[\d.]+" \d{3}) .*/

/** A path or URL with its query, and a file's name. */
const path = /[^\s"'=([]*\/[^\s"']*|(?<=["'])[\w-]+\.[a-z]\w{1,4}(?=["'](?!:))/g

/**
 * A line without its times, counts, IDs and paths, which differ from one request to the next. The status of a failed
 * request stays: it is all that an access log shows.
 */
export function shapeOf(whole: string): string {
  const line = whole.slice(0, shapeLength_max)
  const status = /(?:" |\| |status\w{0,5}"?[:=] ?|response:| \/\S{0,200} )([45]\d\d)\b/i.exec(line)?.[1] ?? ""
  const shape = line
    .replace(visitor, "$1")
    .replace(path, "/")
    .replace(/[\w-]+/g, (word) => (/\d/.test(word) ? "0" : word))
  return status + shape.replace(/\s+/g, " ")
}

/**
 * How many values a word must have taken to count as a parameter. Two lines may differ in a word that matters, such as
 * "started" and "finished".
 */
const values_min = 3

/** The lines that a program has logged while all was well. A word that has taken several values is a parameter. */
export class UsualLines {
  readonly #shapes: ReadonlySet<string>
  /** How many of the shapes fit each pattern. */
  readonly #patterns = new Map<string, number>()

  constructor(lines: ReadonlyArray<string>) {
    this.#shapes = new Set(lines.map(shapeOf))
    for (const pattern of [...this.#shapes].flatMap(patternsOf))
      this.#patterns.set(pattern, (this.#patterns.get(pattern) ?? 0) + 1)
  }

  has(shape: string): boolean {
    return (
      this.#shapes.has(shape) || patternsOf(shape).some((pattern) => (this.#patterns.get(pattern) ?? 0) >= values_min)
    )
  }
}

/** The shape with each of its words left out in turn. */
const patternsOf = (shape: string): ReadonlyArray<string> =>
  Array.from(
    shape.matchAll(/[\p{L}_-]+/gu),
    ({ 0: word, index }) => `${shape.slice(0, index)}\n${shape.slice(index + word.length)}`,
  )
