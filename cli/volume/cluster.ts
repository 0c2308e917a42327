import * as api from "../../client/api/index.ts"
import { needing } from "../../client/missing-routes.ts"
import { byName } from "../../core/go/natural-order.ts"
import { shownLine } from "../../core/shown-text.ts"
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

/** `volume ls --cluster`. */
export async function showClusterVolumes(cli: Cli, style: ListStyle): Promise<void> {
  const { Volumes } = await needing("volumes", api.listClusterVolumes(cli.engine))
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
  cli.out(await renderList(listing, rows, style))
}
