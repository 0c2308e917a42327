import { isCapable } from "../../docker/engine/containers/capabilities.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { replaced } from "./launch.ts"
import { fail, hasOption, optionOf, readInputs, tool, withoutEnd } from "./tool.ts"

const shuffled_max = 100_000

function* shuf(process: Process, line: CommandLine): Run<number> {
  const { random } = process.kernel
  const [, first, last] = /^(\d+)-(\d+)$/.exec(optionOf(line, "i", "input-range") ?? "") ?? []
  const isGiven = first !== undefined || hasOption(line, "e", "echo")
  const { text, failed } = isGiven ? { text: "", failed: false } : yield* readInputs(process, line.operands)
  const lines = isGiven ? line.operands : text ? withoutEnd(text).split("\n") : []
  const length = first === undefined ? lines.length : Number(last) - Number(first) + 1
  const count = Math.min(length, Number(optionOf(line, "n", "head-count") ?? length))
  if (!(count <= shuffled_max)) return yield* fail(process, `shuf: not simulated: more than ${shuffled_max} lines`)
  // Fisher and Yates, with only the places that have changed.
  const moved = new Map<number, number>()
  let output = ""
  for (let at = 0; at < count; at++) {
    const other = at + (random.uint32() % (length - at))
    const chosen = moved.get(other) ?? other
    moved.set(other, moved.get(at) ?? at)
    output += `${first === undefined ? lines[chosen] : Number(first) + chosen}\n`
  }
  const target = optionOf(line, "o", "output")
  if (target) process.setDescriptor(1, process.open(target, "write"))
  yield* process.write(output)
  return failed ? 1 : 0
}

/** `dos2unix` and `unix2dos`, in place or as filters. */
const lineEnds = (end: string): Program =>
  tool(function* (process, { operands }) {
    const converted = (text: string): string => text.replace(/\r?\n/g, end)
    if (operands.length === 0) yield* process.write(converted(yield* process.readAll()))
    for (const path of operands.map((name) => process.path(name)))
      process.files.write(path, converted(process.files.read(path)))
    return 0
  })

function* runParts(process: Process, { operands: [name = ""] }: CommandLine): Run<number> {
  const { files } = process
  let exitCode = 0
  for (const [part, { type }] of files.list(process.path(name))) {
    const isRun = type !== "folder" && /^[\w-][\w.-]*$/.test(part) && files.may(process.path(`${name}/${part}`), 1)
    if (isRun && (yield* process.wait(process.spawn([`${name}/${part}`]))) !== 0) exitCode = 1
  }
  return exitCode
}

function* watch(process: Process, line: CommandLine): Run<number> {
  const [command, seconds] = [line.operands.join(" "), Math.max(0.1, Number(optionOf(line, "n", "interval")) || 2)]
  if (command === "") return yield* fail(process, "Usage: watch [-n SEC] [-t] PROG ARGS")
  for (;;) {
    yield* process.write(`\x1b[H\x1b[J${hasOption(line, "t") ? "" : `Every ${seconds.toFixed(1)}s: ${command}\n\n`}`)
    yield* process.wait(process.spawn(["sh", "-c", command]))
    yield* process.sleep(Math.round(seconds * 1_000))
  }
}

/** `sysctl -n vm.swappiness`. Only a privileged container may change a setting, which has no effect. */
function* sysctl(process: Process, line: CommandLine): Run<number> {
  if (line.operands.length === 0 || hasOption(line, "p"))
    return yield* fail(process, "sysctl: not simulated: its work counts as done", 0)
  let status = 0
  for (const word of line.operands) {
    const [key = "", given] = word.split("=")
    const entry = process.files.find(`/proc/sys/${key.replaceAll(".", "/")}`)
    const value = given ?? (entry?.type === "file" ? entry.data.trim() : undefined)
    if (given !== undefined && !isCapable(process.user, "CAP_SYS_ADMIN") && process.kernel.policy.isExact)
      status = yield* fail(process, `sysctl: error setting key '${key}': Read-only file system`)
    else if (value === undefined) status = yield* fail(process, `sysctl: not simulated: ${key}`)
    else yield* process.write(`${hasOption(line, "n") ? "" : `${key} = `}${value}\n`)
  }
  return status
}

/** It changes a priority or a buffer, which makes no difference here, and runs a command. */
const wrapper = (valued: string): Program => tool((process, { operands }) => replaced(process, operands), valued, true)

/** Small tools that entrypoints and tutorials call. */
export const helperTools: ReadonlyArray<readonly [string, Program]> = [
  ["shuf", tool(shuf, [..."ino", "input-range", "head-count", "output"])],
  ["dos2unix", lineEnds("\n")],
  ["unix2dos", lineEnds("\r\n")],
  ["run-parts", tool(runParts)],
  ["watch", tool(watch, ["n", "interval"], true)],
  ["sysctl", tool(sysctl)],
  ["nice", wrapper("n")],
  ["ionice", wrapper("cn")],
  ["stdbuf", wrapper("ioe")],
  [
    "usleep",
    function* (process, [micros]) {
      yield* process.sleep(Math.ceil(Number(micros) / 1_000) || 0)
      return 0
    },
  ],
]
