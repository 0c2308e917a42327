import type { CommandLine } from "../engine/options.ts"
import type { Process, Run } from "../kernel/process.ts"
import { readInputs, withoutEnd } from "./tool.ts"

export function* cmp(process: Process, { options, operands: [a = "", b = "-"] }: CommandLine): Run<number> {
  const left = yield* readInputs(process, [a])
  const right = yield* readInputs(process, [b])
  if (left.failed || right.failed) return 2
  if (left.text === right.text) return 0
  let at = 0
  while (at < left.text.length && left.text[at] === right.text[at]) at++
  const line = left.text.slice(0, at).split("\n").length
  if (!options.has("s")) yield* process.write(`${a} ${b} differ: char ${at + 1}, line ${line}\n`)
  return 1
}

export function* diff(process: Process, { options, operands: [a = "", b = "-"] }: CommandLine): Run<number> {
  const [left, right] = [yield* readInputs(process, [a]), yield* readInputs(process, [b])]
  if (left.failed || right.failed) return 2
  if (left.text === right.text) return 0
  if (options.has("q")) {
    yield* process.write(`Files ${a} and ${b} differ\n`)
    return 1
  }
  const [old, now] = [withoutEnd(left.text).split("\n"), withoutEnd(right.text).split("\n")]
  let begin = 0
  while (begin < old.length && begin < now.length && old[begin] === now[begin]) begin++
  let end = 0
  while (end < old.length - begin && end < now.length - begin && old.at(-1 - end) === now.at(-1 - end)) end++
  const [gone, come] = [old.slice(begin, old.length - end), now.slice(begin, now.length - end)]
  const range = (count: number): string =>
    count === 1 ? `${begin + 1}` : `${count === 0 ? begin : begin + 1},${count}`
  yield* process.write(`--- ${a}\n+++ ${b}\n@@ -${range(gone.length)} +${range(come.length)} @@\n`)
  yield* process.write([...gone.map((line) => `-${line}\n`), ...come.map((line) => `+${line}\n`)].join(""))
  return 1
}
