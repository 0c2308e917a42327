import type { Duplex } from "node:stream"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { at } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { printStream } from "./output.ts"

/** The fields of POST /containers/ID/exec that the user chooses. */
export interface ExecRequest {
  readonly Cmd: ReadonlyArray<string>
  readonly Env?: ReadonlyArray<string>
  readonly User?: string | undefined
  readonly WorkingDir?: string | undefined
  readonly Privileged?: boolean | undefined
  readonly Tty?: boolean
  readonly DetachKeys?: string | undefined
}

export interface ExecOptions {
  /** Does not wait for the command. */
  readonly detach?: boolean
  /** Aborting stops waiting for the command, with an error. */
  readonly signal?: AbortSignal
  /** Takes over the command's input and output until it ends. `resize` is the API path for its terminal's size. */
  readonly converse?: ((stream: Duplex, resize: string) => Promise<void>) | undefined
}

/**
 * Runs a command in a container and returns its exit code. With `detach`, it returns 0 without waiting.
 *
 * @example
 * const code = await runIn(caller, "web", { Cmd: ["ls", "/"] })
 */
export async function runIn(
  caller: Pick<Caller, "engine" | "out" | "err">,
  container: string,
  request: ExecRequest,
  { detach = false, converse, signal = new AbortController().signal }: ExecOptions = {},
): Promise<number> {
  const { engine } = caller
  const Tty = request.Tty === true
  const isTyped = converse !== undefined && !detach
  const attached = { AttachStdin: isTyped, AttachStdout: !detach, AttachStderr: !detach }
  const { Id } = await api.createExec(engine, container, {
    body: { ...request, ...attached },
  })
  if (detach) {
    await engine.post(at("exec", Id, "/start"), { body: { Detach: true, Tty } })
    return 0
  }
  const body = { Detach: false, Tty }
  if (isTyped) {
    const stream = await engine.hijack(at("exec", Id, "/start"), { body })
    await converse(stream, at("exec", Id, "/resize"))
  } else {
    await printStream(caller, engine.stream(at("exec", Id, "/start"), { method: "POST", body, signal }), Tty)
  }
  const { ExitCode, Running } = await api.inspectExec(engine, Id)
  if (Running !== true) return ExitCode ?? 0
  // The detach keys close the stream of a terminal. Otherwise the connection was cut.
  throw new CliError(`${Tty ? "detached" : "the connection was closed"} before the command exited: it is still running`)
}
