import { PassThrough } from "node:stream"
import type { Engine } from "../../client/engine-client.ts"
import { runInTask } from "../../client/tasks/task-exec.ts"
import { firstLine } from "./app/perform.ts"
import type { Message } from "./app/state.ts"
import type { ScreenIo } from "./options.ts"
import { printable } from "./width.ts"

export interface ShellTarget {
  readonly task: string
  /** The task's name for messages, such as "web.2 on worker1". */
  readonly name: string
}

/** Runs bash if the image has it, or else sh. */
const Cmd = ["sh", "-c", "command -v bash >/dev/null && exec bash || exec sh"]

/**
 * Gives the terminal to a shell in a task until that exits or `signal` aborts. The screen must have left the terminal.
 * Never rejects: the result is a message for the screen.
 */
export async function runShell(
  engine: Engine,
  { task, name }: ShellTarget,
  { stdin, stdout }: ScreenIo,
  signal: AbortSignal,
): Promise<Message> {
  // A stream of our own, so that the session can be ended without closing the process's standard input.
  const input = new PassThrough().on("error", () => {})
  const abort = () => input.destroy(new Error("the screen was closed"))
  const write = (data: string | Uint8Array) => void stdout.write(data)
  const terminal = {
    size: () => ({ rows: stdout.rows || 24, columns: stdout.columns || 80 }),
    onResize(act: () => void) {
      stdout.on("resize", act)
      return () => void stdout.off("resize", act)
    },
  }
  write(`Shell in ${printable(name, true)}. Type exit to return.\n`)
  signal.addEventListener("abort", abort)
  stdin.setRawMode(true)
  stdin.ref()
  stdin.pipe(input)
  try {
    const caller = { engine, out: write, err: write }
    const code = await runInTask(caller, task, { Cmd, Env: ["TERM=xterm"], Tty: true }, { input, terminal })
    if (code === 0) return { text: `left the shell in ${name}`, tone: "good" }
    // These codes mean that sh is missing, but a shell also exits with them if its last command was not found.
    const hint = code === 126 || code === 127 ? ": sh or the last command was not found" : ""
    return { text: `the shell in ${name} exited with code ${code}${hint}`, tone: "warn" }
  } catch (error) {
    return { text: `no shell in ${name}: ${firstLine(error)}`, tone: "bad" }
  } finally {
    signal.removeEventListener("abort", abort)
    stdin.unpipe(input)
    stdin.setRawMode(false)
    stdin.pause()
    stdin.unref()
  }
}
