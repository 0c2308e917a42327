import type { Run } from "../../docker/kernel/process.ts"
import { NotSimulated, refuse } from "../tools/refusal.ts"
import { assignedValue } from "./assignment.ts"
import { ShellError } from "./control.ts"
import { quoted } from "./quote.ts"
import type { Builtin, Shell } from "./shell.ts"

export function* written({ process }: Shell, result: number | string | undefined): Run<number> {
  if (typeof result === "number") return result
  if (result) yield* process.write(result)
  return 0
}

/** The letters of `set` by their long names. */
const optionNames: ReadonlyMap<string, string> = new Map(
  Object.entries({ errexit: "e", nounset: "u", xtrace: "x", noglob: "f", noexec: "n", allexport: "a", errtrace: "E" }),
)
/** Those that are implemented, then those that only matter for typing and for job control. */
const knownOptions = /^([euxfnaE]|pipefail|[mhH]|monitor|hashall|histexpand|history|vi|emacs)$/

/** Turns an option of `set` on or off, by its letter or its long name. */
export function setOption(shell: Shell, given: string, isOn: boolean): void {
  const option = optionNames.get(given) ?? given
  if (shell.dialect === "dash" && /^(pipefail|E)$/.test(option))
    throw new ShellError(`set: Illegal option -${given.length > 1 ? "o " : ""}${given}`)
  if (!isOn) shell.options.delete(option)
  else if (knownOptions.test(option)) shell.options.add(option)
  else refuse(shell.process, `the option -${given.length > 1 ? "o " : ""}${given}`)
}

/** Those that are implemented (extended patterns are always on), then those that only matter for typing. */
const knownShopts = /^(nullglob|dotglob|inherit_errexit|extglob|checkwinsize|histappend|cmdhist)$/

export function shopt(shell: Shell, [option = "", ...names]: ReadonlyArray<string>): number {
  if (!/^-[suq]$/.test(option) || names.length === 0) throw new NotSimulated(`shopt ${option}`)
  for (const name of names) {
    if (option === "-u") shell.options.delete(name)
    else if (option === "-q" && !shell.options.has(name)) return 1
    else if (knownShopts.test(name)) shell.options.add(name)
    else refuse(shell.process, `shopt -s ${name}`)
  }
  return 0
}

export function set(shell: Shell, args: ReadonlyArray<string>): string | number | undefined {
  if (args.length === 0) {
    return shell
      .names()
      .map((name) => `${name}=${quoted(shell.get(name) ?? "")}\n`)
      .join("")
  }
  const left = [...args]
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (word === "--") {
      shell.positional = left
      return 0
    }
    if (!/^[-+]./s.test(word)) {
      shell.positional = [word, ...left]
      return 0
    }
    const turn = (option: string): void => setOption(shell, option, word?.startsWith("-") === true)
    for (const letter of word.slice(1)) {
      if (!/[a-zA-Z]/.test(letter))
        throw new ShellError(shell.bash ? `set: -${letter}: invalid option` : `set: illegal option -${letter}`)
      if (letter !== "o") turn(letter)
      else {
        const name = left.shift()
        if (name === undefined) throw new NotSimulated("the list of options")
        turn(name)
      }
    }
  }
  return 0
}

export const declare = (mark: "exported" | "readOnly" | "local" | "any"): Builtin =>
  function* (shell, args) {
    const options = args.filter((arg) => /^[-+]\w+$/.test(arg)).join("")
    const names = args.filter((arg) => !/^[-+]\w+$/.test(arg) && arg !== "--")
    const isDeclaration = mark === "local" || mark === "any"
    const known = isDeclaration ? /^(-[aAgirx]+)*$/ : mark === "exported" ? /^(-[np])?$/ : /^(-[aAp])?$/
    if (!known.test(options) || (isDeclaration && names.length === 0))
      throw new NotSimulated(
        `${{ any: "declare", local: "local", exported: "export", readOnly: "readonly" }[mark]} ${options}`,
      )
    if (names.length === 0 && (mark === "exported" || mark === "readOnly")) {
      const word = mark === "exported" ? "export" : "readonly"
      return yield* written(
        shell,
        shell.variables
          .marked(mark)
          .toSorted(([a], [b]) => (a < b ? -1 : 1))
          .map(([name, value]) =>
            shell.bash
              ? `declare -${mark === "exported" ? "x" : "r"} ${name}="${value.replace(/["$`\\]/g, "\\$&")}"\n`
              : `${word} ${name}=${quoted(value)}\n`,
          )
          .join(""),
      )
    }
    for (const given of names) {
      const [, name = "", append, value] = /^([A-Za-z_]\w*)(?:(\+?)=(.*))?$/s.exec(given) ?? []
      if (name === "") throw new ShellError(`${given}: bad variable name`)
      const isLocal = mark === "local" || (mark === "any" && !options.includes("g"))
      const keepsValue = shell.dialect === "dash"
      if (isLocal && !shell.variables.makeLocal(name, keepsValue) && mark === "local")
        throw new ShellError("not in a function")
      if (options.includes("i")) shell.variables.mark(name, { isInteger: true })
      if (options.includes("A")) shell.variables.mark(name, { isAssociative: true })
      if (/[aA]/.test(options) && value === undefined && shell.elements(name).size === 0)
        shell.variables.set(name, new Map())
      else if (value !== undefined) shell.set(name, yield* assignedValue(shell, name, value, append && shell.get(name)))
      if (mark === "exported" || options.includes("x")) shell.variables.mark(name, { exported: !options.includes("n") })
      if (mark === "readOnly" || options.includes("r")) shell.variables.mark(name, { readOnly: true })
    }
    return 0
  }

export function getopts(shell: Shell, [letters = "", name = "", ...given]: ReadonlyArray<string>): number {
  const args = given.length > 0 ? given : shell.positional
  const [index = 1, offset = 1] = (shell.get("OPTIND") ?? "1").split(":").map(Number)
  const word = args[index - 1] ?? ""
  const end = (next: number): number => {
    shell.variables.set("OPTIND", String(next))
    shell.set(name, "?")
    return 1
  }
  if (!word.startsWith("-") || word === "-") return end(index)
  if (word === "--") return end(index + 1)
  const letter = word.charAt(offset)
  const takesValue = letters.includes(`${letter}:`)
  const isKnown = letter !== ":" && letters.includes(letter)
  const rest = word.slice(offset + 1)
  let next = rest === "" ? String(index + 1) : `${index}:${offset + 1}`
  shell.variables.unset("OPTARG")
  if (!isKnown) shell.set("OPTARG", letter)
  else if (takesValue) {
    const value = rest || args[index]
    next = String(index + (rest ? 1 : 2))
    if (value !== undefined) shell.set("OPTARG", value)
    else {
      shell.set("OPTARG", letter)
      shell.set(name, letters.startsWith(":") ? ":" : "?")
      shell.variables.set("OPTIND", next)
      return 0
    }
  }
  shell.set(name, isKnown ? letter : "?")
  shell.variables.set("OPTIND", next)
  return 0
}
