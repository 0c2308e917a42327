import type { NetworkRecord } from "../network/record.ts"
import { type PageItem, replaceShared } from "../protocol/assignment-pages.ts"
import type { Assignment, AssignmentMessage } from "../protocol/dispatcher.ts"

/** The agent's end of nodes/protocol/assignment-pages.ts, for one session. */
export class PageReader {
  readonly #values = new Map<unknown, unknown>()
  readonly #pages: Array<ReadonlyArray<PageItem>> = []

  /** How many pages of the next message have arrived. */
  get count(): number {
    return this.#pages.length
  }

  /** Reads the next message, or one of its pages. Returns the message once it is complete. */
  read(received: AssignmentMessage): AssignmentMessage | undefined {
    const { page, ...message } = received
    if (page === undefined) return received
    if (page.index !== this.count) return undefined
    this.#pages.push(page.items)
    if (!page.isLast) return undefined

    const assign: Array<Assignment> = []
    const put: Array<NetworkRecord> = []
    for (const item of this.#pages.splice(0).flat()) {
      if (item.type === "value") this.#values.set(item.number, item.value)
      else if (item.type === "forget") this.#values.delete(item.number)
      else if (item.type === "record") put.push(item.record)
      else assign.push(replaceShared(item.assignment, (value) => this.#values.get(value) ?? value) as Assignment)
    }
    const { networks } = message
    return { ...message, assign, ...(networks && put.length > 0 && { networks: { ...networks, put } }) }
  }
}
