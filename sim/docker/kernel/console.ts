import { OpenFile, Sink, TextFile } from "./open-file.ts"
import { Terminal } from "./terminal.ts"

/** Input from outside, with no limit on what is buffered. */
class Inlet extends OpenFile {
  #data = ""
  #ended = false

  protected read(max: number): string | undefined {
    const data = this.#data.slice(0, max)
    this.#data = this.#data.slice(max)
    return data || (this.#ended ? "" : undefined)
  }

  write(data: string): number {
    this.#data += data
    this.queue.wake()
    return data.length
  }

  end(): void {
    this.#ended = true
    this.queue.wake()
  }
}

export interface ConsoleOptions {
  readonly tty: boolean
  /** Whether standard input is open. */
  readonly stdin: boolean
  readonly write: (stream: "stdout" | "stderr", data: string) => void
  /** Called for keys that send signals. */
  readonly signal: (group: number, signal: number) => void
}

/** The standard streams of a process that was started from outside: a terminal, or three streams. */
export class Console {
  readonly #terminal: Terminal | undefined
  readonly #inlet: Inlet | undefined
  readonly descriptors: ReadonlyMap<number, OpenFile>

  constructor({ tty, stdin, write, signal }: ConsoleOptions) {
    this.#terminal = tty ? new Terminal((data) => write("stdout", data), signal) : undefined
    this.#inlet = stdin && !tty ? new Inlet() : undefined
    this.descriptors = new Map<number, OpenFile>([
      [0, this.#terminal ?? this.#inlet ?? new TextFile("")],
      [1, this.#terminal ?? new Sink((data) => write("stdout", data))],
      [2, this.#terminal ?? new Sink((data) => write("stderr", data))],
    ])
  }

  /** The process group that gets signals from the keyboard. */
  set foreground(group: number) {
    if (this.#terminal) this.#terminal.foreground = group
  }

  input(data: string): void {
    if (this.#terminal) this.#terminal.input(data)
    else this.#inlet?.write(data)
  }

  /** Closes the input. A terminal stays open. */
  end(): void {
    this.#inlet?.end()
  }

  resize(rows: number, columns: number): void {
    if (this.#terminal) Object.assign(this.#terminal, { rows, columns })
  }
}
