import * as api from "../../client/api/index.ts"
import { CliError, isNotFound } from "../../client/errors.ts"
import { interruptible } from "../../client/interruptible.ts"
import { bool, type FlagValues, format } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command } from "../command.ts"
import { shortId } from "../format/human.ts"
import { type Listing, type Row, renderList } from "../format/listing.ts"
import { drawn } from "../written.ts"
import { usageListing, usageOf } from "./usage.ts"

export const statsFlags = {
  all: bool("Show all containers (default shows just running)", { short: "a" }),
  format: format(),
  "no-stream": bool("Disable streaming stats and only pull the first result"),
  "no-trunc": bool("Do not truncate output"),
}

export type StatsFlags = FlagValues<typeof statsFlags>

/** One table. `problems` say why values are missing in it. */
export interface StatsTable {
  readonly listing: Listing
  readonly rows: ReadonlyArray<Row>
  readonly problems: ReadonlyArray<string>
}

/** `docker stats`: the containers of one engine. */
export const engineStats = command({
  usage: "[OPTIONS] [CONTAINER...]",
  arity: atLeast(0),
  flags: statsFlags,
  run: (cli, { flags, args }) =>
    showStats(cli, flags, async () => ({
      listing: usageListing,
      rows:
        args.length > 0
          ? await Promise.all(args.map((name) => usageOf(cli, name, flags["no-trunc"])))
          : await measureContainers(cli, flags),
      problems: [],
    })),
})

/** Measures the engine's running containers, or with --all every one, except those with the given IDs. */
export async function measureContainers(
  cli: Cli,
  flags: StatsFlags,
  except: ReadonlySet<string> = new Set(),
): Promise<ReadonlyArray<Row>> {
  const listed = await api.listContainers(cli.engine, { query: { all: flags.all } })
  const measure = (id: string): Promise<ReadonlyArray<Row>> =>
    usageOf(cli, id, flags["no-trunc"]).then(
      (row) => [{ ...row, Container: shortId(id) }],
      // The container may have been removed since it was listed.
      (error: unknown) => (isNotFound(error) ? [] : Promise.reject(error)),
    )
  return (await Promise.all(listed.flatMap(({ Id }) => (except.has(Id) ? [] : [measure(Id)])))).flat()
}

const pause_ms = 500

/** Prints a table again and again, or once. */
export function showStats(cli: Cli, flags: StatsFlags, measure: () => Promise<StatsTable>): Promise<void> {
  return interruptible(cli, async (signal) => {
    const aborted = new Promise<undefined>((resolve) => signal.addEventListener("abort", () => resolve(undefined)))
    for (; !signal.aborted; await cli.sleep(pause_ms)) {
      const table = await Promise.race([measure(), aborted])
      if (table === undefined) return
      const text = await renderList(table.listing, table.rows, { format: flags.format, quiet: false })
      // Clears the screen, as docker does: a table that wraps or scrolls cannot be redrawn in place.
      if (cli.isTerminal && !flags["no-stream"]) cli.out(drawn("\x1b[H\x1b[J"))
      cli.out(text)
      if (flags["no-stream"]) {
        if (table.problems.length > 0) throw new CliError(table.problems.join("\n"))
        return
      }
      for (const problem of table.problems) cli.err(`${problem}\n`)
    }
  })
}
