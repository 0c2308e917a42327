import { humanSize } from "../../core/go/units.ts"
import { bool, text } from "../args/flag.ts"
import { at, engineNow } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { ago, shortId } from "../format/human.ts"
import { familiarImage, splitTag } from "../format/image.ts"
import { alignColumns } from "../format/tabwriter.ts"
import { openNamed } from "./open.ts"
import { projectFlags } from "./project.ts"
import { allContainers, nameOf, serviceOf } from "./state.ts"

interface Image {
  readonly Id: string
  readonly RepoTags?: ReadonlyArray<string> | null
  readonly Os: string
  readonly Architecture: string
  readonly Size: number
  readonly Created: string
  readonly Metadata?: { readonly LastTagTime?: string }
}

const headers = ["CONTAINER", "REPOSITORY", "TAG", "PLATFORM", "IMAGE ID", "SIZE", "CREATED"]

export const command = define({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    format: text("Format the output. Values: [table | json]", { initial: "table" }),
    quiet: bool("Only display IDs", { short: "q" }),
    ...projectFlags,
  },
  examples: [["drydock compose images", "List the images of a project's containers"]],
  async run(cli, { flags, args }) {
    const { project } = await openNamed(cli, flags, args)
    const containers = (await allContainers(cli, project.name)).filter(
      (one) => args.length === 0 || args.includes(serviceOf(one)),
    )
    const rows = await Promise.all(
      containers.map(async (container) => {
        const image = await cli.engine.get<Image>(at("images", container.ImageID, "/json"))
        const [repository, tag = "<none>"] = splitTag(taggedAs(container.Image, image.RepoTags ?? []))
        return { container: nameOf(container), image, repository: repository || "<none>", tag }
      }),
    )
    if (flags.quiet)
      return cli.out([...new Set(rows.map(({ image }) => `${image.Id.replace("sha256:", "")}\n`))].join(""))
    if (flags.format === "json") {
      const all = rows.map(({ container, image, repository, tag }) => ({
        ...{ ID: image.Id, ContainerName: container, Repository: repository, Tag: tag },
        ...{ Platform: `${image.Os}/${image.Architecture}`, Size: image.Size },
        LastTagTime: image.Metadata?.LastTagTime ?? image.Created,
      }))
      return cli.out(`${JSON.stringify(all)}\n`)
    }
    const lines = rows.map(({ container, image, repository, tag }) => [
      ...[container, repository, tag, `${image.Os}/${image.Architecture}`, shortId(image.Id), humanSize(image.Size, 3)],
      ago(image.Created, engineNow(cli)),
    ])
    const table = [headers, ...lines].map((cells) => cells.join("\t")).join("\n")
    cli.out(`${alignColumns(table, { minWidth: 20, padding: 1 })}\n`)
  },
})

/** The name by which a container knows its image, if the image still has that. */
function taggedAs(name: string, tags: ReadonlyArray<string>): string {
  const full = familiarImage(/:[^/]+$/.test(name) ? name : `${name}:latest`)
  return tags.find((tag) => familiarImage(tag) === full) ?? tags[0] ?? ""
}
