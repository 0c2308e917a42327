import * as Effect from "effect/Effect"
import { shellWord } from "../../../core/shell-word.ts"
import type { ContainerEndpoint, ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import { EngineError } from "./error.ts"

export interface EndpointChange {
  readonly containerId: string
  /** The name of a bridge, and the container's endpoint on it. */
  readonly from: { readonly name: string; readonly endpoint: Partial<ContainerEndpoint> }
  /** The name of a bridge, and the container's new addresses as endpoint settings. */
  readonly to: { readonly name: string; readonly endpoint?: object }
}

/**
 * Replaces a container's endpoint, because the engine cannot change an existing one. If that fails, the old endpoint is
 * restored: otherwise the container's next start would succeed without this network.
 */
export function replaceEndpoint(
  docker: DockerClient,
  { containerId, from, to }: EndpointChange,
): Effect.Effect<void, EngineError> {
  const { Aliases, Links, GwPriority, DriverOpts, IPAMConfig } = from.endpoint
  const post = (name: string, verb: string, body: object) => {
    const path = `/networks/${encodeURIComponent(name)}/${verb}`
    return docker.call({ method: "POST", path, body: { Container: containerId, ...body } })
  }
  const connect = (name: string, addresses: object | undefined) =>
    post(name, "connect", { EndpointConfig: { Aliases, Links, GwPriority, DriverOpts, ...addresses } })
  const command = `docker network connect ${shellWord(from.name)} ${shellWord(containerId.slice(0, 12))}`
  const disconnected = ({ message }: EngineError) =>
    new EngineError({ message: `${message}. The container is now disconnected: run '${command}'`, status: 500 })
  const restore = Effect.mapError(connect(from.name, { IPAMConfig }), disconnected)
  return post(from.name, "disconnect", { Force: true }).pipe(
    Effect.andThen(Effect.tapError(connect(to.name, to.endpoint), () => restore)),
    Effect.uninterruptible,
    Effect.asVoid,
  )
}

/**
 * Reconnects an exited container to a bridge that was recreated. The container has the old bridge's ID, and can start
 * again once it is reconnected by the bridge's name.
 */
export const moveToRecreatedBridge = Effect.fnUntraced(function* (
  docker: DockerClient,
  containerId: string,
  name: string,
) {
  const { NetworkSettings } = yield* docker.call<ContainerInspect>({ path: `/containers/${containerId}/json` })
  const endpoint = NetworkSettings.Networks[name]
  if (endpoint === undefined) return
  const to = { name, endpoint: { IPAMConfig: endpoint.IPAMConfig } }
  yield* replaceEndpoint(docker, { containerId, from: { name, endpoint }, to })
})
