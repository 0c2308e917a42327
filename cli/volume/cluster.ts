import * as api from "../../client/api/index.ts"
import { CliError, isUnknownRoute, ResponseError } from "../../client/errors.ts"
import { byName } from "../../core/go/natural-order.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { ClusterVolumes, ShownVolume } from "../../scheduler/volumes/view.ts"
import type { Cli } from "../cli.ts"
import { type Listing, type ListStyle, renderList } from "../format/listing.ts"

/** Explains why a cluster cannot answer a request about the homes of volumes. */
export async function needingHomes<A>(request: Promise<A>): Promise<A> {
  try {
    return await request
  } catch (error) {
    if (!isUnknownRoute(error)) throw error
    throw new CliError("this cluster does not know where volumes are: that needs Drydock 0.4.0 or later")
  }
}

/** Undefined on Docker's swarm, and on a cluster that does not keep homes yet. */
export async function volumesIfKnown(cli: Pick<Cli, "engine">, stack?: string): Promise<ClusterVolumes | undefined> {
  try {
    return await api.listClusterVolumes(cli.engine, stack ? { query: { stack } } : {})
  } catch (error) {
    if (isUnknownRoute(error) || (error instanceof ResponseError && error.status === 501)) return undefined
    throw error
  }
}

export async function findVolume(cli: Pick<Cli, "engine">, name: string): Promise<ShownVolume | undefined> {
  return (await needingHomes(api.listClusterVolumes(cli.engine, { query: { name } }))).Volumes[0]
}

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
  const { Volumes } = await needingHomes(api.listClusterVolumes(cli.engine))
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
