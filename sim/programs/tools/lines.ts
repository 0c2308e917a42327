import type { CommandLine } from "../../docker/engine/options.ts"
import { sizeOf } from "../../docker/engine/size.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { unescaped } from "./print.ts"
import { readRows } from "./rows.ts"
import { fail, LineReader, lineEndOf, linesOf, readInputs, withoutEnd } from "./tool.ts"

export function* nl(process: Process, { options, operands }: CommandLine): Run<number> {
  const reader = new LineReader(process, operands)
  const [width, separator, format] = [Number(options.get("w") ?? 6), options.get("s") ?? "\t", options.get("n")]
  let number = Number(options.get("v") ?? 1)
  for (let line = yield* reader.next(); line !== undefined; line = yield* reader.next()) {
    const counts = options.get("b") === "a" || (options.get("b") !== "n" && line !== "\n")
    const shown = format === "ln" ? `${number}`.padEnd(width) : `${number}`.padStart(width, format === "rz" ? "0" : " ")
    if (counts) number += Number(options.get("i") ?? 1)
    yield* process.write(`${counts ? shown + separator : " ".repeat(width + separator.length)}${withoutEnd(line)}\n`)
  }
  return reader.failed ? 1 : 0
}

/** With `-s` it breaks after a blank, if one is near enough. It does not wait for a line's end, which random letters do not have. */
export function* fold(process: Process, { options, operands }: CommandLine): Run<number> {
  const width = Math.max(1, Math.floor(Number(options.get("w"))) || 80)
  const atBlank = options.has("s") ? `[^\\n]{0,${width - 1}}[ \t]|` : ""
  const row = new RegExp(`([^\\n]{0,${width}})\\n|(?=[^\\n]{${width + 1}})(${atBlank}[^\\n]{${width}})`, "gy")
  let status = 0
  for (const file of operands.length > 0 ? operands : ["-"]) {
    const reader = new LineReader(process, [file])
    let left = ""
    yield* readRows(process, { reader }, undefined, (data) => {
      const rows = [...(left + data).matchAll(row)]
      left = (left + data).slice(rows.reduce((sum, [whole]) => sum + whole.length, 0))
      return process.write(rows.map(([, ended, broken]) => `${ended ?? broken}\n`).join(""))
    })
    yield* process.write(left)
    if (reader.failed) status = 1
  }
  return status
}

export function* tac(process: Process, { options, operands }: CommandLine): Run<number> {
  const separator = options.get("s") || "\n"
  let status = 0
  for (const file of operands.length > 0 ? operands : ["-"]) {
    const { text, failed } = yield* readInputs(process, [file])
    const parts = text.split(separator).map((part, at, all) => (at < all.length - 1 ? part + separator : part))
    yield* process.write(parts.reverse().join(""))
    if (failed) status = 1
  }
  return status
}

export function* paste(process: Process, line: CommandLine): Run<number> {
  const { options, operands } = line
  const end = lineEndOf(line)
  const files: Array<ReadonlyArray<string>> = []
  for (const file of operands.length > 0 ? operands : ["-"]) {
    const { text, failed } = yield* readInputs(process, [file])
    if (failed) return 1
    files.push(linesOf(text, end).map((one) => withoutEnd(one, end)))
  }
  // Several "-" take the lines in turns.
  const dashes = operands.flatMap((file, at) => (file === "-" ? [at] : []))
  const piped = files[dashes[0] ?? 0] ?? []
  for (const [turn, at] of dashes.entries()) files[at] = piped.filter((_, number) => number % dashes.length === turn)
  const delimiters = [...unescaped(options.get("d") ?? "\t").text].map((char) => (char === "\0" ? "" : char))
  const length = Math.max(...files.map((lines) => lines.length))
  const rows = options.has("s") ? files : Array.from({ length }, (_, at) => files.map((lines) => lines[at] ?? ""))
  for (const row of rows)
    yield* process.write(
      row.map((cell, at) => (at > 0 ? (delimiters[(at - 1) % delimiters.length] ?? "") : "") + cell).join("") + end,
    )
  return 0
}

export function* split(process: Process, { options, operands: [file = "-", prefix = "x"] }: CommandLine): Run<number> {
  const [bytes, number] = [options.get("b"), options.get("n")]
  const wanted = sizeOf(bytes ?? number ?? options.get("l") ?? "1000")
  if (number?.includes("/")) return yield* fail(process, `split: not simulated: -n ${number}`, 2)
  if (!(wanted > 0)) return yield* fail(process, `split: invalid number '${bytes ?? number ?? options.get("l")}'`)
  const { text, failed } = yield* readInputs(process, [file])
  if (failed) return 1
  const lines = bytes || number ? undefined : linesOf(text)
  const size = number ? Math.max(1, Math.floor(text.length / wanted)) : wanted
  const parts = number ? wanted : Math.ceil((lines ?? text).length / size)
  const digits = options.has("d") || options.has("numeric-suffixes") ? "0123456789" : "abcdefghijklmnopqrstuvwxyz"
  const length = Number(options.get("a") ?? 2)
  for (let part = 0; part < parts; part++) {
    const count = (part + Number(options.get("numeric-suffixes") ?? 0)).toString(digits.length).padStart(length, "0")
    if (count.length > length) return yield* fail(process, "split: output file suffixes exhausted")
    const suffix = count.replace(/./g, (digit) => digits.charAt(Number.parseInt(digit, 36)))
    const name = prefix + suffix + (options.get("additional-suffix") ?? "")
    const range = [part * size, part === parts - 1 ? undefined : (part + 1) * size] as const
    if (options.has("verbose")) yield* process.write(`creating file '${name}'\n`)
    process.files.write(process.path(name), lines?.slice(...range).join("") ?? text.slice(...range))
    yield* process.step()
  }
  return 0
}
