import { SystemError } from "../../docker/files/error.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { signalNames, signalNumber } from "../../docker/kernel/signals.ts"
import { echo, formatted, printf, unescaped } from "../tools/print.ts"
import { NotSimulated, warn } from "../tools/refusal.ts"
import { fail } from "../tools/tool.ts"
import { Exit, LoopExit, Return, ShellError } from "./control.ts"
import { type Dialect, isPosix } from "./dialect.ts"
import { arithmeticOf, evaluateIn, subscriptKey } from "./expansion.ts"
import { kill, wait } from "./jobs.ts"
import { command, findProgram, source, type } from "./lookup.ts"
import { quoted } from "./quote.ts"
import { mapfile, read } from "./read.ts"
import { declare, getopts, set, shopt, written } from "./settings.ts"
import type { Builtin, Shell } from "./shell.ts"
import { trapKeys } from "./state.ts"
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
  const { unknownFiles } = process.kernel
  try {
    const path = process.path(target)
    if (target !== "" && !target.includes("..") && unknownFiles.has(path) && !process.files.find(path)) {
      unknownFiles.assumeFolder(path)
      warn(process, `the contents of ${target}`)
    }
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
  c: "core",
  d: "data",
  e: "nice",
  f: "fsize",
  l: "memlock",
  m: "rss",
  n: "nofile",
  s: "stack",
  t: "cpu",
  u: "nproc",
  v: "as",
  x: "locks",
}

function ulimit({ process }: Shell, args: ReadonlyArray<string>): string | undefined {
  const letters = args.join("")
  if (args.some((arg) => !arg.startsWith("-"))) return void warn(process, `ulimit ${args.join(" ")} has no effect`)
  const name = ulimits[letters.replace(/[-HS]/g, "") || "f"]
  if (name === undefined) throw new NotSimulated(`ulimit ${letters}`)
  const initial = name === "nofile" ? 2 ** 20 : -1
  const { Soft = initial, Hard = initial } = process.kernel.ulimits.find(({ Name }) => Name === name) ?? {}
  const value = letters.includes("H") ? Hard : Soft
  return `${value < 0 ? "unlimited" : value}\n`
}

