import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { text } from "../args/flag.ts"
import { timestamp } from "../args/timestamp.ts"
import { command as define, exactly } from "../command.ts"
import { logFlags } from "../logs/flags.ts"
import { printLogs } from "../logs/print.ts"

export const command = define({
  usage: "[OPTIONS] CONTAINER",
  arity: exactly(1),
  flags: {
    ...logFlags,
    until: text('Show logs before a timestamp (e.g. "2013-01-02T13:23:37Z") or relative (e.g. "42m" for 42 minutes)'),
  },
  examples: [["drydock logs --follow --tail 20 CONTAINER", "Show the last 20 lines and follow the output"]],
  async run(cli, { flags, args: [name = ""] }) {
    const { Id, Config } = await api.inspectContainer(cli.engine, name)
    const query = {
      stdout: 1,
      stderr: 1,
      since: timestamp(flags.since, cli.now(), "since"),
      until: timestamp(flags.until, cli.now(), "until"),
      timestamps: flags.timestamps ? 1 : undefined,
      details: flags.details ? 1 : undefined,
      follow: flags.follow ? 1 : undefined,
      tail: flags.tail,
    }
    await printLogs(cli, { path: at("containers", Id, "/logs"), query, tty: Config?.Tty === true })
  },
})
