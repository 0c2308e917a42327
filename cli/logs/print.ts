import type { Query } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { branchOf, interruptible } from "../../client/interruptible.ts"
import { printStream } from "../../client/tasks/output.ts"
import type { Cli } from "../cli.ts"

export interface LogSource {
  readonly path: string
  readonly query: Query
  /** Whether the log is that of a terminal, whose bytes come without frames. */
  readonly tty: boolean
  /** Formats a line; by default it is printed unchanged. */
  readonly format?: (line: Buffer) => Promise<Uint8Array>
}

/** Prints logs to stdout and stderr until they end or the user interrupts. */
export const printLogs = (cli: Cli, source: LogSource): Promise<void> => printAllLogs(cli, [source], false)

/** How often to look for new sources. */
const poll_ms = 500

/**
 * Prints the logs of several sources. A source that fails does not hide the others. Its error is printed at once, and
 * the command fails at the end. `findNew` is called for as long as a source is open, and once more.
 */
export const printAllLogs = (
  cli: Cli,
  sources: ReadonlyArray<LogSource>,
  atOnce: boolean,
  findNew?: (signal: AbortSignal) => Promise<ReadonlyArray<LogSource>>,
): Promise<void> =>
  interruptible(cli, async (signal) => {
    const isAlone = sources.length === 1 && findNew === undefined
    let hasFailed = false
    let open = 0
    const print = async ({ path, query, tty, format }: LogSource): Promise<void> => {
      open++
      try {
        await printStream(cli, cli.engine.stream(path, { query, signal: branchOf(signal) }), tty, format)
      } catch (error) {
        if (isAlone || signal.aborted || !(error instanceof CliError)) throw error
        cli.err(`${error.message}\n`)
        hasFailed = true
      } finally {
        open--
      }
    }

    const printWithLater = async (first: ReadonlyArray<LogSource>): Promise<unknown> =>
      Promise.all([...first.map(print), printLater()])
    const printLater = async (): Promise<unknown> => {
      while (findNew && open > 0) {
        await cli.sleep(poll_ms)
        signal.throwIfAborted()
        const found = await findNew(branchOf(signal))
        if (found.length > 0) return printWithLater(found)
      }
      return undefined
    }

    if (atOnce) await printWithLater(sources)
    else for (const source of sources) await print(source)
    if (hasFailed) throw new CliError("")
  })
