import { rmSync } from "node:fs"
import { dirname } from "node:path"
import { answering } from "./cluster.ts"
import { hang_ms } from "./eventually.ts"
import type { NodeProcess } from "./node-process.ts"
import { tokensOf } from "./views.ts"

/** A worker's host loses its data directory, not its engine's, and joins the swarm again: as another node. */
export async function rejoinWithoutData(node: NodeProcess, manager: NodeProcess): Promise<void> {
  await node.end("SIGKILL")
  const data = dirname(node.databasePath)
  rmSync(data, { recursive: true, force: true })
  node.start()
  await answering(node)
  const body = {
    ListenAddr: `${node.address}:2377`,
    AdvertiseAddr: node.address,
    RemoteAddrs: [`${manager.address}:2377`],
    JoinToken: tokensOf(await manager.get("/swarm")).JoinTokens.Worker,
  }
  const { status, error } = await node.call("POST", "/swarm/join", { body, timeout_ms: hang_ms })
  if (status !== 200) throw new Error(`${node.name} cannot join again: ${status} ${error}`)
}
