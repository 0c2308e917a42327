import { overlay } from "../../client/caller.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { Cli } from "../cli.ts"
import { withShortImages } from "../format/short-images.ts"
import { drawn } from "../written.ts"

/** Where a command prints. A plain log needs only `out`, `err` and `now`. */
export type Output = Pick<Cli, "out" | "err" | "now"> & Partial<Pick<Cli, "isTerminal" | "columns" | "console" | "env">>

/** "busy" is routine progress, and "news" is progress that a log should have too. */
export type LineState = "busy" | "news" | "done" | "failed"

interface Line {
  readonly text: string
  readonly state: LineState
  readonly startedAt: number
  readonly changedAt: number
}

const frame_ms = 100
/** How long a "busy" line must stay unchanged before it is written to a log. */
const routine_ms_max = 30_000

const isOver = ({ state }: Line): boolean => state === "done" || state === "failed"

/** One line for each build, upload and service. A terminal redraws them in place; a log gets what is worth keeping. */
export class LiveLines<O extends Output = Output> {
  /**
   * The output for all text other than the live lines. Writing to it ends their block: finished lines stay above the
   * text, and the others are redrawn below it.
   */
  readonly cli: O
  readonly #raw: Output
  readonly #isQuiet: boolean
  readonly #isDrawn: boolean
  readonly #lines = new Map<string, Line>()
  /** The last text of each line that has been printed permanently. */
  readonly #printed = new Map<string, string>()
  /** The lines that have been logged. A crash loop would otherwise repeat its lines in a log. */
  readonly #logged = new Set<string>()
  #height = 0
  #drawnAt = 0
  #timer: ReturnType<typeof setInterval> | undefined

  constructor(cli: O, isQuiet: boolean) {
    this.#raw = cli
    this.#isQuiet = isQuiet
    this.#isDrawn = cli.isTerminal === true && cli.env?.TERM !== "dumb"
    const writer = (stream: "out" | "err") => (text: string | Uint8Array) => {
      if (text.length === 0) return
      this.#endBlock()
      cli[stream](typeof text === "string" ? withShortImages(text) : text)
    }
    this.cli = overlay(cli, { out: writer("out"), err: writer("err") })
  }

  set(id: string, text: string, state: LineState): void {
    if (this.#isQuiet || this.#printed.get(id) === text) return
    const now = this.#raw.now()
    const last = this.#lines.get(id)
    const line = {
      text,
      state,
      startedAt: last?.startedAt ?? now,
      changedAt: last?.text === text ? last.changedAt : now,
    }
    this.#lines.set(id, line)

    if (this.#isDrawn) {
      this.#printed.delete(id)
      if (state !== last?.state || now - this.#drawnAt >= frame_ms) this.#draw(this.#visible())
    } else if (state !== "busy" || now - line.changedAt >= routine_ms_max) {
      if (!isOver(line) && this.#logged.has(`${id}: ${text}`)) return
      this.#logged.add(`${id}: ${text}`)
      this.#printed.set(id, text)
      this.cli.out(`${shownLine(`${id}: ${text}`)}\n`)
    }
  }

  remove(id: string): void {
    if (this.#lines.delete(id) && this.#isDrawn) this.#draw(this.#visible())
  }

  /** Keeps the lines animated during work that may be silent for a long time. */
  startTicking(): void {
    this.#timer ??= setInterval(() => {
      for (const [id, line] of this.#lines) if (!isOver(line)) this.set(id, line.text, line.state)
    }, frame_ms)
  }

  stopTicking(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #endBlock(): void {
    if (this.#height === 0) return
    const finished = [...this.#lines].filter(([, line]) => isOver(line))
    this.#draw(finished)
    this.#height = 0
    for (const [id, { text }] of finished) {
      this.#printed.set(id, text)
      this.#lines.delete(id)
    }
  }

  /**
   * Returns the lines that fit on the screen. The cursor cannot return to a line that has scrolled away, so finished
   * lines make room.
   */
  #visible(): ReadonlyArray<readonly [string, Line]> {
    const room = Math.max(1, (this.#raw.console?.size().rows || 24) - 2)
    let excess = this.#lines.size - room
    return [...this.#lines].filter(([, line]) => !isOver(line) || excess-- <= 0).slice(0, room)
  }

  #draw(lines: ReadonlyArray<readonly [string, Line]>): void {
    const now = this.#raw.now()
    const columns = this.#raw.console?.size().columns || (this.#raw.columns ?? 80)
    const width = Math.max(0, ...lines.map(([id]) => id.length))
    const rows = lines.map(([id, line]) => {
      const seconds = (((isOver(line) ? line.changedAt : now) - line.startedAt) / 1000).toFixed(1)
      const text = shownLine(withShortImages(`${id.padEnd(width)} ${seconds.padStart(5)}s  ${line.text}`))
      return `  ${this.#mark(line, now)} ${text.slice(0, Math.max(1, columns - 5))}\n`
    })

    // Wrapping is off meanwhile, because wide characters would make a line higher than it is counted.
    const erase = this.#height === 0 ? "" : `\r\x1b[${this.#height}A\x1b[J`
    this.#raw.out(drawn(`${erase}\x1b[?7l${rows.join("")}\x1b[?7h`))
    this.#height = rows.length
    this.#drawnAt = now
  }

  #mark({ state }: Line, now: number): string {
    const coloured = (mark: string, code: number): string =>
      this.#raw.env?.NO_COLOR ? mark : `\x1b[${code}m${mark}\x1b[0m`
    if (state === "done") return coloured("✔", 32)
    if (state === "failed") return coloured("✘", 31)
    return coloured("⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏".charAt(Math.floor(now / frame_ms) % 10), 33)
  }
}
