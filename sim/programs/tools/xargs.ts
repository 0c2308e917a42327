import type { CommandLine } from "../../docker/engine/options.ts"
import { SystemError } from "../../docker/files/error.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { unescaped } from "./print.ts"
import { complain, hasOption, isBusybox, optionOf, readInputs, tool, withoutEnd } from "./tool.ts"

const wordsOf = (text: string): ReadonlyArray<string> =>
  [...text.matchAll(/(?:[^\s"'\\]|\\.|"[^"]*"|'[^']*')+/gs)].map(([word]) => unquoted(word))

const unquoted = (text: string): string => text.replace(/\\(.)|"([^"]*)"|'([^']*)'/gs, "$1$2$3")

/** The arguments for each command. `item`: what replaces the string of `-I` for a line. */
function batchesOf(
  text: string,
  line: CommandLine,
  item: ((line: string) => string) | undefined,
): ReadonlyArray<ReadonlyArray<string>> {
  const delimiter = hasOption(line, "0", "null") ? "\0" : unescaped(optionOf(line, "d", "delimiter") ?? "").text
  const lines = hasOption(line, "max-lines") ? optionOf(line, "max-lines") || "1" : optionOf(line, "L")
  const filled = text.split("\n").filter((one) => one.trim() !== "")
  const items = delimiter
    ? (text === "" ? [] : withoutEnd(text, delimiter).split(delimiter)).map((one) => [one])
    : item
      ? filled.map((one) => [item(one.trimStart())])
      : lines
        ? filled.map(wordsOf)
        : wordsOf(text).map((one) => [one])
  const last = items.findIndex(([word]) => word === optionOf(line, "E", "eof"))
  const taken = last < 0 || delimiter ? items : items.slice(0, last)
  const size = item ? 1 : Math.max(1, Number(lines ?? optionOf(line, "n", "max-args")) || taken.length)
  return Array.from({ length: Math.ceil(taken.length / size) }, (_, at) =>
    taken.slice(at * size, (at + 1) * size).flat(),
  )
}

function* run(process: Process, line: CommandLine): Run<number> {
  const file = optionOf(line, "a", "arg-file")
  const { text, failed } = yield* readInputs(process, [file ?? "-"])
  if (failed) return 1
  const place = optionOf(line, "I", "replace") ?? (hasOption(line, "replace") ? "{}" : undefined)
  // Busybox leaves the quotes in, as of a line of JSON.
  const batches = batchesOf(text, line, place === undefined ? undefined : isBusybox(process) ? String : unquoted)
  const command = line.operands.length > 0 ? line.operands : ["echo"]
  const atOnce = Number(optionOf(line, "P", "max-procs") ?? 1) || batches.length
  const running: Array<Process> = []
  let status = 0
  function* waitUntil(count: number): Run<void> {
    for (const child of running.splice(0, running.length - count)) {
      const code = yield* process.wait(child)
      if (code !== 0) status = Math.max(status, code === 255 ? 124 : 123)
    }
  }
  for (const words of batches.length > 0 || place || hasOption(line, "r", "no-run-if-empty") ? batches : [[]]) {
    const argv = place ? command.map((word) => word.split(place).join(words[0])) : [...command, ...words]
    if (hasOption(line, "t", "verbose")) yield* process.write(`${argv.join(" ")}\n`, 2)
    try {
      process.kernel.load(process, argv)
    } catch (error) {
      if (!(error instanceof SystemError)) throw error
      yield* complain(process, `${argv[0]}: ${error.message}`)
      return error.code === "ENOENT" ? 127 : 126
    }
    const child = process.spawn(argv)
    if (file === undefined) child.setDescriptor(0, process.open("/dev/null", "read"))
    running.push(child)
    yield* waitUntil(Math.max(0, atOnce - 1))
    if (status === 124) break
  }
  yield* waitUntil(0)
  return status
}

const valued = [..."nILdPsaE", "max-args", "delimiter", "max-procs", "max-chars", "arg-file"]
/** The letters whose value may be left out. */
const optional: Readonly<Record<string, string>> = { i: "replace", l: "max-lines", e: "eof" }

/** Its own options end where the command begins. */
export const xargs: Program = (process, args) => {
  const isValued = (word = ""): boolean => valued.includes(/^(?:--|-[0rtx]*)(.*)/.exec(word)?.[1] ?? "")
  const end = args.findIndex((word, at) => !word.startsWith("-") && !isValued(args[at - 1]))
  const spelled = args.flatMap((word, at) => {
    const [, flags, letter = "", value] =
      ((end < 0 || at < end) && !isValued(args[at - 1]) ? /^-([0rtx]*)([ile])(.*)$/s.exec(word) : null) ?? []
    return letter ? [...(flags ? [`-${flags}`] : []), `--${optional[letter]}=${value}`] : word
  })
  return tool(run, valued, true)(process, spelled)
}
