import type { CommandLine } from "../../docker/engine/options.ts"
import { sizes } from "../../docker/engine/size.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { fail, LineReader, lineEndOf, linesOf, readInputs, valuesOf, withoutEnd } from "./tool.ts"

/** Fields and their characters count from 1; the character 0 is a field's last. */
interface SortKey {
  readonly from: readonly [field: number, character: number]
  readonly to: readonly [field: number, character: number]
  readonly flags: string
}

function keyText(line: string, { from, to, flags }: SortKey, separator: string | undefined): string {
  const all = separator === undefined ? (line.match(/\s*\S+/g) ?? []) : line.split(separator)
  const fields = all
    .slice(from[0] - 1, to[0])
    .map((field, at) => (at === 0 && flags.includes("b") ? field.trimStart() : field))
  return fields
    .map((field, at) => (to[1] > 0 && from[0] + at === to[0] ? field.slice(0, to[1]) : field))
    .join(separator ?? "")
    .slice(from[1] - 1)
}

export function* sort(process: Process, line: CommandLine): Run<number> {
  const { options, operands } = line
  const end = lineEndOf(line)
  let lines: ReadonlyArray<string> = []
  for (const file of operands.length > 0 ? operands : ["-"]) {
    const { text, failed } = yield* readInputs(process, [file])
    if (failed) return 2
    lines = lines.concat(linesOf(text, end).map((one) => withoutEnd(one, end)))
  }
  const flags = [..."nrfhVgbdiM"].filter((letter) => options.has(letter)).join("")
  const keys = valuesOf(line, "k").map((key): SortKey => {
    const [, from = 1, first = 1, own = "", to = Number.POSITIVE_INFINITY, last = 0, more = ""] =
      /^(\d+)(?:\.(\d+))?([a-zA-Z]*)(?:,(\d+)(?:\.(\d+))?([a-zA-Z]*))?$/.exec(key) ?? []
    return { from: [Number(from), Number(first)], to: [Number(to), Number(last)], flags: own + more || flags }
  })
  const field = (text: string, key: SortKey): string => keyText(text, key, options.get("t"))
  /** For `-R`: equal lines stay together. */
  const ranks = new Map(options.has("R") ? lines.map((one) => [one, process.kernel.random.uint32()]) : [])
  const compare = (a: string, b: string): number => {
    if (options.has("R")) return (ranks.get(a) ?? 0) - (ranks.get(b) ?? 0)
    for (const key of keys) {
      const order = compareBy(field(a, key), field(b, key), key.flags)
      if (order !== 0) return order
    }
    if (keys.length > 0 && (options.has("s") || options.has("u"))) return 0
    return (
      compareBy(a, b, keys.length > 0 ? flags.replace(/[^r]/g, "") : flags) ||
      (options.has("u") || options.has("s") ? 0 : compareBy(a, b, flags.replace(/[^r]/g, "")))
    )
  }
  if (options.has("c") || options.has("C")) {
    const wrong = lines.findIndex((line, at) => at > 0 && compare(lines[at - 1] ?? "", line) > 0)
    if (options.has("C")) return wrong < 0 ? 0 : 1
    return wrong < 0 ? 0 : yield* fail(process, `Check line ${wrong}`)
  }
  const sorted = lines.toSorted(compare)
  const unique = options.has("u")
    ? sorted.filter((line, at) => at === 0 || compare(sorted[at - 1] ?? "", line) !== 0)
    : sorted
  const result = unique.map((line) => line + end).join("")
  const target = options.get("o")
  if (target) process.files.write(process.path(target), result)
  else yield* process.write(result)
  return 0
}

const months = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ")
const monthOf = (text: string): number => months.indexOf(text.trimStart().slice(0, 3).toLowerCase())

function compareBy(a: string, b: string, flags: string): number {
  if (flags.includes("b")) return compareBy(a.trimStart(), b.trimStart(), flags.replaceAll("b", ""))
  const sign = flags.includes("r") ? -1 : 1
  if (flags.includes("M")) return sign * Math.sign(monthOf(a) - monthOf(b))
  if (/[nghV]/.test(flags)) {
    if (flags.includes("V")) return sign * a.localeCompare(b, "en", { numeric: true })
    const value = (text: string): number =>
      (Number.parseFloat(text) || 0) *
      (flags.includes("h") ? (sizes.get(/\d([kmgKMG])/.exec(text)?.[1]?.toLowerCase() ?? "") ?? 1) : 1)
    return sign * Math.sign(value(a) - value(b))
  }
  const ignored = flags.includes("d") ? /[^a-zA-Z\d \t]/g : flags.includes("i") ? /[^ -~]/g : undefined
  const [left = "", right = ""] = [a, b]
    .map((text) => (ignored ? text.replace(ignored, "") : text))
    .map((text) => (flags.includes("f") ? text.toUpperCase() : text))
  return left === right ? 0 : left < right ? -sign : sign
}

export function* uniq(process: Process, commandLine: CommandLine): Run<number> {
  const { options, operands } = commandLine
  const end = lineEndOf(commandLine)
  const reader = new LineReader(process, operands.slice(0, 1), end)
  if (operands[1]) process.setDescriptor(1, process.open(operands[1], "write"))
  let last: string | undefined
  let count = 0
  const keyOf = (line: string): string => {
    const rest = line
      .replace(new RegExp(`^(?:\\s*\\S+){${Number(options.get("f") ?? 0)}}`), "")
      .slice(Number(options.get("s") ?? 0))
      .slice(0, Number(options.get("w") ?? Number.POSITIVE_INFINITY))
    return options.has("i") ? rest.toLowerCase() : rest
  }
  const told = (): string => {
    if (last === undefined || options.has("D") || (options.has("d") && count < 2) || (options.has("u") && count > 1))
      return ""
    return `${options.has("c") ? `${String(count).padStart(7)} ` : ""}${last}${end}`
  }
  for (let line = yield* reader.next(); line !== undefined; line = yield* reader.next()) {
    const text = withoutEnd(line, end)
    if (last !== undefined && keyOf(last) === keyOf(text)) {
      if (options.has("D")) yield* process.write((count === 1 ? last + end : "") + text + end)
      count++
    } else {
      yield* process.write(told())
      last = text
      count = 1
    }
  }
  yield* process.write(told())
  return reader.failed ? 1 : 0
}
