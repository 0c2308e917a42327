import * as api from "../../client/api/index.ts"
import { engineNow } from "../../client/engine-client.ts"
import { CliError, isNotFound } from "../../client/errors.ts"
import { bool, filters, format, inspectFormat } from "../args/flag.ts"
import { atLeast, command as define, noArgs } from "../command.ts"
import { confirmed } from "../confirm.ts"
import { inspectAll } from "../format/inspect.ts"
import { isTable, renderList } from "../format/listing.ts"
import { filter, force, printPruned, printReclaimed, pruneImages } from "../prune.ts"
import { imageListing, imageRows, rawTemplate, withDigests } from "./listing.ts"

export const inspect = define({
  usage: "[OPTIONS] IMAGE [IMAGE...]",
  arity: atLeast(1),
  flags: { format: inspectFormat() },
  examples: [["drydock image inspect --format '{{.RepoDigests}}' nginx:alpine", "Show the digest of a tag"]],
  run: (cli, { flags, args }) =>
    inspectAll(cli, args, { format: flags.format, type: "image.InspectResponse", raw: true }, (name) =>
      api.inspectImage(cli.engine, name),
    ),
})

export const ls = define({
  usage: "[OPTIONS] [REPOSITORY[:TAG]]",
  arity: { min: 0, max: 1 },
  flags: {
    all: bool("Show all images (default hides intermediate images)", { short: "a" }),
    digests: bool("Show digests"),
    filter: filters(),
    format: format(),
    "no-trunc": bool("Don't truncate output"),
    quiet: bool("Only show image IDs", { short: "q" }),
  },
  examples: [
    ["drydock image ls", "List the images of a node"],
    ["drydock images --digests nginx", "List the images of a repository with their digests"],
  ],
  async run(cli, { flags, args: [name] }) {
    const { digests, quiet } = flags
    const images = await api.listImages(cli.engine, {
      query: { all: flags.all ? 1 : undefined },
      filters: name === undefined ? flags.filter : [...flags.filter, ["reference", name]],
    })
    const custom = isTable(flags.format) && flags.format !== "" && flags.format !== "table"
    const requested =
      digests && custom && !flags.format.includes("{{.Digest}}") ? `${flags.format}\t{{.Digest}}` : flags.format
    const rows = imageRows(images, {
      truncate: !flags["no-trunc"],
      needsDigest: digests || requested.includes("{{.Digest}}"),
      showsDigest: digests,
      now: engineNow(cli),
    })
    if (requested === "raw" && quiet) return cli.out(rows.map((row) => `image_id: ${row.ID}\n`).join(""))
    const format = requested === "raw" ? rawTemplate(digests) : requested
    cli.out(await renderList(digests ? withDigests : imageListing, rows, { format, quiet }))
  },
})

export const prune = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    all: bool("Remove all unused images, not just dangling ones", { short: "a" }),
    filter: filter(),
    force,
  },
  examples: [["drydock image prune --all", "Remove all images without containers"]],
  async run(cli, { flags }) {
    const what = flags.all ? "all images without at least one container associated to them" : "all dangling images"
    if (!flags.force && !(await confirmed(cli, `WARNING! This will remove ${what}.`))) return
    const pruned = await pruneImages(cli, flags.filter, flags.all)
    printPruned(cli, pruned)
    printReclaimed(cli, pruned.bytes)
  },
})

export const rm = define({
  usage: "[OPTIONS] IMAGE [IMAGE...]",
  arity: atLeast(1),
  flags: {
    force: bool("Force removal of the image", { short: "f" }),
    "no-prune": bool("Do not delete untagged parents"),
  },
  examples: [["drydock rmi nginx:alpine", "Remove an unused image"]],
  async run(cli, { flags, args }) {
    const query = { force: flags.force ? 1 : undefined, noprune: flags["no-prune"] ? 1 : undefined }
    const errors: CliError[] = []
    for (const name of args) {
      try {
        for (const { Deleted, Untagged } of await api.removeImage(cli.engine, name, { query }))
          cli.out(Deleted ? `Deleted: ${Deleted}\n` : `Untagged: ${Untagged}\n`)
      } catch (error) {
        if (!(error instanceof CliError)) throw error
        errors.push(error)
      }
    }
    if (errors.length === 0) return
    const text = errors.map(({ message }) => message).join("\n")
    if (!flags.force || errors.some((error) => !isNotFound(error))) throw new CliError(text)
    cli.err(`${text}\n`)
  },
})
