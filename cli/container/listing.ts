import type { ContainerPort, ContainerSummary } from "../../client/types.ts"
import { quote } from "../../core/go/quote.ts"
import { localGoTime } from "../../core/go/time.ts"
import { humanSize } from "../../core/go/units.ts"
import { displayName } from "../../core/image-name.ts"
import { ago, ellipsis, shortId } from "../format/human.ts"
import { labelFields } from "../format/labels.ts"
import type { Listing, Row } from "../format/listing.ts"

/** Table of `container ls`. */
export const containerListing: Listing = {
  type: "*formatter.ContainerContext",
  headers: {
    ID: "CONTAINER ID",
    Names: "NAMES",
    Image: "IMAGE",
    Command: "COMMAND",
    CreatedAt: "CREATED AT",
    RunningFor: "CREATED",
    Ports: "PORTS",
    State: "STATE",
    Status: "STATUS",
    Size: "SIZE",
    Labels: "LABELS",
    Mounts: "MOUNTS",
    LocalVolumes: "LOCAL VOLUMES",
    Networks: "NETWORKS",
    Platform: "PLATFORM",
  },
  columns: ["ID", "Image", "Command", "RunningFor", "Status", "Ports", "Names"],
}

export const withSize: Listing = { ...containerListing, columns: [...containerListing.columns, "Size"] }

/** Template behind `--format raw`. */
export const rawTemplate = (size: boolean): string =>
  `container_id: {{.ID}}
image: {{.Image}}
command: {{.Command}}
created_at: {{.CreatedAt}}
state:{{pad .State 1 0}}
status:{{pad .Status 1 0}}
names: {{.Names}}
labels:{{pad .Labels 1 0}}
ports:{{pad .Ports 1 0}}
${size ? "size: {{.Size}}\n" : ""}`

export function containerRow(container: ContainerSummary, truncate: boolean, now: number): Row {
  const { Created, Labels, Mounts, NetworkSettings, SizeRw = 0, SizeRootFs = 0 } = container
  const written = humanSize(SizeRw, 3)
  return {
    ID: truncate ? shortId(container.Id) : container.Id,
    Names: names(container, truncate),
    Image: image(container, truncate),
    Command: quote(truncate ? ellipsis(container.Command, 20) : container.Command),
    CreatedAt: localGoTime(Created),
    RunningFor: ago(new Date(Created * 1000).toISOString(), now),
    Ports: shownPorts(container.Ports ?? []),
    State: container.State,
    Status: container.Status,
    Size: SizeRootFs > 0 ? `${written} (virtual ${humanSize(SizeRootFs, 3)})` : written,
    ...labelFields(Labels),
    Labels: Object.entries(Labels ?? {})
      .map(([key, value]) => `${key}=${value}`)
      .sort()
      .join(","),
    Mounts: (Mounts ?? [])
      .map(({ Name = "", Source = "" }) => Name || Source)
      .map((name) => (truncate ? ellipsis(name, 15) : name))
      .join(","),
    LocalVolumes: String((Mounts ?? []).filter(({ Driver }) => Driver === "local").length),
    Networks: Object.keys(NetworkSettings?.Networks ?? {}).join(","),
    Platform: null,
  }
}

/** A container's names. With `truncate`, only its own: a name with a slash comes from another container's link. */
function names({ Names }: ContainerSummary, truncate: boolean): string {
  const bare = Names.map((name) => name.slice(1))
  const own = truncate ? bare.find((name) => !name.includes("/")) : undefined
  return own ?? bare.join(",")
}

function image({ Image, ImageID }: ContainerSummary, truncate: boolean): string {
  if (Image === "") return "<no image>"
  if (!truncate) return Image
  return shortId(Image) === shortId(ImageID) ? shortId(Image) : displayName(Image)
}

interface Group {
  readonly key: string
  first: number
  last: number
}

/** Ports as `docker ps` shows them, with consecutive ones as ranges. */
export function shownPorts(ports: ReadonlyArray<ContainerPort>): string {
  const done: string[] = []
  const mapped: string[] = []
  const groups = new Map<string, Group>()
  for (const { IP = "", PrivatePort: port, PublicPort = 0, Type } of ports.toSorted(compare)) {
    if (IP !== "" && PublicPort !== port) {
      mapped.push(`${hostPort(IP, String(PublicPort))}->${port}/${Type}`)
      continue
    }
    const key = IP === "" ? Type : `${IP}/${Type}`
    const group = groups.get(key)
    if (group === undefined) groups.set(key, { key, first: port, last: port })
    else if (port === group.last + 1) group.last = port
    else {
      done.push(shownGroup(group))
      group.first = port
      group.last = port
    }
  }
  return [...done, ...[...groups.values()].map(shownGroup), ...mapped].join(", ")
}

function shownGroup({ key, first, last }: Group): string {
  const [ip, type] = key.includes("/") ? key.split("/") : [undefined, key]
  const range = first === last ? String(first) : `${first}-${last}`
  return ip === undefined ? `${range}/${type}` : `${hostPort(ip, range)}->${range}/${type}`
}

const hostPort = (ip: string, port: string): string => (ip.includes(":") ? `[${ip}]:${port}` : `${ip}:${port}`)

const compare = (a: ContainerPort, b: ContainerPort): number =>
  a.PrivatePort - b.PrivatePort ||
  text(a.IP ?? "", b.IP ?? "") ||
  (a.PublicPort ?? 0) - (b.PublicPort ?? 0) ||
  text(a.Type, b.Type)

const text = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
