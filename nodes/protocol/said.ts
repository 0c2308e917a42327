import type { Message } from "../../raft/index.ts"
import type { SaidView } from "./status.ts"

export const messageOf = (from: string, to: string, message: Message): Omit<SaidView, "number"> => ({
  from,
  to,
  type: message.type,
  term: message.term,
  entries: message.type === "append" ? message.entries.map(({ term }) => term) : [],
  isRefusal: ("granted" in message && !message.granted) || ("accepted" in message && !message.accepted),
})

const showing = new Set<Message["type"]>([
  "vote",
  "vote-reply",
  "pre-vote",
  "pre-vote-reply",
  "timeout-now",
  "append-reply",
])

/** Whether a message is about an election or replicates the log. Heartbeats and reads are left out, being too many. */
export const matters = (message: Message): boolean =>
  message.type === "append" ? message.entries.length > 0 : showing.has(message.type)

/** The number of messages to keep, which is enough for an election among seven managers. */
const said_max = 60

/** Keeps the last Raft messages that matter, for a status. */
export class Said {
  readonly #messages: SaidView[] = []
  #count = 0

  add(from: string, to: string, message: Message, isLost = false): void {
    if (!matters(message)) return
    this.#messages.push({ ...messageOf(from, to, message), number: ++this.#count, ...(isLost && { isLost }) })
    if (this.#messages.length > said_max) this.#messages.shift()
  }

  get messages(): ReadonlyArray<SaidView> {
    return [...this.#messages]
  }
}
