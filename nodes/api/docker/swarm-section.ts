import * as Effect from "effect/Effect"
import type { SwarmInfo } from "../../manager/controlapi/swarm.ts"
import type { Gateway, LocalView } from "../backend.ts"
import { ask } from "../control-request.ts"

/** The Swarm section of GET /info. Only a manager with a leader can report the counts and the cluster. */
export function swarmSection(gateway: Gateway): Effect.Effect<object> {
  const local = gateway.local()
  if (local.swarm !== "active" || !local.manager) return Effect.succeed(hostPart(local, local.error ?? ""))
  return Effect.match(ask(gateway, { op: "swarm.info" }), {
    onFailure: (error) => hostPart(local, error.message),
    // The response comes from swarmInfo(), but the gateway's responses are untyped.
    onSuccess: (info) => managerPart(local, info as SwarmInfo),
  })
}

/**
 * `Warnings` of GET /info: those of the engine, then those of the cluster, as docker prints them. Null if there are
 * none.
 */
export function infoWarnings(engine: unknown, { warnings = [] }: LocalView): ReadonlyArray<unknown> | null {
  const all = [...(Array.isArray(engine) ? engine : []), ...warnings.map((text) => `WARNING: ${text}`)]
  return all.length > 0 ? all : null
}

const hostPart = (local: LocalView, error: string): object => ({
  NodeID: local.swarm === "inactive" || local.swarm === "locked" ? "" : local.nodeId,
  NodeAddr: local.swarm === "inactive" ? "" : local.address,
  LocalNodeState: local.swarm,
  ControlAvailable: local.manager,
  Error: error,
  RemoteManagers: local.managers.length > 0 ? local.managers : null,
})

function managerPart(local: LocalView, { Nodes, Managers, Cluster, RemoteManagers }: SwarmInfo): object {
  const part = hostPart({ ...local, managers: RemoteManagers }, "")
  return { ...part, Nodes, Managers, ...(Cluster && { Cluster }) }
}
