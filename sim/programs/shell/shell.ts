import type { AndOr, CompoundList, ParsedScript, PipelineNode, Redirection, Statement } from "unbash"
import { SystemError } from "../../docker/files/error.ts"
import { makePipe, TextFile } from "../../docker/kernel/open-file.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { NotSimulated, noteGap } from "../tools/refusal.ts"
import { runCompound } from "./compound.ts"
import { Exit, LoopExit, Return, ShellError, UnsetVariable } from "./control.ts"
import { type Dialect, isPosix, parseScript } from "./dialect.ts"
import type { Interpreter } from "./interpreter.ts"
import { foreground } from "./jobs.ts"
import { runPipeline } from "./pipeline.ts"
import { RedirectionError, redirect } from "./redirection.ts"
import { runSimple } from "./simple-command.ts"
import { type ShellFunction, ShellState, trapKeys } from "./state.ts"
import { checkSyntax } from "./syntax.ts"

/** Calls of functions in functions, and of sourced files. */
const depth_max = 400
/** A command that a shell does itself. */
export type Builtin = (shell: Shell, args: ReadonlyArray<string>) => Run<number>

/** How a shell was called. */
export interface ShellOptions {
  readonly builtins: ReadonlyMap<string, Builtin>
  readonly dialect: Dialect
  /** $0 */
  readonly name: string
  readonly args: ReadonlyArray<string>
  /** Where line numbers mean something to its reader. */
  readonly fromFile: boolean
}

/** A shell in its process: POSIX sh as busybox has it, and what scripts for bash use besides. */
export class Shell extends ShellState implements Interpreter {
  readonly builtins: ReadonlyMap<string, Builtin>
  #fromFile: boolean
  #source = ""
  #depth = 0
  /** In a condition, where a failure does not end a script with -e. */
  #tested = 0
  substituted = 0
  #inTrap = false
  /** Descriptors of `<(command)` in the statements that run. */
  readonly #processFiles: Array<number> = []
  /** A `>(command)` has been started, which may still have input to pass on. */
  #feedsProcess = false

  constructor(process: Process, options: ShellOptions, parent?: Shell) {
    super(process, options, parent)
    this.builtins = options.builtins
    this.#fromFile = options.fromFile
    if (parent === undefined && options.fromFile) this.frames = [{ name: "main", file: options.name }]
    if (parent === undefined) return
    this.#source = parent.#source
    this.#tested = parent.#tested
    this.#depth = parent.#depth
  }

  /** What it does as a program: the script, its traps, and its exit code. */
  *main(source: string): Run<number> {
    return yield* this.#ending(() => this.evaluate(source, true))
  }

  get staysToEnd(): boolean {
    return this.traps.size > 0 || this.jobs.length > 0 || this.#feedsProcess
  }

  *#ending(run: () => Run<void>): Run<number> {
    try {
      yield* run()
    } catch (error) {
      yield* this.#fatal(error)
    }
    const onExit = this.traps.get(0)
    if (onExit) {
      this.traps.delete(0)
      const { status } = this
      try {
        yield* this.evaluate(onExit)
        this.status = status
      } catch (error) {
        yield* this.#fatal(error)
      }
    }
    if (this.#feedsProcess) yield* this.process.sleep(1)
    return this.status & 255
  }

