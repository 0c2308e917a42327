import * as api from "../../../client/api/index.ts"
import { belongingTo, dataVolumeOf, removeNodes } from "../../../client/container-nodes/objects.ts"
import { connectTo } from "../../../client/container-nodes/outer-engine.ts"
import { relayIn } from "../../../client/container-nodes/relay-client.ts"
import type { Engine } from "../../../client/engine-client.ts"
import { CliError, ConnectionError, ifAnswered } from "../../../client/errors.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Cli } from "../../cli.ts"
import type { StateFolder } from "../state.ts"
import { type ContainerState, clusterOf } from "./state.ts"

/**
 * Removes a cluster of containers. Unless `volumes` is set, a node's data volume is kept if the node may have volumes
 * of the user in it.
 */
export async function downContainers(
  cli: Cli,
  folder: StateFolder,
  state: ContainerState,
  options: { readonly volumes: boolean },
): Promise<void> {
  const engine = connectTo(state.engine, cli.env)
  const cluster = clusterOf(state)
  const present = await api.listVolumes(engine, belongingTo(cluster)).catch((error: unknown) => {
    if (!(error instanceof ConnectionError)) throw error
    throw new CliError(`${error.fact}, which has the nodes. Start it, or remove ${folder.path} if it is gone for good`)
  })

  const kept: Array<string> = []
  for (const { name } of options.volumes ? [] : state.machines) {
    const volume = dataVolumeOf(cluster, name)
    // The volume of a node that does not answer is kept, because it may have data.
    const inner = await ifAnswered(api.listVolumes(folder.engine(name), { signal: AbortSignal.timeout(10_000) }))
    if (inner?.length !== 0 && present.some(({ Name }) => Name === volume)) kept.push(volume)
  }

  await removeCluster(engine, folder, state, kept)
  cli.out(`Removed a cluster of ${state.machines.length} nodes\n`)
  if (kept.length === 0) return
  const docker = `docker ${state.engine.includes(":") ? "-H" : "--context"} ${shellWord(state.engine)}`
  cli.out(`The nodes' volumes are kept. To delete them:\n  ${docker} volume rm ${kept.join(" ")}\n`)
}

export async function removeCluster(
  engine: Engine,
  folder: StateFolder,
  state: ContainerState,
  keptVolumes: ReadonlyArray<string>,
): Promise<void> {
  await ifAnswered(relayIn(folder.path).delete("/drydock/relay"))
  await removeNodes(engine, clusterOf(state), keptVolumes)
  folder.remove()
}
