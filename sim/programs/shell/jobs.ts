import { SystemError } from "../../docker/files/error.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { signalNames, signalNumber, signals } from "../../docker/kernel/signals.ts"
import type { Interpreter } from "./interpreter.ts"
import type { ShellState } from "./state.ts"

/** Waits for children that have the terminal for so long. Their exit codes. */
export function* foreground(shell: ShellState, children: ReadonlyArray<Process>): Run<ReadonlyArray<number>> {
  const { process } = shell
  const terminal = shell.interactive ? process.terminal : undefined
  if (terminal) terminal.foreground = children[0]?.group ?? 0
  const codes: Array<number> = []
  for (const child of children) codes.push((yield* process.wait(child)) ?? 0)
  if (terminal) terminal.foreground = process.group
  const last = children.at(-1)
  if (last) yield* tellSignal(shell, last)
  return codes
}

const endings: ReadonlyMap<number, string> = new Map([
  [1, "Hangup"],
  [6, "Aborted"],
  [9, "Killed"],
  [11, "Segmentation fault"],
  [15, "Terminated"],
])

/** Says which signal ended a child, if it was an unusual one. */
function* tellSignal({ process, interactive }: ShellState, { killed, exitCode = 0 }: Process): Run<void> {
  const signal = exitCode - 128
  if (!killed || signal === signals.PIPE || (signal === signals.INT && !interactive)) return
  const text = signal === signals.INT ? "" : (endings.get(signal) ?? signalNames[signal - 1])
  yield* process.write(`${text}\n`, 2)
}

export function* wait(shell: ShellState, args: ReadonlyArray<string>): Run<number> {
  const { process, jobs } = shell
  const isNext = args[0] === "-n"
  const wanted = isNext ? [] : args.map((arg) => jobOf(shell, arg))
  if (isNext) {
    while (jobs.length > 0 && !jobs.some(({ exitCode }) => exitCode !== undefined)) {
      if (process.pending.length > 0) return 128 + (process.pending[0] ?? 0)
      yield* process.pause()
    }
    const ended = jobs.findIndex(({ exitCode }) => exitCode !== undefined)
    return ended < 0 ? 127 : (jobs.splice(ended, 1)[0]?.exitCode ?? 0)
  }
  let status = 0
  for (const job of args.length === 0 ? [...jobs] : wanted) {
    const code = job === undefined ? 127 : yield* process.wait(job, true)
    if (code === undefined) return 128 + (process.pending[0] ?? 0)
    if (job) yield* tellSignal(shell, job)
    if (job && jobs.includes(job)) jobs.splice(jobs.indexOf(job), 1)
    if (args.length > 0) status = code
  }
  return status
}

function jobOf({ jobs }: ShellState, name: string): Process | undefined {
  if (!name.startsWith("%")) return jobs.find(({ pid }) => pid === Number(name))
  return /^%[%+]?$/.test(name) ? jobs.at(-1) : name === "%-" ? jobs.at(-2) : jobs[Number(name.slice(1)) - 1]
}

/** `kill` for processes and jobs; a program of its own uses it, too. */
export function* kill(process: Process, args: ReadonlyArray<string>, shell?: Interpreter): Run<number> {
  const [first = "", ...rest] = args
  if (first === "-l") {
    const [code] = rest
    const names = code === undefined ? signalNames : [signalNames[(Number(code) % 128) - 1] ?? ""]
    yield* process.write(`${names.join(code === undefined && !shell?.bash ? "\n" : " ")}\n`)
    return 0
  }
  const named = /^-(s|n)$/.test(first)
  const given = named ? (rest.shift() ?? "") : /^-[A-Za-z\d]/.test(first) ? first.slice(1) : undefined
  const targets = given === undefined ? args : rest
  const signal = given === undefined ? 15 : signalNumber(given)
  const complain = (text: string) => (shell ? shell.complain(text, "kill") : process.write(`kill: ${text}\n`, 2))
  if (signal === undefined) {
    yield* complain(`bad signal name '${given}'`)
    return 1
  }
  let status = 0
  for (const target of targets.filter((one) => one !== "--")) {
    try {
      const job = shell && target.startsWith("%") ? jobOf(shell, target) : undefined
      const pid = job ? (job.group === job.pid ? -job.pid : job.pid) : Number(target)
      if (!Number.isInteger(pid)) throw new SystemError("EINVAL")
      process.kernel.kill(process, pid, signal)
    } catch (error) {
      if (!(error instanceof SystemError)) throw error
      yield* complain(
        error.code === "EINVAL" ? `invalid number '${target}'` : `can't kill pid ${target}: ${error.message}`,
      )
      status = 1
    }
  }
  // Its own signal arrives at once.
  if (process.exitCode !== undefined) yield undefined
  return status
}