  *#fatal(error: unknown): Run<void> {
    if (error instanceof Exit) this.status = error.exitCode
    else if (error instanceof ShellError || error instanceof NotSimulated) {
      // An unset variable is the only error that cannot be the simulation's own.
      if (!(error instanceof UnsetVariable)) noteGap(this.process)
      yield* this.#printError(error.message)
      this.status = error instanceof ShellError ? error.exitCode : 2
    } else if (!(error instanceof LoopExit)) throw error
  }

  /** Runs a script that was read; `final`: nothing comes after it. */
  *script(script: ParsedScript, source: string, final = false): Run<void> {
    const [before, place] = [this.#source, this.place]
    this.#source = script.source ?? source
    for (const [at, statement] of script.commands.entries()) {
      checkSyntax(script, script.commands[at + 1], this.dialect)
      if (!this.options.has("n")) yield* this.statement(statement, final && at === script.commands.length - 1)
    }
    if (script.commands.length === 0) checkSyntax(script, undefined, this.dialect)
    this.#source = before
    this.place = place
  }

  /** Text as a script of its own: `eval`, traps. */
  *evaluate(text: string, final = false): Run<void> {
    yield* this.script(parseScript(text, this.dialect), text, final)
  }

  complain(message: string, builtin?: string): Run<void> {
    noteGap(this.process)
    return this.#printError(message, builtin)
  }

  *#printError(message: string, builtin?: string): Run<void> {
    const text = `${builtin ? `${builtin}: ` : ""}${message}\n`
    if (this.dialect === "dash") return yield* this.process.write(`${this.name}: ${this.line || 1}: ${text}`, 2)
    const place = this.#fromFile || builtin || this.bash ? `line ${this.#fromFile || this.bash ? this.line : 0}: ` : ""
    const command = builtin && !this.bash ? `${builtin}: ${this.interactive ? "" : place}` : place
    const plain = this.interactive && !builtin
    yield* this.process.write(`${this.name}: ${plain ? "" : command}${this.bash ? text : `${message}\n`}`, 2)
  }

  *statement({ command, background }: Statement, final = false): Run<void> {
    yield* this.process.step()
    if (this.longest > this.process.memory) yield* this.process.hold(this.longest)
    if (background) {
      const child = this.subshell((shell) => shell.command(command, true))
      if (!this.interactive) child.setDescriptor(0, new TextFile(""))
      if (this.interactive) child.group = child.pid
      this.jobs.push(child)
      this.variables.set("!", String(child.pid))
      this.status = 0
    } else {
      const before = this.#processFiles.length
      try {
        yield* this.command(command, final)
      } catch (error) {
        if (!(error instanceof NotSimulated)) throw error
        if (!this.process.kernel.policy.skipsGaps) throw new ShellError(error.message)
        yield* this.complain(error.message)
        this.status = 0
      }
      for (const fd of this.#processFiles.splice(before)) this.process.setDescriptor(fd, undefined)
    }
    yield* this.runTraps()
  }

  *command(node: PipelineNode | AndOr | CompoundList, final = false): Run<void> {
    switch (node.type) {
      case "AndOr":
        return yield* this.#andOr(node, final)
      case "Pipeline":
        return yield* runPipeline(this, node)
      case "Command":
        if (!this.#inTrap) this.place = { source: this.#source, position: node.pos, end: node.end }
        this.substituted = 0
        return yield* runSimple(this, node, final)
      case "Function":
        this.functions.set(node.name.value, { node, source: this.#source, file: this.frames[0]?.file ?? "environment" })
        this.status = 0
        return
      case "Redirected":
        return yield* this.redirected(node.redirects, () => this.command(node.command))
      case "CompoundList":
        return yield* this.list(node, final)
      case "Coproc":
        throw new NotSimulated("coproc")
      default:
        return yield* runCompound(this, node, final)
    }
  }

  *list({ commands }: CompoundList, final = false): Run<void> {
    for (const [at, statement] of commands.entries())
      yield* this.statement(statement, final && at === commands.length - 1)
  }

  *#andOr({ commands, operators }: AndOr, final: boolean): Run<void> {
    for (const [at, command] of commands.entries()) {
      const operator = operators[at - 1]
      if (operator && (operator === "&&") !== (this.status === 0)) continue
      if (at < operators.length) yield* this.condition(() => this.command(command))
      else yield* this.command(command, final)
    }
  }

  *condition(run: () => Run<void>): Run<boolean> {
    this.#tested++
    try {
      yield* run()
    } finally {
      this.#tested--
    }
    return this.status === 0
  }

  subshell(run: (shell: Shell) => Run<void>): Process {
    const { name, dialect, builtins, positional: args } = this
    return this.process.fork((process) => {
      const shell = new Shell(process, { name, dialect, builtins, args, fromFile: this.#fromFile }, this)
      return shell.#ending(() => run(shell))
    })
  }

  *runSubshell(body: CompoundList): Run<void> {
    yield* this.#await(this.subshell((shell) => shell.list(body, true)))
  }

  *callFunction({ node, source, file }: ShellFunction, args: ReadonlyArray<string>): Run<void> {
    if (this.#depth >= depth_max) throw new ShellError("maximum function nesting level exceeded")
    const [positional, before] = [this.positional, this.#source]
    this.positional = args
    this.#source = source
    this.#depth++
    this.frames = [{ name: node.name.value, file }, ...this.frames]
    // Only with -E does a function inherit the ERR trap.
    const onError = this.options.has("E") ? undefined : this.traps.get(trapKeys.ERR)
    if (onError) this.traps.delete(trapKeys.ERR)
    this.variables.enterFunction()
    try {
      yield* this.restoring(
        () => this.command(node.body),
        () => this.variables.leaveFunction(),
      )
    } catch (error) {
      if (!(error instanceof Return)) throw error
      this.status = error.exitCode
    } finally {
      this.#depth--
      this.frames = this.frames.slice(1)
      if (onError && !this.traps.has(trapKeys.ERR)) this.traps.set(trapKeys.ERR, onError)
      this.#source = before
      this.positional = positional
    }
  }

  builtin(name: string): ((args: ReadonlyArray<string>) => Run<number>) | undefined {
    const found = this.builtins.get(name)
    return found && ((args) => found(this, args))
  }

  *restoring(run: () => Run<void>, restore: () => void): Run<void> {
    try {
      yield* run()
    } catch (error) {
      if (this.interactive || error instanceof LoopExit || error instanceof Return) restore()
      throw error
    }
    restore()
  }

  *run(
    words: ReadonlyArray<string>,
    env: ReadonlyMap<string, string> = this.variables.environment(),
    replace = false,
    builtin?: string,
  ): Run<void> {
    const { process } = this
    process.env.set("PATH", this.get("PATH") ?? "")
    try {
      if (replace) throw new Exit(yield* process.exec(words, env))
      const child = process.spawn(words, env)
      if (this.interactive) child.group = child.pid
      yield* this.#await(child)
    } catch (error) {
      if (!(error instanceof SystemError)) throw error
      const [name = ""] = words
      if (error.code === "ENOEXEC") return yield* this.#runText(words)
      const missing = error.code === "ENOENT"
      const why = missing ? (this.bash && !name.includes("/") ? "command not found" : "not found") : error.message
      // The mark of a script with Windows' line ends.
      const shown = this.bash && name.includes("\r") ? `$'${name.replaceAll("\r", "\\r")}'` : name
      yield* this.complain(`${shown}: ${missing && this.bash && name.includes("/") ? error.message : why}`, builtin)
      this.status = missing ? 127 : 126
    }
  }

  *#await(child: Process): Run<void> {
    const [code = 0] = yield* foreground(this, [child])
    this.status = code
  }

  /** A file without "#!" is a script for this shell. */
  *#runText([name = "", ...args]: ReadonlyArray<string>): Run<void> {
    noteGap(this.process)
    const source = this.process.files.read(this.process.kernel.which(this.process, name))
    const child = this.process.fork((process) =>
      new Shell(process, { dialect: this.dialect, builtins: this.builtins, name, args, fromFile: true }).main(source),
    )
    yield* this.#await(child)
  }

  *check(statuses = [this.status] as ReadonlyArray<number>): Run<void> {
    this.statuses = statuses
    if (this.status === 0 || this.#tested > 0) return
    if (!this.#inTrap) yield* this.#runTrap(trapKeys.ERR)
    if (this.options.has("e")) throw new Exit(this.status)
  }

  *redirected(redirects: ReadonlyArray<Redirection>, run: () => Run<void>, stay = false): Run<void> {
    if (redirects.length === 0) return yield* run()
    const { process } = this
    process.descriptors.save()
    try {
      for (const one of redirects) yield* redirect(one, this)
    } catch (error) {
      process.descriptors.restore()
      if (!(error instanceof RedirectionError)) throw error
      yield* this.complain(error.message)
      this.status = this.dialect === "dash" ? 2 : 1
      return yield* this.check()
    }
    try {
      yield* run()
    } finally {
      if (stay) process.descriptors.forget()
      else process.descriptors.restore()
    }
  }

  /** Runs the commands of the signals that came. */
  *runTraps(): Run<void> {
    if (this.#inTrap) return
    for (let signal = this.process.pending.shift(); signal !== undefined; signal = this.process.pending.shift())
      yield* this.#runTrap(signal)
  }

  *#runTrap(key: number): Run<void> {
    const command = this.traps.get(key)
    if (command === undefined) return
    const { status } = this
    this.#inTrap = true
    try {
      yield* this.evaluate(command)
    } finally {
      this.#inTrap = false
    }
    this.status = status
  }

  *substitute(script: ParsedScript): Run<string> {
    const source = this.#source
    const { reader, writer } = makePipe()
    const child = this.subshell((shell) => shell.#substitution(script, source))
    child.setDescriptor(1, writer)
    const fd = 1_000 + child.pid
    this.process.setDescriptor(fd, reader)
    const output = yield* this.process.readAll(fd)
    this.process.setDescriptor(fd, undefined)
    this.substituted = (yield* this.process.wait(child)) ?? 0
    return output.replace(/\n+$/, "").replaceAll("\0", "")
  }

  *#substitution(script: ParsedScript, source: string): Run<void> {
    const [only] = script.commands
    const node = script.commands.length === 1 && only?.command.type === "Command" ? only.command : undefined
    if (this.bash && !this.options.has("inherit_errexit")) this.options.delete("e")
    const [input] = node && !node.name && node.prefix.length === 1 ? node.redirects : []
    // `$(< file)`
    if (input?.type === "Redirect" && input.operator === "<" && !isPosix(this.dialect)) {
      const { process } = this
      this.status = 0
      return yield* this.redirected([input], function* () {
        yield* process.write(yield* process.readAll())
      })
    }
    yield* this.script(script, source, true)
  }

  processFile(script: ParsedScript, direction: "<" | ">"): string {
    const source = this.#source
    const { reader, writer } = makePipe()
    const child = this.subshell((shell) => shell.script(script, source, true))
    if (direction === "<") child.setDescriptor(1, writer)
    else child.setDescriptor(0, reader)
    this.#feedsProcess ||= direction === ">"
    let fd = 63
    while (this.process.descriptors.has(fd)) fd--
    this.process.setDescriptor(fd, direction === "<" ? reader : writer)
    this.#processFiles.push(fd)
    return `/dev/fd/${fd}`
  }
}
