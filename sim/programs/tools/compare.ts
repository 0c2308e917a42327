import type { CommandLine } from "../../docker/engine/options.ts"
import { sizeOf } from "../../docker/engine/size.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { fail, linesOf, readInputs, withoutEnd } from "./tool.ts"

export function* cmp(process: Process, { options, operands: [a = "", b = "-"] }: CommandLine): Run<number> {
  const inputs = [yield* readInputs(process, [a], options.has("s")), yield* readInputs(process, [b], options.has("s"))]
  if (inputs.some(({ failed }) => failed)) return 2
  const limit = options.get("n")
  const [left = "", right = ""] = inputs.map(({ text }) => (limit ? text.slice(0, sizeOf(limit)) : text))
  if (left === right) return 0
  if (options.has("s")) return 1
  let at = 0
  while (at < left.length && left[at] === right[at]) at++
  if (at === Math.min(left.length, right.length))
    return yield* fail(process, `cmp: EOF on ${left.length < right.length ? a : b}`)
  const line = left.slice(0, at).split("\n").length
  yield* process.write(`${a} ${b} differ: char ${at + 1}, line ${line}\n`)
  return 1
}

/** The lines of two sorted files in three columns: only in the first, only in the second, in both. */
export function* comm(process: Process, { options, operands: [a = "", b = "-"] }: CommandLine): Run<number> {
  const inputs = [yield* readInputs(process, [a]), yield* readInputs(process, [b])]
  if (inputs.some(({ failed }) => failed)) return 1
  const [left = [], right = []] = inputs.map(({ text }) => linesOf(text).map((line) => withoutEnd(line)))
  const columns = [..."123"].filter((column) => !options.has(column))
  for (let [i, j] = [0, 0]; i < left.length || j < right.length; ) {
    const [one, other] = [left[i], right[j]]
    const column = one === other ? "3" : other === undefined || (one !== undefined && one < other) ? "1" : "2"
    if (column !== "2") i++
    if (column !== "1") j++
    if (columns.includes(column))
      yield* process.write(`${"\t".repeat(columns.indexOf(column))}${column === "2" ? other : one}\n`)
    yield* process.step()
  }
  return 0
}
