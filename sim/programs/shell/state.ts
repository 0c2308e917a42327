import type { CommandNode } from "unbash"
import type { Process } from "../../docker/kernel/process.ts"
import { NotSimulated, refuse } from "../tools/refusal.ts"
import { type Dialect, isPosix } from "./dialect.ts"
import { glob } from "./glob.ts"
import { hasMagic } from "./pattern.ts"
import { type Elements, listElements, Variables } from "./variables.ts"

export interface ShellFunction {
  readonly node: Extract<CommandNode, { readonly type: "Function" }>
  readonly source: string
  /** The script that defines it. */
  readonly file: string
}

/** The keys of `traps` that are not signals. */
export const trapKeys = { EXIT: 0, ERR: -1 } as const

/** Variables that bash sets itself, and that this shell does not. */
const unsetVariables =
  /^(BASH_(ALIASES|ARG[CV]0?|CMDS|EXECUTION_STRING|LINENO|SUBSHELL)|BASHOPTS|SHELLOPTS|DIRSTACK|EPOCH(REALTIME|SECONDS)|(HOST|MACH)TYPE|GROUPS|HISTCMD|SHLVL|SRANDOM)$/
/** Variables that change what a real shell does, and that this shell does not read. */
const unreadVariables = /^(BASH_(ENV|XTRACEFD|COMPAT)|CDPATH|EXECIGNORE|FUNCNEST|GLOBIGNORE|TIMEFORMAT|TMOUT)$/

/** Variables, parameters and options of a shell. */
export class ShellState {
  readonly process: Process
  readonly dialect: Dialect
  readonly bash: boolean
  /** $0 */
  readonly name: string
  readonly variables: Variables
  readonly functions: Map<string, ShellFunction>
  /** The letters of `set`, and "pipefail" and bash's `shopt` by their names. */
  readonly options: Set<string>
  /** Commands by signal; that of 0 runs at the end. "": the signal is ignored. */
  readonly traps = new Map<number, string>()
  readonly jobs: Array<Process> = []
  /** `$(jobs -p)` lists them. */
  readonly parentJobs: ReadonlyArray<Process> = []
  positional: ReadonlyArray<string>
  status = 0
  /** The exit codes of the last pipeline's commands. */
  statuses: ReadonlyArray<number> = [0]
  /** `$_`: the last word of the previous command. */
  lastWord = ""
  /** The functions and scripts that are running, the innermost first. */
  frames: ReadonlyArray<{ readonly name: string; readonly file: string }> = []
  /** When SECONDS was 0. */
  #started: number
  interactive = false
  /** Where the present command begins. Its line is counted only when somebody asks. */
  protected place: { readonly source: string; readonly position: number; readonly end: number } | undefined
  /** Bytes of its longest variable so far. */
  protected longest = 0

  constructor(
    process: Process,
    { dialect, name, args }: { readonly dialect: Dialect; readonly name: string; readonly args: ReadonlyArray<string> },
    parent?: ShellState,
  ) {
    this.process = process
    this.dialect = dialect
    this.bash = dialect === "bash"
    this.#started = parent ? parent.#started : process.kernel.wallClock
    this.name = name
    this.positional = args
    this.variables = parent?.variables.copy() ?? new Variables()
    this.functions = new Map(parent?.functions)
    this.options = new Set(parent?.options)
    if (parent) {
      this.status = parent.status
      this.place = parent.place
      this.statuses = parent.statuses
      this.lastWord = parent.lastWord
      this.frames = parent.frames
      this.parentJobs = parent.jobs
      const onError = this.options.has("E") && parent.traps.get(trapKeys.ERR)
      if (onError) this.traps.set(trapKeys.ERR, onError)
      return
    }
    for (const [name, value] of process.env) {
      this.variables.set(name, value)
      this.variables.mark(name, { exported: true })
    }
    this.variables.set("PWD", process.directory)
    this.variables.set("IFS", " \t\n")
    this.variables.set("OPTIND", "1")
  }

  protected get line(): number {
    return this.place ? this.place.source.slice(0, this.place.position).split("\n").length : 0
  }

  get(name: string): string | undefined {
    if (/^[1-9]\d*$/.test(name)) return this.positional[Number(name) - 1]
    switch (name) {
      case "0":
        return this.name
      case "#":
        return String(this.positional.length)
      case "?":
        return String(this.status)
      case "$":
        return String(this.shellPid)
      case "-":
        return [...this.options].filter((one) => one.length === 1).join("") + (this.interactive ? "i" : "")
      case "LINENO":
        return String(this.line)
      case "RANDOM":
        return this.dialect === "dash" ? this.variables.get(name) : String(this.process.kernel.random.int(32_768))
      case "PPID":
        return String(this.process.parent?.pid ?? 0)
      default:
        return this.variables.get(name) ?? this.#bashVariable(name)?.[0]
    }
  }

  /** The values of a variable that bash sets itself. */
  #bashVariable(name: string): ReadonlyArray<string> | undefined {
    if (isPosix(this.dialect) || !/^[A-Z_]+$/.test(name)) return undefined
    if (unsetVariables.test(name)) throw new NotSimulated(`the variable ${name}`)
    const { process, frames, place } = this
    const isInFunction = frames.some((frame) => this.functions.has(frame.name))
    const values: Readonly<Record<string, ReadonlyArray<string | number> | false>> = {
      _: [this.lastWord],
      BASH: this.bash && ["/bin/bash"],
      BASH_COMMAND: [place?.source.slice(place.position, place.end) ?? ""],
      BASH_SOURCE: frames.map(({ file }) => file),
      BASH_VERSINFO: this.bash && [5, 2, 15, 1, "release", "x86_64-pc-linux-gnu"],
      BASH_VERSION: this.bash && ["5.2.15(1)-release"],
      BASHPID: [process.pid],
      EUID: [process.user.uid],
      FUNCNAME: isInFunction && frames.map((frame) => frame.name),
      HOSTNAME: [process.hostname],
      OSTYPE: ["linux-gnu"],
      PIPESTATUS: this.statuses,
      SECONDS: [Math.floor((process.kernel.wallClock - this.#started) / 1_000)],
      UID: [process.user.uid],
    }
    return (values[name] || undefined)?.map(String)
  }

  /** $$ is the number of the first shell, in subshells too. */
  get shellPid(): number {
    let { process } = this
    while (process.isFork && process.parent) process = process.parent
    return process.pid
  }

  set(name: string, value: string): void {
    this.longest = Math.max(this.longest, value.length)
    if (value !== "" && unreadVariables.test(name)) refuse(this.process, `the variable ${name}`)
    if (name === "SECONDS" && !isPosix(this.dialect))
      this.#started = this.process.kernel.wallClock - 1_000 * (Number(value) || 0)
    else this.variables.set(name, value)
    if (this.options.has("a")) this.variables.mark(name, { exported: true })
  }

  elements(name: string): Elements {
    const own = this.variables.elements(name)
    return own.size > 0 ? own : listElements(this.#bashVariable(name) ?? [])
  }

  names(): ReadonlyArray<string> {
    return this.variables.names()
  }

  get strict(): boolean {
    return this.options.has("u")
  }

  get braces(): boolean {
    return this.bash
  }

  /** The paths that a pattern stands for. Undefined: the word stays as it is. */
  glob(pattern: string): ReadonlyArray<string> | undefined {
    const { options, process } = this
    if (options.has("f") || !hasMagic(pattern)) return undefined
    const paths = glob(process.files, process.directory, pattern, options.has("dotglob"))
    return paths.length > 0 || (options.has("nullglob") && /[*?\]]/.test(pattern)) ? paths : undefined
  }
}
