import { partsOf } from "../../../core/files/entry.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { walk } from "../../docker/files/file-system.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { patternExpression } from "../shell/pattern.ts"
import { NotSimulated } from "./refusal.ts"
import { basicExpression, extendedExpression } from "./regular-expression.ts"
import {
  complain,
  hasOption,
  isBusybox,
  LineReader,
  lineEndOf,
  readInputs,
  tool,
  valuesOf,
  withoutEnd,
} from "./tool.ts"

/** Perl's flags at the beginning, and `\K`, in JavaScript's words. */
function perlExpression(pattern: string): { readonly source: string; readonly flags: string } {
  const [, flags = "", source = ""] = /^(?:\(\?([ims]+)\))?(.*)/s.exec(pattern) ?? []
  if (/\\[AZzhHRQEp]|[+*?]\+|\(\?[>P]|\[\[:/.test(source)) throw new NotSimulated(`the expression ${pattern}`)
  return { flags, source: source.replace(/^(.*)\\K/s, "(?<=$1)") }
}

/** Errors: SyntaxError. */
function expressionOf(name: string, { options }: CommandLine, patterns: ReadonlyArray<string>): RegExp {
  const perl = options.has("P") ? patterns.map(perlExpression) : []
  const sources = patterns.map((pattern, at) => {
    if (options.has("F") || name === "fgrep") return pattern.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")
    return perl[at]?.source ?? (options.has("E") || name === "egrep" ? extendedExpression : basicExpression)(pattern)
  })
  const [before, after] = options.has("x") ? ["^(?:", ")$"] : options.has("w") ? ["(?<!\\w)(?:", ")(?!\\w)"] : ["", ""]
  const any = sources.length > 1 ? `(?:${sources.join(")|(?:")})` : (sources[0] ?? "(?!)")
  const flags = new Set(`g${options.has("i") ? "i" : ""}${perl[0]?.flags ?? ""}`)
  return new RegExp(before + any + after, [...flags].join(""))
}

function* run(process: Process, line: CommandLine): Run<number> {
  const { options, operands } = line
  const files = [...operands]
  const given = [...valuesOf(line, "e")]
  for (const file of valuesOf(line, "f")) {
    const { text, failed } = yield* readInputs(process, [file])
    if (failed) return 2
    if (text !== "") given.push(withoutEnd(text))
  }
  const patterns = (hasOption(line, "e", "f") ? given : [files.shift() ?? ""]).flatMap((one) => one.split("\n"))
  let expression: RegExp
  try {
    expression = expressionOf(process.name, line, patterns)
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    yield* complain(process, `bad regex '${patterns[0]}'`)
    return 2
  }
  const end = lineEndOf(line)
  const nameOf = (file: string, mark: string): string =>
    (file === "-" ? (options.get("label") ?? "(standard input)") : file) + (options.has("Z") ? "\0" : mark)
  const recursive = hasOption(line, "r", "R") || options.get("d") === "recurse"
  const inputs = (
    !recursive
      ? files.filter((file) => options.get("d") !== "skip" || process.files.find(process.path(file))?.type !== "folder")
      : files.length > 0
        ? files.flatMap((file) => below(process, file))
        : below(process, ".").map((path) => (isBusybox(process) ? path : path.slice(2)))
  ).filter(selection(line))
  if (inputs.length === 0 && (recursive || files.length > 0)) return 1
  const named = options.has("H") || (!options.has("h") && (files.length > 1 || inputs[0] !== files[0]))
  const counts = new Map<string, number>()
  const most = Number(options.get("m") ?? Number.POSITIVE_INFINITY)
  const [before, after] = ["B", "A"].map((letter) => Number(options.get(letter) ?? options.get("C") ?? 0))
  const reader = new LineReader(process, inputs, end)
  reader.isSilent = options.has("s")
  let found = false
  /** The line after the last one that was shown. */
  let following: string | undefined
  let left = 0
  let kept: Array<string> = []
  let offset = 0
  for (let line = yield* reader.next(); line !== undefined; line = yield* reader.next()) {
    const { file, number } = reader
    if (number === 1) [left, kept, offset] = [0, [], 0]
    const [text, begin] = [withoutEnd(line, end), offset]
    offset += line.length
    expression.lastIndex = 0
    const count = counts.get(file) ?? 0
    const matches = expression.test(text) !== options.has("v") && count < most
    const prefix = (mark: string, column = 0): string =>
      `${named ? nameOf(file, mark) : ""}${options.has("n") ? number + mark : ""}${options.has("b") ? begin + column + mark : ""}`
    if (!matches) {
      const shown = prefix("-") + text + end
      if (left > 0) {
        left--
        following = `${file}:${number + 1}`
        yield* process.write(shown)
      } else if (before) kept = [...kept, shown].slice(-before)
      continue
    }
    found = true
    counts.set(file, count + 1)
    if (options.has("q")) return 0
    if (options.has("l") && count === 0) yield* process.write(nameOf(file, "\n"))
    if (!["l", "L", "c"].some((letter) => options.has(letter))) {
      const isApart = following && following !== `${file}:${number - kept.length}`
      if ((before || after) && isApart && !options.has("no-group-separator")) yield* process.write("--\n")
      following = `${file}:${number + 1}`
      expression.lastIndex = 0
      if (options.has("o"))
        for (const { 0: match, index } of text.matchAll(expression))
          yield* process.write(match === "" ? "" : prefix(":", index) + match + end)
      else yield* process.write(kept.join("") + prefix(":") + text + end)
      kept = []
      left = after ?? 0
    }
    // `tail -f log | grep -m 1 ready` must end.
    if (inputs.length <= 1 && left === 0 && count + 1 >= most) break
  }
  for (const file of inputs.length > 0 ? inputs : ["-"]) {
    if (options.has("c")) yield* process.write(`${named ? nameOf(file, ":") : ""}${counts.get(file) ?? 0}\n`)
    if (options.has("L") && !counts.has(file)) yield* process.write(nameOf(file, "\n"))
  }
  return reader.failed ? 2 : found ? 0 : 1
}

/** `-3` is `-C 3`. */
export const grep: Program = (process, args) =>
  tool(run, [..."efmABCdD", "include", "exclude", "exclude-dir", "label", "binary-files"])(
    process,
    args.map((word, at) =>
      /^-\d+$/.test(word) && !args.slice(0, at).includes("--") && !/^-[a-zA-Z]*[efm]$/.test(args[at - 1] ?? "")
        ? `-C${word.slice(1)}`
        : word,
    ),
  )

/** What `--include`, `--exclude` and `--exclude-dir` leave of files. */
function selection(line: CommandLine): (path: string) => boolean {
  const [included = [], excluded = [], folders = []] = ["include", "exclude", "exclude-dir"].map((name) =>
    valuesOf(line, name).map((pattern) => patternExpression(pattern)),
  )
  return (path) => {
    const above = partsOf(path)
    const fits = (pattern: RegExp): boolean => pattern.test(above.at(-1) ?? "")
    const isLeftOut = folders.some((pattern) => above.slice(0, -1).some((name) => pattern.test(name)))
    return (included.length === 0 || included.some(fits)) && !excluded.some(fits) && !isLeftOut
  }
}

function below(process: Process, name: string): ReadonlyArray<string> {
  const entry = process.files.find(process.path(name))
  if (entry?.type !== "folder") return [name]
  return [...walk(entry)].flatMap(([path, one]) => (one.type === "file" ? [`${name.replace(/\/$/, "")}${path}`] : []))
}
