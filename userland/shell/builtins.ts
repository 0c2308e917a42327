import { SystemError } from "../../machine/files/error.ts"
import type { Process, Run } from "../../machine/kernel/process.ts"
import { signalNames, signalNumber } from "../../machine/kernel/signals.ts"
import { echo, formatted, printf } from "../tools/print.ts"
import { Exit, LoopExit, Return, ShellError } from "./control.ts"
import { arithmeticOf, evaluateIn } from "./expansion.ts"
import { kill, wait } from "./jobs.ts"
import { command, source, type } from "./lookup.ts"
import { quoted } from "./quote.ts"
import { mapfile, read } from "./read.ts"
import { declare, getopts, set, written } from "./settings.ts"
import type { Builtin, Shell } from "./shell.ts"
import { testWords } from "./test.ts"

/** One that never waits. Its text goes to standard output. */
const simple =
  (run: (shell: Shell, args: ReadonlyArray<string>) => number | string | undefined): Builtin =>
  (shell, args) =>
    written(shell, run(shell, args))

function* cd(shell: Shell, args: ReadonlyArray<string>): Run<number> {
  const { process } = shell
  const [given = shell.get("HOME") ?? "/"] = args.filter((arg) => arg !== "--" && !/^-[LP]$/.test(arg))
  const target = given === "-" ? (shell.get("OLDPWD") ?? "") : given
  const before = process.directory
  try {
    process.chdir(target)
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    yield* shell.complain(shell.bash ? `${target}: ${error.message}` : `can't cd to ${target}: ${error.message}`, "cd")
    return shell.bash ? 1 : 2
  }
  shell.variables.set("OLDPWD", before)
  shell.variables.set("PWD", process.directory)
  if (given === "-") yield* process.write(`${process.directory}\n`)
  return 0
}

const ulimits: Readonly<Record<string, string>> = {
  ...{ c: "core", d: "data", e: "nice", f: "fsize", l: "memlock", m: "rss", n: "nofile", s: "stack" },
  ...{ t: "cpu", u: "nproc", v: "as", x: "locks" },
}

function ulimit({ kernel }: Process, args: ReadonlyArray<string>): string {
  const letters = args.join("")
  const name = ulimits[letters.replace(/[-HS]/g, "") || "f"]
  const initial = name === "nofile" ? 2 ** 20 : -1
  const { Soft = initial, Hard = initial } = kernel.ulimits.find(({ Name }) => Name === name) ?? {}
  const value = letters.includes("H") ? Hard : Soft
  return `${value < 0 ? "unlimited" : value}\n`
}

function trap(shell: Shell, args: ReadonlyArray<string>): string | number {
  const [action, ...conditions] = args[0] === "--" ? args.slice(1) : args
  if (action === undefined)
    return [...shell.traps]
      .map(([signal, command]) => `trap -- ${quoted(command)} ${signal === 0 ? "EXIT" : signalNames[signal - 1]}\n`)
      .join("")
  const reset = action === "-" || (conditions.length === 0 && /^\d+$/.test(action))
  for (const name of conditions.length === 0 ? [action] : conditions) {
    const signal =
      name === "EXIT" || name === "0"
        ? 0
        : name === "ERR" || name === "DEBUG" || name === "RETURN"
          ? -1
          : signalNumber(name)
    if (signal === undefined) throw new ShellError(`trap: ${name}: invalid signal specification`, 1)
    if (signal < 0) continue
    if (reset) shell.traps.delete(signal)
    else shell.traps.set(signal, action)
    if (signal === 0) continue
    if (reset) shell.process.handlers.delete(signal)
    else shell.process.handlers.set(signal, action === "" ? "ignore" : "catch")
  }
  return 0
}

const levels = (word: string | undefined): number => Math.max(1, Number(word ?? 1) || 1)

const statusOf = (shell: Shell, word: string | undefined): number => {
  if (word !== undefined && !/^-?\d+$/.test(word)) throw new ShellError(`Illegal number: ${word}`)
  return word === undefined ? shell.status : Number(word) & 255
}

const tool =
  (run: (process: Process, args: ReadonlyArray<string>) => Run<number>): Builtin =>
  (shell, args) =>
    run(shell.process, args)

function* test(shell: Shell, args: ReadonlyArray<string>, name = "test"): Run<number> {
  try {
    return testWords(shell.process, args) ? 0 : 1
  } catch (error) {
    if (!(error instanceof ShellError)) throw error
    yield* shell.process.write(`${shell.name}: ${shell.bash ? `${name}: ` : ""}${error.message}\n`, 2)
    return 2
  }
}

