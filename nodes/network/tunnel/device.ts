import type { WantedHost } from "../host/state.ts"
import { vxlanMatch } from "../host/vxlan-match.ts"
import { socketSubnet, tunnelAddress, tunnelSubnet } from "./addresses.ts"

/** The UDP ports of the tunnel, beside that of the data path. */
export interface TunnelPorts {
  /** The VXLAN port on this host for encrypted networks, to which no other host may send. */
  readonly encrypted: number
  /** The port of the daemon's sockets. */
  readonly daemon: number
}

export const tunnelPorts = (dataPath: number): TunnelPorts => ({ encrypted: dataPath + 1, daemon: dataPath + 2 })

/**
 * The tunnel's device, a bridge without ports. It gives the kernel a route to the tunnel's subnet, on which nothing
 * leaves the host.
 */
const device = "dd-tunnel"
export const tunnelTable = "drydock-tunnel"
/**
 * The tunnel's MTU. It can be large, because frames travel in a stream of bytes, so no host on the way has to take them
 * whole.
 */
const mtu = 65_000

/**
 * The rules that redirect what the kernel sends to peers to the daemon's sockets, and back. They avoid connection
 * tracking, whose entries would outlive a daemon.
 */
function tunnelRules(dataPath: number, vnis: ReadonlyArray<number>): string {
  const { encrypted, daemon } = tunnelPorts(dataPath)
  const ofEncrypted = vxlanMatch(encrypted, vnis)
  const toPeers = `ip daddr ${tunnelSubnet} ip daddr != ${tunnelAddress} udp dport { ${dataPath}, ${encrypted} }`
  const toSocket = `ip daddr set ip daddr & 0.255.255.255 | 127.0.0.0 udp dport set ${daemon} udp checksum set 0`
  const fromSocket = `ip saddr ${socketSubnet} udp sport ${daemon} meta skuid 0`
  return [
    `table ip ${tunnelTable} {}`,
    `flush table ip ${tunnelTable}`,
    `table ip ${tunnelTable} {`,
    "chain output {",
    "type route hook output priority -300;",
    `${toPeers} notrack ${toSocket}`,
    `${fromSocket} notrack ip saddr set ip saddr & 0.255.255.255 | 240.0.0.0`,
    "}",
    // Only the daemon may inject frames into encrypted networks.
    "chain input {",
    "type filter hook input priority -300;",
    `${ofEncrypted} iifname != lo drop`,
    `${ofEncrypted} ip saddr != ${tunnelSubnet} drop`,
    `${ofEncrypted} ip saddr ${tunnelAddress} drop`,
    "}",
    "}",
  ].join("\n")
}

/** What a host needs for the tunnel. `vnis` are the IDs of the networks that use it. */
export const tunnelParts = (
  dataPath: number | undefined,
  vnis: ReadonlyArray<number> = [],
): Pick<WantedHost, "devices" | "guards"> =>
  dataPath === undefined || vnis.length === 0
    ? { devices: new Map([[device, "gone"]]), guards: new Map([[tunnelTable, ""]]) }
    : {
        devices: new Map([[device, { type: "bridge", mtu, addresses: new Set([`${tunnelAddress}/16`]) }]]),
        guards: new Map([[tunnelTable, tunnelRules(dataPath, vnis)]]),
      }