function* trap(shell: Shell, args: ReadonlyArray<string>): Run<number> {
  const [action, ...conditions] = args[0] === "--" ? args.slice(1) : args
  if (action === undefined) {
    for (const [key, command] of shell.traps) {
      const name = key > 0 ? `${shell.bash ? "SIG" : ""}${signalNames[key - 1]}` : key === 0 ? "EXIT" : "ERR"
      yield* shell.process.write(`trap -- ${quoted(command)} ${name}\n`)
    }
    return 0
  }
  if (/^-[lp]/.test(action)) throw new NotSimulated(`trap ${action}`)
  const reset = action === "-" || conditions.length === 0
  for (const given of conditions.length === 0 ? [action] : conditions) {
    const name = given.toUpperCase()
    if (shell.dialect === "dash" && /^(SIG|ERR$|DEBUG$|RETURN$)/.test(name))
      return yield* fail(shell.process, `trap: ${given}: bad trap`)
    if (name === "DEBUG" || name === "RETURN") throw new NotSimulated(`trap ${name}`)
    const signal = name === "EXIT" || name === "ERR" ? trapKeys[name] : signalNumber(name)
    if (signal === undefined) throw new ShellError(`trap: ${given}: invalid signal specification`, 1)
    if (reset) shell.traps.delete(signal)
    else shell.traps.set(signal, action)
    if (signal <= 0) continue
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

/** dash's has only -n, and always replaces escapes. */
function* echoBuiltin({ process, dialect }: Shell, args: ReadonlyArray<string>): Run<number> {
  if (dialect !== "dash") return yield* echo(process, args)
  const { text, ended } = unescaped(args.slice(args[0] === "-n" ? 1 : 0).join(" "))
  yield* process.write(ended || args[0] === "-n" ? text : `${text}\n`)
  return 0
}

function* test(shell: Shell, args: ReadonlyArray<string>, name = "test"): Run<number> {
  if (shell.dialect === "dash" && args.includes("==", 1) && !args.includes("=")) {
    yield* shell.complain(`${args[args.indexOf("==") - 1]}: unexpected operator`, name)
    return 2
  }
  if (shell.bash && /^(! )?-v \w+$/.test(args.join(" ")))
    return Number((shell.get(args.at(-1) ?? "") !== undefined) === (args[0] === "!"))
  try {
    return testWords(shell.process, args) ? 0 : 1
  } catch (error) {
    if (!(error instanceof ShellError)) throw error
    yield* shell.process.write(`${shell.name}: ${shell.bash ? `${name}: ` : ""}${error.message}\n`, 2)
    return 2
  }
}

/** The commands that a shell does itself. */
const builtins: ReadonlyMap<string, Builtin> = new Map<string, Builtin>([
  [":", simple(() => 0)],
  ["true", simple(() => 0)],
  ["false", simple(() => 1)],
  ["echo", echoBuiltin],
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
  ["trap", trap],
  ["wait", wait],
  ["kill", (shell, args) => kill(shell.process, args, shell)],
  ["command", command],
  ["builtin", command],
  ["type", (shell, args) => type(shell, args, false)],
  [
    "hash",
    function* (shell, args) {
      const missing = args.find((name) => name !== "-r" && !shell.builtins.has(name) && !findProgram(shell, name))
      if (missing) yield* shell.complain(`${missing}: not found`, "hash")
      return missing ? 1 : 0
    },
  ],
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
      if (shell.bash && words[0]?.startsWith("-")) throw new NotSimulated(`exec ${words[0]}`)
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
    function* (shell, args) {
      for (const name of args) {
        const [, array = "", subscript] = /^(\w+)\[(.*)\]$/.exec(name) ?? []
        if (subscript !== undefined) shell.elements(array).delete(yield* subscriptKey(array, subscript, shell))
        else if (args[0] === "-f" || (shell.bash && shell.get(name) === undefined && shell.functions.has(name)))
          shell.functions.delete(name)
        else if (!name.startsWith("-")) shell.variables.unset(name)
      }
      return 0
    },
  ],
  [
    "umask",
    simple(({ process }, [mask]) => {
      if (mask === undefined) return `${process.umask.toString(8).padStart(4, "0")}\n`
      if (!/^[0-7]+$/.test(mask)) throw new NotSimulated(`umask ${mask}`)
      process.umask = Number.parseInt(mask, 8)
      return 0
    }),
  ],
  ["ulimit", simple(ulimit)],
  [
    "jobs",
    simple(({ jobs, parentJobs }, [option]) => {
      if (option && option !== "-p") throw new NotSimulated(`jobs ${option}`)
      const line = ({ exitCode, argv, pid }: Process, at: number): string =>
        option ? `${pid}\n` : `[${at + 1}]  ${exitCode === undefined ? "Running" : "Done"}    ${argv.join(" ")}\n`
      return (jobs.length > 0 ? jobs : parentJobs).map(line).join("")
    }),
  ],
  [
    "let",
    function* (shell, args) {
      let value = 0n
      for (const arg of args) value = yield* evaluateIn(arithmeticOf(arg), shell)
      return value === 0n ? 1 : 0
    },
  ],
  ["shopt", simple(shopt)],
  // Start-up files have these, and what follows does not depend on them.
  ...["alias", "unalias", "complete"].map((name) => [name, simple(({ process }) => void warn(process, name))] as const),
  ..."bg fg caller compgen dirs disown enable popd pushd times"
    .split(" ")
    .map((name): [string, Builtin] => [name, simple(() => leave(new NotSimulated(name)))]),
])

const bashOnly = /^(declare|typeset|mapfile|readarray|shopt|builtin|caller|comp\w+|dirs|disown|enable|popd|pushd)$/

export function builtinsFor(dialect: Dialect): ReadonlyMap<string, Builtin> {
  const isMissing = (name: string) => bashOnly.test(name) || (dialect === "dash" && /^(source|let)$/.test(name))
  return isPosix(dialect) ? new Map([...builtins].filter(([name]) => !isMissing(name))) : builtins
}

function leave(how: Exit | LoopExit | NotSimulated): never {
  throw how
}
