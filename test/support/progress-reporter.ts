import type { Reporter, TestModule } from "vitest/node"

interface Output {
  readonly isTTY?: boolean
  write(text: string): unknown
}

/** Counts the files that have run: in one line of a terminal, and elsewhere in a line for each tenth of them. */
export default class ProgressReporter implements Reporter {
  readonly #output: Output
  #total = 0
  #done = 0
  #failed = 0
  #started = 0

  constructor({ output = process.stdout }: { output?: Output } = {}) {
    this.#output = output
  }

  onTestRunStart(files: ReadonlyArray<unknown>): void {
    this.#total = files.length
    this.#started = performance.now()
    this.#show()
  }

  onTestModuleEnd(file: Pick<TestModule, "state">): void {
    const tenths = (): number => Math.floor((10 * this.#done) / this.#total)
    const before = tenths()
    this.#done++
    if (file.state() === "failed") this.#failed++
    if (this.#output.isTTY || tenths() > before) this.#show()
  }

  onTestRunEnd(): void {
    if (this.#output.isTTY) this.#output.write("\x1b[K")
  }

  #show(): void {
    const seconds = Math.round((performance.now() - this.#started) / 1000)
    const failed = this.#failed > 0 ? `, ${this.#failed} failed` : ""
    const line = `${this.#done} of ${this.#total} test files have run${failed} (${seconds} s)`
    // The cursor returns to the start of the line, so that other output replaces it.
    this.#output.write(this.#output.isTTY ? `\x1b[K${line}\r` : `${line}\n`)
  }
}
