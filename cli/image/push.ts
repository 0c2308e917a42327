import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import { pushImage, tagImage } from "../../client/registry/push.ts"
import { type ImageReference, parseImage } from "../../compose/convert/image.ts"
import { bool } from "../args/flag.ts"
import { command, exactly } from "../command.ts"
import { progressPrinter } from "./progress.ts"

const parse = (name: string, prefix = ""): ImageReference =>
  Result.getOrThrowWith(parseImage(name), (reason) => new CliError(`${prefix}${reason}`))

export const tag = command({
  usage: "SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]",
  arity: exactly(2),
  flags: {},
  examples: [["drydock tag web registry.example.com/web:2", "Name an image for a registry"]],
  async run(cli, { args: [source = "", target = ""] }) {
    const check = (name: string) =>
      parse(name, `Error parsing reference: ${JSON.stringify(name)} is not a valid repository/tag: `)
    check(source)
    if (check(target).digest !== undefined) throw new CliError("refusing to create a tag with a digest reference")
    await tagImage(cli, source, target)
  },
})

export const push = command({
  usage: "[OPTIONS] NAME[:TAG]",
  arity: exactly(1),
  flags: {
    "all-tags": bool("Push all tags of an image to the repository", { short: "a" }),
    quiet: bool("Suppress verbose output", { short: "q" }),
  },
  examples: [["drydock push registry.example.com/web:2", "Upload an image, so that every node can pull it"]],
  async run(cli, { flags: { "all-tags": allTags, quiet }, args: [image = ""] }) {
    const { name = image, tag, digest } = parse(image)
    if (allTags && (tag ?? digest) !== undefined) throw new CliError("tag can't be used with --all-tags/-a")
    if (digest !== undefined) throw new CliError("cannot push a digest reference")
    if (tag === undefined && !allTags && !quiet) cli.out("Using default tag: latest\n")
    await pushImage(cli, image, { allTags, onProgress: quiet ? undefined : progressPrinter(cli.out, cli.isTerminal) })
    if (quiet) cli.out(allTags ? `${name}\n` : `${name}:${tag ?? "latest"}\n`)
  },
})
