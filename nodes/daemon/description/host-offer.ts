import { type Dirent, existsSync, readdirSync, statSync } from "node:fs"
import { networkInterfaces } from "node:os"
import { delimiter, dirname, join } from "node:path"
import { parseAddress } from "../../../core/ip.ts"
import { offeredFeatures } from "../../../core/model/features.ts"
import {
  type Allowance,
  amdDriver,
  labelsFor,
  offerLabels,
  withoutOffer,
} from "../../../core/model/labels/values/offer.ts"
import type { NodeDescription } from "../../../core/model/node.ts"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"
import { listAt, objectAt } from "../../api/http/json.ts"

/** The length limit of a label. Managers refuse a node with a label of more than 4,096 characters. */
const labelLength_max = 4_000

/** How many levels of /dev are searched: enough for /dev/bus/usb/001/002. */
const depth_max = 4

/** The paths in /dev that are skipped: files of processes and sessions, and second names for all devices. */
const noDevices = /^\/dev\/(block|char|core|cpu|fd|hugepages|log|mqueue|pts|shm|std(in|out|err)|vcs[au]?\d*)$/

/** The names of containers' bridges and links, which come and go. */
const containerInterface = /^(br-|veth|dd-|docker_gwbridge)/

/**
 * Adds the host access that the daemon allows to a description. Only the daemon's flag decides that, whatever labels
 * the engine has.
 */
export function withAllowances(description: NodeDescription, allowed: ReadonlyArray<Allowance>): NodeDescription {
  const { [offerLabels.allowed]: _, ...others } = description.Engine.Labels ?? {}
  const Labels = { ...labelsFor({ features: offeredFeatures }), ...others, ...labelsFor({ allowed }) }
  return { ...description, Engine: { ...description.Engine, Labels } }
}

/** An engine's labels with the runtimes, devices and addresses of its host. `info` is the engine's GET /info. */
export function withHostOffer(
  labels: Readonly<Record<string, string>>,
  info: unknown,
  paths: ReadonlyArray<string> = devicesIn("/dev"),
): Readonly<Record<string, string>> {
  const named = listAt(objectAt(info), "DiscoveredDevices").map((device) => String(objectAt(device).ID))
  // The engine needs NVIDIA's toolkit or its CDI specification to hand out a GPU.
  const hasToolkit = named.some((name) => name.startsWith("nvidia.com/")) || isOnPath("nvidia-container-runtime-hook")
  const gpus = hasToolkit ? paths.flatMap((path) => /^\/dev\/nvidia(\d+)$/.exec(path)?.[1] ?? []) : []
  const drivers = isOnPath("amd-container-runtime") ? [amdDriver] : []
  const offer = labelsFor({
    runtimes: thatFit(Object.keys(objectAt(info, "Runtimes")).sort()),
    devices: thatFit(withFoldedFolders([...drivers, ...named.sort(), ...paths])),
    gpus,
    addresses: thatFit(hostAddresses()),
  })
  return { ...withoutOffer(labels), ...offer }
}

/** The devices in a folder and below, and the links to them, such as /dev/serial/by-id/NAME. */
function devicesIn(folder: string, depth = 1): ReadonlyArray<string> {
  return entriesOf(folder).flatMap((entry) => {
    const path = join(folder, entry.name)
    if (noDevices.test(path)) return []
    if (entry.isDirectory()) return depth < depth_max ? devicesIn(path, depth + 1) : []
    return isDevice(path, entry) ? [path] : []
  })
}

function entriesOf(folder: string): ReadonlyArray<Dirent> {
  try {
    return readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1))
  } catch (error) {
    reportUnless("cannot list the host's devices", error, ...unreadable)
    return []
  }
}

function isDevice(path: string, entry: Dirent): boolean {
  try {
    // In a container, a device is mounted on an ordinary file.
    const file = entry.isCharacterDevice() || entry.isBlockDevice() ? entry : statSync(path)
    return file.isCharacterDevice() || file.isBlockDevice()
  } catch (error) {
    reportUnless("cannot examine a device", error, ...unreadable)
    return false
  }
}

/**
 * Replaces the devices of the fullest folders by `FOLDER/*` until the list fits into a label. The node is then assumed
 * to have any device in those folders.
 */
function withFoldedFolders(devices: ReadonlyArray<string>): ReadonlyArray<string> {
  if (devices.join().length <= labelLength_max) return devices
  const lengths = new Map<string, number>()
  for (const path of devices.filter((device) => device.startsWith("/") && !device.endsWith("/*")))
    lengths.set(dirname(path), (lengths.get(dirname(path)) ?? 0) + path.length)
  // /dev itself comes last: once it is folded, nothing is known about any device.
  const weight = ([folder, length]: readonly [string, number]): number => (folder === "/dev" ? 0 : length)
  const [folder] = [...lengths].sort((a, b) => weight(b) - weight(a))[0] ?? []
  if (folder === undefined) return devices
  return withFoldedFolders([`${folder}/*`, ...devices.filter((device) => !device.startsWith(`${folder}/`))])
}

/** The first items that fit into one label. */
function thatFit(items: ReadonlyArray<string>): ReadonlyArray<string> {
  let length = 0
  return items.filter((item) => {
    if (item.includes(",")) return false
    length += item.length + 1
    return length <= labelLength_max + 1
  })
}

const isOnPath = (program: string): boolean =>
  (process.env.PATH ?? "").split(delimiter).some((folder) => existsSync(join(folder, program)))

function hostAddresses(): ReadonlyArray<string> {
  const own = Object.entries(networkInterfaces()).filter(([name]) => !containerInterface.test(name))
  const addresses = own.flatMap(([, all = []]) => all.flatMap(({ address }) => parseAddress(address) ?? []))
  const reachable = addresses.filter((address) => !["loopback", "linkLocal"].includes(address.range()))
  return [...new Set(reachable.map(String))].sort()
}
