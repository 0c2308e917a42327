import type { CommandLine } from "../../docker/engine/options.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { textAt } from "../runtimes/npm/manifest.ts"
import { cut, tr } from "./characters.ts"
import { cmp, comm } from "./compare.ts"
import { diff } from "./diff.ts"
import { hexdump, od, xxd } from "./dumps.ts"
import { base64, digest } from "./encodings.ts"
import { head, tail, withCount } from "./head-tail.ts"
import { fold, nl, paste, split, tac } from "./lines.ts"
import { formatted } from "./print.ts"
import { sort, uniq } from "./sort.ts"
import { attempt, complain, isBusybox, LineReader, readInputs, tool, withoutEnd } from "./tool.ts"

/** A byte as `cat -v` shows it: "^M", "M-C". */
function visible(char: string): string {
  const code = char.charCodeAt(0) & 127
  const shown = code < 32 || code === 127 ? `^${String.fromCharCode(code ^ 64)}` : String.fromCharCode(code)
  return char > "\x7f" ? `M-${shown}` : shown
}

function* cat(process: Process, { options, operands }: CommandLine): Run<number> {
  let status = 0
  const has = (letters: string): boolean => [...letters].some((letter) => options.has(letter))
  if (has("nbAvetETs")) {
    const reader = new LineReader(process, operands)
    let number = 0
    let last = ""
    for (let line = yield* reader.next(); line !== undefined; last = line, line = yield* reader.next()) {
      if (has("s") && line === "\n" && last === "\n") continue
      const counts = has("b") ? line !== "\n" : has("n")
      if (counts) number++
      let shown = has("Avet") ? line.replace(/[^\t\n -~]/g, visible) : line
      if (has("AtT")) shown = shown.replaceAll("\t", "^I")
      if (has("AeE")) shown = shown.replace("\n", () => "$\n")
      yield* process.write(`${counts ? `${String(number).padStart(6)}\t` : ""}${shown}`)
    }
    return reader.failed ? 1 : 0
  }
  for (const file of operands.length > 0 ? operands : ["-"]) {
    if (file === "-") {
      yield* copy(process, 0)
      continue
    }
    const entry = process.files.find(process.path(file))
    if (entry?.type === "folder") {
      yield* complain(process, "read error: Is a directory")
      status = 1
      continue
    }
    status |= yield* attempt(process, `can't open '${file}'`, function* () {
      process.setDescriptor(100, process.open(file, "read"))
      yield* copy(process, 100)
      process.setDescriptor(100, undefined)
    })
  }
  return status
}

function* copy(process: Process, fd: number): Run<void> {
  for (let data = yield* process.read(fd); data !== ""; data = yield* process.read(fd)) {
    yield* process.write(data)
    yield* process.step(data.length < 4_096 ? 10 : 40)
  }
}

function* wc(process: Process, { options, operands }: CommandLine): Run<number> {
  const wanted = ["l", "w", "c", "m", "L"].filter((letter) => options.has(letter))
  const shown = wanted.length > 0 ? wanted : ["l", "w", "c"]
  const totals = [0, 0, 0, 0]
  let status = 0
  // GNU's columns are as wide as the size of all files.
  const size = operands.reduce((sum, name) => sum + textAt(process.files, process.path(name)).length, 0)
  const columnWidth = isBusybox(process) ? 9 : operands.length > 0 ? String(size).length : 7
  const render = (counts: ReadonlyArray<number>, name: string): string => {
    const numbers = ["l", "w", "m", "c", "L"].flatMap((letter, at) => (shown.includes(letter) ? [counts[at] ?? 0] : []))
    const width = numbers.length === 1 && (isBusybox(process) || operands.length < 2) ? 0 : columnWidth
    return `${numbers.map((number) => String(number).padStart(width)).join(" ")}${name === "" ? "" : ` ${name}`}\n`
  }
  for (const file of operands.length > 0 ? operands : ["-"]) {
    const { text, failed } = yield* readInputs(process, [file])
    if (failed) {
      status = 1
      continue
    }
    const characters = Buffer.from(text, "latin1").toString("utf8").length
    const counts = [text.split("\n").length - 1, text.split(/\s+/).filter(Boolean).length, characters, text.length]
    for (const [at, count] of counts.entries()) totals[at] = (totals[at] ?? 0) + count
    const longest = options.has("L") ? text.split("\n").reduce((most, { length }) => Math.max(most, length), 0) : 0
    totals[4] = Math.max(totals[4] ?? 0, longest)
    yield* process.write(render([...counts, longest], operands.length > 0 ? file : ""))
  }
  if (operands.length > 1) yield* process.write(render(totals, "total"))
  return status
}

