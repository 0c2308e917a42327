import type { Cli } from "../../cli.ts"
import { progressBar } from "../../image/progress.ts"

const redraw_ms = 100

/** Shows progress as one line on standard error, if that is a terminal. */
export class TransferProgress {
  /** The total number of bytes, or 0 if it is unknown. */
  total = 0
  bytes = 0
  readonly #cli: Cli
  #drawnAt = Number.NEGATIVE_INFINITY

  constructor(cli: Cli) {
    this.#cli = cli
  }

  advance(bytes: number): void {
    this.bytes += bytes
    if (this.#cli.now() - this.#drawnAt < redraw_ms) return
    this.#drawnAt = this.#cli.now()
    this.show(progressBar({ current: this.bytes, total: this.total }))
  }

  show(text: string): void {
    const { isTerminal, isErrorTerminal = isTerminal } = this.#cli
    if (isErrorTerminal) this.#cli.err(`\r\u001b[2K${text}`)
  }
}
