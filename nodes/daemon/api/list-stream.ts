import * as Effect from "effect/Effect"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type { Listing } from "../../manager/controlapi/listing.ts"

/** A portion of a response ends after this many characters or this much time, whichever comes first. */
const portion_characters = 256 * 1024
const portion_ms = 4

/**
 * The number of pieces between two readings of the clock. Reading it for every item would cost as much as filtering the
 * item.
 */
const piecesPerClockReading = 32

/** JSON text in small pieces. An empty piece lets the reader pause. */
type Pieces = Generator<string, void>

export function* listPieces(list: Listing<unknown>): Pieces {
  let separator = "["
  for (const item of list) {
    if (item === undefined) yield ""
    else {
      yield separator + JSON.stringify(item)
      separator = ","
    }
  }
  yield separator === "[" ? "[]" : "]"
}

/** The pieces of an object. Members that are arrays are yielded item by item. */
export function* objectPieces(object: object): Pieces {
  let separator = "{"
  for (const [name, value] of Object.entries(object)) {
    if (value === undefined) continue
    yield `${separator}${JSON.stringify(name)}:`
    if (Array.isArray(value)) yield* listPieces(value)
    else yield JSON.stringify(value)
    separator = ","
  }
  yield separator === "{" ? "{}" : "}"
}

/** Joins pieces into portions of a response's body. */
export class JsonPortions {
  readonly #pieces: Pieces
  #isDone = false

  constructor(pieces: Pieces) {
    this.#pieces = pieces
  }

  get isDone(): boolean {
    return this.#isDone
  }

  /** Returns the next portion, which may be empty. */
  next(): string {
    const until = performance.now() + portion_ms
    let text = ""
    for (let count = 1; text.length < portion_characters; count++) {
      const { done, value } = this.#pieces.next()
      if (done) {
        this.#isDone = true
        return `${text}\n`
      }
      text += value
      if (count % piecesPerClockReading === 0 && performance.now() >= until) break
    }
    return text
  }
}

/** Responses that wait for their next portion. */
const waiting: Array<() => void> = []

/**
 * Resumes the next waiting response. Each turn of the event loop renders only one portion, however many clients are
 * reading.
 */
function giveTurn(): void {
  const resume = waiting.shift()
  if (waiting.length > 0) setImmediate(giveTurn)
  resume?.()
}

const nextTurn: Effect.Effect<void> = Effect.callback((resume) => {
  if (waiting.push(() => resume(Effect.void)) === 1) setImmediate(giveTurn)
})

const contentType = "application/json"

/** Builds a JSON response. A short one is sent whole, and a long one is rendered no faster than its client reads it. */
function respond(pieces: Pieces): HttpServerResponse.HttpServerResponse {
  const text = new JsonPortions(pieces)
  const first = text.next()
  if (text.isDone) return HttpServerResponse.text(first, { contentType })
  const rest = Stream.paginate(text, () =>
    Effect.map(nextTurn, () => [[Buffer.from(text.next())], text.isDone ? Option.none() : Option.some(text)] as const),
  )
  return HttpServerResponse.stream(Stream.concat(Stream.make(Buffer.from(first)), rest), { contentType })
}

export const listResponse = (list: Listing<unknown>): HttpServerResponse.HttpServerResponse => respond(listPieces(list))

/** The response for an object with long lists. The object must not change while it is sent. */
export const objectResponse = (object: object): HttpServerResponse.HttpServerResponse => respond(objectPieces(object))
