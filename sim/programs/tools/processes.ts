import { durationOf } from "../../docker/engine/duration.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { userName } from "../../docker/files/users.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { signalNumber } from "../../docker/kernel/signals.ts"
import { NotSimulated } from "./refusal.ts"
import { extendedExpression } from "./regular-expression.ts"
import { tool } from "./tool.ts"

function commandOf(process: Process): string {
  return process.argv.join(" ")
}

export function* ps(process: Process, { options }: CommandLine): Run<number> {
  const { processes, now } = process.kernel
  const wanted = options.get("o")
  const two = (value: number): string => String(value).padStart(2, "0")
  const values = (one: Process): Readonly<Record<string, string>> => {
    const minutes = Math.floor(one.cpu_ms / 60_000)
    return {
      pid: String(one.pid),
      ppid: String(one.parent?.pid ?? 0),
      user: userName(process.files, one.user.uid),
      time: `${minutes}:${two(Math.floor(one.cpu_ms / 1_000) % 60)}`,
      etime: `${two(Math.floor((now - one.started) / 60_000))}:${two(Math.floor((now - one.started) / 1_000) % 60)}`,
      args: commandOf(one),
      comm: one.name,
      stat: one.stopped ? "T" : "S",
      vsz: String(Math.ceil((4_400_000 + one.memory) / 1_024)),
      rss: String(Math.ceil((1_000_000 + one.memory) / 1_024)),
    }
  }
  if (wanted) {
    const columns = wanted.split(",")
    const rows = [
      columns.map((name) => (name === "args" || name === "comm" ? "COMMAND" : name.toUpperCase())),
      ...processes.map((one) => columns.map((name) => values(one)[name] ?? "-")),
    ]
    if (columns.some((name) => values(process)[name] === undefined)) throw new NotSimulated(`the columns ${wanted}`)
    yield* process.write(
      rows
        .map((row) => `${row.map((cell, at) => (at === row.length - 1 ? cell : cell.padEnd(8))).join(" ")}\n`)
        .join(""),
    )
    return 0
  }
  const rows = processes.map((one) => {
    const { pid = "", user = "", time = "", args = "" } = values(one)
    return `${pid.padStart(5)} ${user.slice(0, 8).padEnd(8)} ${time.padStart(5)} ${args}\n`
  })
  for (const [pid, command] of process.kernel.host?.namespaces?.processes() ?? [])
    rows.push(`${String(pid).padStart(5)} root      0:00 ${command}\n`)
  yield* process.write(`PID   USER     TIME  COMMAND\n${rows.join("")}`)
  return 0
}

export function* top(process: Process, { options }: CommandLine): Run<number> {
  for (let round = 0; round < Number(options.get("n") ?? Number.POSITIVE_INFINITY); round++) {
    if (round > 0) yield* process.sleep(durationOf(options.get("d") ?? "5") ?? 5_000)
    const { memory, memoryLimit, processes } = process.kernel
    yield* process.write(
      `${process.terminal ? "\x1b[H\x1b[J" : ""}Mem: ${Math.ceil(memory / 1_024)}K used, ${Math.floor((memoryLimit - memory) / 1_024)}K free\n`,
    )
    yield* process.write("  PID  PPID USER     STAT   VSZ COMMAND\n")
    for (const one of processes)
      yield* process.write(
        `${String(one.pid).padStart(5)} ${String(one.parent?.pid ?? 0).padStart(5)} ${userName(process.files, one.user.uid).padEnd(8)} S    ${Math.ceil((4_400_000 + one.memory) / 1_024)} ${commandOf(one)}\n`,
      )
  }
  return 0
}

/** `pgrep` and `pkill` take a pattern, the others a name. */
function matching(process: Process, name: string, options: CommandLine["options"]): ReadonlyArray<Process> {
  const isPattern = /^p(grep|kill)$/.test(process.name) && !options.has("x")
  const fits = (text: string): boolean => text === name || (isPattern && finds(name, text))
  return process.kernel.processes.filter((one) => one !== process && fits(options.has("f") ? commandOf(one) : one.name))
}

function finds(pattern: string, text: string): boolean {
  try {
    return new RegExp(extendedExpression(pattern)).test(text)
  } catch {
    return false
  }
}

function* findProcesses(process: Process, { options, operands }: CommandLine): Run<number> {
  const signal = signalNumber(options.get("signal") ?? "") ?? 15
  const found = operands.flatMap((name) => matching(process, name, options))
  if (found.length === 0) return 1
  const shown = (one: Process) =>
    options.has("a") ? `${one.pid} ${commandOf(one)}` : options.has("l") ? `${one.pid} ${one.name}` : one.pid
  const separator = process.name === "pidof" ? " " : "\n"
  if (process.name.includes("kill")) for (const { pid } of found) process.kernel.kill(process, pid, signal)
  else yield* process.write(`${options.has("c") ? found.length : found.map(shown).join(separator)}\n`)
  return 0
}

/** `-HUP` and `-9` name a signal, and are not lists of options. */
const withSignal = (word: string): string =>
  /^-[A-Z\d]+$/.test(word) && signalNumber(word.slice(1)) !== undefined ? `--signal=${word.slice(1)}` : word

export const finder: Program = (process, args) => tool(findProcesses, ["signal"])(process, args.map(withSignal))
