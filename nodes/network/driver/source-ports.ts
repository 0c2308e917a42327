import { macOf } from "../../../core/ip.ts"

/*
 * Tasks see the client's own address. So if a client uses one source port towards two nodes, a task gets two
 * connections that look the same. Its kernel keeps them apart by a conntrack zone for each node, and gives the second
 * another port. On a kernel without zones, each node uses only a range of the source ports instead.
 */

const zonesTable = "drydock-zones"

export const dividedSourcePorts = 4_032

/** The source ports of the n-th node, used as long as any node's tasks have no zones. There are sixteen ranges. */
export function sourcePortRange(node: number): string {
  const first = 1_024 + (node % 16) * dividedSourcePorts
  return `${first}-${first + dividedSourcePorts - 1}`
}

/** The nftables rules of a container that give the connections from each of these nodes a zone. */
export function zoneRules(device: string, nodes: ReadonlyArray<string>): string {
  const zones = nodes.map((node) => `${macOf(node)} : ${zoneNumber(node)}`).join(", ")
  return rawTable(zonesTable, -300, [`iifname ${device} ct original zone set ether saddr map { ${zones} }`])
}

/** A node's conntrack zone: the last two bytes of its address on the ingress network. */
function zoneNumber(address: string): number {
  const [, , high = 0, low = 0] = address.split(".").map(Number)
  return high * 256 + low
}

const rawTable = (name: string, priority: number, rules: ReadonlyArray<string>): string =>
  [
    `table ip ${name} {}`,
    `flush table ip ${name}`,
    `table ip ${name} {`,
    "chain prerouting {",
    `type filter hook prerouting priority ${priority};`,
    ...rules,
    "}",
    "}",
  ].join("\n")
