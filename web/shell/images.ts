import { bool, list, text } from "../../cli/args/flag.ts"
import type { Cli } from "../../cli/cli.ts"
import { at } from "../../cli/client/engine-client.ts"
import { progressOf } from "../../cli/client/stream.ts"
import { splitTag } from "../../cli/format/image.ts"
import { alignColumns } from "../../cli/format/tabwriter.ts"
import { imagePath } from "../../cli/image/path.ts"
import { interruptible } from "../../cli/interruptible.ts"
import { humanSize } from "../../core/go/units.ts"
import { shownLine } from "../../core/shown-text.ts"
import { packContext } from "../platform/archive.ts"
import { readFileSync } from "../platform/files.ts"
import { parsed } from "./arguments.ts"

// Commands about images and their layers that Drydock leaves to Docker's CLI, which a page does not have.

const buildFlags = {
  tag: list("Name of the image", { short: "t" }),
  file: text("Name of the Dockerfile", { short: "f" }),
  "build-arg": list("Set build-time variables"),
  target: text("Set the target build stage to build"),
  "no-cache": bool("Do not use cache when building the image"),
  quiet: bool("Print only the image's ID", { short: "q" }),
}

export async function build(cli: Cli, words: ReadonlyArray<string>): Promise<void> {
  const { flags, args } = parsed("docker build [OPTIONS] PATH", words, buildFlags)
  const [name = "", ...otherNames] = flags.tag
  const body = await packContext(args[0] ?? "", {
    name: "Dockerfile",
    ...(flags.file && { content: String(readFileSync(flags.file, "utf8")) }),
  })
  const buildargs = JSON.stringify(Object.fromEntries(flags["build-arg"].map((pair) => pair.split(/=(.*)/s))))
  const query = { t: name || undefined, target: flags.target, nocache: flags["no-cache"], q: flags.quiet, buildargs }
  await interruptible(cli, async (signal) => {
    for await (const { stream = "" } of progressOf(
      cli.engine.stream("/build", { method: "POST", query, body, signal }),
    ))
      cli.out(stream)
  })
  for (const other of otherNames) await tag(cli, [name, other])
}

export async function tag(cli: Cli, words: ReadonlyArray<string>): Promise<void> {
  const [source = "", target = ""] = parsed("docker tag SOURCE TARGET", words, {}).args
  const [repo, tag = "latest"] = splitTag(target)
  await cli.engine.post(imagePath(source, "/tag"), { query: { repo, tag } })
}

export async function push(cli: Cli, words: ReadonlyArray<string>): Promise<void> {
  const [name, tag = "latest"] = splitTag(parsed("docker push NAME", words, {}).args[0] ?? "")
  const request = { method: "POST", query: { tag }, headers: { "X-Registry-Auth": btoa("{}") } } as const
  await interruptible(cli, async (signal) => {
    for await (const { id, status } of progressOf(cli.engine.stream(imagePath(name, "/push"), { ...request, signal })))
      if (status) cli.out(`${shownLine(id ? `${id}: ${status}` : status)}\n`)
  })
}

export async function history(cli: Cli, words: ReadonlyArray<string>): Promise<void> {
  const [name = ""] = parsed("docker history IMAGE", words, {}).args
  const layers = await cli.engine.get<ReadonlyArray<{ Id: string; CreatedBy: string; Size: number }>>(
    imagePath(name, "/history"),
  )
  const rows = layers.map(
    ({ Id, CreatedBy, Size }) =>
      `${Id.replace("sha256:", "").slice(0, 12)}\t${shownLine(CreatedBy).slice(0, 45)}\t${humanSize(Size, 3)}\n`,
  )
  cli.out(alignColumns(`IMAGE\tCREATED BY\tSIZE\n${rows.join("")}`, { minWidth: 10, padding: 3 }))
}

export async function diff(cli: Cli, words: ReadonlyArray<string>): Promise<void> {
  const [name = ""] = parsed("docker diff CONTAINER", words, {}).args
  const changes = await cli.engine.get<ReadonlyArray<{ Kind: number; Path: string }> | null>(
    at("containers", name, "/changes"),
  )
  for (const { Kind, Path } of changes ?? []) cli.out(`${"CAD"[Kind]} ${shownLine(Path)}\n`)
}
