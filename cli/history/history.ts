import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { needing } from "../../client/missing-routes.ts"
import { withHint } from "../../client/name-hint.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { History, ShownEvent } from "../../nodes/protocol/history.ts"
import { bool, text, uint } from "../args/flag.ts"
import { timestamp } from "../args/timestamp.ts"
import { command as define } from "../command.ts"
import { withShortImagesIf } from "../format/short-images.ts"
import { changeLine, fullTime, jsonText, statementLine } from "./format.ts"

export const command = define({
  usage: "[OPTIONS] [SERVICE]",
  arity: { min: 0, max: 1 },
  flags: {
    json: bool("Print the events as JSON"),
    limit: uint("Show at most this many events, the latest ones (default 100)"),
    since: text('Show events since a time (e.g. "2026-01-02T13:23:37Z") or for a duration (e.g. "42m")'),
  },
  examples: [
    ["drydock history --since 12h", "List deploys, failures, elections and node events"],
    ["drydock history web", "List the revisions of a service, with their changes"],
  ],
  async run(cli, { flags, args: [service] }) {
    if (flags.limit === 0) throw new CliError("--limit must be at least 1")
    const query = { service, since: timestamp(flags.since, cli.now(), "since"), limit: flags.limit }
    const history = await withHint(
      cli.engine,
      service,
      "service",
      needing("history", api.listHistory(cli.engine, { query })),
    )
    if (flags.json) return cli.out(jsonText(history))
    if (history.Omitted > 0) cli.err(`${history.Omitted} earlier events are not shown; use --limit to see more\n`)
    if (history.Events.length === 0) cli.err("no events\n")
    const lines = history.Events.flatMap((event) => eventLines(event, cli.now()))
    cli.out(withShortImagesIf(cli.isTerminal, lines.join("")))
    if (service !== undefined) cli.err(rollbackHint(service, history))
  },
})

function eventLines({ At, Changes = [], ...statement }: ShownEvent, now: number): ReadonlyArray<string> {
  const time = fullTime(At)
  const indent = " ".repeat(time.length + 4)
  return [`${time}  ${statementLine(statement, now)}\n`, ...Changes.map((change) => `${indent}${changeLine(change)}\n`)]
}

/**
 * The hint on how to roll back. It does not choose among several revisions, because after a rollback, the previous one
 * is the one that failed.
 */
function rollbackHint(service: string, { Revisions = [] }: History): string {
  const [first] = Revisions
  if (first === undefined) return ""
  const command = (to: number | "N"): string =>
    `drydock service rollback --to ${shellWord(String(to))} ${shellWord(service)}`
  if (Revisions.length === 1) return `To return to revision ${first}: ${command(first)}\n`
  return `To return to one of revisions ${first} to ${Revisions.at(-1)}: ${command("N")}\n`
}
