import type { Millis } from "../../../core/instant.ts"

/** What a status line needs of Node's `process`. */
export interface Terminal {
  readonly env?: Readonly<Record<string, string | undefined>>
  readonly stderr?: { readonly isTTY?: boolean; readonly columns?: number; write(text: string): unknown }
}

/** The wall clock, taken at import, before a test can fake it. */
const wallClock = performance.now.bind(performance)

/** The time before the first status line. A search that is over sooner prints nothing. */
const quiet_ms = 3_000
const intervals_ms = { redraw: 250, append: 10_000 }
const eraseLine = "\r\x1b[K"

function modeOf({ env = {}, stderr }: Terminal): keyof typeof intervals_ms | undefined {
  if (env.CI && env.CI !== "false" && env.CI !== "0") return undefined
  if (stderr?.isTTY) return env.TERM === "dumb" ? "append" : "redraw"
  // vitest sets this in its workers if it has a terminal. It draws on the last lines itself.
  return env.FORCE_TTY === "true" ? "append" : undefined
}

/** Progress on standard error, if somebody watches it. It has no timer, because a search may never yield. */
export class StatusLine {
  readonly #terminal: Terminal
  readonly #mode: ReturnType<typeof modeOf>
  readonly #now: () => Millis
  readonly #began: Millis
  #due_ms: Millis = quiet_ms
  #isDrawn = false

  /** `terminal` defaults to `process`, which a web page does not have. */
  constructor(terminal: Terminal = globalThis.process ?? {}, now: () => Millis = wallClock) {
    this.#terminal = terminal
    this.#mode = modeOf(terminal)
    this.#now = now
    this.#began = now()
  }

  /** Prints the progress if that is due. It is cheap enough to call after every event. */
  update(describe: (elapsed_ms: Millis) => string): void {
    if (this.#mode === undefined) return
    const elapsed_ms = this.#now() - this.#began
    if (elapsed_ms < this.#due_ms) return
    this.#due_ms = elapsed_ms + intervals_ms[this.#mode]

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
