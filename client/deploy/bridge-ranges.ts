// Finds variables that name the range of Docker's bridge networks. Projects use that range to trust their proxy, but by
// default a cluster's tasks get their addresses from another.

import { type Cidr, contains, formatMasked, overlap, parseCidr } from "../../core/ip.ts"
import type { ServiceSpec } from "../../core/model/service.ts"

const rangesIn = (text: string): ReadonlyArray<Cidr> =>
  (text.match(/(?<![\w./@])\d+(\.\d+){3}\/\d+(?![\w/])/g) ?? []).flatMap((range) => parseCidr(range) ?? [])

/**
 * The range of Docker's bridge networks. Docker only continues with 192.168.0.0/16 when this range is used up, so
 * 192.168.0.0/16 in a variable is taken for a LAN.
 */
const bridgeRanges = rangesIn("172.16.0.0/12")

const covers = (outer: Cidr, inner: Cidr): boolean => outer.prefix <= inner.prefix && contains(outer, inner.address)

/** The variables that name a part of Docker's bridge range, each with all the ranges that it names. */
export const bridgeVariables = ({ TaskTemplate }: ServiceSpec): ReadonlyMap<string, ReadonlyArray<Cidr>> =>
  new Map(
    (TaskTemplate.ContainerSpec?.Env ?? [])
      .map((pair) => [pair.replace(/=.*/s, ""), rangesIn(pair)] as const)
      .filter(([, ranges]) => ranges.some((range) => bridgeRanges.some((bridge) => overlap(range, bridge)))),
  )

export interface ClusterRanges {
  /** The pools from which a new network gets its subnet. */
  readonly pools: ReadonlyArray<string>
  /** The subnets that are already known, by the name of the network. */
  readonly subnets: ReadonlyMap<string, ReadonlyArray<string>>
}

export interface OutdatedVariable {
  readonly name: string
  /** The ranges from which other services connect, and which the variable lacks. */
  readonly missing: ReadonlyArray<string>
}

/**
 * The variables that name the bridge range but miss the cluster's. The result contains no part of any value, since
 * values may be secret.
 */
export function outdatedVariables(spec: ServiceSpec, cluster: ClusterRanges): ReadonlyArray<OutdatedVariable> {
  const pools = cluster.pools.flatMap(rangesIn)
  const subnets = (spec.TaskTemplate.Networks ?? [])
    .flatMap(({ Target = "" }) => cluster.subnets.get(Target) ?? cluster.pools)
    .flatMap(rangesIn)

  return [...bridgeVariables(spec)].flatMap(([name, ranges]) => {
    // A file that chooses a subnet in the bridge range, and names it, gets the same addresses as under compose.
    const ofBridge = ranges.filter((range) => bridgeRanges.some((bridge) => overlap(range, bridge)))
    if (ofBridge.some((range) => subnets.some((subnet) => covers(range, subnet)))) return []

    const missing = subnets
      .filter((subnet) => !ranges.some((range) => covers(range, subnet)))
      // Report the whole pool, which stays right if the network is recreated with another subnet.
      .map((subnet) => formatMasked(pools.find((pool) => covers(pool, subnet)) ?? subnet))
    return missing.length > 0 ? { name, missing: [...new Set(missing)] } : []
  })
}
