import type { Millis } from "../../../core/instant.ts"
import { type CommandLine, parseOptions } from "../../docker/engine/options.ts"
import { SystemError } from "../../docker/files/error.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { checkOptions } from "./known-options.ts"
import { noteGap } from "./refusal.ts"

/** A tool with its command line taken apart. `valued`: options that take a value, e.g. "nc" or ["n", "lines"]. What it cannot do ends it with 1. `runs`: another command line follows. */
export const tool =
  (
    run: (process: Process, line: CommandLine) => Run<number | undefined>,
    valued: Iterable<string> = "",
    runs = false,
  ): Program =>
  (process, args) =>
    guarded(process, () => {
      const line = parseOptions(args, [...valued], runs)
      checkOptions(process, line)
      return run(process, line)
    })

/** A tool that only prints a text. */
export const told = (text: (process: Process, line: CommandLine) => string, valued = ""): Program =>
  tool(function* (process, line) {
    yield* process.write(text(process, line))
    return 0
  }, valued)

export function* guarded(process: Process, run: () => Run<number | undefined>): Run<number> {
  try {
    return (yield* run()) ?? 0
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    noteGap(process)
    yield* complain(process, error.message)
    return 1
  }
}

export const complain = (process: Process, text: string): Run<void> => process.write(`${process.name}: ${text}\n`, 2)

/** Says why something could not be done, and goes on: 1. */
export function* attempt(process: Process, what: string, run: () => Run<void> | undefined): Run<number> {
  try {
    yield* run() ?? []
    return 0
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    yield* complain(process, `${what}: ${error.message}`)
    return 1
  }
}

/** Private descriptors begin here. */
const firstDescriptor = 100

/** The lines of some files one after the other, or of standard input when there is none or for "-". */
export class LineReader {
  readonly #process: Process
  readonly #left: Array<string>
  #fd: number | undefined
  /** The file that the last line is from; "-" for standard input. */
  file = "-"
  /** Of the last line in its file. */
  number = 0
  /** A file could not be read. */
  failed = false

  /** It does not tell of that. */
  isSilent = false

  readonly #end: string

  constructor(process: Process, files: ReadonlyArray<string>, end = "\n") {
    this.#end = end
    this.#process = process
    this.#left = files.length > 0 ? [...files] : ["-"]
  }

  /** With its line end, if it has one. `max`: instead of a line, so many bytes at most. */
  *next(max?: number): Run<string | undefined> {
    const process = this.#process
    for (;;) {
      if (this.#fd === undefined) {
        const file = this.#left.shift()
        if (file === undefined) return undefined
        this.file = file
        this.number = 0
        this.#fd = yield* this.#open(file)
        continue
      }
      const line = yield* max ? process.read(this.#fd, max) : process.readLine(this.#fd, undefined, this.#end)
      yield* process.step()
      if (line) {
        this.number++
        return line
      }
      if (this.#fd !== 0) process.setDescriptor(this.#fd, undefined)
      this.#fd = undefined
    }
  }

  *#open(file: string): Run<number | undefined> {
    const process = this.#process
    if (file === "-") return 0
    try {
      if (process.files.find(process.path(file))?.type === "folder") throw new SystemError("EISDIR")
      const handle = process.open(file, "read")
      const fd = firstDescriptor
      process.setDescriptor(fd, handle)
      return fd
    } catch (error) {
      if (!(error instanceof SystemError)) throw error
      this.failed = true
      if (this.isSilent) return undefined
      yield* complain(
        process,
        error.code === "EISDIR" ? `read error: ${error.message}` : openError(process, file, error),
      )
      return undefined
    }
  }
}

const openError = (process: Process, file: string, { message }: SystemError): string =>
  /^(cat|sort|cut|tac|rev|nl|paste|wc|uniq|fold|head|tail)$/.test(process.name) &&
  !/^(head|tail|sort|uniq|paste)$/.test(process.name)
    ? `can't open '${file}': ${message}`
    : `${file}: ${message}`

export const withoutEnd = (line: string, end = "\n"): string => (line.endsWith(end) ? line.slice(0, -1) : line)

/** What ends a line: with `-z` a zero. */
export const lineEndOf = ({ options }: CommandLine): string => (options.has("z") ? "\0" : "\n")

/** Each with its end, if it has one. */
export const linesOf = (text: string, end = "\n"): ReadonlyArray<string> =>
  text.match(new RegExp(`[^${end}]*${end}|[^${end}]+$`, "g")) ?? []

/** Whether the image's tools are busybox's, where GNU's differ from them. */
export const isBusybox = ({ files }: Process): boolean => files.find("/bin/busybox") !== undefined

/** All that is in some files, or standard input. */
export function* readInputs(
  process: Process,
  files: ReadonlyArray<string>,
  isSilent = false,
): Run<{ readonly text: string; readonly failed: boolean }> {
  const reader = new LineReader(process, files)
  reader.isSilent = isSilent
  const lines: Array<string> = []
  let length = 0
  for (let line = yield* reader.next(); line !== undefined; line = yield* reader.next()) {
    lines.push(line)
    length += line.length
    if (length > 65_536) yield* process.hold(length)
  }
  return { text: lines.join(""), failed: reader.failed }
}

/** Writes a line to standard error, and gives the exit code. */
export function* fail(process: Process, text: string, exitCode = 1): Run<number> {
  yield* process.write(`${text}\n`, 2)
  return exitCode
}

/** The value of the first of some options that has one. */
export const optionOf = ({ options }: CommandLine, ...names: ReadonlyArray<string>): string | undefined =>
  names.map((name) => options.get(name)).find(Boolean)

export const hasOption = ({ options }: CommandLine, ...names: ReadonlyArray<string>): boolean =>
  names.some((name) => options.has(name))

/** All values of options that may be repeated. */
export const valuesOf = ({ given = [] }: CommandLine, ...names: ReadonlyArray<string>): ReadonlyArray<string> =>
  given.flatMap(([name, value]) => (names.includes(name) ? value : []))

/** The least of the options that give seconds; for ever without one. */
export const secondsOf = (line: CommandLine, ...names: ReadonlyArray<string>): Millis =>
  Math.ceil(
    1_000 *
      Math.min(
        ...valuesOf(line, ...names)
          .map(Number)
          .filter((value) => value > 0),
      ),
  )
