import * as Schema from "effect/Schema"
import { answering, type LiveCluster, post } from "../cluster.ts"
import { eventually } from "../eventually.ts"
import type { NodeProcess } from "../node-process.ts"
import { nodesOf, tokensOf } from "../views.ts"

const decodeInfo = Schema.decodeUnknownSync(
  Schema.Struct({
    Swarm: Schema.Struct({ NodeID: Schema.String, LocalNodeState: Schema.String, Error: Schema.String }),
  }),
)

/** What `docker info` says of a node's membership. */
export const membership = async (node: NodeProcess) => decodeInfo(await node.get("/info")).Swarm

/** Cuts the power of all nodes, and starts `returning` so many days later by their clocks, which must be fake. */
export async function switchOff(
  cluster: LiveCluster,
  days: number,
  returning: ReadonlyArray<NodeProcess> = cluster.nodes,
): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => node.end("SIGKILL")))
  for (const node of cluster.nodes) node.clock?.step(days * 86_400)
  for (const node of returning) node.start()
  for (const node of returning) await answering(node)
}

/** Does what a worker with an expired certificate advises: it leaves and joins again, and its old node is removed. */
export async function rejoin(worker: NodeProcess, manager: NodeProcess): Promise<void> {
  const { NodeID } = await membership(worker)
  const tokens = await eventually("the managers have a leader", async () => tokensOf(await manager.get("/swarm")))
  await post(worker, "/swarm/leave?force=1")
  await post(worker, "/swarm/join", {
    ListenAddr: `${worker.address}:2377`,
    RemoteAddrs: [`${manager.address}:2377`],
    JoinToken: tokens.JoinTokens.Worker,
  })
  await eventually(`the old node of ${worker.name} is removed`, async () => {
    await manager.call("DELETE", `/nodes/${NodeID}?force=1`)
    return nodesOf(await manager.get("/nodes")).every(({ ID }) => ID !== NodeID)
  })
}
