import { makePipe } from "../../docker/kernel/open-file.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { Interpreter, Jump } from "./awk-interpreter.ts"
import { AwkParser } from "./awk-parser.ts"
import { AwkError } from "./awk-syntax.ts"
import { Input, isTrue, numberOf } from "./awk-values.ts"
import { unescaped } from "./print.ts"
import { NotSimulated } from "./refusal.ts"
import { complain, LineReader, withoutEnd } from "./tool.ts"

export const awk: Program = function* (process, args) {
  try {
    return yield* run(process, args)
  } catch (error) {
    if (!(error instanceof AwkError || error instanceof SyntaxError)) throw error
    yield* complain(process, error.message)
    return 2
  }
}

function* run(process: Process, args: ReadonlyArray<string>): Run<number> {
  const left = [...args]
  const settings: Array<string> = []
  let source: string | undefined
  while (/^-./.test(left[0] ?? "")) {
    const [, letter = "", rest = ""] = /^-(.)([\s\S]*)$/.exec(left.shift() ?? "") ?? []
    if (letter === "-" && rest === "") break
    const value = rest || (left.shift() ?? "")
    if (letter === "F") settings.push(`FS=${value}`)
    else if (letter === "v") settings.push(value)
    else if (letter === "f") source = `${source ?? ""}${process.files.read(process.path(value))}\n`
    else throw new NotSimulated(`the option -${letter}${rest}`)
  }
  const program = new AwkParser(source ?? left.shift() ?? "").program()
  const interpreter = new Interpreter(program, process)
  const set = (text: string): void =>
    interpreter.set(text.slice(0, text.indexOf("=")), new Input(unescaped(text.slice(text.indexOf("=") + 1)).text))
  for (const one of settings) set(one)
  for (const one of left.filter((arg) => /^[A-Za-z_]\w*=/.test(arg))) set(one)
  const files = left.filter((arg) => !/^[A-Za-z_]\w*=/.test(arg))
  const flush = function* (): Run<void> {
    const { output } = interpreter
    interpreter.output = ""
    yield* process.write(output)
  }
  let exitCode: number | undefined
  const guarded = (act: () => void): "next" | "exit" | undefined => {
    try {
      act()
      return undefined
    } catch (error) {
      if (!(error instanceof Jump)) throw error
      if (error.kind === "exit") exitCode = error.value === "" ? (exitCode ?? 0) : numberOf(error.value) & 255
      return error.kind === "exit" ? "exit" : "next"
    }
  }
  const special = (word: "BEGIN" | "END"): void => {
    for (const { pattern, body } of program.rules) if (pattern === word && body) interpreter.execute(body)
  }
  let isOver = guarded(() => special("BEGIN")) === "exit"
  yield* flush()
  const begun = new Set<number>()
  const reader = new LineReader(process, files)
  const reads = program.rules.some(({ pattern }) => pattern !== "BEGIN")
  for (
    let line = !isOver && reads ? yield* reader.next() : undefined;
    line !== undefined;
    line = yield* reader.next()
  ) {
    interpreter.record = withoutEnd(line)
    interpreter.set("NR", numberOf(interpreter.get("NR")) + 1)
    interpreter.set("FNR", reader.number)
    interpreter.set("FILENAME", reader.file === "-" ? "" : reader.file)
    const end = guarded(() => {
      for (const [at, { pattern, body }] of program.rules.entries()) {
        if (typeof pattern === "string") continue
        const [first, last] = pattern
        const holds = begun.has(at) || first === undefined || isTrue(interpreter.evaluate(first))
        if (!holds) continue
        if (last) begun.add(at)
        if (last && isTrue(interpreter.evaluate(last))) begun.delete(at)
        interpreter.execute(body ?? { type: "print", formatted: false, args: [] })
      }
    })
    yield* flush()
    if (end === "exit") {
      isOver = true
      break
    }
  }
  if (!isOver || exitCode !== undefined) guarded(() => special("END"))
  yield* flush()
  for (const [command, text] of interpreter.pipes) {
    const { reader: input, writer } = makePipe()
    const child = process.spawn(["sh", "-c", command])
    child.setDescriptor(0, input)
    process.setDescriptor(99, writer)
    yield* process.write(text, 99)
    process.setDescriptor(99, undefined)
    yield* process.wait(child)
  }
  return exitCode ?? (reader.failed ? 2 : 0)
}
