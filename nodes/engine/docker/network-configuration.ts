import * as Effect from "effect/Effect"
import type { NetworkCreate } from "../../../core/model/network.ts"
import { orReport } from "../../../core/or-report.ts"
import type { NetworkInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import { EngineError } from "./error.ts"

/**
 * The settings of this host's config-only network, if the spec names one in `ConfigFrom`. They are copied, because the
 * engine refuses labels on a network with `ConfigFrom`, and the network is found again by its label.
 */
export const configurationOf: (
  docker: DockerClient,
  id: string,
  spec: NetworkCreate,
) => Effect.Effect<object, EngineError> = Effect.fnUntraced(function* (docker, id, spec) {
  const name = spec.ConfigFrom?.Network
  if (!name) return {}
  const failure = (reason: string) =>
    new EngineError({ message: `configuration network "${name}" ${reason}`, status: 400 })

  const shown = yield* docker
    .call<NetworkInspect>({ path: `/networks/${encodeURIComponent(name)}` })
    .pipe(Effect.mapError((error) => (error.status === 404 ? failure("does not exist") : error)))
  const { ConfigOnly, EnableIPv4, EnableIPv6 = false, Options = {} } = shown
  if (ConfigOnly !== true) return yield* failure("does not exist")

  const { IPAM } = shown.IPAM?.Config ? shown : yield* inspectSample(docker, id, spec)
  if (!IPAM?.Config) return yield* failure("cannot be used, because the engine does not report its subnets")
  return { EnableIPv4, EnableIPv6, Options, IPAM }
})

/**
 * Creates a network from the configuration, inspects it and removes it, because Docker 29 shows only subnets that are
 * allocated.
 */
function inspectSample(
  docker: DockerClient,
  id: string,
  { Driver, ConfigFrom, Internal }: NetworkCreate,
): Effect.Effect<NetworkInspect, EngineError> {
  const Name = `drydock-sample-${id}`
  const path = `/networks/${Name}`
  const body = { Name, Driver: !Driver || Driver === "overlay" ? "bridge" : Driver, ConfigFrom, Internal }
  const remove = docker.call({ method: "DELETE", path }).pipe(orReport("cannot remove a temporary network", 404))
  return Effect.acquireUseRelease(
    // A daemon that was killed may have left a sample network, so that is removed first.
    Effect.andThen(remove, docker.call({ method: "POST", path: "/networks/create", body })),
    () => docker.call<NetworkInspect>({ path }),
    () => remove,
  )
}
