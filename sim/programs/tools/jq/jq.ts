import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import { parseOptions } from "../../../docker/engine/options.ts"
import type { Process, Run } from "../../../docker/kernel/process.ts"
import { checkOptions } from "../known-options.ts"
import { fail, guarded, hasOption, optionOf, readInputs } from "../tool.ts"
import { builtins, prelude } from "./builtins.ts"
import { bound, constant, type Scope } from "./filters.ts"
import { Parser } from "./parser.ts"
import { format, isTrue, JqError, type Json, readValues } from "./values.ts"

/** For one input: the whole simulation waits for it. */
const steps_max = 200_000

/** Without the options that name variables, which are put into `variables`. Errors: JqError. */
function withoutVariables(
  process: Process,
  args: ReadonlyArray<string>,
  variables: Map<string, Json>,
): ReadonlyArray<string> {
  const at = args.findIndex((word) => /^--(arg|argjson|slurpfile|rawfile)$/.test(word))
  if (at < 0) return args
  const [option = "", name = "", given = ""] = args.slice(at)
  const text = textOf(option.endsWith("file") ? process.files.read(process.path(given)) : given)
  const values = option === "--arg" || option === "--rawfile" ? [text] : [...readValues(text)]
  variables.set(`$${textOf(name)}`, option === "--slurpfile" ? values : (values[0] ?? null))
  return withoutVariables(process, args.toSpliced(at, 3), variables)
}

const asAscii = (json: string): string =>
  json.replace(/[\u0080-\uffff]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`)

/** The scope in which the prelude ends. */
function withPrelude(scope: Scope): Scope {
  let inner = scope
  const marked = bound(scope, "end/0", (_input, _args, caller) => {
    inner = caller
    return []
  })
  new Parser(`${prelude} end`).program()({ value: null }, marked)
  return inner
}

function* run(process: Process, args: ReadonlyArray<string>): Run<number> {
  const env = new Map([...process.env].map(([name, value]) => [name, textOf(value)]))
  const variables = new Map<string, Json>([
    ["$ENV", env],
    ["now/0", process.kernel.wallClock / 1_000],
  ])
  const line = parseOptions(withoutVariables(process, args, variables), ["f", "from-file", "indent"])
  checkOptions(process, line)
  const has = (...names: ReadonlyArray<string>): boolean => hasOption(line, ...names)
  const script = optionOf(line, "f", "from-file")
  const [source = ".", ...rest] = script ? [process.files.read(process.path(script)), ...line.operands] : line.operands
  const [files, positional] = has("args", "jsonargs") ? [[], rest.map(textOf)] : [rest, []]
  const named = [...variables].slice(2).map(([name, value]) => [name.slice(1), value] as const)
  variables.set(
    "$ARGS",
    new Map<string, Json>([
      ["positional", has("jsonargs") ? positional.flatMap((one) => [...readValues(one)]) : positional],
      ["named", new Map(named)],
    ]),
  )
  const program = new Parser(textOf(source)).program()
  let steps = 0
  const scope = withPrelude({
    names: new Map([...builtins, ...[...variables].map(([name, value]) => [name, constant(value)] as const)]),
    spend() {
      if (++steps > steps_max) throw new RangeError("too many steps")
    },
  })

  const isNull = has("n", "null-input")
  const { text: bytes, failed } = isNull ? { text: "null", failed: false } : yield* readInputs(process, files)
  const [text, isRaw] = [textOf(bytes), has("R", "raw-input") && !isNull]
  const values = isRaw ? (text.match(/.*\n|.+/g) ?? []).map((one) => one.replace(/\n$/, "")) : readValues(text)
  const step = has("c", "compact-output")
    ? ""
    : has("tab")
      ? "\t"
      : " ".repeat(Number(optionOf(line, "indent") ?? 2) & 7)
  let [exitCode, last]: [number, Json | undefined] = [failed ? 2 : 0, undefined]
  for (const input of has("s", "slurp") && !isNull ? [isRaw ? text : [...values]] : values) {
    try {
      for (const { value } of program({ value: input }, scope)) {
        last = value
        const isAscii = has("a", "ascii-output")
        const plain =
          typeof value === "string" && !isAscii && has("r", "raw-output", "j", "join-output")
            ? value
            : format(value, step, has("S", "sort-keys"))
        const shown = isAscii ? asAscii(plain) : plain
        yield* process.write(bytesOf(has("j", "join-output") ? shown : `${shown}\n`))
        yield* process.step(10 + (shown.length >> 4))
      }
    } catch (error) {
      if (!(error instanceof JqError)) throw error
      exitCode = yield* fail(process, bytesOf(`jq: error (at ${files[0] ?? "<stdin>"}:0): ${error.message}`), 5)
    }
    yield* process.step(steps)
    steps = 0
  }
  return exitCode || (has("e", "exit-status") ? (last === undefined ? 4 : Number(!isTrue(last))) : 0)
}

export function* jq(process: Process, args: ReadonlyArray<string>): Run<number> {
  try {
    return yield* guarded(process, () => run(process, args))
  } catch (error) {
    if (error instanceof JqError) return yield* fail(process, `jq: parse error: ${error.message}`, 2)
    if (error instanceof SyntaxError)
      return yield* fail(process, bytesOf(`jq: error: ${error.message}\njq: 1 compile error`), 3)
    if (error instanceof RangeError) return yield* fail(process, "jq: not simulated: work of this size", 5)
    throw error
  }
}
