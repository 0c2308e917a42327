import { bytesOf } from "../../../../core/files/bytes.ts"
import type { Instant } from "../../../../core/instant.ts"
import { isIdleShell, type ProcessTree } from "../../../../nodes/engine/idle-shell.ts"
import { Console } from "../../kernel/console.ts"
import type { Process } from "../../kernel/process.ts"
import type { EngineRequest } from "../engine-request.ts"
import type { Outbox } from "../outbox.ts"
import { startProcess } from "./container-kernel.ts"
import type { ContainerRuntime } from "./container-runtime.ts"
import type { Print } from "./program.ts"

/** A command that was started in a running container, and what it has done so far. */
export interface ExecResult {
  readonly containerId: string
  /** The command's most recent output. */
  readonly prints: ReadonlyArray<Print>
  /** The command's exit code, or undefined while it runs. */
  readonly exitCode: number | undefined
}

interface Exec {
  readonly containerId: string
  readonly prints: Array<Print>
  readonly console: Console
  exitCode: number | undefined
}

const execs_max = 100
const prints_max = 1_000

/** Recent `docker exec` commands of an engine. */
export class Execs {
  readonly #outbox: Outbox
  readonly #runtime: ContainerRuntime
  readonly #execs = new Map<string, Exec>()
  /** The running processes, with the IDs of their containers. */
  readonly #running = new Map<Process, string>()

  constructor(outbox: Outbox, runtime: ContainerRuntime) {
    this.#outbox = outbox
    this.#runtime = runtime
  }

  get(execId: string): ExecResult | undefined {
    return this.#execs.get(execId)
  }

  console(execId: string): Console | undefined {
    return this.#execs.get(execId)?.console
  }

  /** Whether a container has a running command that is not an idle shell. */
  runsCommand(containerId: string): boolean {
    return [...this.#running].some(([process, id]) => id === containerId && !isIdleShell(treeOf(process)))
  }

  run(now: Instant, request: Extract<EngineRequest, { readonly op: "exec" }>): void {
    const { execId: execID, containerId, argv, tty = false, stdin = false } = request
    const runtime = this.#runtime
    // A crash of the host ends processes without calling `onEnd`.
    for (const [process, id] of this.#running) if (!runtime.has(id)) this.#running.delete(process)
    runtime.operate(now, containerId, (kernel, container) => {
      for (const action of ["exec_create", "exec_start"]) {
        this.#outbox.emitContainerMessage(now, container, `${action}: ${argv.join(" ")}`, { execID })
      }
      const console = new Console({
        tty,
        stdin,
        write: (stream, data) => {
          exec.prints.push({ stream, data })
          if (exec.prints.length > prints_max) exec.prints.shift()
          runtime.tell(execID, { stream, data })
        },
        signal: (group, signal) => kernel.deliverTo(group, signal),
      })
      const exec: Exec = { containerId, prints: [], console, exitCode: undefined }
      this.#execs.set(execID, exec)
      const [oldest] = this.#execs.keys()
      if (this.#execs.size > execs_max && oldest !== undefined) this.#execs.delete(oldest)
      const ended = (exitCode: number): void => {
        exec.exitCode = exitCode
        this.#outbox.emitContainerMessage(kernel.now, container, "exec_die", { execID, exitCode: String(exitCode) })
      }
      const process = startProcess(kernel, container, { ...request, console, tty })
      if (typeof process === "string") {
        const data = bytesOf(`OCI runtime exec failed: exec failed: ${process}`)
        exec.prints.push({ stream: "stdout", data: `${data}\n` })
        runtime.tell(execID, { stream: "stdout", data: `${data}\r\n` })
        ended(/permission denied$/.test(process) ? 126 : /^Cwd/.test(process) ? 128 : 127)
        return
      }
      this.#running.set(process, containerId)
      process.onEnd = (exitCode) => {
        this.#running.delete(process)
        ended(exitCode)
      }
    })
  }
}

const treeOf = ({ argv, children }: Process): ProcessTree => ({
  argv,
  children: [...children].filter(({ exitCode }) => exitCode === undefined).map(treeOf),
})

/** A command's output, as latin1, and its exit code. */
export interface CommandOutput {
  readonly stdout: string
  readonly stderr: string
  readonly exitCode: number
}