/** The commands that a shell does itself. */
export const builtins: ReadonlyMap<string, Builtin> = new Map<string, Builtin>([
  [":", simple(() => 0)],
  ["true", simple(() => 0)],
  ["false", simple(() => 1)],
  ["echo", tool(echo)],
  [
    "printf",
    function* (shell, args) {
      const [option, name = "", format = "", ...values] = args
      if (option !== "-v" || !shell.bash) return yield* printf(shell.process, args)
      shell.set(name, formatted(format, values).text)
      return 0
    },
  ],
  ["test", test],
  [
    "[",
    (shell, args) => (args.at(-1) === "]" ? test(shell, args.slice(0, -1), "[") : test(shell, ["(", ...args], "[")),
  ],
  ["cd", cd],
  ["pwd", simple(({ process }) => `${process.directory}\n`)],
  ["set", simple(set)],
  ["export", declare("exported")],
  ["readonly", declare("readOnly")],
  ["local", declare("local")],
  ["declare", declare("any")],
  ["typeset", declare("any")],
  ["read", read],
  ["mapfile", mapfile],
  ["readarray", mapfile],
  ["trap", simple(trap)],
  ["wait", wait],
  ["kill", (shell, args) => kill(shell.process, args, shell)],
  ["command", command],
  ["builtin", command],
  ["type", (shell, args) => type(shell, args, false)],
  ["hash", simple(() => 0)],
  ["getopts", simple(getopts)],
  [".", source],
  ["source", source],
  [
    "eval",
    function* (shell, args) {
      shell.status = 0
      yield* shell.evaluate(args.join(" "))
      return shell.status
    },
  ],
  [
    "exec",
    function* (shell, args) {
      const words = args[0] === "--" ? args.slice(1) : args
      if (words.length === 0) return 0
      yield* shell.run(words, undefined, true, "exec")
      // It was not found.
      throw new Exit(shell.status)
    },
  ],
  ["exit", simple((shell, [code]) => leave(new Exit(statusOf(shell, code))))],
  ["return", simple((shell, [code]) => leave(new Return(statusOf(shell, code))))],
  ["break", simple((_, [count]) => leave(new LoopExit("break", levels(count))))],
  ["continue", simple((_, [count]) => leave(new LoopExit("continue", levels(count))))],
  [
    "shift",
    simple((shell, [count = "1"]) => {
      if (Number(count) > shell.positional.length) return 1
      shell.positional = shell.positional.slice(Number(count))
      return 0
    }),
  ],
  [
    "unset",
    simple((shell, args) => {
      for (const name of args) {
        const [, array = "", subscript] = /^(\w+)\[(.*)\]$/.exec(name) ?? []
        if (subscript !== undefined) shell.elements(array).delete(subscript)
        else if (args[0] === "-f") shell.functions.delete(name)
        else if (!name.startsWith("-")) shell.variables.unset(name)
      }
      return 0
    }),
  ],
  [
    "umask",
    simple(({ process }, [mask]) => {
      if (mask === undefined) return `${process.umask.toString(8).padStart(4, "0")}\n`
      if (!/^[0-7]+$/.test(mask)) return 1
      process.umask = Number.parseInt(mask, 8)
      return 0
    }),
  ],
  ["ulimit", simple(({ process }, args) => (args.some((arg) => !arg.startsWith("-")) ? 0 : ulimit(process, args)))],
  ["times", simple(() => "0m0.00s 0m0.00s\n0m0.00s 0m0.00s\n")],
  [
    "jobs",
    simple(({ jobs }) =>
      jobs
        .map(
          ({ exitCode, argv }, at) =>
            `[${at + 1}]  ${exitCode === undefined ? "Running" : "Done"}    ${argv.join(" ")}\n`,
        )
        .join(""),
    ),
  ],
  [
    "let",
    function* (shell, args) {
      let value = 0n
      for (const arg of args) value = yield* evaluateIn(arithmeticOf(arg), shell)
      return value === 0n ? 1 : 0
    },
  ],
  [
    "shopt",
    simple((shell, args) => {
      for (const name of args.filter((arg) => !arg.startsWith("-"))) {
        if (args[0] === "-s") shell.options.add(name)
        else if (args[0] === "-u") shell.options.delete(name)
        else return shell.options.has(name) ? 0 : 1
      }
      return 0
    }),
  ],
])

function leave(how: Exit | LoopExit): never {
  throw how
}
