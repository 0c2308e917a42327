import type { Node } from "../../core/model/node.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"
import type { HostReference, Planned } from "./cluster-row.ts"
import { type Field, manager, optional } from "./fields.ts"

/** An operator's request. A schedule does not wait for the response, and goes on if it is refused. */
export interface Requested {
  /** The manager that gets the request. Default: the first one that is up and reaches a majority. */
  readonly at?: HostReference | undefined
}

export const at: Field = optional(manager)

export const noManager: Planned = { skipped: "no manager is up" }

/** The first manager that runs and reaches a majority. If none does, the first that runs. Frozen ones do not count. */
export function managerToAsk({ managers, network }: World): Host | undefined {
  const running = managers.filter((host) => host.running && !host.conditions.isFrozen)
  const reaches = (a: Host, b: Host): boolean => network.connected(a.name, b.name) && network.connected(b.name, a.name)
  return (
    running.find((host) => running.filter((other) => reaches(host, other)).length * 2 > managers.length) ?? running[0]
  )
}

export function send(world: World, { at }: Requested, request: ControlRequest): Planned {
  const host = at ?? managerToAsk(world)?.name
  return host === undefined ? noManager : [{ type: "request", host, request }]
}

/** `docker node update`. `host` may also be a node's ID. */
export function updateNode(
  world: World,
  action: Requested & { readonly host: string },
  change: (spec: Node["Spec"]) => Partial<Node["Spec"]>,
  store: ClusterStore | undefined = world.bestStore(),
): Planned {
  if (store === undefined) return noManager
  const node = store.get("nodes", world.host(action.host)?.nodeId || action.host)
  if (node === undefined) return { skipped: `node ${action.host} not found` }
  const spec = { ...node.Spec, ...change(node.Spec) }
  return send(world, action, { op: "node.update", name: node.ID, version: node.Version.Index, spec })
}
