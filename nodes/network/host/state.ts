import type { HostRoute } from "./routes.ts"

/** A network interface that the driver makes, or the engine's bridge of a network. */
export interface Device {
  /** The device's type, as `ip link add` takes it. It cannot change while the device exists. */
  readonly type: string
  readonly isUp: boolean
  readonly mtu: number
  readonly mac: string
  /** The bridge that the device is a port of, or "" if there is none. */
  readonly master: string
  /**
   * The host's addresses on the device, with prefix lengths, except those that the kernel gives to bridges by itself.
   */
  readonly addresses: ReadonlySet<string>
  /** For a VXLAN device, the hosts that get frames for unknown destinations. */
  readonly peers: ReadonlySet<string>
  /** For a VXLAN device, the host that it has learnt for each MAC address. */
  readonly learnt: ReadonlyMap<string, string>
}

/**
 * What the driver has made in the network namespace of a host. Texts are as the host's own programs take and print
 * them.
 */
export interface HostState {
  /**
   * Set if the state was not read, but follows from an earlier state and the changes since. It lacks the newest
   * containers' interfaces.
   */
  readonly isExpected?: true
  /** By name: bridges, VXLAN devices, and the host's ends of containers' interfaces. */
  readonly devices: ReadonlyMap<string, Device>
  /** Policy routing rules into the driver's tables: "pref 30000 fwmark 0xdd01 lookup 56577". */
  readonly rules: ReadonlySet<string>
  /** The routes in those tables: "10.0.0.0/24 dev dd-ingress table 56577". */
  readonly routes: ReadonlySet<string>
  /** The host's own routes, which are never changed. */
  readonly hostRoutes: ReadonlyArray<HostRoute>
  /** Permanent neighbour entries on the ingress network: "10.0.0.5 lladdr 02:42:0a:00:00:05 dev dd-ingress". */
  readonly neighbours: ReadonlySet<string>
  /**
   * The engine's firewall, as far as it decides about the ingress network: `iptables -S` of FORWARD and DOCKER-USER.
   */
  readonly firewall: ReadonlyArray<string>
  /** nftables tables as `nft list` shows them, by name: see `withFamily`. */
  readonly tables: ReadonlyMap<string, string>
  /** Kernel settings by path below /proc/sys. */
  readonly settings: ReadonlyMap<string, string>
}

/** The wanted state of a device. What is not specified stays as it is. */
export type WantedDevice = Partial<Omit<Device, "learnt" | "isUp">> & {
  /** The MAC addresses that the device has learnt and that are elsewhere by now. */
  readonly outdated?: ReadonlyArray<string>
}

/**
 * The wanted state of a host. What is not specified stays as it is, while an empty set means that everything is
 * removed.
 */
export interface WantedHost extends Partial<Pick<HostState, "rules" | "routes" | "neighbours" | "settings">> {
  /** The devices by name. "gone" means that one is removed. */
  readonly devices: ReadonlyMap<string, WantedDevice | "gone">
  /** The bridges whose packets the engine's firewall must let through, in both directions. */
  readonly passable?: ReadonlySet<string>
  /**
   * nftables rules by table; "" removes a table. They are applied last, so that no traffic is redirected before its
   * route exists.
   */
  readonly tables: ReadonlyMap<string, string>
  /** Like `tables`, for tables that guard devices. These are applied first. */
  readonly guards?: ReadonlyMap<string, string>
}

/** A table as `nft` names it. Those of IPv4 go by their name alone, others have their family before it. */
export const withFamily = (table: string): string => (table.includes(" ") ? table : `ip ${table}`)
