import { taskIdLabel } from "../../nodes/agent/container-request.ts"
import { isUp } from "../docker/engine/containers/container.ts"
import type { World } from "../world/world.ts"

/** A task's container that runs on a host, whatever the managers believe. */
export interface ContainerView {
  readonly id: string
  /** The container's name, as `docker ps` shows it: "shop_web.1.<task ID>". */
  readonly name: string
  readonly host: string
  readonly service: string
  readonly taskId: string
  /** The task's slot, or undefined for a task of a global service. */
  readonly slot: number | undefined
}

/**
 * The running containers of tasks, read from the engines and not from the store. `wanted`: the name of a service;
 * default: all.
 */
export function listContainers(world: World, wanted?: string): ReadonlyArray<ContainerView> {
  const found: Array<ContainerView> = []
  for (const { name: host, running, engine } of world.hosts) {
    if (!running) continue
    for (const { Id: id, Name: name, Request, State } of engine.containers()) {
      const service = Request.labels["com.docker.swarm.service.name"]
      const taskId = Request.labels[taskIdLabel]
      if (!isUp(State) || service === undefined || taskId === undefined || service !== (wanted ?? service)) continue
      const slot = /\.(\d+)\.\w+$/.exec(name)?.[1]
      found.push({ id, name, host, service, taskId, slot: slot === undefined ? undefined : Number(slot) })
    }
  }
  return found
}
