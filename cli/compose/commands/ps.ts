import * as api from "../../../client/api/index.ts"
import { dockerSettings } from "../../../client/compose/environment.ts"
import {
  allContainers,
  containerOf,
  isOneOff,
  isUp,
  nameOf,
  numberOf,
  projectContainers,
  serviceOf,
} from "../../../client/compose/state.ts"
import { localPortsOf } from "../../../client/container-nodes/relay-client.ts"
import { engineNow } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import { interruptible } from "../../../client/interruptible.ts"
import type { ContainerSummary } from "../../../client/types.ts"
import { labels } from "../../../compose/engine/labels.ts"
import { GoStruct } from "../../../core/go/template/functions.ts"
import { shownText } from "../../../core/shown-text.ts"
import { bool, filters, format, int, list, text } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { atLeast, exactly } from "../../command.ts"
import { containerRow } from "../../container/listing.ts"
import { usageListing, usageOf } from "../../container/usage.ts"
import { isTable, type Listing, type Row, renderList } from "../../format/listing.ts"
import { alignColumns } from "../../format/tabwriter.ts"
import { drawn } from "../../written.ts"
import { composeCommand } from "../command.ts"
import { findDeployed } from "../deployed/find.ts"
import { deployedAddress } from "../deployed/port.ts"
import { deployedContainers, type PlacedContainer, processesOfTask } from "../deployed/tasks.ts"
import { openNamed, openOnEngine } from "../open.ts"

const { short: _, ...filterFlag } = filters("Filter services by a property (supported filters: status)")

const listing: Listing = {
  type: "*formatter.ContainerContext",
  headers: {
    ID: "ID",
    Name: "NAME",
    Image: "IMAGE",
    Command: "COMMAND",
    Service: "SERVICE",
    RunningFor: "CREATED",
    Status: "STATUS",
    Ports: "PORTS",
    State: "STATE",
    Health: "HEALTH",
    ExitCode: "EXIT CODE",
    Project: "PROJECT",
    Names: "NAMES",
    Labels: "LABELS",
    Mounts: "MOUNTS",
    Networks: "NETWORKS",
    Size: "SIZE",
  },
  columns: ["Name", "Image", "Command", "Service", "RunningFor", "Status", "Ports"],
}

const withNodes: Listing = {
  ...listing,
  headers: { ...listing.headers, Node: "NODE" },
  columns: ["Name", "Service", "Node", "Status", "Ports"],
}

/** The row of a container, with what docker compose adds to docker's. */
function rowOf(cli: Cli, container: PlacedContainer, isCut: boolean): Row {
  const { Platform: _platform, ...row } = containerRow(container, isCut, engineNow(cli))
  return {
    ...row,
    ...(container.Node !== undefined && { Node: container.Node }),
    Name: nameOf(container),
    Service: serviceOf(container),
    Project: container.Labels?.[labels.project] ?? "",
    ExitCode: Number(/^Exited \((\d+)\)/.exec(container.Status)?.[1] ?? 0),
    Publishers: publishers(container),
    Health: /\((?:health: )?(healthy|unhealthy|starting)\)$/.exec(container.Status)?.[1] ?? "",
  }
}

const publishers = ({ Ports }: ContainerSummary) =>
  (Ports ?? [])
    .toSorted((a, b) => a.PrivatePort - b.PrivatePort)
    .map(({ IP = "", PrivatePort, PublicPort = 0, Type }) =>
      Object.assign(new GoStruct(), { URL: IP, TargetPort: PrivatePort, PublishedPort: PublicPort, Protocol: Type }),
    )

export const ps = composeCommand({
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
  },
  examples: [["drydock compose ps --all", "List the containers of a project, stopped ones too"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    const { project } = opened
    const unknown = flags.filter.find(([name]) => name !== "status")
    if (unknown !== undefined) throw new CliError(`unknown filter ${unknown[0]}`)
    const wanted = [...flags.status, ...flags.filter.map(([, status]) => status)]
    const deployed = await findDeployed(cli, opened)
    const all = deployed ? await deployedContainers(cli, deployed) : await allContainers(cli, project.name)
    const found = all.filter(
      (container) =>
        (args.length === 0 || args.includes(serviceOf(container))) &&
        (flags.all || wanted.length > 0 || !isOneOff(container)) &&
        (wanted.length > 0 ? wanted.includes(container.State) : flags.all || isUp(container.State)) &&
        (flags.orphans || project.services.has(serviceOf(container))),
    )
    if (flags.quiet) return cli.out(found.map(({ Id }) => `${Id}\n`).join(""))
    if (flags.services) return cli.out([...new Set(found.map(serviceOf))].map((name) => `${name}\n`).join(""))
    const rows = found.map((container) => rowOf(cli, container, !flags["no-trunc"]))
    const format = flags.format || dockerSettings(cli).psFormat || ""
    cli.out(
      await renderList(deployed ? withNodes : listing, rows, {
        ...flags,
        format,
        quiet: false,
        isTerminal: cli.isTerminal,
      }),
    )
  },
})

