import type { Duplex, Readable } from "node:stream"
import { disconnected, reportUnless } from "../../core/unexpected.ts"
import type { ArchiveStart } from "../../nodes/api/drydock/task-exec.ts"
import {
  type ExecFrame,
  ExecFrameReader,
  encodeExecFrame,
  type TerminalSize,
} from "../../nodes/protocol/exec-session.ts"
import type { Caller } from "../caller.ts"
import { at, type Engine } from "../engine-client.ts"
import { CliError, ConnectionError } from "../errors.ts"
import { explainMissingRoute } from "../missing-routes.ts"
import type { ExecRequest } from "./exec.ts"

/**
 * What a session with a task is for: a command, the container's own process, its files, or a connection to one of its
 * ports.
 */
export type TaskRequest =
  | ExecRequest
  | { readonly Attach: true; readonly Tty: boolean }
  | { readonly Archive: ArchiveStart }
  | { readonly Forward: number }

export interface TaskExecOptions {
  /** Called when the streams are connected. */
  readonly onStarted?: () => void
  /** Aborting ends the session, which throws the signal's reason. */
  readonly signal?: AbortSignal
  /** Does not wait for the command. */
  readonly detach?: boolean
  /** The command's standard input. It is read once the command runs. */
  readonly input?: Readable | undefined
  /** The caller's terminal, for a command with `Tty`. */
  readonly terminal?:
    | {
        size(): TerminalSize
        /** Calls back on every change, until the returned function is called. */
        onResize(act: () => void): () => void
      }
    | undefined
}

/**
 * Runs a command in a task on any node, through a manager, and returns its exit code. Throws CliError if the session
 * ends without one.
 *
 * @example
 * const code = await runInTask(caller, task.ID, { Cmd: ["ls", "/"] })
 */
export async function runInTask(
  caller: Pick<Caller, "engine" | "out" | "err" | "drained">,
  taskId: string,
  request: TaskRequest,
  { detach = false, input, terminal, onStarted, signal }: TaskExecOptions = {},
): Promise<number> {
  const stream = await openSession(caller.engine, taskId)
  const send = (frame: ExecFrame): boolean => stream.write(encodeExecFrame(frame))
  const size = terminal?.size()
  const ConsoleSize = size && [size.rows, size.columns]
  send({ type: "start", request: { ...request, Detach: detach, AttachStdin: input !== undefined, ConsoleSize } })
  const stopResizing = terminal?.onResize(() => send({ type: "resize", ...terminal.size() }))
  let stopInput: (() => void) | undefined
  let needsSize = "Attach" in request
  signal?.addEventListener("abort", () => stream.destroy())
  try {
    signal?.throwIfAborted()
    for await (const frame of readFrames(stream)) {
      // A container has no terminal to resize before it has started.
      if (needsSize && terminal && frame.type === "stdout") {
        send({ type: "resize", ...terminal.size() })
        needsSize = false
      }
      if (frame.type === "exit") return frame.code
      if (frame.type === "error") throw new CliError(frame.message || "the session failed")
      if (frame.type === "stdout") caller.out(frame.data)
      if (frame.type === "stderr") caller.err(frame.data)
      if (frame.type === "started") {
        // Engines before API 1.42 ignore ConsoleSize.
        if (terminal) send({ type: "resize", ...terminal.size() })
        stopInput ??= input && sendInput(input, stream)
        onStarted?.()
      }
      await caller.drained?.()
    }
    signal?.throwIfAborted()
    const caveat = "Forward" in request ? "" : ": the command may still be running"
    throw new ConnectionError(`lost the connection to task ${taskId}${caveat}`)
  } finally {
    stopResizing?.()
    stopInput?.()
    stream.destroy()
  }
}

async function openSession(engine: Engine, taskId: string): Promise<Duplex> {
  const stream = await engine.hijack(at("drydock/tasks", taskId, "/exec")).catch((error: unknown) => {
    throw explainMissingRoute("remote-tasks", error)
  })
  // The reader notices a broken connection.
  return stream.on("error", () => undefined)
}

/** Yields the frames of a session until the connection ends, for whatever reason. */
async function* readFrames(stream: Duplex): AsyncGenerator<ExecFrame, void> {
  const reader = new ExecFrameReader()
  try {
    for await (const chunk of stream) yield* reader.push(chunk)
  } catch (error) {
    // The caller reports the missing exit code.
    reportUnless("cannot read the output of the command", error, ...disconnected)
  }
}

/** Sends the input no faster than the command reads it, until the returned function is called. */
function sendInput(input: Readable, stream: Duplex): () => void {
  const onData = (data: Buffer): void => {
    if (!stream.write(encodeExecFrame({ type: "stdin", data }))) input.pause()
  }
  const onEnd = (): void => void stream.write(encodeExecFrame({ type: "stdin-end" }))
  // The command must not mistake truncated input for complete input.
  const onError = (): void => void stream.destroy()
  const onDrain = (): void => void input.resume()
  if (input.readableEnded) onEnd()
  input.on("data", onData).on("end", onEnd).on("error", onError).resume()
  stream.on("drain", onDrain)
  return () => {
    stream.off("drain", onDrain)
    input.off("data", onData).off("end", onEnd).off("error", onError).pause()
  }
}
