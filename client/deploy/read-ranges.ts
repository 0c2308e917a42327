import type { StackSpecs } from "../../compose/convert.ts"
import { defaultPool } from "../../core/model/cluster.ts"
import * as api from "../api/index.ts"
import { bridgeVariables, type ClusterRanges } from "./bridge-ranges.ts"
import type { Deployer } from "./events.ts"

/**
 * Reads the address ranges that a project's tasks use. The result is empty unless a variable names Docker's bridge
 * range.
 */
export async function readRanges({ engine }: Deployer, { services, networks }: StackSpecs): Promise<ClusterRanges> {
  const subnets = new Map<string, ReadonlyArray<string>>()
  if (services.every((spec) => bridgeVariables(spec).size === 0)) return { pools: [], subnets }

  for (const { name, body } of networks) {
    const chosen = (body.IPAM?.Config ?? []).flatMap(({ Subnet }) => Subnet || [])
    if (chosen.length > 0) subnets.set(name, chosen)
  }
  // A network that exists keeps its subnet, whatever the file says.
  for (const { Name, IPAM } of await api.listNetworks(engine))
    subnets.set(
      Name,
      (IPAM?.Config ?? []).flatMap(({ Subnet }) => Subnet ?? []),
    )

  const { DefaultAddrPool } = await api.inspectSwarm(engine)
  return { pools: DefaultAddrPool?.length ? DefaultAddrPool : defaultPool, subnets }
}
