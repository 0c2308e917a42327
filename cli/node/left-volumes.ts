import { localVolumes } from "../../scheduler/explain/volumes.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import type { Node, Service, Task } from "../client/types.ts"

/** Volumes that stay behind when a node is drained, as one warning for each. */
export async function volumesLeftOn(cli: Cli, name: string): Promise<ReadonlyArray<string>> {
  const node = await cli.engine.get<Node>(at("nodes", name))
  const filters = [
    ["node", node.ID],
    ["desired-state", "running"],
  ] as const
  const tasks = await cli.engine.get<ReadonlyArray<Task>>("/tasks", { filters })
  const moving = tasks.filter(({ Slot, Spec }) => Slot !== undefined && localVolumes(Spec).length > 0)
  if (moving.length === 0) return []
  const services = await cli.engine.get<ReadonlyArray<Service>>("/services")
  const names = new Map(services.map(({ ID, Spec }) => [ID, Spec.Name]))
  return moving.flatMap(({ ServiceID, Slot, Spec }) =>
    localVolumes(Spec).map(
      (volume) =>
        `volume ${volume} of ${names.get(ServiceID)}.${Slot} stays on ${name}; the task starts with an empty one on another node`,
    ),
  )
}
