import type { Process, Run } from "../../docker/kernel/process.ts"
import { unescaped } from "./print.ts"
import { NotSimulated } from "./refusal.ts"
import { type Address, type Command, SedError } from "./sed-parser.ts"
import { LineReader, readInputs } from "./tool.ts"

/** Commands run for one line: a script may go in circles. */
const steps_max = 100_000

/** The text that replaces a match: & and \1 are parts of it. GNU's \U and \L change the case up to \E, \u and \l that of one letter. */
function replaced(replacement: string, groups: ReadonlyArray<string>): string {
  const converted = (text: string, mode: string): string =>
    /u/i.test(mode) ? text.toUpperCase() : /l/i.test(mode) ? text.toLowerCase() : text
  let result = ""
  let mode = ""
  let nextMode = ""
  for (const [part, escaped = ""] of replacement.matchAll(/\\(x[\da-fA-F]{2}|.)|./gs)) {
    if (/^[ULE]$/.test(escaped)) mode = escaped
    else if (/^[ul]$/.test(escaped)) nextMode = escaped
    else {
      const literal = /^[ntrafvx]/.test(escaped) ? unescaped(part).text : escaped || part
      const text = converted(part === "&" || /^\d/.test(escaped) ? (groups[Number(escaped)] ?? "") : literal, mode)
      result += converted(text.slice(0, 1), nextMode) + text.slice(1)
      nextMode = ""
    }
  }
  return result
}

/** Undefined: nothing was replaced. */
function substitute(line: string, { expression, replacement = "", flags = "" }: Command): string | undefined {
  if (expression === undefined) return undefined
  const first = Number(/\d+/.exec(flags)?.[0] ?? 1)
  let count = 0
  const changed = line.replace(expression, (...given: ReadonlyArray<unknown>) => {
    count++
    const groups = given
      .slice(
        0,
        given.findIndex((one) => typeof one === "number"),
      )
      .map((one) => String(one ?? ""))
    const isMeant = flags.includes("g") ? count >= first : count === first
    return isMeant ? replaced(replacement, groups) : (groups[0] ?? "")
  })
  return count >= first ? changed : undefined
}

/** One run of a script over some input. */
export class SedEditor {
  readonly #process: Process
  readonly #commands: ReadonlyArray<Command>
  readonly #quiet: boolean
  readonly #reader: LineReader
  readonly #end: string
  /** Read, and after the end of the last record. */
  #rest = ""
  #next: string | undefined
  #number = 0
  #pattern = ""
  #hold = ""
  #after = ""
  readonly #written = new Set<string>()
  /** Its last line had no line end. */
  #isCut = false
  output = ""
  exitCode: number | undefined

  constructor(
    process: Process,
    commands: ReadonlyArray<Command>,
    quiet: boolean,
    files: ReadonlyArray<string>,
    endsWithZero = false,
  ) {
    this.#end = endsWithZero ? "\0" : "\n"
    this.#process = process
    this.#commands = commands
    this.#quiet = quiet
    this.#reader = new LineReader(process, files)
  }

  get failed(): boolean {
    return this.#reader.failed
  }

  /** Tells what it writes line by line. */
  *run(write: (text: string) => Run<void>): Run<void> {
    this.#next = yield* this.#record()
    let again = false
    while (again || (yield* this.#read())) {
      again = yield* this.#cycle()
      yield* write(this.output)
      this.output = ""
      if (this.exitCode !== undefined) return
    }
  }

  /** A line; with `-z`, all up to a zero. */
  *#record(): Run<string | undefined> {
    if (this.#end === "\n") return yield* this.#reader.next()
    let record = ""
    for (let line = this.#rest || (yield* this.#reader.next()); line !== undefined; line = yield* this.#reader.next()) {
      const end = line.indexOf("\0") + 1
      this.#rest = end > 0 ? line.slice(end) : ""
      if (end > 0) return record + line.slice(0, end)
      record += line
      if (record.length > 65_536) yield* this.#process.hold(record.length)
    }
    return record || undefined
  }

  *#read(): Run<boolean> {
    if (this.#next === undefined) return false
    this.#isCut = !this.#next.endsWith(this.#end)
    this.#pattern = this.#isCut ? this.#next : this.#next.slice(0, -1)
    this.#number++
    this.#next = yield* this.#record()
    return true
  }

  #print(text = this.#pattern): void {
    this.output += `${text}${this.#isCut && this.#next === undefined ? "" : this.#end}`
  }