export const top = composeCommand({
  usage: "[SERVICES...]",
  arity: atLeast(0),
  flags: {},
  examples: [["drydock compose top", "List the processes of a project's containers"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags)
    const deployed = await findDeployed(cli, opened)
    const all: ReadonlyArray<PlacedContainer> = await (deployed
      ? deployedContainers(cli, deployed)
      : allContainers(cli, opened.project.name))
    const running = all.filter(
      (container) => isUp(container.State) && (args.length === 0 || args.includes(serviceOf(container))),
    )
    const listed = await Promise.all(
      running.map((container) =>
        deployed ? processesOfTask(cli, container) : api.listProcesses(cli.engine, container.Id),
      ),
    )
    const titles = [...new Set(listed.flatMap(({ Titles }) => Titles))]
    const rows = listed.flatMap(({ Titles, Processes }, i) =>
      (Processes ?? []).map((cells) => {
        const container = running[i]
        if (container === undefined) return []
        const cellOf = (title: string) => cells[Titles.indexOf(title)] ?? "-"
        return [
          serviceOf(container),
          isOneOff(container) ? "-" : String(container.Slot ?? numberOf(container)),
          ...titles.map(cellOf),
        ]
      }),
    )
    if (rows.length === 0) return
    const text = [["SERVICE", "#", ...titles], ...rows].map((cells) => cells.join("\t")).join("\n")
    cli.out(`${alignColumns(text, { minWidth: 4, padding: 2 })}\n`)
  },
})

/** The least time between two tables. It only matters if the engine responds at once, because it measures nothing. */
const pause_ms = 500

export const stats = composeCommand({
  usage: "[OPTIONS] [SERVICE]",
  arity: { min: 0, max: 1 },
  flags: {
    all: bool("Show all containers (default shows just running)", { short: "a" }),
    format: format(),
    "no-stream": bool("Disable streaming stats and only pull the first result"),
    "no-trunc": bool("Do not truncate output"),
  },
  examples: [["drydock compose stats --no-stream", "Show the resource usage of a project's containers"]],
  async run(cli, { flags, args }) {
    const { project } = await openOnEngine(cli, flags, args)
    const picture = async () => {
      const containers = await projectContainers(cli, project.name, args)
      const shown = containers.filter(({ State }) => flags.all || isUp(State))
      const rows = await Promise.all(shown.map(({ Id }) => usageOf(cli, Id, flags["no-trunc"])))
      return renderList(usageListing, rows, { format: flags.format, quiet: false })
    }
    if (flags["no-stream"]) return cli.out(await picture())
    const isRedrawn = cli.isTerminal && isTable(flags.format)
    await interruptible(cli, async (signal) => {
      const ended = new Promise<[]>((resolve) => signal.addEventListener("abort", () => resolve([])))
      for (;;) {
        const [text] = await Promise.race([Promise.all([picture(), cli.sleep(pause_ms)]), ended])
        if (text === undefined) return
        // Each line overwrites the old one, and everything below is cleared.
        cli.out(isRedrawn ? drawn(`\x1b[H${shownText(text).replaceAll("\n", "\x1b[K\n")}\x1b[J`) : text)
      }
    })
  },
})

export const port = composeCommand({
  usage: "[OPTIONS] SERVICE PRIVATE_PORT",
  arity: exactly(2),
  flags: {
    index: int("Index of the container if service has multiple replicas"),
    protocol: text("tcp or udp", { initial: "tcp" }),
  },
  examples: [["drydock compose port web 80", "Show where a service's port is published"]],
  async run(cli, { flags, args: [service = "", port = ""] }) {
    if (!/^\d+$/.test(port)) throw new CliError(`strconv.ParseUint: parsing ${JSON.stringify(port)}: invalid syntax`)
    const opened = await openNamed(cli, flags)
    const protocol = flags.protocol.toLowerCase()
    const deployed = await findDeployed(cli, opened)
    if (deployed)
      return cli.out(`${await deployedAddress(cli, deployed, service, `${Number(port)}/${protocol}`, flags.index)}\n`)

    const container = await containerOf(cli, opened.project.name, service, flags.index)
    const ports = (container.Ports ?? []).toSorted((a, b) => (a.PublicPort ?? 0) - (b.PublicPort ?? 0))
    const found = ports.find(({ PrivatePort, Type }) => PrivatePort === Number(port) && Type === protocol)
    const local = protocol === "tcp" && (await localPortsOf(cli.host))?.[found?.PublicPort ?? 0]
    if (local && local !== found?.PublicPort) return cli.out(`127.0.0.1:${local}\n`)
    if (found !== undefined) return cli.out(`${found.IP ?? ""}:${found.PublicPort ?? 0}\n`)
    const known = [...new Set(ports.map(({ PrivatePort, Type }) => `${PrivatePort}/${Type}`))].join(", ")
    throw new CliError(`no port ${port}/${protocol} for container ${nameOf(container)}: ${known}`)
  },
})
