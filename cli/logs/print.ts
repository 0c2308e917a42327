import type { Query } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { interruptible } from "../../client/interruptible.ts"
import { frames } from "../../client/stream.ts"
import type { Cli } from "../cli.ts"

export interface LogSource {
  readonly path: string
  readonly query: Query
  /** The log of a terminal: bytes without frames. */
  readonly tty: boolean
  /** Formats a line; by default it is printed unchanged. */
  readonly format?: (line: Buffer) => Promise<Uint8Array>
}

/** Prints logs to stdout and stderr until they end or the user interrupts. */
export const printLogs = (cli: Cli, { path, query, tty, format }: LogSource): Promise<void> =>
  interruptible(cli, (signal) => printStream(cli, cli.engine.stream(path, { query, signal }), tty, format))

/** Prints what a process writes, as logs, attach and exec bring it. */
export async function printStream(
  cli: Cli,
  body: AsyncIterable<Buffer>,
  tty: boolean,
  format?: LogSource["format"],
): Promise<void> {
  if (tty) {
    for await (const chunk of body) cli.out(chunk)
    return
  }
  for await (const { output, data } of frames(body)) {
    if (output === "error") throw new CliError(`error from daemon in stream: ${data.toString("utf8")}`)
    const shown = format === undefined ? data : await format(data)
    if (output === "stderr") cli.err(shown)
    else cli.out(shown)
  }
}
