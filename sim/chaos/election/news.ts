// What can be told about a message without knowing its protocol.
import type { Millis } from "../../../core/instant.ts"

/**
 * Matches the words of a message that may vary. Those with a digit do, such as terms, times and IDs. But a lone zero
 * often means "no", and binary data has only its length.
 */
const variable = /\(\d+ bytes\)|[\w.-]+/g

/** A message without the parts that differ from one of its kind to the next. */
export const shapeOf = (text: string): string =>
  text.replace(variable, (word) => (word === "0" || word[0] === "(" || !/\d/.test(word) ? word : "#"))

/**
 * Finds the moments at which a protocol does something. An answer is news if its link has carried none of its shape for
 * a timeout. So the answers to heartbeats and polls are routine, and votes are news.
 */
export class News {
  readonly #timeout_ms: Millis
  readonly #lastSentAt = new Map<string, Millis>()

  constructor(timeout_ms: Millis) {
    this.#timeout_ms = timeout_ms
  }

  /** Returns whether the message is news. */
  note(from: string, to: string, text: string, now: Millis): boolean {
    const key = `${from} ${to} ${shapeOf(text)}`
    const last = this.#lastSentAt.get(key) ?? Number.NEGATIVE_INFINITY
    this.#lastSentAt.set(key, now)
    return from !== to && now - last > this.#timeout_ms
  }
}

/** Cuts the middle out of a long message. Its type is mostly at its start, and its own fields at its end. */
export function withoutMiddle(text: string, length_max: number): string {
  const half = Math.floor(length_max / 2)
  return text.length > length_max ? `${text.slice(0, half)}...${text.slice(-half)}` : text
}

/** The text of a message without the headers of HTTP, which would leave no room for the body in a report's line. */
export const withoutHeaders = (text: string): string =>
  text.replace(/(HTTP\/1\.[01][^\\]*)\\r\\n.*?\\r\\n\\r\\n/g, "$1 ... ")
