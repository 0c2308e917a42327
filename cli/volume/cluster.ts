import * as api from "../../client/api/index.ts"
import { needing } from "../../client/missing-routes.ts"
import { byName } from "../../core/go/natural-order.ts"
import { cleanPath } from "../../core/go/path.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { FolderWriter } from "../../scheduler/folders/written.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import type { Cli } from "../cli.ts"
import { type Listing, type ListStyle, type Row, renderList } from "../format/listing.ts"

const listing: Listing = {
  type: "*formatter.clusterVolumeContext",
  headers: {
    Name: "VOLUME NAME",
    Policy: "POLICY",
    Home: "HOME",
    Services: "SERVICES",
    Copies: "OTHER COPIES",
    Status: "STATUS",
    HostFolder: "HOST FOLDER",
    Mounts: "MOUNTS",
  },
  columns: ["Name", "Policy", "Home", "Services", "Copies", "Status"],
  quiet: "Name",
}

/**
 * Prints the output of `volume ls --cluster`. Host folders get rows too, so that a backup's loop fails for them instead
 * of missing them. Only `--quiet` has nothing but volumes.
 */
export async function showClusterVolumes(cli: Cli, style: ListStyle): Promise<void> {
  const { Volumes, Writers = [] } = await needing("volumes", api.listClusterVolumes(cli.engine))
  const writersOf = ({ HostFolder, Home }: ShownVolume): ReadonlyArray<FolderWriter> =>
    HostFolder ? Writers.filter(({ Path, Node }) => Path === cleanPath(HostFolder) && Node === Home) : []

  const rows = Volumes.toSorted(byName(({ Name }) => Name)).map((volume) => ({
    Name: volume.Name,
    Policy: volume.Policy,
    Home: volume.Home ?? "",
    Services: volume.Services.join(", "),
    Copies: volume.Copies.map(({ Node, Kind }) => `${Node} (${Kind})`).join(", "),
    Status: shownLine(volume.Status),
    HostFolder: shownLine(volume.HostFolder ?? ""),
    Mounts: joined(writersOf(volume), "Mount"),
  }))
  const anchored = new Set(Volumes.flatMap(writersOf))
  const folders = style.quiet ? [] : folderRows(Writers.filter((writer) => !anchored.has(writer)))
  cli.out(await renderList(listing, [...rows, ...folders], style))
}

const joined = (writers: ReadonlyArray<FolderWriter>, field: "Service" | "Mount"): string =>
  shownLine([...new Set(writers.map((writer) => writer[field]))].sort().join(", "))

function folderRows(writers: ReadonlyArray<FolderWriter>): ReadonlyArray<Row> {
  const keyOf = ({ Path, Node }: FolderWriter): string => `${Path} ${Node}`
  return [...new Map(writers.map((writer) => [keyOf(writer), writer])).values()].sort(byName(keyOf)).map((folder) => {
    const own = writers.filter((other) => keyOf(other) === keyOf(folder))
    return {
      Name: shownLine(folder.Path),
      Policy: "",
      Home: folder.Node,
      Services: joined(own, "Service"),
      Copies: "",
      Status: "a bind mount, which no export has",
      HostFolder: shownLine(folder.Path),
      Mounts: joined(own, "Mount"),
    }
  })
}
