import { labels } from "../../compose/engine/labels.ts"
import { bool, filters, format, list } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { engineNow } from "../client/engine-client.ts"
import type { ContainerSummary } from "../client/types.ts"
import { atLeast, command as define } from "../command.ts"
import { containerRow } from "../container/listing.ts"
import { CliError } from "../errors.ts"
import { type Listing, type Row, renderList } from "../format/listing.ts"
import { openNamed } from "./open.ts"
import { projectFlags } from "./project.ts"
import { allContainers, isOneOff, isUp, serviceOf } from "./state.ts"

const { short: _, ...filterFlag } = filters("Filter services by a property (supported filters: status)")

const listing: Listing = {
  type: "*formatter.ContainerContext",
  headers: {
    ...{ ID: "ID", Name: "NAME", Image: "IMAGE", Command: "COMMAND", Service: "SERVICE", RunningFor: "CREATED" },
    ...{
      Status: "STATUS",
      Ports: "PORTS",
      State: "STATE",
      Health: "HEALTH",
      ExitCode: "EXIT CODE",
      Project: "PROJECT",
    },
    ...{ Names: "NAMES", Labels: "LABELS", Mounts: "MOUNTS", Networks: "NETWORKS", Size: "SIZE" },
  },
  columns: ["Name", "Image", "Command", "Service", "RunningFor", "Status", "Ports"],
}

/** The row of a container, with what docker compose adds to docker's. */
function rowOf(cli: Cli, container: ContainerSummary): Row {
  const { Platform: _platform, ...row } = containerRow(container, true, engineNow(cli))
  return {
    ...row,
    Name: row.Names ?? "",
    Service: serviceOf(container),
    Project: container.Labels?.[labels.project] ?? "",
    ExitCode: /^Exited \((\d+)\)/.exec(container.Status)?.[1] ?? "0",
    Health: /\((?:health: )?(healthy|unhealthy|starting)\)$/.exec(container.Status)?.[1] ?? "",
  }
}

const publishers = ({ Ports }: ContainerSummary) =>
  (Ports ?? []).map(({ IP = "", PrivatePort, PublicPort = 0, Type }) => ({
    ...{ URL: IP, TargetPort: PrivatePort, PublishedPort: PublicPort, Protocol: Type },
  }))

/** A line of JSON; numbers and lists are no text there. */
function asJson(container: ContainerSummary, row: Row): string {
  const all = { ...row, ExitCode: Number(row.ExitCode), Publishers: publishers(container) }
  const texts = Object.entries(all).filter(([, value]) => typeof value !== "function")
  return `${JSON.stringify(Object.fromEntries(texts.sort(([a], [b]) => (a < b ? -1 : 1))))}\n`
}

export const command = define({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    all: bool("Show all stopped containers", { short: "a" }),
    filter: filterFlag,
    format: format(),
    "no-trunc": bool("Don't truncate output"),
    orphans: bool("Include orphaned services (not declared by project)", { initial: true }),
    quiet: bool("Only display IDs", { short: "q" }),
    services: bool("Display services"),
    status: list(
      "Filter services by status. Values: [paused | restarting | removing | running | dead | created | exited]",
    ),
    ...projectFlags,
  },
  examples: [["drydock compose ps --all", "List the containers of a project, stopped ones too"]],
  async run(cli, { flags, args }) {
    const { project, disabled } = await openNamed(cli, flags, args)
    const unknown = flags.filter.find(([name]) => name !== "status")
    if (unknown !== undefined) throw new CliError(`unknown filter ${unknown[0]}`)
    const wanted = [...flags.status, ...flags.filter.map(([, status]) => status)]
    const isKnown = (service: string) => project.services.has(service) || disabled.has(service)
    const found = (await allContainers(cli, project.name)).filter(
      (one) =>
        (args.length === 0 || args.includes(serviceOf(one))) &&
        (flags.all || wanted.length > 0 || !isOneOff(one)) &&
        (wanted.length > 0 ? wanted.includes(one.State) : flags.all || isUp(one.State)) &&
        (flags.orphans || isKnown(serviceOf(one))),
    )
    if (flags.quiet) return cli.out(found.map(({ Id }) => `${Id}\n`).join(""))
    if (flags.services) return cli.out([...new Set(found.map(serviceOf))].map((name) => `${name}\n`).join(""))
    if (flags.format === "json") return cli.out(found.map((one) => asJson(one, rowOf(cli, one))).join(""))
    const rows = found.map((one) => rowOf(cli, one))
    cli.out(await renderList(listing, rows, { format: flags.format, quiet: false }))
  },
})
