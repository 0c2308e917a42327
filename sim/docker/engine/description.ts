import { offeredFeatures } from "../../../core/model/features.ts"
import { labelsFor, simulatedMark } from "../../../core/model/labels/values/offer.ts"
import { builtInPlugins, type NodeDescription } from "../../../core/model/node.ts"
import type { GenericResource } from "../../../core/model/resources.ts"
import type { InstalledPlugin } from "./plugin.ts"

/** The Docker version that is simulated unless a host has another. */
export const simulatedEngineVersion = "28.5.2"

const ownPlugins = builtInPlugins.flatMap(([Type, names]) => names.map((Name) => ({ Type, Name })))

/** The devices of a simulated host. */
export const simulatedDevices = "full fuse net/tun null random tty urandom zero"
  .split(" ")
  .map((name) => `/dev/${name}`)

/**
 * The engine labels of a simulated host. Like a daemon without flags, it allows nothing, unless the label drydock.allow
 * does.
 */
const offer = labelsFor({
  features: [...offeredFeatures, simulatedMark],
  runtimes: ["io.containerd.runc.v2", "runc"],
  devices: simulatedDevices,
})

/** Whether a host can have this Docker version. */
export const isEngineVersion = (text: unknown): boolean =>
  typeof text === "string" && /^(28\.5|29\.[0-7])\.\d{1,2}$/.test(text)

export interface HostSize {
  /** The Docker version, such as "29.7.2". The host's API has the versions of that release. */
  readonly engineVersion?: string
  readonly NanoCPUs?: number
  readonly MemoryBytes?: number
  readonly GenericResources?: ReadonlyArray<GenericResource>
  /** Engine labels, for constraints such as engine.labels.disk==ssd. */
  readonly labels?: Readonly<Record<string, string>>
  /** The plugins of the host's engine, besides those that come with Docker. */
  readonly plugins?: ReadonlyArray<Plugin>
}

export interface Plugin {
  readonly Type: "Volume" | "Network" | "Log"
  readonly Name: string
}

/** Node description of a simulated host. It has 4 CPUs and 8 GiB by default. */
export const describeHost = (
  hostname: string,
  size: HostSize = {},
  installed: ReadonlyArray<InstalledPlugin> = [],
): NodeDescription => ({
  Hostname: hostname,
  Platform: { Architecture: "x86_64", OS: "linux" },
  Resources: {
    NanoCPUs: size.NanoCPUs ?? 4e9,
    MemoryBytes: size.MemoryBytes ?? 8 * 1024 ** 3,
    ...(size.GenericResources && { GenericResources: size.GenericResources }),
  },
  Engine: {
    EngineVersion: size.engineVersion ?? simulatedEngineVersion,
    Labels: size.labels === undefined ? offer : { ...offer, ...size.labels },
    Plugins: withPlugins([...(size.plugins ?? []), ...installed.filter(({ Enabled }) => Enabled)]),
  },
})

const withPlugins = (more: ReadonlyArray<Plugin>): typeof ownPlugins =>
  more.length === 0 ? ownPlugins : [...ownPlugins, ...more.map(({ Type, Name }) => ({ Type, Name }))]