function* seq(process: Process, { options, operands }: CommandLine): Run<number> {
  const numbers = operands.map(Number)
  const [from = 1, step = 1, to = from] =
    numbers.length === 1 ? [1, 1, numbers[0]] : numbers.length === 2 ? [numbers[0], 1, numbers[1]] : numbers
  const decimals = Math.max(...operands.map((text) => text.split(".")[1]?.length ?? 0), 0)
  const width = options.has("w") ? Math.max(from.toFixed(decimals).length, to.toFixed(decimals).length) : 0
  const [separator = "\n", format] = [options.get("s"), options.get("f")]
  if (step === 0 || numbers.some(Number.isNaN)) return 1
  const isBeyond = (value: number): boolean => (step > 0 ? value > to + 1e-9 : value < to - 1e-9)
  for (let at = 0; ; at++) {
    const value = from + at * step
    if (isBeyond(value)) break
    const text = value.toFixed(decimals).padStart(width, "0")
    yield* process.write((format ? formatted(format, [text]).text : text) + (isBeyond(value + step) ? "\n" : separator))
    yield* process.step()
  }
  return 0
}

function* yes(process: Process, { operands }: CommandLine): Run<number> {
  const text = `${operands.join(" ") || "y"}\n`.repeat(100)
  for (;;) {
    yield* process.write(text)
    yield* process.step(100)
  }
}

function* tee(process: Process, { options, operands }: CommandLine): Run<number> {
  for (const [at, file] of operands.entries())
    process.setDescriptor(100 + at, process.open(file, options.has("a") ? "append" : "write"))
  for (let data = yield* process.read(); data !== ""; data = yield* process.read()) {
    yield* process.write(data)
    for (const at of operands.keys()) yield* process.write(data, 100 + at)
  }
  return 0
}

/** `lastEnd`: follows a last line that has no end. */
const mapped = (change: (line: string) => string, valued = "", lastEnd = ""): Program =>
  tool(function* (process, commandLine) {
    const reader = new LineReader(process, commandLine.operands)
    for (let line = yield* reader.next(); line !== undefined; line = yield* reader.next())
      yield* process.write(`${change(withoutEnd(line))}${line.endsWith("\n") ? "\n" : lastEnd}`)
    return reader.failed ? 1 : 0
  }, valued)

/** Negative numbers are no options. */
const withNumbers =
  (program: Program): Program =>
  (process, args) => {
    const first = args.findIndex((arg, at) => /^-?[\d.]/.test(arg) && !/^-w?[sf]$/.test(args[at - 1] ?? ""))
    return program(process, first < 0 ? args : [...args.slice(0, first), "--", ...args.slice(first)])
  }

/** Tools that read text and write text. */
export const textTools: ReadonlyMap<string, Program> = new Map([
  ["cat", tool(cat)],
  ["head", withCount(tool(head, "nc"))],
  ["tail", withCount(tool(tail, "ncs"))],
  ["wc", tool(wc)],
  ["sort", tool(sort, [..."ktoTS", "parallel"])],
  ["uniq", tool(uniq, "fsw")],
  ["cut", tool(cut, [..."fcbd", "output-delimiter"])],
  ["tr", tool(tr)],
  ["seq", withNumbers(tool(seq, "sf"))],
  ["yes", tool(yes)],
  ["tee", tool(tee)],
  ["rev", mapped((line) => [...line].reverse().join(""))],
  ["nl", tool(nl, "bwsvin")],
  ["fold", tool(fold, "w")],
  ["strings", mapped((line) => line.replace(/[^\x20-\x7e]+/g, "\n"), "n", "\n")],
  ["tac", tool(tac, "s")],
  ["md5sum", digest("md5")],
  ["sha1sum", digest("sha1")],
  ["sha256sum", digest("sha256")],
  ["sha512sum", digest("sha512")],
  ["base64", tool(base64, "w")],
  ["paste", tool(paste, "d")],
  ["cmp", tool(cmp, "n")],
  ["comm", tool(comm)],
  ["diff", tool(diff, "UxL")],
  ["od", od],
  ["hexdump", tool(hexdump, "esn")],
  ["xxd", xxd],
  ["split", tool(split, [..."blan", "additional-suffix"])],
  ["less", tool(cat)],
  ["more", tool(cat)],
])
