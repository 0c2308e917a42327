import type { CommandLine } from "../../docker/engine/options.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { formatted } from "./print.ts"
import { type Part, readRows } from "./rows.ts"
import { fail, LineReader, optionOf, readInputs, tool, valuesOf } from "./tool.ts"

const piecesOf = (text: string, size: number): ReadonlyArray<string> =>
  text.match(new RegExp(`.{1,${size}}`, "gs")) ?? []
const hexOf = (text: string): string => Buffer.from(text, "latin1").toString("hex")
const printable = (text: string): string => text.replace(/[^ -~]/g, ".")
/** Little-endian. */
const numberOf = (bytes: string): bigint => BigInt(`0x${hexOf([...bytes].reverse().join(""))}`)

/** As `od -c` shows a byte. */
const asCharacter = (char: string): string =>
  /[ -~]/.test(char)
    ? char
    : /[\b\f\n\r\t]/.test(char)
      ? JSON.stringify(char).slice(1, -1)
      : char === "\0"
        ? "\\0"
        : char.charCodeAt(0).toString(8).padStart(3, "0")

const radixes: Readonly<Record<string, number>> = { x: 16, o: 8, d: 10, u: 10 }

/** A row in one of od's types: "c", "x1", "u4". */
function columnsOf(row: string, type: string): string {
  const [kind = "o", size] = [type[0], type === "c" || type[1] === "C" ? 1 : Number(type.slice(1)) || 4]
  if (kind === "c") return [...row].map((char) => asCharacter(char).padStart(4)).join("")
  const radix = radixes[kind]
  const width = (kind === "d" ? -(2n ** BigInt(8 * size - 1)) : 2n ** BigInt(8 * size) - 1n).toString(radix).length
  return piecesOf(row, size)
    .map((bytes) => (kind === "d" ? BigInt.asIntN(8 * size, numberOf(bytes)) : numberOf(bytes)))
    .map((value) => ` ${value.toString(radix).padStart(width, radix === 10 ? " " : "0")}`)
    .join("")
}

/** Writes rows. Unless `all`, those that repeat the one before are a star. */
function dump(
  process: Process,
  part: Part,
  size: number,
  all: boolean,
  show: (row: string, at: number) => string,
): Run<number> {
  let [last, repeats] = ["", 0]
  return readRows(process, part, size, (row, at) => {
    repeats = row === last && !all ? repeats + 1 : 0
    last = row
    return process.write(repeats === 0 ? show(row, at) : repeats === 1 ? "*\n" : "")
  })
}

const typeLetters: Readonly<Record<string, string>> = { c: "c", b: "o1", x: "x2", d: "u2", o: "o2", i: "d4", s: "d2" }

const octalDump = tool(function* (process, line) {
  const { options, operands } = line
  const types = [...valuesOf(line, "t"), ...[...options.keys()].flatMap((letter) => typeLetters[letter] ?? [])]
  const [type = "o2"] = types
  if (types.length > 1 || !/^(c|[xodu][1248C]?)$/.test(type))
    return yield* fail(process, `od: not simulated: the type ${types.join(" with ")}`, 2)
  const part = { reader: new LineReader(process, operands), skip: options.get("j"), count: options.get("N") }
  const radix = radixes[options.get("A") ?? "o"]
  const address = (at: number): string => (radix ? at.toString(radix).padStart(radix === 16 ? 6 : 7, "0") : "")
  const size = Number(optionOf(line, "w")) || 16
  const end = yield* dump(process, part, size, options.has("v"), (row, at) => `${address(at)}${columnsOf(row, type)}\n`)
  if (radix && (end > 0 || !part.reader.failed)) yield* process.write(`${address(end)}\n`)
  return part.reader.failed ? 1 : 0
}, "AtjNw")

export const od: Program = (process, args) =>
  octalDump(
    process,
    args.map((word) => (word === "-w" ? "-w32" : word)),
  )

/** `-e '4/4 "%08x" "\n"'`: so many times so many bytes, each in a format of printf. */
function* formattedDump(process: Process, part: Part, format: string, all: boolean): Run<number> {
  const units = [...format.matchAll(/(\d*)\s*(?:\/\s*(\d+))?\s*"([^"]*)"/g)].map(([, times, bytes, words = ""]) => ({
    times: Number(times || 1),
    size: /%[^%]/.test(words) ? Number(bytes ?? 4) : 0,
    words,
  }))
  const size = units.reduce((sum, unit) => sum + unit.times * unit.size, 0)
  if (size === 0 || /%[^diouxX"]*[_cs]/.test(format))
    return yield* fail(process, "hexdump: not simulated: this format", 2)
  yield* dump(process, part, size, all, (row) => {
    let at = 0
    return units
      .flatMap((unit) =>
        Array.from({ length: unit.times }, (_, time) => {
          const bytes = row.slice(at, at + unit.size)
          at += unit.size
          const words = time > 0 && time === unit.times - 1 ? unit.words.replace(/ $/, "") : unit.words
          return unit.size > 0 && bytes === "" ? "" : formatted(words, bytes ? [`${numberOf(bytes)}`] : []).text
        }),
      )
      .join("")
  })
  return part.reader.failed ? 1 : 0
}

export function* hexdump(process: Process, line: CommandLine): Run<number> {
  const { options, operands } = line
  const part = { reader: new LineReader(process, operands), skip: options.get("s"), count: options.get("n") }
  if (options.has("e")) return yield* formattedDump(process, part, valuesOf(line, "e").join(" "), options.has("v"))
  const address = (at: number): string => at.toString(16).padStart(options.has("C") ? 8 : 7, "0")
  const end = yield* dump(process, part, 16, options.has("v"), (row, at) => {
    if (!options.has("C")) return `${address(at)}${columnsOf(row, options.has("c") ? "c" : "x2").padEnd(40)}\n`
    const halves = piecesOf(row, 8).map((half) => columnsOf(half, "x1"))
    return `${address(at)} ${halves.join(" ").padEnd(49)}  |${printable(row)}|\n`
  })
  if (end > 0) yield* process.write(`${address(end)}\n`)
  return part.reader.failed ? 1 : 0
}

const hexadecimalDump = tool(function* (process, { options, operands }) {
  const part = {
    reader: new LineReader(process, operands.slice(0, 1)),
    skip: options.get("s"),
    count: options.get("l"),
  }
  if (operands[1] && operands[1] !== "-") process.setDescriptor(1, process.open(operands[1], "write"))
  if (options.has("r")) {
    const { text, failed } = yield* readInputs(process, operands.slice(0, 1))
    const digits = options.has("p") ? text : text.replace(/^\w+:| {2}.*/gm, "")
    yield* process.write(Buffer.from(digits.replace(/\s/g, ""), "hex").toString("latin1"))
    return failed ? 1 : 0
  }
  const size =
    Number(options.get("c") ?? (options.has("p") ? 30 : 16)) || (options.has("p") ? Number.POSITIVE_INFINITY : 16)
  const group = Number(options.get("g")) || 2
  yield* dump(process, part, size, true, (row, at) => {
    const hex = options.has("u") ? hexOf(row).toUpperCase() : hexOf(row)
    if (options.has("p")) return `${hex}\n`
    const address = at.toString(16).padStart(8, "0")
    return `${address}: ${piecesOf(hex, 2 * group)
      .join(" ")
      .padEnd(2 * size + Math.ceil(size / group))} ${printable(row)}\n`
  })
  return part.reader.failed ? 1 : 0
}, "lscg")

export const xxd: Program = (process, args) =>
  hexadecimalDump(
    process,
    args.map((word) => word.replace(/^-(ps|plain)$/, "-p")),
  )
