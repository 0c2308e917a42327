import { apiRangeOf } from "../../core/api-version.ts"
import type { LocalView } from "../../nodes/api/backend.ts"
import type { LocalSwarm } from "../../nodes/node/swarm-node.ts"
import { type ContainerState, isUp } from "../docker/engine/containers/container.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"

/** What a simulated host knows without asking the cluster: the base of `docker info`. */
export function localViewOf(world: World, host: Host): LocalView {
  const containers = host.engine.containers()
  const count = (isCounted: (state: ContainerState) => boolean) =>
    containers.filter(({ State }) => isCounted(State)).length
  const paused = count(({ Status }) => Status === "paused")
  const running = count(isUp) - paused

  return {
    hostname: host.name,
    ...(host.node?.local() ?? outside(host)),
    followReplica: host.node?.agent?.followReplica,
    volumeOrders: host.node?.agent?.volumeOrders,
    engineVersion: host.engineVersion,
    ...apiRangeOf(host.engineVersion),
    cpus: host.size.NanoCPUs / 1e9,
    memoryBytes: host.size.MemoryBytes,
    containers: { running, paused, stopped: containers.length - running - paused },
    images: host.engine.images().length,
    networks: host.engine.networks(),
    ...(host.node?.agent?.view && { networkView: host.node.agent.view }),
    joinedNetworks: () => host.node?.agent?.networks() ?? [],
    engineNetworks: host.node?.agent?.engineNetworks() ?? [],
    now: world.now,
  }
}

/** The swarm state of a host that is off. */
const outside = (host: Host): LocalSwarm => ({
  nodeId: "",
  address: host.addr,
  swarm: "inactive",
  manager: false,
  managers: [],
})
