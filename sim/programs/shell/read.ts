import type { Run } from "../../docker/kernel/process.ts"
import { NotSimulated } from "../tools/refusal.ts"
import type { Shell } from "./shell.ts"
import { listElements } from "./variables.ts"

export function* read(shell: Shell, args: ReadonlyArray<string>): Run<number> {
  const { process } = shell
  const names: Array<string> = []
  let raw = false
  let silent = false
  let prompt = ""
  let until: number | undefined
  let limit = 0
  let delimiter = "\n"
  let list: string | undefined
  let fd = 0
  const left = [...args]
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (!word.startsWith("-")) {
      names.push(word, ...left)
      break
    }
    for (let at = 1; at < word.length; at++) {
      const letter = word.charAt(at)
      if (shell.dialect === "dash" && !"rp".includes(letter)) {
        yield* shell.complain(`Illegal option -${letter}`, "read")
        return 2
      }
      if (letter === "r") raw = true
      else if (letter === "s") silent = true
      else {
        const value = word.slice(at + 1) || (left.shift() ?? "")
        if (letter === "p") prompt = value
        else if (letter === "t") until = process.kernel.now + Number(value) * 1_000
        else if (letter === "n") limit = Number(value)
        else if (letter === "d") delimiter = value.slice(0, 1) || "\0"
        else if (letter === "a") list = value
        else if (letter === "u") fd = Number(value)
        else throw new NotSimulated(`read -${letter}`)
        break
      }
    }
  }
  const terminal = process.terminal
  if (prompt && terminal) yield* process.write(prompt, 2)
  if (terminal && silent) terminal.echo = false
  let text = ""
  let ended = false
  for (;;) {
    const part =
      limit > 0 || delimiter !== "\n"
        ? yield* process.readInterruptible(fd, 1, until)
        : yield* process.readLine(fd, until)
    text += part ?? ""
    ended = part === undefined || part === "" || (delimiter === "\n" && !limit && !part.endsWith("\n"))
    if (!ended && !raw && /(^|[^\\])(\\\\)*\\\n$/.test(text)) {
      text = text.slice(0, -2)
      continue
    }
    if (ended || text.endsWith(delimiter) || (limit > 0 && text.length >= limit)) break
  }
  if (terminal && silent) terminal.echo = true
  if (text.endsWith(delimiter)) text = text.slice(0, -1)
  // REPLY gets the line with its blanks.
  const ifs = names.length === 0 && list === undefined ? "" : (shell.get("IFS") ?? " \t\n")
  if (names.length === 0) names.push("REPLY")
  if (list === undefined) assignFields(shell, names, text, ifs, raw)
  else shell.variables.set(list, listElements(fieldsOf(text, ifs)))
  if (ended && shell.bash && until !== undefined && process.kernel.now >= until) return 142
  return ended ? 1 : 0
}

/** The first fields to the first names, and all that is left to the last. */
function assignFields(shell: Shell, names: ReadonlyArray<string>, text: string, ifs: string, raw: boolean): void {
  const blanks = [...ifs].filter((char) => " \t\n".includes(char)).join("")
  const unescaped = (value: string): string => (raw ? value : value.replace(/\\(.)/gs, "$1"))
  let at = 0
  const skip = (): void => {
    while (at < text.length && blanks.includes(text.charAt(at))) at++
  }
  skip()
  for (const [index, name] of names.entries()) {
    if (index === names.length - 1) {
      let rest = text.slice(at)
      while (rest !== "" && blanks.includes(rest.slice(-1))) rest = rest.slice(0, -1)
      // A single field may have one separator after it.
      if (rest !== "" && ifs.includes(rest.slice(-1)) && ![...rest.slice(0, -1)].some((char) => ifs.includes(char)))
        rest = rest.slice(0, -1)
      shell.set(name, unescaped(rest))
      return
    }
    const from = at
    while (at < text.length && !ifs.includes(text.charAt(at))) at += !raw && text.charAt(at) === "\\" ? 2 : 1
    shell.set(name, unescaped(text.slice(from, at)))
    skip()
    if (at < text.length && ifs.includes(text.charAt(at)) && !blanks.includes(text.charAt(at))) at++
    skip()
  }
}

/** Blanks among the separators count once, however many there are. */
function fieldsOf(text: string, ifs: string): ReadonlyArray<string> {
  const set = (chars: string): string => `[${chars.replace(/[\\\]^-]/g, "\\$&")}]`
  const [blanks, others] = [set(ifs.replace(/\S/g, "")), set(ifs.replace(/\s/g, ""))]
  const fields = text
    .replace(new RegExp(`^${blanks}+`), "")
    .split(new RegExp(`${blanks}*${others}${blanks}*|${blanks}+`))
  return fields.at(-1) === "" ? fields.slice(0, -1) : fields
}

/** bash's `mapfile` and `readarray`, with -t. */
export function* mapfile(shell: Shell, args: ReadonlyArray<string>): Run<number> {
  const unknown = args.find((word) => /^-(?!t$)/.test(word))
  if (unknown) throw new NotSimulated(`mapfile ${unknown}`)
  const lines = (yield* shell.process.readAll()).match(/[^\n]*\n|[^\n]+/g) ?? []
  const name = args.find((word) => !word.startsWith("-")) ?? "MAPFILE"
  shell.variables.set(name, listElements(args.includes("-t") ? lines.map((line) => line.replace(/\n$/, "")) : lines))
  return 0
}
