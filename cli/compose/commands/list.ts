import * as api from "../../../client/api/index.ts"
import { allContainers, inspectImage, nameOf, projectContainers, serviceOf } from "../../../client/compose/state.ts"
import { engineNow } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import { labels } from "../../../compose/engine/labels.ts"
import { humanSize } from "../../../core/go/units.ts"
import { familiarImage, splitTag } from "../../../core/image-name.ts"
import { drydockVersion } from "../../../core/version.ts"
import { bool, filters, format, text } from "../../args/flag.ts"
import { atLeast, noArgs } from "../../command.ts"
import { ago, shortId } from "../../format/human.ts"
import { alignColumns } from "../../format/tabwriter.ts"
import { showVolumes } from "../../volume/ls.ts"
import { composeCommand } from "../command.ts"
import { openOnEngine } from "../open.ts"

const { short: _, ...filterFlag } = filters()

export const ls = composeCommand({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    all: bool("Show all stopped Compose projects", { short: "a" }),
    filter: filterFlag,
    format: text("Format the output. Values: [table | json]", { initial: "table" }),
    quiet: bool("Only display project names", { short: "q" }),
  },
  examples: [["drydock compose ls", "List running projects"]],
  async run(cli, { flags }) {
    const unknown = flags.filter.find(([name]) => name !== "name")
    if (unknown !== undefined) throw new CliError(`invalid filter '${unknown[0]}'`)
    const containers = await api.listContainers(cli.engine, {
      query: { all: flags.all ? 1 : undefined },
      filters: [
        ["label", labels.project],
        ["label", labels.configHash],
      ],
    })
    const isWanted = (name: string) =>
      flags.filter.length === 0 || flags.filter.some(([, pattern]) => new RegExp(pattern).test(name))
    const names = [...new Set(containers.map(({ Labels }) => Labels?.[labels.project] ?? ""))].filter(isWanted).sort()
    const rows = names.map((Name) => {
      const own = containers.filter(({ Labels }) => Labels?.[labels.project] === Name)
      const states = [...new Set(own.map(({ State }) => State))].sort()
      const Status = states.map((state) => `${state}(${own.filter(({ State }) => State === state).length})`).join(", ")
      return {
        Name,
        Status,
        ConfigFiles:
          [...new Set(own.flatMap(({ Labels }) => Labels?.[labels.configFiles]?.split(",") ?? []))].join(",") || "N/A",
      }
    })
    if (flags.quiet) return cli.out(rows.map(({ Name }) => `${Name}\n`).join(""))
    if (flags.format === "json") return cli.out(`${JSON.stringify(rows)}\n`)
    if (flags.format !== "table")
      throw new CliError(`format value ${JSON.stringify(flags.format)} could not be parsed: parsing failed`)
    const lines = [["NAME", "STATUS", "CONFIG FILES"], ...rows.map((row) => Object.values(row))]
    cli.out(`${alignColumns(lines.map((cells) => cells.join("\t")).join("\n"), { minWidth: 20, padding: 3 })}\n`)
  },
})

const headers = ["CONTAINER", "REPOSITORY", "TAG", "PLATFORM", "IMAGE ID", "SIZE", "CREATED"]

export const images = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    format: text("Format the output. Values: [table | json]", { initial: "table" }),
    quiet: bool("Only display IDs", { short: "q" }),
  },
  examples: [["drydock compose images", "List the images of a project's containers"]],
  async run(cli, { flags, args }) {
    const { project } = await openOnEngine(cli, flags, args)
    const containers = (await allContainers(cli, project.name)).filter(
      (container) => args.length === 0 || args.includes(serviceOf(container)),
    )
    const rows = await Promise.all(
      containers.map(async (container) => {
        // With containerd's store, a container may outlive the record of its image.
        const image: api.InspectedImage = (await inspectImage(cli, container.ImageID)) ?? {
          Id: container.ImageID,
          Os: "",
          Architecture: "",
          Size: 0,
          Created: new Date(container.Created * 1000).toISOString(),
        }
        const [repository, tag = "<none>"] = splitTag(taggedAs(container.Image, image.RepoTags ?? []))
        return { container: nameOf(container), image, repository: repository || "<none>", tag }
      }),
    )
    if (flags.quiet)
      return cli.out([...new Set(rows.map(({ image }) => `${image.Id.replace("sha256:", "")}\n`))].join(""))
    if (flags.format === "json") {
      const all = rows.map(({ container, image, repository, tag }) => ({
        ID: image.Id,
        ContainerName: container,
        Repository: repository,
        Tag: tag,
        Platform: `${image.Os}/${image.Architecture}`,
        Size: image.Size,
        LastTagTime: image.Metadata?.LastTagTime ?? image.Created,
      }))
      return cli.out(`${JSON.stringify(all)}\n`)
    }
    const lines = rows.map(({ container, image, repository, tag }) => [
      ...[container, repository, tag, `${image.Os}/${image.Architecture}`, shortId(image.Id), humanSize(image.Size, 3)],
      ago(image.Created, engineNow(cli)),
    ])
    const table = [headers, ...lines].map((cells) => cells.join("\t")).join("\n")
    cli.out(`${alignColumns(table, { minWidth: 20, padding: 3 })}\n`)
  },
})

/**
 * The tag that a container was created with, if its image still has that tag. Otherwise the image's first tag, or "".
 */
function taggedAs(name: string, tags: ReadonlyArray<string>): string {
  const full = familiarImage(/:[^/]+$/.test(name) ? name : `${name}:latest`)
  return tags.find((tag) => familiarImage(tag) === full) ?? tags[0] ?? ""
}

export const volumes = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: { format: format(), quiet: bool("Only display volume names", { short: "q" }) },
  examples: [["drydock compose volumes web", "List the volumes of a service"]],
  async run(cli, { flags, args }) {
    const { project } = await openOnEngine(cli, flags, args)
    const containers = args.length === 0 ? [] : await projectContainers(cli, project.name, args)
    const names = new Set(containers.flatMap(({ Mounts }) => Mounts ?? []).map(({ Name }) => Name))
    const filters = [["label", `${labels.project}=${project.name}`]] as const
    await showVolumes(cli, filters, flags, (name) => args.length === 0 || names.has(name))
  },
})

export const version = composeCommand({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    format: text("Format the output. Values: [pretty | json]. (Default: pretty)", { short: "f" }),
    short: bool("Shows only Compose's version number"),
  },
  examples: [["drydock compose version --short", "Show the version alone"]],
  async run(cli, { flags }) {
    const version = drydockVersion
    if (flags.short) return cli.out(`${version}\n`)
    cli.out(flags.format === "json" ? `${JSON.stringify({ version })}\n` : `Drydock Compose version ${version}\n`)
  },
})
