import type { Millis } from "../../../core/instant.ts"

/** What a status line needs of Node's `process`. */
export interface Terminal {
  readonly env?: Readonly<Record<string, string | undefined>>
  readonly stderr?: { readonly isTTY?: boolean; readonly columns?: number; write(text: string): unknown }
}

/** The wall clock, taken at import, before a test can fake it. */
const wallClock = performance.now.bind(performance)

/** For each way to print: the time before the first line, and between lines. A search that is over sooner is silent. */
const modes = {
  redraw: { quiet_ms: 3_000, every_ms: 250 },
  append: { quiet_ms: 3_000, every_ms: 10_000 },
  log: { quiet_ms: 30_000, every_ms: 30_000 },
}
const eraseLine = "\r\x1b[K"

function modeOf({ env = {}, stderr }: Terminal): keyof typeof modes {
  if (env.CI && env.CI !== "false" && env.CI !== "0") return "log"
  if (stderr?.isTTY) return env.TERM === "dumb" ? "append" : "redraw"
  // vitest sets this in its workers if it has a terminal. It draws on the last lines itself.
  return env.FORCE_TTY === "true" ? "append" : "log"
}

export const describeSpan = (span: Millis): string =>
  span < 120_000 ? `${Math.round(span / 1_000)} s` : `${Math.round(span / 60_000)} min`

/** Progress on standard error. It has no timer, because a search may never yield. */
export class StatusLine {
  readonly #terminal: Terminal
  readonly #mode: ReturnType<typeof modeOf>
  readonly #now: () => Millis
  readonly #began: Millis
  #due_ms: Millis
  #isDrawn = false

  /** `terminal` defaults to `process`, which a web page does not have. */
  constructor(terminal: Terminal = globalThis.process ?? {}, now: () => Millis = wallClock) {
    this.#terminal = terminal
    this.#mode = modeOf(terminal)
    this.#due_ms = modes[this.#mode].quiet_ms
    this.#now = now
    this.#began = now()
  }

  /** Prints the progress if that is due. It is cheap enough to call after every event. */
  update(describe: (elapsed_ms: Millis) => string): void {
    const elapsed_ms = this.#now() - this.#began
    if (elapsed_ms < this.#due_ms) return
    this.#due_ms = elapsed_ms + modes[this.#mode].every_ms

    const { stderr } = this.#terminal
    const text = describe(elapsed_ms).replace(/\p{Cc}/gu, " ")
    this.#isDrawn = this.#mode === "redraw"
    // A line that wraps could not be erased.
    stderr?.write(this.#isDrawn ? eraseLine + text.slice(0, (stderr.columns || 80) - 1) : `${text}\n`)
  }

  clear(): void {
    if (this.#isDrawn) this.#terminal.stderr?.write(eraseLine)
    this.#isDrawn = false
  }
}
