import type { Query } from "../../client/engine-client.ts"
import { interruptible } from "../../client/interruptible.ts"
import { printStream } from "../../client/output.ts"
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
