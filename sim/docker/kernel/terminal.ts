import { OpenFile } from "./open-file.ts"
import { signals } from "./signals.ts"

/** The maximum length of a line, and the maximum number of unread lines. */
const line_max = 4_096
const unread_max = 1_000

/**
 * A pseudo-terminal with the line discipline of Linux: it echoes, allows line editing, and sends signals for ctrl-C,
 * ctrl-\ and ctrl-Z.
 */
export class Terminal extends OpenFile {
  readonly #output: (data: string) => void
  readonly #signal: (group: number, signal: number) => void
  readonly #lines: Array<string> = []
  #line = ""
  #hungUp = false
  /** Terminal modes that programs may turn off with stty. */
  echo = true
  canonical = true
  rows = 24
  columns = 80
  /** The process group that gets the terminal's signals. */
  foreground = 0

  constructor(output: (data: string) => void, signal: (group: number, signal: number) => void) {
    super()
    this.#output = output
    this.#signal = signal
  }

  read(max: number): string | undefined {
    const [line] = this.#lines
    if (line === undefined) return this.#hungUp ? "" : undefined
    if (line.length > max) this.#lines[0] = line.slice(max)
    else this.#lines.shift()
    return line.slice(0, max)
  }

  write(data: string): number {
    this.#output(data.replaceAll("\n", "\r\n"))
    return data.length
  }

  /** Handles keyboard input. */
  input(data: string): void {
    for (const key of data) this.#key(key)
    this.queue.wake()
  }

  /** Ends the input for the terminal's readers, because the other side is gone. */
  hangUp(): void {
    this.#hungUp = true
    this.queue.wake()
  }

  #key(key: string): void {
    const signal = keySignals.get(key)
    if (signal !== undefined) {
      this.#line = ""
      this.#show(`^${String.fromCharCode(key.charCodeAt(0) + 64)}`)
      this.#signal(this.foreground, signal)
    } else if (!this.canonical) this.#end(key === "\r" ? "\n" : key)
    else if (key === "\r" || key === "\n") {
      this.#show("\r\n")
      this.#end(`${this.#line}\n`)
    } else if (key === "\x04") this.#end(this.#line)
    else if (key === "\x7f" || key === "\b") this.#erase(1)
    else if (key === "\x15") this.#erase(this.#line.length)
    else if (key === "\x17") this.#erase(/\S*\s*$/.exec(this.#line)?.[0].length ?? 0)
    else if (this.#line.length < line_max) {
      this.#line += key
      this.#show(key < " " && key !== "\t" ? `^${String.fromCharCode(key.charCodeAt(0) + 64)}` : key)
    }
  }

  #end(line: string): void {
    if (this.#lines.length < unread_max) this.#lines.push(line)
    this.#line = ""
  }

  #erase(count: number): void {
    const erased = Math.min(count, this.#line.length)
    this.#line = this.#line.slice(0, this.#line.length - erased)
    this.#show("\b \b".repeat(erased))
  }

  #show(text: string): void {
    if (this.echo) this.#output(text)
  }
}

const keySignals: ReadonlyMap<string, number> = new Map([
  ["\x03", signals.INT],
  ["\x1c", signals.QUIT],
  ["\x1a", signals.TSTP],
])
