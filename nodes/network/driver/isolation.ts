import { vxlanMatch } from "../host/vxlan-match.ts"
import { nodeProbePort } from "./prober.ts"

/** The nftables table of the isolation rules, for both IPv4 and IPv6. */
export const isolationTable = "inet drydock-isolation"

/**
 * Who may send to a host's VXLAN port, on which the kernel listens at every address: nobody but the tunnel, or only
 * private addresses to private ones.
 */
export interface VxlanGuard {
  readonly port: number
  /** The IDs of the swarm's networks. The host's own VXLAN devices may use the same port with others. */
  readonly vnis: ReadonlyArray<number>
  readonly admits: "tunnel" | "private"
}

const privateRanges = "{ 10.0.0.0/8, 100.64.0.0/10, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16 }"

function guardRules({ port, vnis, admits }: VxlanGuard): ReadonlyArray<string> {
  if (vnis.length === 0) return []
  const fromOutside = `${vxlanMatch(port, vnis)} iifname != lo`
  if (admits === "tunnel") return [`${fromOutside} drop`]
  return ["saddr", "daddr"].map((field) => `${fromOutside} ip ${field} != ${privateRanges} drop`)
}

/**
 * The nftables rules that keep containers away from the host, which has an address on every bridge. `internal` are the
 * bridges of internal networks. `ingress` is that of the ingress network, which their tasks may be on too.
 */
export function isolationRules(
  internal: ReadonlyArray<string>,
  ingress: string | undefined,
  guard?: VxlanGuard,
): string {
  const bridges = [...internal, ...(ingress ? [ingress] : [])]
  if (bridges.length === 0 && guard === undefined) return ""
  return [
    `table ${isolationTable} {}`,
    `flush table ${isolationTable}`,
    `table ${isolationTable} {`,
    "chain isolated {",
    "ct state established,related accept",
    "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept",
    // Other nodes probe this port to see whether the node is up. A reset answers them, whatever listens on that port of
    // the host.
    `meta nfproto ipv4 tcp dport ${nodeProbePort} reject with tcp reset`,
    // Probes from link-local addresses are accepted, because the kernel cannot route a reset to them. Only nodes have
    // addresses of this form.
    ...(ingress ? [`iifname ${ingress} ip6 saddr fe80::/96 tcp dport ${nodeProbePort} accept`] : []),
    "drop",
    "}",
    "chain input {",
    "type filter hook input priority -10;",
    ...(guard ? guardRules(guard) : []),
    ...bridges.map((bridge) => `iifname ${bridge} jump isolated`),
    "}",
    // The engine isolates internal networks too, but published ports are let through before its rules.
    "chain forward {",
    "type filter hook forward priority -10;",
    ...internal.flatMap((device) => [
      `iifname ${device} oifname != ${device} drop`,
      `oifname ${device} iifname != ${device} drop`,
    ]),
    "}",
    "}",
  ].join("\n")
}
