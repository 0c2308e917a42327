import type { CommandLine } from "../../docker/engine/options.ts"
import { sizeOf } from "../../docker/engine/size.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { attempt, LineReader, lineEndOf, linesOf, readInputs } from "./tool.ts"

/** -n 5, -n5, -5 and +5. */
function counted(args: ReadonlyArray<string>): ReadonlyArray<string> {
  return args.flatMap((arg, at) =>
    /^[-+]\d+$/.test(arg) && !/^-[nc]$/.test(args[at - 1] ?? "") ? ["-n", arg.replace(/^-/, "")] : [arg],
  )
}

export function* head(process: Process, commandLine: CommandLine): Run<number> {
  const { options, operands } = commandLine
  const end = lineEndOf(commandLine)
  const bytes = options.get("c")
  const given = options.get("n") ?? "10"
  let status = 0
  for (const [at, file] of (operands.length > 0 ? operands : ["-"]).entries()) {
    if (options.has("v") || (operands.length > 1 && !options.has("q")))
      yield* process.write(`${at > 0 ? "\n" : ""}==> ${file} <==\n`)
    if (bytes === undefined) {
      const reader = new LineReader(process, [file], end)
      if (given.startsWith("-")) {
        const lines = linesOf((yield* readInputs(process, [file])).text, end)
        yield* process.write(lines.slice(0, -sizeOf(given)).join(""))
        continue
      }
      for (let left = sizeOf(given); left > 0; left--) {
        const line = yield* reader.next()
        if (line === undefined) break
        yield* process.write(line)
      }
      if (reader.failed) status = 1
      continue
    }
    if (bytes.startsWith("-")) {
      const { text } = yield* readInputs(process, [file])
      yield* process.write(text.slice(0, Math.max(0, text.length - sizeOf(bytes))))
      continue
    }
    status |= yield* attempt(process, file, function* () {
      if (file !== "-") process.setDescriptor(100, process.open(file, "read"))
      const fd = file === "-" ? 0 : 100
      for (let left = sizeOf(bytes); left > 0; ) {
        const data = yield* process.read(fd, Math.min(left, 65_536))
        if (data === "") break
        left -= data.length
        yield* process.write(data)
        yield* process.step(10)
      }
      if (fd !== 0) process.setDescriptor(fd, undefined)
    })
  }
  return status
}

/** How often `tail -f` looks. */
const follow_ms = 1_000

export function* tail(process: Process, commandLine: CommandLine): Run<number> {
  const { options, operands } = commandLine
  const bytes = options.get("c")
  const given = bytes ?? options.get("n") ?? "10"
  const files = operands.length > 0 ? operands : ["-"]
  let status = 0
  for (const [at, file] of files.entries()) {
    if (options.has("v") || (files.length > 1 && !options.has("q")))
      yield* process.write(`${at > 0 ? "\n" : ""}==> ${file} <==\n`)
    const { text, failed } = yield* lastOf(process, file, bytes === undefined, given, lineEndOf(commandLine))
    if (failed) status = 1
    yield* process.write(text)
  }
  if (!options.has("f") && !options.has("F")) return status
  const followed = files
    .filter((file) => file !== "-")
    .map((file) => ({ path: process.path(file), read: lengthOf(process, file) }))
  if (followed.every(({ path }) => process.files.find(path)?.type !== "file"))
    yield* process.sleep(Number.POSITIVE_INFINITY)
  for (;;) {
    yield* process.sleep(follow_ms)
    for (const one of followed) {
      const entry = process.files.find(one.path)
      const data = entry?.type === "file" ? entry.data : ""
      if (data.length < one.read) one.read = 0
      if (data.length > one.read) yield* process.write(data.slice(one.read))
      one.read = data.length
    }
  }
}

const lengthOf = (process: Process, file: string): number => {
  const entry = process.files.find(process.path(file))
  return entry?.type === "file" ? entry.data.length : 0
}

/** What `tail` keeps while it reads: what it does not need it forgets. */
function* lastOf(
  process: Process,
  file: string,
  lines: boolean,
  given: string,
  end: string,
): Run<{ readonly text: string; readonly failed: boolean }> {
  const count = sizeOf(given)
  if (given.startsWith("+") || !lines) {
    const { text, failed } = yield* readInputs(process, [file])
    if (!lines)
      return { text: given.startsWith("+") ? text.slice(count - 1) : count === 0 ? "" : text.slice(-count), failed }
    return {
      text: linesOf(text, end)
        .slice(Math.max(0, count - 1))
        .join(""),
      failed,
    }
  }
  const reader = new LineReader(process, [file], end)
  const kept: Array<string> = []
  for (let line = yield* reader.next(); line !== undefined; line = yield* reader.next()) {
    kept.push(line)
    if (kept.length > count) kept.shift()
  }
  return { text: kept.join(""), failed: reader.failed }
}

export const withCount =
  (program: Program): Program =>
  (process, args) =>
    program(process, counted(args))
