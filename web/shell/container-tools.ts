import { list, text } from "../../cli/args/flag.ts"
import { atLeast, type Command, command, exactly } from "../../cli/command.ts"
import { attachTo } from "../../cli/container/attach.ts"
import { restartPolicyOf } from "../../cli/container/create-body.ts"
import { createContainer } from "../../cli/container/run.ts"
import { runFlags } from "../../cli/container/run-flags.ts"
import { alignColumns } from "../../cli/format/tabwriter.ts"
import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, forEach } from "../../client/errors.ts"
import { splitTag } from "../../core/image-name.ts"
import { shownLine } from "../../core/shown-text.ts"

// Commands about containers that Drydock leaves to Docker's CLI, which a page does not have.

const forEachContainer = (action: string): Command =>
  command({
    usage: "CONTAINER [CONTAINER...]",
    arity: atLeast(1),
    flags: {},
    run: (cli, { args }) =>
      forEach(args, (name) => cli.engine.post(at("containers", name, action)).then(() => cli.out(`${name}\n`))),
  })

export const pause = forEachContainer("/pause")
export const unpause = forEachContainer("/unpause")

export const rename = command({
  usage: "CONTAINER NEW_NAME",
  arity: exactly(2),
  flags: {},
  run: (cli, { args: [old = "", name] }) => cli.engine.post(at("containers", old, "/rename"), { query: { name } }),
})

export const update = command({
  usage: "[OPTIONS] CONTAINER [CONTAINER...]",
  arity: atLeast(1),
  flags: {
    cpus: runFlags.cpus,
    memory: runFlags.memory,
    "memory-swap": runFlags["memory-swap"],
    restart: runFlags.restart,
  },
  async run(cli, { flags, args }) {
    const body = {
      NanoCpus: flags.cpus,
      Memory: flags.memory,
      MemorySwap: flags["memory-swap"],
      RestartPolicy: flags.restart ? restartPolicyOf(flags.restart) : undefined,
    }
    if (Object.values(body).every((value) => value === undefined))
      throw new CliError("you must provide one or more flags when using this command")
    await forEach(args, (name) =>
      cli.engine.post(at("containers", name, "/update"), { body }).then(() => cli.out(`${name}\n`)),
    )
  },
})

export const diff = command({
  usage: "CONTAINER",
  arity: exactly(1),
  flags: {},
  async run(cli, { args: [name = ""] }) {
    const changes = await api.listFileChanges(cli.engine, name)
    for (const { Kind, Path } of changes) cli.out(`${"CAD"[Kind]} ${shownLine(Path)}\n`)
  },
})

export const port = command({
  usage: "CONTAINER [PRIVATE_PORT[/PROTO]]",
  arity: { min: 1, max: 2 },
  flags: {},
  async run(cli, { args: [name = "", only] }) {
    const { NetworkSettings } = await api.inspectContainer(cli.engine, name)
    const lines = Object.entries(NetworkSettings.Ports ?? {})
      .filter(([own]) => only === undefined || own === only || own === `${only}/tcp`)
      .flatMap(([own, bindings]) =>
        (bindings ?? []).map(
          ({ HostIp, HostPort }) =>
            `${only ? "" : `${own} -> `}${HostIp.includes(":") ? `[${HostIp}]` : HostIp}:${HostPort}\n`,
        ),
      )
    if (only && lines.length === 0) throw new CliError(`no public port '${only}' published for ${name}`)
    cli.out(lines.join(""))
  },
})

export const top = command({
  usage: "CONTAINER [ps OPTIONS]",
  arity: atLeast(1),
  interspersed: false,
  flags: {},
  async run(cli, { args: [name = "", ...options] }) {
    const { Titles, Processes } = await api.listProcesses(cli.engine, name, {
      query: { ps_args: options.join(" ") || undefined },
    })
    const rows = [Titles, ...(Processes ?? [])].map((cells) => `${cells.map(shownLine).join("\t")}\n`)
    cli.out(alignColumns(rows.join(""), { minWidth: 10, padding: 3 }))
  },
})

export const commit = command({
  usage: "[OPTIONS] CONTAINER [REPOSITORY[:TAG]]",
  arity: { min: 1, max: 2 },
  flags: {
    author: text("Author of the image", { short: "a" }),
    change: list("Apply a Dockerfile instruction to the image", { short: "c" }),
    message: text("Commit message", { short: "m" }),
  },
  async run(cli, { flags: { author, change, message }, args: [container, image = ""] }) {
    const [repo, tag] = splitTag(image)
    const changes = change.join("\n") || undefined
    const query = { container, repo: repo || undefined, tag, author, comment: message, changes }
    cli.out(`${(await api.commitContainer(cli.engine, { query, body: {} })).Id}\n`)
  },
})

export const create = command({
  usage: "[OPTIONS] IMAGE [COMMAND] [ARG...]",
  arity: atLeast(1),
  interspersed: false,
  flags: runFlags,
  run: async (cli, input) => cli.out(`${await createContainer(cli, input)}\n`),
})

export const attach = command({
  usage: "CONTAINER",
  arity: exactly(1),
  flags: {},
  async run(cli, { args: [name = ""] }) {
    const { Id, Config, State } = await api.inspectContainer(cli.engine, name)
    if (!State.Running) throw new CliError("cannot attach to a stopped container, start it first")
    await attachTo(cli, Id, { isTerminal: Config.Tty, isInteractive: Config.OpenStdin })
  },
})
