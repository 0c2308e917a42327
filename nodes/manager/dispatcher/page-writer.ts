import { batchesOf } from "../../../core/batches.ts"
import { limits } from "../../../core/limits.ts"
import { sizeOf, sizeOfShared } from "../../../core/store/size.ts"
import { type PageItem, replaceShared } from "../../protocol/assignment-pages.ts"
import type { Assignment, AssignmentMessage } from "../../protocol/dispatcher.ts"
import { sizeOfRecords } from "../../protocol/shared-records.ts"

/** The size from which a value is sent only once. A smaller value costs less than the task itself, and is repeated. */
const shared_bytes_min = 512

/**
 * The leader's end of nodes/protocol/assignment-pages.ts, for one session. Stored values never change, so it knows them
 * by identity.
 */
export class PageWriter {
  readonly #known = new Map<unknown, { readonly number: number; users: number }>()
  readonly #byTask = new Map<string, ReadonlyArray<unknown>>()
  #lastNumber = 0

  /** Splits the session's next message into pages. A small message without shared values is returned as it is. */
  pagesOf(message: AssignmentMessage): ReadonlyArray<AssignmentMessage> {
    const { session, sequence, assign, remove, networks } = message
    const released = [...remove, ...assign.map(({ task }) => task.ID)].flatMap((taskId) => this.#takeValues(taskId))
    // Only a large list of records is split into pages. A smaller one stays in its arrays, which are encoded once for
    // all nodes.
    const records = networks && sizeOfRecords(networks.put) > limits.unpagedBytes ? networks.put : []
    const items = [
      ...assign.flatMap((assignment) => this.#itemsOf(assignment)),
      // Values are released only now, because a task's replacement uses the same files.
      ...released.flatMap((value) => this.#release(value)),
      ...records.map((record): PageItem => ({ type: "record", record })),
    ]
    const pages = [...batchesOf(items, limits.assignmentPageBytes, sizeOfItem)]
    const isPlain = items.length === assign.length && !assign.some(({ task }) => this.#byTask.has(task.ID))
    if (isPlain && pages.length <= 1) return [message]

    const empty = { type: "assignments", session, sequence, complete: false, assign: [], remove: [] } as const
    const rest = {
      ...message,
      assign: [],
      ...(networks && records.length > 0 && { networks: { ...networks, put: [] } }),
    }
    return pages.map((items, index) => {
      const isLast = index === pages.length - 1
      return { ...(isLast ? rest : empty), page: { index, isLast, items } }
    })
  }

  /** The values that the node lacks for a task, and then the task. */
  #itemsOf(whole: Assignment): ReadonlyArray<PageItem> {
    const items: Array<PageItem> = []
    const used: Array<unknown> = []
    const assignment = replaceShared(whole, (value) => {
      if (sizeOfShared(value) < shared_bytes_min) return value
      const known = this.#known.get(value) ?? { number: ++this.#lastNumber, users: 0 }
      if (known.users++ === 0) items.push({ type: "value", number: known.number, value })
      this.#known.set(value, known)
      used.push(value)
      return known.number
    })
    if (used.length > 0) this.#byTask.set(whole.task.ID, used)
    return [...items, { type: "task", assignment }]
  }

  #takeValues(taskId: string): ReadonlyArray<unknown> {
    const values = this.#byTask.get(taskId) ?? []
    this.#byTask.delete(taskId)
    return values
  }

  #release(value: unknown): ReadonlyArray<PageItem> {
    const known = this.#known.get(value)
    if (known === undefined || --known.users > 0) return []
    this.#known.delete(value)
    return [{ type: "forget", number: known.number }]
  }
}

export const sizeOfItem = (item: PageItem): number => (item.type === "value" ? sizeOfShared(item.value) : sizeOf(item))

/**
 * The size of an assignment. Unlike sizeOf(), this caches the size of each shared value, and does not measure it again
 * for each replica.
 */
export function sizeOfAssignment(assignment: Assignment): number {
  let shared = 0
  const own = replaceShared(assignment, (value) => {
    shared += sizeOfShared(value)
  })
  return sizeOf(own) + shared
}
