import * as Effect from "effect/Effect"
import { joinedNetwork } from "../../manager/controlapi/network-services.ts"
import type { Gateway } from "../backend.ts"
import { ask } from "../control-request.ts"
import { objectAt } from "../http/json.ts"

/**
 * The name of this node's own endpoint on a network, if that is what the body of a disconnect removes by force.
 *
 * Before Ansible removes a network, it disconnects all that `network inspect` lists. As on Docker, that succeeds, and a
 * container of the same name comes first. But the endpoint stays until the network goes: tasks need it, and the removal
 * may yet be refused.
 */
export const forcedNodeEndpoint: (
  gateway: Gateway,
  network: string,
  body: unknown,
) => Effect.Effect<string | undefined> = Effect.fnUntraced(function* (gateway, network, body) {
  // The engine accepts these field names in upper or lower case.
  const members = new Map(Object.entries(objectAt(body)).map(([key, value]) => [key.toLowerCase(), value]))
  const name = String(members.get("container"))
  if (members.get("force") !== true || !name.endsWith("-endpoint")) return undefined

  const { networkView, nodeId } = gateway.local()
  const inspected = yield* ask(gateway, { op: "network.inspect", name: network }).pipe(
    Effect.orElseSucceed(() => networkView && joinedNetwork(networkView, nodeId, network, false)),
  )
  // The endpoint disappears with the node's last container, which the same client may just have disconnected.
  const { Name, Driver } = objectAt(inspected)
  return Driver === "overlay" && name === `${Name}-endpoint` ? name : undefined
})
