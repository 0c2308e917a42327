import { type EngineEvent, type LogSource, Monitor } from "../../../client/compose/monitor.ts"
import { inspectContainer, projectContainers, stateOf } from "../../../client/compose/state.ts"
import { CliError } from "../../../client/errors.ts"
import { interruptible } from "../../../client/interruptible.ts"
import { objectsOf } from "../../../client/stream.ts"
import { labels } from "../../../compose/engine/labels.ts"
import { bool, int, text } from "../../args/flag.ts"
import { timestamp } from "../../args/timestamp.ts"
import { atLeast } from "../../command.ts"
import { logFlags } from "../../logs/flags.ts"
import { composeCommand } from "../command.ts"
import { refuseFlags } from "../deployed/checks.ts"
import { findDeployed } from "../deployed/find.ts"
import { printDeployedLogs } from "../deployed/logs.ts"
import { openNamed, openOnEngine } from "../open.ts"
import { LogPrinter } from "../output.ts"

const { details: _, ...ownFlags } = logFlags

export const logs = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    ...ownFlags,
    index: int("index of the container if service has multiple replicas"),
    "no-color": bool("Produce monochrome output"),
    "no-log-prefix": bool("Don't print prefix in logs"),
    until: text('Show logs before a timestamp (e.g. "2013-01-02T13:23:37Z") or relative (e.g. "42m" for 42 minutes)'),
  },
  examples: [["drydock compose logs --follow web", "Follow the output of a service"]],
  async run(cli, { flags, args, changed }) {
    const { index, tail, timestamps } = flags
    if (index && args.length !== 1) throw new CliError("--index requires one service to be selected")
    const opened = await openNamed(cli, flags, args)
    const deployed = await findDeployed(cli, opened)
    if (deployed) {
      refuseFlags(changed, ["until"])
      return printDeployedLogs(cli, deployed, args, flags)
    }

    const { project, progress, files } = opened
    const isUsual = (key: string) =>
      files.length === 0 || (project.services.has(key) && project.services.get(key)?.attach !== false)
    const shows = ({ service, number }: LogSource) =>
      (args.length > 0 ? args.includes(service) : isUsual(service)) && (!index || number === index)
    const chosen = (await projectContainers(cli, project.name)).map(stateOf).filter(shows)
    if (index && chosen.length === 0) throw new CliError(`service "${args[0]}" is not running container #${index}`)
    const printer = new LogPrinter(cli, project, chosen, {
      timestamps,
      noPrefix: flags["no-log-prefix"],
      hasColours: progress.hasColours && !flags["no-color"],
      isMerged: true,
    })
    const history = {
      tail,
      since: timestamp(flags.since, cli.now(), "since"),
      until: timestamp(flags.until, cli.now(), "until"),
    }
    await interruptible(cli, async (signal) => {
      if (!flags.follow) {
        for (const container of chosen)
          await printer.log(container, (await inspectContainer(cli, container.id)).Config.Tty === true, history, signal)
        return
      }
      const monitor = new Monitor(cli, { printer, shows, follows: shows, history })
      signal.addEventListener("abort", () => monitor.close())
      await monitor
        .open(project.name)
        .then(() => monitor.ended())
        .finally(() => monitor.close())
    })
  },
})

export const events = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    json: bool("Output events as a stream of json objects"),
    since: text("Show all events created since timestamp"),
    until: text("Stream events until this timestamp"),
  },
  examples: [["drydock compose events --json web", "Show what happens to a service's containers"]],
  async run(cli, { flags, args }) {
    const { project } = await openOnEngine(cli, flags, args)
    const query = { since: timestamp(flags.since, cli.now()), until: timestamp(flags.until, cli.now()) }
    const filters = [["type", "container"] as const, ["label", `${labels.project}=${project.name}`] as const]
    await interruptible(cli, async (signal) => {
      const events = objectsOf<EngineEvent>(cli.engine.stream("/events", { query, filters, signal }))
      for await (const { Action, Actor, timeNano } of events) {
        const { ID, Attributes = {} } = Actor
        const service = Attributes[labels.service] ?? ""
        if (Attributes[labels.oneOff] === "True" || (args.length > 0 && !args.includes(service))) continue
        const own = Object.entries(Attributes).filter(([key]) => !key.startsWith("com.docker.compose."))
        const time = new Date(timeNano / 1e6).toISOString()
        const shown = own.map(([key, value]) => `${key}=${value}`).sort()
        cli.out(
          flags.json
            ? `${JSON.stringify({ action: Action, attributes: Object.fromEntries(own), id: ID, service, time, type: "container" })}\n`
            : `${time.replace("T", " ").replace("Z", "000")} container ${Action} ${ID} (${shown.join(", ")})\n`,
        )
      }
    })
  },
})
