import type { CommandLine } from "../engine/options.ts"
import { walk } from "../files/file-system.ts"
import type { Process, Run } from "../kernel/process.ts"
import { basicExpression, extendedExpression } from "./regular-expression.ts"
import { complain, LineReader, readInputs, withoutEnd } from "./tool.ts"

export function* grep(process: Process, { options, operands }: CommandLine): Run<number> {
  const [fixed, extended] = [
    options.has("F") || process.name === "fgrep",
    options.has("E") || options.has("P") || process.name === "egrep",
  ]
  const files = [...operands]
  const fromFile = options.has("f") ? (yield* readInputs(process, [options.get("f") ?? ""])).text : undefined
  const patterns = (options.get("e") ?? (fromFile === undefined ? (files.shift() ?? "") : withoutEnd(fromFile))).split(
    "\n",
  )
  const sources = patterns.map((pattern) =>
    fixed
      ? pattern.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")
      : options.has("P")
        ? pattern.replace(/^(.*)\\K/, "(?<=$1)")
        : extended
          ? extendedExpression(pattern)
          : basicExpression(pattern),
  )
  const whole = options.has("x") ? ["^(?:", ")$"] : options.has("w") ? ["(?<!\\w)(?:", ")(?!\\w)"] : ["", ""]
  let expression: RegExp
  try {
    expression = new RegExp(
      `${whole[0]}${sources.length > 1 ? `(?:${sources.join(")|(?:")})` : sources[0]}${whole[1]}`,
      `g${options.has("i") ? "i" : ""}`,
    )
  } catch {
    yield* complain(process, `bad regex '${patterns[0]}'`)
    return 2
  }
  const recursive = options.has("r") || options.has("R")
  const inputs = recursive ? (files.length > 0 ? files : ["."]).flatMap((file) => below(process, file)) : files
  const named = options.has("H") || (!options.has("h") && (inputs.length > 1 || recursive))
  const counts = new Map<string, number>()
  const most = Number(options.get("m") ?? Number.POSITIVE_INFINITY)
  const [before, after] = ["B", "A"].map((letter) => Number(options.get(letter) ?? options.get("C") ?? 0))
  const reader = new LineReader(process, inputs)
  let found = false
  let left = 0
  let kept: Array<string> = []
  for (let line = yield* reader.next(); line !== undefined; line = yield* reader.next()) {
    const { file, number } = reader
    const text = withoutEnd(line)
    expression.lastIndex = 0
    const count = counts.get(file) ?? 0
    const matches = expression.test(text) !== options.has("v") && count < most
    const prefix = (mark: string): string =>
      `${named ? `${file === "-" ? "(standard input)" : file}${mark}` : ""}${options.has("n") ? `${number}${mark}` : ""}`
    if (!matches) {
      const shown = `${prefix("-")}${text}\n`
      if (left > 0) {
        left--
        yield* process.write(shown)
      } else if (before) kept = [...kept, shown].slice(-before)
      continue
    }
    found = true
    counts.set(file, count + 1)
    if (options.has("q")) return 0
    if (options.has("l") || options.has("L")) {
      if (count === 0 && options.has("l")) yield* process.write(`${file}\n`)
      continue
    }
    if (options.has("c")) continue
    expression.lastIndex = 0
    if (options.has("o"))
      for (const [match] of text.matchAll(expression))
        yield* process.write(match === "" ? "" : `${prefix(":")}${match}\n`)
    else yield* process.write(`${kept.join("")}${prefix(":")}${text}\n`)
    kept = []
    left = after ?? 0
  }
  if (options.has("c"))
    for (const file of inputs.length > 0 ? inputs : ["-"])
      yield* process.write(`${named ? `${file}:` : ""}${counts.get(file) ?? 0}\n`)
  if (options.has("L")) for (const file of inputs) if (!counts.has(file)) yield* process.write(`${file}\n`)
  return reader.failed ? 2 : found ? 0 : 1
}

function below(process: Process, name: string): ReadonlyArray<string> {
  const entry = process.files.find(process.path(name))
  if (entry?.type !== "folder") return [name]
  return [...walk(entry)].flatMap(([path, one]) => (one.type === "file" ? [`${name.replace(/\/$/, "")}${path}`] : []))
}
