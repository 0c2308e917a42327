// The last messages of each node, for the report of an election that has come to a halt.
import type { Millis } from "../../../core/instant.ts"
import { offset } from "../property/target.ts"
import { shapeOf, withoutHeaders, withoutMiddle } from "./news.ts"
import type { Exchange } from "./traffic.ts"

interface Envelope {
  readonly json: string | undefined
  readonly replyTo?: number | undefined
  readonly exchange?: Exchange | undefined
}

interface Entry {
  readonly at_ms: Millis
  readonly peer: string
  readonly envelope: Envelope
}

/** How many messages are kept at least: enough to look behind the heartbeats of several timeouts. */
const entries_min = 100
const shapes_max = 3
const text_max = 160

/** The text of a message. A request to a store is described without its password. */
const textOf = ({ envelope: { json, exchange, replyTo } }: Entry): string =>
  exchange && replyTo === undefined ? exchange.describe() : String(json)

function shorten(text: string): string {
  const line = withoutHeaders(text).replace(/[\s\p{Cc}]+/gu, " ")
  return withoutMiddle(line, text_max)
}

/** What one node has sent, or what has reached its host while it ran. */
export class LastMessages {
  readonly #entries: Array<Entry> = []

  add(at_ms: Millis, peer: string, envelope: Envelope): void {
    if (this.#entries.push({ at_ms, peer, envelope }) === 2 * entries_min) this.#entries.splice(0, entries_min)
  }

  /** The last message of each of the last few shapes, and how often that shape came. */
  describe(verb: "sent" | "got"): ReadonlyArray<string> {
    const byShape = new Map<string, Array<Entry>>()
    for (const entry of this.#entries) {
      const shape = shapeOf(textOf(entry))
      const alike = byShape.get(shape) ?? []
      // The shape that came last is the last key.
      byShape.delete(shape)
      byShape.set(shape, [...alike, entry])
    }
    if (byShape.size === 0) return [`${verb} nothing`]

    const preposition = verb === "sent" ? "to" : "from"
    return [...byShape.values()].slice(-shapes_max).flatMap((alike) => {
      const [first, last] = [alike[0], alike.at(-1)]
      if (first === undefined || last === undefined) return []
      const line = `${offset(last.at_ms)} ${verb} ${shorten(textOf(last))} ${preposition} ${last.peer}`
      const peers = [...new Set(alike.map(({ peer }) => peer))].sort().join(", ")
      const repeats = ` (${alike.length} like it since ${offset(first.at_ms)}, ${preposition} ${peers})`
      return [alike.length > 1 ? line + repeats : line]
    })
  }
}
