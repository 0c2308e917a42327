import type { Run } from "../../machine/kernel/process.ts"
import { ShellError } from "./control.ts"
import { quoted } from "./quote.ts"
import type { Builtin, Shell } from "./shell.ts"

export function* written({ process }: Shell, result: number | string | undefined): Run<number> {
  if (typeof result === "number") return result
  if (result) yield* process.write(result)
  return 0
}

/** The letters of `set` by their long names. */
const optionNames: ReadonlyMap<string, string> = new Map([
  ["errexit", "e"],
  ["nounset", "u"],
  ["xtrace", "x"],
  ["noglob", "f"],
  ["noexec", "n"],
  ["allexport", "a"],
  ["monitor", "m"],
  ["verbose", "v"],
])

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
    const turn = (option: string) => (word?.startsWith("-") ? shell.options.add(option) : shell.options.delete(option))
    for (const letter of word.slice(1)) {
      if (!/[a-zA-Z]/.test(letter))
        throw new ShellError(shell.bash ? `set: -${letter}: invalid option` : `set: illegal option -${letter}`)
      if (letter !== "o") turn(letter)
      else {
        const name = left.shift()
        if (name === undefined) return ""
        turn(optionNames.get(name) ?? name)
      }
    }
  }
  return 0
}

export const declare = (mark: "exported" | "readOnly" | "local" | "any"): Builtin =>
  function* (shell, args) {
    const options = args.filter((arg) => /^[-+]\w+$/.test(arg)).join("")
    const names = args.filter((arg) => !/^[-+]\w+$/.test(arg) && arg !== "--")
    if (names.length === 0 && (mark === "exported" || mark === "readOnly")) {
      const word = mark === "exported" ? "export" : "readonly"
      return yield* written(
        shell,
        shell.variables
          .marked(mark)
          .toSorted(([a], [b]) => (a < b ? -1 : 1))
          .map(([name, value]) => `${word} ${name}=${quoted(value)}\n`)
          .join(""),
      )
    }
    for (const given of names) {
      const [, name = "", append, value] = /^([A-Za-z_]\w*)(?:(\+?)=(.*))?$/s.exec(given) ?? []
      if (name === "") throw new ShellError(`${given}: bad variable name`)
      const isLocal = mark === "local" || (mark === "any" && !options.includes("g"))
      if (isLocal && !shell.variables.makeLocal(name) && mark === "local") throw new ShellError("not in a function")
      if (/[aA]/.test(options) && value === undefined && shell.elements(name).size === 0)
        shell.variables.set(name, new Map())
      else if (value !== undefined) shell.set(name, append ? `${shell.get(name) ?? ""}${value}` : value)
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
