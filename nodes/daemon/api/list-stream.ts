import * as Effect from "effect/Effect"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type { Listing } from "../../manager/controlapi/listing.ts"

/** A portion of a list ends after so many characters or so much time, whichever comes first. */
const portion_characters = 256 * 1024
const portion_ms = 4

/** Reading the clock for every item would cost as much as filtering it. */
const itemsPerClockReading = 32

/** Turns a list into JSON text, a portion at a time. */
export class ListText {
  readonly #items: Iterator<unknown>
  #separator = "["
  #isDone = false

  constructor(list: Listing<unknown>) {
    this.#items = list[Symbol.iterator]()
  }

  get isDone(): boolean {
    return this.#isDone
  }

  /** It may be empty. */
  next(): string {
    const until = performance.now() + portion_ms
    let text = ""
    for (let count = 1; text.length < portion_characters; count++) {
      const { done, value } = this.#items.next()
      if (done) {
        this.#isDone = true
        return `${text}${this.#separator === "[" ? "[" : ""}]\n`
      }
      if (value !== undefined) {
        text += this.#separator + JSON.stringify(value)
        this.#separator = ","
      }
      if (count % itemsPerClockReading === 0 && performance.now() >= until) break
    }
    return text
  }
}

/** Lists that wait for their next portion. */
const waiting: Array<() => void> = []

/** Each turn of the event loop renders one portion of one list, however many clients are reading. */
function giveTurn(): void {
  const resume = waiting.shift()
  if (waiting.length > 0) setImmediate(giveTurn)
  resume?.()
}

const nextTurn: Effect.Effect<void> = Effect.callback((resume) => {
  if (waiting.push(() => resume(Effect.void)) === 1) setImmediate(giveTurn)
})

const contentType = "application/json"

/** A short list is sent whole. A long one is rendered no faster than its client reads it. */
export function listResponse(list: Listing<unknown>): HttpServerResponse.HttpServerResponse {
  const text = new ListText(list)
  const first = text.next()
  if (text.isDone) return HttpServerResponse.text(first, { contentType })
  const rest = Stream.paginate(text, () =>
    Effect.map(nextTurn, () => [[Buffer.from(text.next())], text.isDone ? Option.none() : Option.some(text)] as const),
  )
  return HttpServerResponse.stream(Stream.concat(Stream.make(Buffer.from(first)), rest), { contentType })
}
