import * as api from "../../client/api/index.ts"
import type { Node } from "../../client/types.ts"
import { volumesIfKnown } from "../../client/volumes.ts"
import { nodeName } from "../../core/model/node.ts"
import { localVolumes, writtenFolders } from "../../scheduler/data/holdings.ts"
import { looseFolders, policiesOf } from "../../scheduler/data/moves.ts"
import type { Cli } from "../cli.ts"

/** The warnings about data that stays on a node, one for each volume or folder. */
interface LeftOnNode {
  readonly volumes: ReadonlyArray<string>
  readonly folders: ReadonlyArray<string>
}

/** What stays behind when a node is drained. */
export async function dataLeftOn(cli: Cli, reference: string, name = reference): Promise<LeftOnNode> {
  const node = await api.inspectNode(cli.engine, reference)
  const filters = [
    ["node", node.ID],
    ["desired-state", "running"],
  ] as const
  const tasks = await api.listTasks(cli.engine, { filters })
  const moving = tasks.filter(({ Slot, Spec }) => Slot && localVolumes(Spec).length + writtenFolders(Spec).length > 0)
  if (moving.length === 0) return { volumes: [], folders: [] }

  const services = await api.listServices(cli.engine)
  const known = (await volumesIfKnown(cli))?.Volumes ?? []
  const volumes: Array<string> = []
  const folders: Array<string> = []
  for (const { ServiceID, Slot, Spec: TaskTemplate } of moving) {
    const spec = { Name: ServiceID, ...services.find(({ ID }) => ID === ServiceID)?.Spec, TaskTemplate }
    const stays = `of ${spec.Name}.${Slot} stays on ${name}`
    for (const [volume, policy] of policiesOf(spec, Slot, known)) {
      const then =
        policy === "stay" ? "waits until the node is active again" : "starts with an empty one on another node"
      if (policy !== "follow") volumes.push(`volume ${volume} ${stays}; the task ${then}`)
    }
    for (const folder of looseFolders(spec)) folders.push(`folder ${folder} ${stays}; a drain does not copy it`)
  }
  return { volumes, folders }
}

/** Volumes that stay behind on a drained node although no plan names them, because no task uses them at the moment. */
export async function idleVolumesOn(cli: Cli, node: Node): Promise<ReadonlyArray<string>> {
  const known = (await volumesIfKnown(cli))?.Volumes ?? []
  return known
    .filter(({ HomeID, Policy, IsIdle }) => HomeID === node.ID && IsIdle && Policy !== "follow")
    .map(({ Name }) => `volume ${Name} stays on ${nodeName(node)}; no task uses it at the moment`)
}
