import { interruptible } from "../../client/interruptible.ts"
import { linesOf } from "../../client/stream.ts"
import { filters, inspectFormat, text } from "../args/flag.ts"
import { timestamp } from "../args/timestamp.ts"
import { command as define, noArgs } from "../command.ts"
import { eventPrinter } from "./event-format.ts"

const { short: _, ...format } = inspectFormat()

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    filter: filters(),
    format,
    since: text("Show all events created since timestamp"),
    until: text("Stream events until this timestamp"),
  },
  examples: [
    ["drydock events", "Show new events"],
    ["drydock events --since 10m --filter type=service", "Show service events of the last ten minutes"],
    ["drydock events --format '{{.Type}} {{.Action}} {{.Actor.Attributes.name}}'", "Format events with a template"],
    ["drydock events --since 1h --until 0m --format json", "Print the last hour's events as JSON lines"],
  ],
  async run(cli, { flags }) {
    const print = await eventPrinter(flags.format)
    const query = {
      since: timestamp(flags.since, cli.now()),
      until: timestamp(flags.until, cli.now()),
    }
    await interruptible(cli, async (signal) => {
      for await (const line of linesOf(cli.engine.stream("/events", { query, filters: flags.filter, signal }))) {
        if (line.trim() !== "") cli.out(print(line))
      }
    })
  },
})
