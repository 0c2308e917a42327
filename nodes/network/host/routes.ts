import { closeSync, openSync, readSync } from "node:fs"
import { formatMasked, parseCidr } from "../../../core/ip.ts"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"

/** An IPv4 route of the host's main table that does not lead into a network of the cluster. */
export interface HostRoute {
  /** The route's destination, in CIDR form. */
  readonly subnet: string
  readonly device: string
  /** The next hop. Absent if the subnet is on the link itself. */
  readonly gateway?: string
  readonly metric: number
}

export const routesFile = "/proc/net/route"

/**
 * How much of the file is read: 4,096 routes. A router with a full internet table has a million, which would take
 * seconds to read.
 */
export const routesFile_bytes_max = 4_096 * 128

/** Parses the kernel's file of routes, which has addresses as little-endian hexadecimal numbers. */
export function parseRoutes(text: string): ReadonlyArray<HostRoute> {
  const address = (hex: string): string => Buffer.from(hex, "hex").reverse().join(".")
  return text.split("\n").flatMap((row): ReadonlyArray<HostRoute> => {
    const [device = "", destination = "", gateway = "", , , , metric = "", mask = ""] = row.trim().split(/\s+/)
    // "*" is the device of a route that discards packets.
    if (!/^[0-9A-F]{8}$/.test(mask) || device === "*" || device.startsWith("dd-")) return []
    const prefix = Number.parseInt(mask, 16).toString(2).replaceAll("0", "").length
    const route = { subnet: `${address(destination)}/${prefix}`, device, metric: Number(metric) }
    return [gateway === "00000000" ? route : { ...route, gateway: address(gateway) }]
  })
}

/** The routes of this host; none if it is not Linux. */
export function readRoutes(): ReadonlyArray<HostRoute> {
  let file: number | undefined
  try {
    file = openSync(routesFile, "r")
    const page = Buffer.allocUnsafe(4_096)
    let text = ""
    for (let size = 1; size > 0 && text.length < routesFile_bytes_max; ) {
      size = readSync(file, page)
      text += page.toString("latin1", 0, size)
    }
    return parseRoutes(text)
  } catch (error) {
    reportUnless("cannot read the host's routes", error, ...unreadable)
    return []
  } finally {
    if (file !== undefined) closeSync(file)
  }
}

const reported_max = 64

/**
 * The subnets that a node reports to the allocator. If there are too many, the smallest are merged into larger ones.
 */
export function reportedSubnets(routes: ReadonlyArray<HostRoute>): ReadonlyArray<string> {
  const subnets = routes.flatMap(({ subnet }) => parseCidr(subnet) ?? []).filter(({ prefix }) => prefix > 0)
  for (let longest = 32; ; longest--) {
    const merged = new Set(subnets.map((one) => formatMasked({ ...one, prefix: Math.min(one.prefix, longest) })))
    if (merged.size <= reported_max) return [...merged].sort()
  }
}
