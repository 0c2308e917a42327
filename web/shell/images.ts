import { bool, labels, list, text } from "../../cli/args/flag.ts"
import type { Cli } from "../../cli/cli.ts"
import type { StreamOptions } from "../../cli/client/engine-client.ts"
import { progressOf } from "../../cli/client/stream.ts"
import { command, exactly, noArgs } from "../../cli/command.ts"
import { CliError } from "../../cli/errors.ts"
import { splitTag } from "../../cli/format/image.ts"
import { alignColumns } from "../../cli/format/tabwriter.ts"
import { imagePath } from "../../cli/image/path.ts"
import { interruptible } from "../../cli/interruptible.ts"
import { toMap } from "../../cli/service/options/key-value.ts"
import { humanSize } from "../../core/go/units.ts"
import { shownLine } from "../../core/shown-text.ts"
import { packContext } from "../platform/archive.ts"
import { readFileSync, writeFileSync } from "../platform/files.ts"

// Commands about images and their layers that Drydock leaves to Docker's CLI, which a page does not have.

/** Posts a request, and prints how it goes. */
const follow = (cli: Cli, path: string, options: Omit<StreamOptions, "signal">): Promise<void> =>
  interruptible(cli, async (signal) => {
    const messages = progressOf(cli.engine.stream(path, { ...options, method: "POST", signal }))
    for await (const { id, status, stream = "" } of messages)
      cli.out(status ? `${shownLine(id ? `${id}: ${status}` : status)}\n` : stream)
  })

function addName(cli: Cli, image: string, name: string): Promise<void> {
  const [repo, tag = "latest"] = splitTag(name)
  return cli.engine.post(imagePath(image, "/tag"), { query: { repo, tag } })
}

export const build = command({
  usage: "[OPTIONS] PATH",
  arity: exactly(1),
  flags: {
    "build-arg": list("Set build-time variables"),
    file: text("Name of the Dockerfile", { short: "f" }),
    label: labels("Set metadata for the image"),
    "no-cache": bool("Do not use cache when building the image"),
    progress: { ...text("Ignored"), hidden: true },
    pull: bool("Pull the base images anew"),
    quiet: bool("Print only the image's ID", { short: "q" }),
    tag: list("Name of the image", { short: "t" }),
    target: text("Set the target build stage to build"),
  },
  async run(cli, { flags, args: [context = ""] }) {
    const [name = "", ...otherNames] = flags.tag
    const body = await packContext(context, {
      name: "Dockerfile",
      ...(flags.file && { content: String(flags.file === "-" ? await cli.stdin() : readFileSync(flags.file, "utf8")) }),
    })
    const query = {
      ...{ t: name || undefined, target: flags.target, nocache: flags["no-cache"], pull: flags.pull, q: flags.quiet },
      ...{ buildargs: JSON.stringify(toMap(flags["build-arg"])), labels: JSON.stringify(toMap(flags.label)) },
    }
    await follow(cli, "/build", { query, body })
    for (const other of otherNames) await addName(cli, name, other)
  },
})

export const tag = command({
  usage: "SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]",
  arity: exactly(2),
  flags: {},
  run: (cli, { args: [source = "", target = ""] }) => addName(cli, source, target),
})

export const push = command({
  usage: "NAME[:TAG]",
  arity: exactly(1),
  flags: {},
  run(cli, { args: [image = ""] }) {
    const [name, tag = "latest"] = splitTag(image)
    return follow(cli, imagePath(name, "/push"), { query: { tag }, headers: { "X-Registry-Auth": btoa("{}") } })
  },
})

export const history = command({
  usage: "[OPTIONS] IMAGE",
  arity: exactly(1),
  flags: { "no-trunc": bool("Don't truncate output") },
  async run(cli, { flags, args: [name = ""] }) {
    const layers = await cli.engine.get<ReadonlyArray<{ Id: string; CreatedBy: string; Size: number }>>(
      imagePath(name, "/history"),
    )
    const rows = layers.map(({ Id, CreatedBy, Size }) => {
      const by = shownLine(CreatedBy).slice(0, flags["no-trunc"] ? undefined : 45)
      return `${Id.replace("sha256:", "").slice(0, 12)}\t${by}\t${humanSize(Size, 3)}\n`
    })
    cli.out(alignColumns(`IMAGE\tCREATED BY\tSIZE\n${rows.join("")}`, { minWidth: 10, padding: 3 }))
  },
})

export const save = command({
  usage: "[OPTIONS] IMAGE",
  arity: exactly(1),
  flags: { output: text("Write to a file, instead of STDOUT", { short: "o" }) },
  async run(cli, { flags: { output }, args: [names] }) {
    if (output === "" && cli.isTerminal) throw new CliError("an archive is not for a terminal: use -o, or redirect it")
    const chunks: Buffer[] = []
    await interruptible(cli, async (signal) => {
      for await (const chunk of cli.engine.stream("/images/get", { query: { names }, signal })) chunks.push(chunk)
    })
    if (output === "") cli.out(Buffer.concat(chunks))
    else writeFileSync(output, Buffer.concat(chunks))
  },
})

export const load = command({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { input: text("Read from a file, instead of STDIN", { short: "i" }) },
  run: async (cli, { flags: { input } }) =>
    follow(cli, "/images/load", { body: input === "" ? await cli.stdin() : readFileSync(input) }),
})
