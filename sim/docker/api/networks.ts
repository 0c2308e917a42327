import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { newHexId } from "../../../core/id.ts"
import { type Instant, toRfc3339 } from "../../../core/instant.ts"
import type { NetworkCreate } from "../../../core/model/network.ts"
import { Random } from "../../../core/random.ts"
import type { LocalEndpoint, LocalNetwork } from "../../../nodes/api/backend.ts"
import { fromAnswer } from "../../../nodes/api/http/route.ts"
import { isUp } from "../engine/containers/container.ts"
import { makeLocalNetwork } from "../engine/networks/networks.ts"
import type { LocalEngine } from "./local-engine.ts"

/** The endpoints of running containers on one of the engine's own networks, by container ID. */
export const endpointsOn = (engine: LocalEngine, network: LocalNetwork): Record<string, LocalEndpoint> =>
  Object.fromEntries(
    engine.containers().flatMap(({ Id, Name, State }) => {
      const endpoint = isUp(State) && State.Addresses?.find(({ NetworkID }) => NetworkID === network.Id)
      if (!endpoint) return []
      const { EndpointID, MacAddress, IPAddress, IPPrefixLen } = endpoint
      const IPv4Address = IPAddress && `${IPAddress}/${IPPrefixLen}`
      return [[Id, { Name, EndpointID, MacAddress, IPv4Address, IPv6Address: "" }]]
    }),
  )

export function createNetwork(
  engine: LocalEngine,
  spec: NetworkCreate,
  now: Instant,
): Effect.Effect<LocalNetwork, ApiError> {
  const given = { Id: newHexId(new Random(`network ${spec.Name} ${now}`)), Created: toRfc3339(now) }
  return Effect.tap(fromAnswer(makeLocalNetwork(spec, engine.networks(), given)), (network) =>
    engine.request({ op: "create-network", network }),
  )
}

/** Removes a network. Errors: 403 while containers run on it. */
export function removeNetwork(engine: LocalEngine, network: LocalNetwork): Effect.Effect<void, ApiError> {
  const users = Object.values(endpointsOn(engine, network)).map(
    ({ Name, EndpointID }) => `name:"${Name}" id:"${EndpointID.slice(0, 12)}"`,
  )
  if (users.length === 0) return engine.request({ op: "remove-network", id: network.Id })
  const text = `error while removing network: network ${network.Name} has active endpoints (${users.join(", ")})`
  return Effect.fail(apiError(403, text))
}
