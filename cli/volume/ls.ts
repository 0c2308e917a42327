import * as api from "../../client/api/index.ts"
import type { Filters } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import type { Volume } from "../../client/types.ts"
import { byName } from "../../core/go/natural-order.ts"
import { humanSize } from "../../core/go/units.ts"
import { bool, filters, format } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, noArgs } from "../command.ts"
import { labelFields } from "../format/labels.ts"
import { type Listing, type ListStyle, type Row, renderList } from "../format/listing.ts"

const listing: Listing = {
  type: "*formatter.volumeContext",
  headers: {
    ID: "ID",
    Name: "VOLUME NAME",
    Group: "GROUP",
    Driver: "DRIVER",
    Scope: "SCOPE",
    Availability: "AVAILABILITY",
    Mountpoint: "MOUNTPOINT",
    Labels: "LABELS",
    Links: "LINKS",
    Size: "SIZE",
    Status: "STATUS",
  },
  columns: ["Driver", "Name"],
  quiet: "Name",
  raw: [
    ["name", "Name"],
    ["driver", "Driver"],
  ],
}

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    cluster: bool("List the volumes of the swarm's services, and the nodes that hold their data"),
    filter: filters('Provide filter values (e.g. "dangling=true")'),
    format: format(),
    quiet: bool("Only display volume names", { short: "q" }),
  },
  examples: [
    ["drydock volume ls --filter dangling=true", "List unused volumes"],
    ["drydock volume ls --cluster", "Show which node has the data of each service"],
  ],
  async run(cli, { flags }) {
    if (!flags.cluster) return showVolumes(cli, flags.filter, flags)
    if (flags.filter.length > 0) throw new CliError("--filter cannot be used with --cluster")
    await (await import("./cluster.ts")).showClusterVolumes(cli, flags)
  },
})

/** Lists the volumes that pass the filters, and whose names pass `isShown`. */
export async function showVolumes(
  cli: Cli,
  filters: Filters,
  style: ListStyle,
  isShown: (name: string) => boolean = () => true,
): Promise<void> {
  const volumes = await api.listVolumes(cli.engine, { filters })
  const shown = volumes.filter(({ Name }) => isShown(Name)).toSorted(byName(({ Name }) => Name))
  cli.out(await renderList(listing, shown.map(volumeRow), style))
}

/** A volume's row. The fields of cluster volumes are "N/A". */
const volumeRow = ({ Name, Driver, Scope, Mountpoint, Labels, UsageData }: Volume): Row => ({
  Name,
  Driver,
  Scope,
  Mountpoint,
  ...labelFields(Labels),
  Links: UsageData ? String(UsageData.RefCount) : "N/A",
  Size: UsageData ? humanSize(UsageData.Size) : "N/A",
  Group: "N/A",
  Availability: "N/A",
  Status: "N/A",
})
