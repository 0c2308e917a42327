import type { Duplex } from "node:stream"
import { type ExecRequest, runIn } from "../../client/tasks/exec.ts"
import { printStream } from "../../client/tasks/output.ts"
import type { Cli } from "../cli.ts"

export interface Conversation {
  /** Whether the process has a terminal: its output is one stream then. */
  readonly isTerminal: boolean
  /** Whether the process receives what the user types. */
  readonly isInteractive: boolean
  /** The API path that takes the terminal's size. */
  readonly resize: string
}

/**
 * Connects a process in a container to the terminal or pipes of this command, until the process ends or the user
 * detaches.
 */
export async function converse(
  cli: Cli,
  stream: Duplex,
  { isTerminal, isInteractive, resize }: Conversation,
): Promise<void> {
  const { console, engine } = cli
  const tellSize = () => {
    const { rows, columns } = console?.size() ?? { rows: 24, columns: cli.columns }
    // Ignore errors, because a process that has just exited has no terminal to resize.
    engine.post(resize, { query: { h: rows, w: columns } }).catch(() => {})
  }
  const input = isInteractive ? console?.open(isTerminal) : undefined
  const forget = isTerminal ? console?.onResize(tellSize) : undefined
  if (isTerminal) tellSize()
  if (input) input.pipe(stream)
  else if (isInteractive) stream.end()
  try {
    await printStream(cli, stream, isTerminal)
  } finally {
    forget?.()
    input?.unpipe(stream)
    if (input) console?.close()
    stream.destroy()
  }
}

/**
 * Runs a command in a container and returns its exit code. With `isInteractive`, it gets this command's standard input.
 */
export function runOnConsole(
  cli: Cli,
  container: string,
  request: ExecRequest,
  { detach = false, isInteractive = false }: { readonly detach?: boolean; readonly isInteractive?: boolean },
): Promise<number> {
  if (!isInteractive || cli.console === undefined) return runIn(cli, container, request, { detach })
  const isTerminal = request.Tty === true
  return runIn(cli, container, request, {
    detach,
    converse: (stream, resize) => converse(cli, stream, { isTerminal, isInteractive, resize }),
  })
}
