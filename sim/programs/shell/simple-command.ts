import type { Command } from "unbash"
import { SystemError } from "../../docker/files/error.ts"
import type { Run } from "../../docker/kernel/process.ts"
import { type Assignment, assign } from "./assignment.ts"
import { expandText, expandWords } from "./expansion.ts"
import type { Interpreter } from "./interpreter.ts"
import { quoted } from "./quote.ts"

/** Runs a function, a builtin or a program with its words expanded; without a word, assignments only. */
export function* runSimple(shell: Interpreter, node: Command, final: boolean): Run<void> {
  const assignments = node.prefix.flatMap((one) => (one.type === "Assignment" ? [one] : []))
  const words = yield* wordsOf(shell, node)
  yield* shell.redirected(
    node.redirects,
    () => runWords(shell, assignments, words, final),
    words[0] === "exec" && words.length === 1,
  )
  shell.lastWord = words.at(-1) ?? ""
  yield* shell.check()
}

function* runWords(
  shell: Interpreter,
  assignments: ReadonlyArray<Assignment>,
  words: ReadonlyArray<string>,
  final: boolean,
): Run<void> {
  if (words.length === 0) {
    yield* trace(shell, yield* assignAll(shell, assignments))
    shell.status = shell.substituted
  } else if (assignments.length === 0) {
    yield* trace(shell, words)
    yield* call(shell, words, undefined, final)
  } else yield* callWith(shell, assignments, words)
}

/** Builtins whose arguments may be assignments of arrays. */
const declarations: ReadonlySet<string> = new Set(["local", "declare", "typeset", "export", "readonly"])

function* wordsOf(shell: Interpreter, { name, args }: Command): Run<ReadonlyArray<string>> {
  const words = name ? [...(yield* expandWords([name], shell))] : []
  for (const arg of args) {
    if (arg.type === "Word") words.push(...(yield* expandWords([arg], shell)))
    else if (declarations.has(words[0] ?? "") && arg.value.type === "ArrayValue") {
      // The array is assigned before its builtin runs, so it needs its scope and kind now.
      const has = (letter: string): boolean => words.some((word) => word.startsWith("-") && word.includes(letter))
      if (/^(local|declare|typeset)$/.test(words[0] ?? "") && !has("g")) shell.variables.makeLocal(arg.name)
      if (has("A")) shell.variables.mark(arg.name, { isAssociative: true })
      words.push(arg.name)
      yield* assign(shell, arg)
    } else if (arg.value.type === "Word") {
      const before = arg.text.slice(0, arg.text.length - arg.value.text.length)
      words.push(`${before}${yield* expandText(arg.value, shell)}`)
    }
  }
  return words
}

/** Says what was assigned, as a trace shows it. */
function* assignAll(shell: Interpreter, assignments: ReadonlyArray<Assignment>): Run<ReadonlyArray<string>> {
  const traced: Array<string> = []
  for (const one of assignments) {
    yield* assign(shell, one)
    traced.push(`${one.name}=${shell.variables.get(one.name) ?? ""}`)
  }
  return traced
}

/** The assignments before a command are for it alone. */
function* callWith(
  shell: Interpreter,
  assignments: ReadonlyArray<Assignment>,
  words: ReadonlyArray<string>,
): Run<void> {
  const { variables } = shell
  const before = assignments.map(({ name }) => [name, variables.get(name)] as const)
  const env = variables.environment()
  const traced = yield* assignAll(shell, assignments)
  for (const { name } of assignments) env.set(name, variables.get(name) ?? "")
  yield* trace(shell, [...traced, ...words])
  yield* shell.restoring(
    () => call(shell, words, env, false),
    () => {
      for (const [name, value] of before) {
        if (value === undefined) variables.unset(name)
        else variables.set(name, value)
      }
    },
  )
}

/** `env`: by default what the shell exports. */
function* call(
  shell: Interpreter,
  words: ReadonlyArray<string>,
  env: ReadonlyMap<string, string> | undefined,
  final: boolean,
): Run<void> {
  const [name = "", ...args] = words
  const found = shell.functions.get(name)
  const builtin = shell.builtin(name)
  if (found) return yield* shell.callFunction(found, args)
  if (!builtin) return yield* shell.run(words, env, final && !shell.staysToEnd)
  try {
    shell.status = yield* builtin(args)
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    yield* shell.complain(error.message, name)
    shell.status = 1
  }
}

function* trace(shell: Interpreter, words: ReadonlyArray<string>): Run<void> {
  if (shell.options.has("x"))
    yield* shell.process.write(`${shell.get("PS4") ?? "+ "}${words.map(quotedForTrace).join(" ")}\n`, 2)
}

function quotedForTrace(word: string): string {
  const [, name = "", value = word] = /^(\w+=)(.*)$/s.exec(word) ?? []
  return `${name}${/^[\w@%:+,./\]{}-]+$/.test(value) || (name && !value) ? value : quoted(value)}`
}