  #matches(address: Address | undefined): boolean {
    if (address === undefined) return true
    if (address === "$") return this.#next === undefined
    if (typeof address === "number") return address === this.#number
    return address.test(this.#pattern)
  }

  #selects(command: Command): boolean {
    const { first, last, step } = command
    if (step !== undefined && typeof first === "number")
      return step === 0 ? this.#number === first : this.#number >= first && (this.#number - first) % step === 0
    if (last === undefined) return this.#matches(first)
    if (command.begun === undefined) {
      if (!this.#matches(first)) return false
      const isOver = typeof last === "number" && last <= this.#number
      command.begun = isOver || last === "+0" ? undefined : this.#number
      return true
    }
    const isLast =
      typeof last === "string" && last !== "$"
        ? this.#number >= command.begun + Number(last)
        : typeof last === "number"
          ? this.#number >= last
          : this.#matches(last as Address)
    if (isLast) command.begun = undefined
    return true
  }

  /** The commands for one line. True: they begin again without reading. */
  *#cycle(): Run<boolean> {
    const commands = this.#commands
    let isChanged = false
    let again = false
    let shows = !this.#quiet
    script: for (let at = 0, steps = 0; at < commands.length; at++) {
      const command = commands[at]
      if (command === undefined || command.name === "}" || command.name === ":") continue
      if (++steps > steps_max) throw new NotSimulated(`more than ${steps_max} commands for one line`)
      if (this.#selects(command) === command.negated) {
        if (command.name === "{") at = command.end ?? at
        continue
      }
      const { name, text } = command
      switch (name) {
        case "s": {
          const line = substitute(this.#pattern, command)
          if (line === undefined) break
          this.#pattern = line
          isChanged = true
          if (command.flags?.includes("p")) this.#print()
          break
        }
        case "y":
          this.#pattern = [...this.#pattern]
            .map((char) => command.replacement?.[(command.flags ?? "").indexOf(char)] ?? char)
            .join("")
          break
        case "d":
          shows = false
          break script
        case "D":
          shows = false
          if (this.#pattern.includes("\n")) {
            this.#pattern = this.#pattern.slice(this.#pattern.indexOf("\n") + 1)
            again = true
          }
          break script
        case "p":
          this.#print()
          break
        case "P":
          this.#print(this.#pattern.split("\n")[0])
          break
        case "=":
          this.output += `${this.#number}\n`
          break
        case "a":
          this.#after += text
          break
        case "i":
          this.output += text
          break
        case "c":
          shows = false
          if (command.last === undefined || command.begun === undefined) this.output += text
          break script
        case "r":
          this.#after += (yield* readInputs(this.#process, [text])).text
          break
        case "w":
          this.#process.open(text, this.#written.has(text) ? "append" : "write").write(`${this.#pattern}\n`)
          this.#written.add(text)
          break
        case "n":
          if (this.#next === undefined) break script
          if (shows) this.#print()
          yield* this.#read()
          break
        case "N": {
          const before = this.#pattern
          if (!(yield* this.#read())) break script
          this.#pattern = `${before}\n${this.#pattern}`
          break
        }
        case "g":
          this.#pattern = this.#hold
          break
        case "G":
          this.#pattern += `\n${this.#hold}`
          break
        case "h":
          this.#hold = this.#pattern
          break
        case "H":
          this.#hold += `\n${this.#pattern}`
          break
        case "x":
          ;[this.#pattern, this.#hold] = [this.#hold, this.#pattern]
          break
        case "q":
          this.exitCode = Number(text) || 0
          break script
        case "Q":
          this.exitCode = Number(text) || 0
          shows = false
          break script
        case "b":
        case "t":
        case "T":
          if (name === "b" || isChanged === (name === "t")) {
            at = text === "" ? commands.length : commands.findIndex((one) => one.name === ":" && one.text === text)
            if (at < 0) throw new SedError(`can't find label for jump to '${text}'`)
          }
          if (name !== "b") isChanged = false
      }
    }
    if (shows) this.#print()
    this.output += this.#after
    this.#after = ""
    return again
  }
}
