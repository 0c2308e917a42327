import type { CommandLine } from "../../docker/engine/options.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { charactersOf } from "../shell/pattern.ts"
import { unescaped } from "./print.ts"
import { LineReader, lineEndOf, withoutEnd } from "./tool.ts"

export function* cut(process: Process, commandLine: CommandLine): Run<number> {
  const { options, operands } = commandLine
  const end = lineEndOf(commandLine)
  const list = options.get("f") ?? options.get("c") ?? options.get("b") ?? ""
  const ranges = list.split(",").map((part) => {
    const [from = "", to = from] = part.split("-")
    return [Number(from || 1), Number(part.includes("-") && to === "" ? Number.POSITIVE_INFINITY : to)] as const
  })
  const chosen = (_: unknown, at: number): boolean =>
    ranges.some(([from, to]) => at + 1 >= from && at + 1 <= to) !== options.has("complement")
  const delimiter = options.get("d") ?? "\t"
  const reader = new LineReader(process, operands, end)
  for (let line = yield* reader.next(); line !== undefined; line = yield* reader.next()) {
    const text = withoutEnd(line, end)
    if (!options.has("f")) yield* process.write(`${[...text].filter(chosen).join("")}${end}`)
    else if (text.includes(delimiter))
      yield* process.write(
        `${text
          .split(delimiter)
          .filter(chosen)
          .join(options.get("output-delimiter") ?? delimiter)}${end}`,
      )
    else if (!options.has("s")) yield* process.write(text + end)
  }
  return reader.failed ? 1 : 0
}

/** The characters of a set of `tr`, in order. */
function setOf(given: string): string {
  const text = unescaped(given, "\\").text
  let result = ""
  for (let at = 0; at < text.length; at++) {
    const named = /^\[:(\w+):\]/.exec(text.slice(at))
    if (named) {
      const expression = new RegExp(`[${charactersOf(named[0])}]`)
      for (let code = 0; code < 128; code++)
        if (expression.test(String.fromCharCode(code))) result += String.fromCharCode(code)
      at += named[0].length - 1
    } else if (text.charAt(at + 1) === "-" && at + 2 < text.length) {
      for (let code = text.charCodeAt(at); code <= text.charCodeAt(at + 2); code++) result += String.fromCharCode(code)
      at += 2
    } else result += text.charAt(at)
  }
  return result
}

export function* tr(process: Process, { options, operands }: CommandLine): Run<number> {
  const target = setOf(operands[1] ?? "")
  const given = setOf(operands[0] ?? "").slice(0, options.has("t") ? target.length : undefined)
  const complements = options.has("c") || options.has("C")
  const isIn = (char: string): boolean => given.includes(char) !== complements
  const squeezed = options.has("s") ? (operands[1] === undefined || options.has("d") ? undefined : target) : ""
  let last = ""
  for (let data = yield* process.read(); data !== ""; data = yield* process.read()) {
    let result = ""
    for (const char of data) {
      if (options.has("d") && isIn(char)) continue
      const index = complements ? target.length - 1 : given.indexOf(char)
      const changed =
        target !== "" && !options.has("d") && isIn(char) ? target.charAt(Math.min(index, target.length - 1)) : char
      if (options.has("s") && changed === last && (squeezed === undefined ? isIn(changed) : squeezed.includes(changed)))
        continue
      result += changed
      last = changed
    }
    yield* process.write(result)
    yield* process.step(10)
  }
  return 0
}
