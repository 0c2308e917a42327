/** Characters that look alike. `style`: class names. */
export interface Span {
  readonly text: string
  readonly style: string
}

/** A line that has not changed is the same object. */
export type Line = ReadonlyArray<Span>

/** Older lines are dropped, and longer ones go on in the next. */
export const lines_max = 2_000
const columns_max = 4_000

const token =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what it reads
  /\x1b\[([0-?]*)[ -/]*([@-~])|(\x1b(?:\[[0-?]{0,32})?$)|\x1b\][^\x07\x1b\n]*|\x1b[^\x1b\n]|([^\x00-\x1f\x7f-\x9f])|./gsu

export const textOf = (line: Line): string => line.map(({ text }) => text).join("")

/**
 * What one command has printed, as lines of any length: the browser wraps or scrolls them. It follows the control sequences that colours and progress
 * bars need, and drops all others.
 */
export class Screen {
  /** A span for each character. */
  #cells: Span[][] = [[]]
  readonly #lines = new WeakMap<Span[], Line>()
  #row = 0
  #column = 0
  #weight = ""
  #colour = ""
  /** A sequence whose end has not come yet. */
  #unfinished = ""
  /** All before it is to go, too. */
  isCleared = false

  get lines(): ReadonlyArray<Line> {
    return this.#cells.map((cells) => {
      const line = this.#lines.get(cells) ?? joined(cells)
      this.#lines.set(cells, line)
      return line
    })
  }

  write(data: string): void {
    const text = this.#unfinished + data
    this.#unfinished = ""
    for (const [all, parameters = "", command, unfinished, character] of text.matchAll(token)) {
      if (character) this.#put(character)
      else if (command)
        this.#control(
          command,
          parameters.split(";").map((word) => Number(word) || 0),
        )
      else if (unfinished) this.#unfinished = unfinished
      else if (all === "\n") this.#newLine()
      else if (all === "\r") this.#column = 0
      else if (all === "\b") this.#column = Math.max(0, this.#column - 1)
      else if (all === "\t") this.#column += 8 - (this.#column % 8)
    }
  }

  /** The cursor's line, to be changed. */
  #edited(): Span[] {
    const cells = this.#cells[this.#row] ?? []
    this.#lines.delete(cells)
    return cells
  }

  #put(text: string): void {
    if (this.#column >= columns_max) this.#newLine()
    const cells = this.#edited()
    while (cells.length < this.#column) cells.push({ text: " ", style: "" })
    cells[this.#column++] = { text, style: `${this.#weight} ${this.#colour}`.trim() }
  }

  #newLine(): void {
    this.#column = 0
    if (++this.#row === this.#cells.length) this.#cells.push([])
    if (this.#cells.length <= lines_max) return
    this.#cells.shift()
    this.#row--
  }

  #control(command: string, parameters: ReadonlyArray<number>): void {
    const [first = 0] = parameters
    const count = first || 1
    if (command === "A") this.#row = Math.max(0, this.#row - count)
    else if (command === "B") this.#row = Math.min(this.#cells.length - 1, this.#row + count)
    else if (command === "C") this.#column += count
    else if (command === "D") this.#column = Math.max(0, this.#column - count)
    else if (command === "G") this.#column = count - 1
    else if (command === "K") this.#edited().splice(first === 0 ? this.#column : 0)
    else if (command === "m") this.#style(parameters)
    else if (command === "H" || (command === "J" && first > 0)) {
      this.#cells = [[]]
      this.#row = this.#column = 0
      this.isCleared = true
    } else if (command === "J") {
      this.#edited().splice(this.#column)
      this.#cells.length = this.#row + 1
    }
  }

  #style(codes: ReadonlyArray<number>): void {
    for (const code of codes) {
      // What follows is a colour of a larger palette.
      if (code === 38 || code === 48) return
      if (code <= 2 || code === 22) this.#weight = ["", "bold", "faint"][code] ?? ""
      if (code === 0 || code === 39) this.#colour = ""
      else if (/^[39]\d$/.test(String(code))) this.#colour = `colour${code % 10}`
    }
  }
}

function joined(cells: ReadonlyArray<Span>): Line {
  const spans: Array<{ text: string; readonly style: string }> = []
  for (const cell of cells) {
    const last = spans.at(-1)
    if (last?.style === cell.style) last.text += cell.text
    else spans.push({ ...cell })
  }
  return spans
}
