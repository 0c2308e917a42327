import type { WorkbenchClient } from "../simulation/client.ts"
import { withPrevious } from "./history-expansion.ts"
import { lines_max, Screen, textOf } from "./screen.ts"

/** A line that was entered, and what it has printed. */
export interface Exchange {
  readonly id: number
  readonly line: string | undefined
  readonly screen: Screen
}

/** An exchange without its colours. */
export interface KeptExchange {
  readonly line?: string | undefined
  readonly text: string
}

/** Of the exchanges that a reload keeps. */
const kept_max = { exchanges: 30, characters: 10_000 }

/** What a terminal does, apart from how it looks: one command at a time, lines that were typed ahead, history and completion. */
export class CommandLine {
  readonly #client: Pick<WorkbenchClient, "call" | "on">
  #count = 0
  /** What `!!` stands for. */
  #previous: string | undefined
  exchanges: ReadonlyArray<Exchange> = []
  /** Entered while a command ran. */
  ahead: Array<{ readonly line: string; readonly isTyped: boolean }> = []
  /** Newest first. */
  readonly history: string[]
  isBusy = false
  /** Whether lines go to the program that runs. */
  isReading = false
  columns = 80
  onChange: () => void = () => {}
  onInterrupt: () => void = () => {}

  constructor(
    client: Pick<WorkbenchClient, "call" | "on">,
    history: ReadonlyArray<string> = [],
    kept: ReadonlyArray<KeptExchange> = [],
  ) {
    this.#client = client
    this.history = [...history]
    this.#previous = history[0]
    for (const { line, text } of kept) this.#begin(line).write(text)
    if (kept.length === 0) this.#begin(undefined).write("Type docker commands here; help shows some.\n")
    client.on("output", (text) => {
      const screen = this.exchanges.at(-1)?.screen
      screen?.write(text)
      if (screen?.isCleared) this.exchanges = [{ id: this.#count, line: undefined, screen }]
      this.onChange()
    })
    client.on("reading", (isOn) => {
      this.isReading = isOn && this.isBusy
      this.#next()
    })
  }

  /** The last that was shown, for a reload. */
  get kept(): ReadonlyArray<KeptExchange> {
    return this.exchanges
      .slice(-kept_max.exchanges)
      .map(({ line, screen }) => ({ line, text: screen.lines.map(textOf).join("\n").slice(-kept_max.characters) }))
  }

  /** What is not typed, but comes from a button, is never input of a program. */
  enter(line: string, isTyped = true): void {
    if (line.trim() !== "" && this.history[0] !== line) this.history.unshift(line)
    this.ahead.push({ line, isTyped })
    this.#next()
  }

  /** Runs the line that deploys the page's example. */
  deploy(line: string): Promise<void> {
    return this.#run(line, () => this.#client.call("deploy", line))
  }

  /** Ctrl-C, with what stood in the line. */
  interrupt(unfinished = ""): void {
    this.ahead.length = 0
    if (this.isBusy) void this.#client.call("type", "\x03")
    else this.#begin(`${unfinished}^C`)
    this.onInterrupt()
    this.onChange()
  }

  /** Docker's detach keys. A container's first process may ignore ctrl-C, and the page has only one terminal. */
  detach(): void {
    if (this.isReading) void this.#client.call("type", "\x10\x11")
  }

  /** Ctrl-D. */
  endInput(): void {
    if (this.isReading) void this.#client.call("type", "\x04")
  }

  clear(): void {
    this.exchanges = []
    this.#begin(undefined)
    this.onChange()
  }

  /** What is to be added to the beginning of a line. Where several words fit and share no more, they are listed. */
  async complete(before: string): Promise<string> {
    const words = this.isBusy ? [] : await this.#client.call("complete", before)
    let [common = ""] = words
    while (!words.every((word) => word.startsWith(common))) common = common.slice(0, -1)
    const added = common.slice(/[^\s|;&(]*$/.exec(before)?.[0].length)
    if (added === "" && words.length > 1 && !this.isBusy) this.#begin(before).write(`${words.join("  ")}\n`)
    this.onChange()
    return words.length === 1 && !common.endsWith("/") ? `${added} ` : added
  }

  #next(): void {
    if (this.isReading) {
      for (const { line, isTyped } of this.ahead) if (isTyped) void this.#client.call("type", `${line}\n`)
      this.ahead = this.ahead.filter(({ isTyped }) => !isTyped)
    }
    const line = this.isBusy ? undefined : this.ahead.shift()?.line
    if (line !== undefined) this.#start(line)
    this.onChange()
  }

  #start(typed: string): void {
    const line = withPrevious(typed, this.#previous)
    if (this.history.includes(typed)) this.history[this.history.indexOf(typed)] = line
    if (line.trim() !== "") this.#previous = line
    void this.#run(line, () => this.#client.call("enter", line, this.columns))
  }

  async #run(line: string, call: () => Promise<number>): Promise<void> {
    const screen = this.#begin(line)
    this.isBusy = true
    await call().catch(({ message }: Error) => screen.write(`${message}\n`))
    this.isBusy = this.isReading = false
    this.#next()
  }

  #begin(line: string | undefined): Screen {
    let lines = 0
    const dropped = this.exchanges.findLastIndex(({ screen }) => {
      lines += screen.lines.length
      return lines > lines_max
    })
    const screen = new Screen()
    this.exchanges = [...this.exchanges.slice(dropped + 1), { id: ++this.#count, line, screen }]
    return screen
  }
}
