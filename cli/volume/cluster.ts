import * as api from "../../client/api/index.ts"
import { needing } from "../../client/missing-routes.ts"
import { byName } from "../../core/go/natural-order.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { ShownFolder } from "../../scheduler/folders/advice.ts"
import type { Cli } from "../cli.ts"
import { type Listing, type ListStyle, renderList } from "../format/listing.ts"

const listing: Listing = {
  type: "*formatter.clusterVolumeContext",
  headers: {
    Name: "VOLUME NAME",
    Policy: "POLICY",
    Home: "HOME",
    Services: "SERVICES",
    Copies: "OTHER COPIES",
    Status: "STATUS",
  },
  columns: ["Name", "Policy", "Home", "Services", "Copies", "Status"],
  quiet: "Name",
}

/** Prints the output of `volume ls --cluster`. */
export async function showClusterVolumes(cli: Cli, style: ListStyle): Promise<void> {
  const { Volumes, Folders = [] } = await needing("volumes", api.listClusterVolumes(cli.engine))
  const rows = Volumes.toSorted(byName(({ Name }) => Name)).map(
    ({ Name, Policy, Home = "", Services, Copies, Status }) => ({
      Name,
      Policy,
      Home,
      Services: Services.join(", "),
      Copies: Copies.map(({ Node, Kind }) => `${Node} (${Kind})`).join(", "),
      Status: shownLine(Status),
    }),
  )
  const folders = folderRows(Folders.filter(({ HasAnchor }) => !HasAnchor))
  // Folders get no rows in output for a script, which would pass their paths to `volume export`, and fail.
  const isForScript = Boolean(style.quiet || style.format)
  cli.out(await renderList(listing, isForScript ? rows : [...rows, ...folders], style))
  for (const { Name, Home } of isForScript ? folders : [])
    cli.err(
      `Warning: ${Name} on ${shownLine(Home)} is a bind mount, which no export has. Back up that folder there, or with 'drydock compose cp'\n`,
    )
}

function folderRows(folders: ReadonlyArray<ShownFolder>) {
  const keyOf = ({ Path, Node }: ShownFolder): string => `${Path} ${Node}`
  return [...new Map(folders.map((folder) => [keyOf(folder), folder])).values()].sort(byName(keyOf)).map((folder) => ({
    Name: shownLine(folder.Path),
    Policy: "",
    Home: folder.Node,
    Services: [...new Set(folders.flatMap((other) => (keyOf(other) === keyOf(folder) ? other.Service : [])))]
      .sort()
      .join(", "),
    Copies: "",
    Status: "a bind mount, which no export has",
  }))
}
