import type { CommandNode, CompoundList } from "unbash"
import type { Process } from "../../machine/kernel/process.ts"
import { glob } from "./glob.ts"
import { type Elements, Variables } from "./variables.ts"

export interface ShellFunction {
  readonly body: CommandNode | CompoundList
  readonly source: string
}

/** Variables, parameters and options of a shell. */
export class ShellState {
  readonly process: Process
  /** Bash, not a plain POSIX shell. */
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
  positional: ReadonlyArray<string>
  status = 0
  interactive = false
  /** Where the present command begins. Its line is counted only when somebody asks. */
  protected place: { readonly source: string; readonly position: number } | undefined
  /** Bytes of its longest variable so far. */
  protected longest = 0

  constructor(
    process: Process,
    { bash, name, args }: { readonly bash: boolean; readonly name: string; readonly args: ReadonlyArray<string> },
    parent?: ShellState,
  ) {
    this.process = process
    this.bash = bash
    this.name = name
    this.positional = args
    this.variables = parent?.variables.copy() ?? new Variables()
    this.functions = new Map(parent?.functions)
    this.options = new Set(parent?.options)
    if (parent) {
      this.status = parent.status
      this.place = parent.place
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
        return String(this.process.kernel.random.int(32_768))
      case "SECONDS":
        return String(Math.floor((this.process.kernel.now - this.process.started) / 1_000))
      case "PPID":
        return String(this.process.parent?.pid ?? 0)
      default:
        return this.variables.get(name)
    }
  }

  /** $$ is the number of the first shell, in subshells too. */
  get shellPid(): number {
    let { process } = this
    while (process.isFork && process.parent) process = process.parent
    return process.pid
  }

  set(name: string, value: string): void {
    this.longest = Math.max(this.longest, value.length)
    this.variables.set(name, value)
    if (this.options.has("a")) this.variables.mark(name, { exported: true })
  }

  elements(name: string): Elements {
    return this.variables.elements(name)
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

  glob(pattern: string): ReadonlyArray<string> {
    return this.options.has("f") ? [] : glob(this.process.files, this.process.directory, pattern)
  }
}
