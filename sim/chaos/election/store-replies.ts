// The kinds of replies that nodes get from their store. The moment between a reply and the node's next request is too
// short for a random crash, so a search ends with one run for each kind, which kills the node just then.
import type { Millis } from "../../../core/instant.ts"
import { shortened } from "../../../core/shown-text.ts"
import { shapeOf, withoutHeaders } from "./news.ts"
import type { Envelope } from "./process.ts"
import type { ElectionSchedule } from "./steps.ts"

/** A request of a node to the store, and the first data that the store has sent back. */
export interface StoreReply {
  readonly request: Envelope
  readonly reply: Envelope
}

/** The most kinds that a search tries. A random word in a request makes each of them a kind of its own. */
const kinds_max = 24
const text_max = 200
const raw_max = 1_000

/** The words of a message, without its escaped control characters and its numbers. */
const wordsOf = (text: string): ReadonlyArray<string> =>
  shapeOf(withoutHeaders(text).replace(/\\(u[\da-f]{4}|[bfnrt])|[\\",]/g, " ")).match(/[^\s\p{Cc}]+/gu) ?? []

/** The shape of raw data. Each word counts once, so that a list that grows keeps its shape. */
const outlineOf = ({ json }: Envelope): string => [...new Set(wordsOf(String(json).slice(0, raw_max)))].join(" ")

/** The kind of a reply, such as "SETNX leader # -> :0". Each `#` stands for a word with a digit. */
export function kindOf({ request, reply }: StoreReply): string {
  const asked = request.exchange ? wordsOf(request.exchange.describe()).join(" ") : outlineOf(request)
  return `${shortened(asked, text_max)} -> ${shortened(outlineOf(reply), text_max)}`
}

interface Sighting {
  readonly kind: string
  /** The shortest schedule in which the kind has come. */
  schedule: ElectionSchedule
  count: number
}

/** The kinds of replies in the runs of one search. */
export class StoreReplies {
  /** The sightings by the shape of their raw bytes, because describing a request may parse its whole connection. */
  readonly #byShape = new Map<string, Sighting>()
  readonly #byKind = new Map<string, Sighting>()

  note(schedule: ElectionSchedule, seen: StoreReply): void {
    const shape = `${outlineOf(seen.request)} -> ${outlineOf(seen.reply)}`
    let sighting = this.#byShape.get(shape)
    if (sighting === undefined) {
      const kind = kindOf(seen)
      sighting = this.#byKind.get(kind) ?? { kind, schedule, count: 0 }
      this.#byKind.set(kind, sighting)
      this.#byShape.set(shape, sighting)
    }
    sighting.count++
    if (schedule.steps.length < sighting.schedule.steps.length) sighting.schedule = schedule
  }

  /** For each kind, the most frequent first: a schedule in which it has come, with a crash at that reply. */
  crashes(for_ms: Millis): ReadonlyArray<ElectionSchedule> {
    return [...this.#byKind.values()]
      .sort((a, b) => b.count - a.count)
      .slice(0, kinds_max)
      .map(({ kind, schedule }) => ({
        ...schedule,
        steps: [{ at_ms: 0, do: "crash", host: "requester", reply: kind, for_ms }, ...schedule.steps],
      }))
  }
}
