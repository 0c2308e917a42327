import * as Effect from "effect/Effect"
import { expect, test } from "vitest"
import type { ApiRequest } from "../../../../nodes/engine/client/client.ts"
import type { NetworkInspect } from "../../../../nodes/engine/docker/api-types.ts"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { Networks } from "../../../../nodes/engine/docker/networks.ts"

/** An engine with one network of its own. Like Docker, it creates any network that has an IP range. */
class EngineWithNetwork extends DockerClient {
  other: Partial<NetworkInspect> = {}

  override call<A>({ path, query }: ApiRequest): Effect.Effect<A> {
    const isUnfiltered = Object.keys(Object(query?.filters)).length === 0
    const { Containers: _, ...listed } = this.other
    const bodies: Record<string, unknown> = {
      "/networks": isUnfiltered ? [listed] : [],
      "/networks/other": this.other,
      "/networks/create": { Id: "new" },
      "/containers/json": [],
    }
    return Effect.succeed((bodies[path] ?? {}) as A)
  }
}

const refusal = "invalid pool request: Pool overlaps with that of network back"
const inUse = { Scope: "swarm", Containers: { "lb-back": {} } }

test.each<[string, string, Partial<NetworkInspect>, string]>([
  ["is refused for the subnet of an overlay of the engine's swarm", "10.77.0.0/24", inUse, refusal],
  ["is refused inside a larger subnet", "10.77.0.0/16", inUse, refusal],
  ["is refused around a smaller subnet of a local network", "10.77.0.128/25", { Scope: "local" }, refusal],
  ["is created beside another subnet", "10.77.1.0/24", inUse, "created"],
  ["is created if the other overlay has no container on this engine", "10.77.0.0/24", { Scope: "swarm" }, "created"],
  ["is created if the other network is only a configuration", "10.77.0.0/24", { ConfigOnly: true }, "created"],
])("a bridge with an IP range %s", async (_, Subnet, other, outcome) => {
  const engine = new EngineWithNetwork({ socketPath: "" })
  engine.other = { Id: "other", Name: "back", IPAM: { Config: [{ Subnet }] }, ...other }
  const IPAM = { Config: [{ Subnet: "10.77.0.0/24", IPRange: "10.77.0.0/28" }] }
  const network = { id: "net1", name: "shop", spec: { Name: "shop", IPAM }, aliases: [], addresses: [] }

  const created = new Networks(engine).with([network], () => Effect.succeed("created"))

  expect(await Effect.runPromise(Effect.catch(created, ({ message }) => Effect.succeed(message)))).toBe(outcome)
})
