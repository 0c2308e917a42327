import type { Cli } from "../cli/cli.ts"
import { converse } from "../cli/container/converse.ts"
import { printStream } from "../cli/logs/print.ts"
import * as api from "./api/index.ts"
import { at } from "./engine-client.ts"

/** The body of POST /containers/ID/exec, as far as it is the user's choice. */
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
  /** Passes standard input to the command. */
  readonly isInteractive?: boolean
}

/**
 * Runs a command in a container and returns its exit code.
 *
 * @example
 * const code = await runIn(cli, "web", { Cmd: ["ls", "/"] })
 */
export async function runIn(
  cli: Cli,
  container: string,
  request: ExecRequest,
  { detach = false, isInteractive = false }: ExecOptions = {},
): Promise<number> {
  const { engine } = cli
  const Tty = request.Tty === true
  const isTyped = isInteractive && !detach && cli.console !== undefined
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
    await converse(cli, stream, { isTerminal: Tty, isInteractive, resize: at("exec", Id, "/resize") })
  } else {
    const { signal } = new AbortController()
    await printStream(cli, engine.stream(at("exec", Id, "/start"), { method: "POST", body, signal }), Tty)
  }
  return (await api.inspectExec(engine, Id)).ExitCode ?? 0
}
