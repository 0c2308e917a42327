import { messageOf } from "../../../core/thrown.ts"
import type { HistoryPosition, HistorySnapshot } from "./history.ts"
import type { ScreenEvent } from "./reduce.ts"

/** Reads an earlier state of a simulated cluster. Rejects with a message for the user. */
export type ReadHistory = (ask: HistoryPosition) => Promise<HistorySnapshot>

/** Reads history one request at a time. While one is running, only the latest further request is kept. */
export class HistoryReader {
  readonly #readHistory: ReadHistory
  readonly #emit: (happening: ScreenEvent) => void
  #busy = false
  #next: HistoryPosition | undefined

  constructor(readHistory: ReadHistory, emit: (happening: ScreenEvent) => void) {
    this.#readHistory = readHistory
    this.#emit = emit
  }

  ask(ask: HistoryPosition): void {
    this.#next = ask
    if (!this.#busy) void this.#run()
  }

  async #run(): Promise<void> {
    this.#busy = true
    for (let ask = this.#next; ask !== undefined; ask = this.#next) {
      this.#next = undefined
      try {
        const snapshot = await this.#readHistory(ask)
        this.#emit({ type: "past", snapshot, isLast: this.#next === undefined })
      } catch (error) {
        const words = messageOf(error).replace(/^Error response from daemon: /, "")
        if (this.#next === undefined) this.#emit({ type: "no past", text: words.split("\n", 1)[0] ?? "" })
      }
    }
    this.#busy = false
  }
}
