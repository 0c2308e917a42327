import * as Effect from "effect/Effect"
import { expect, test } from "vitest"
import type { ApiRequest } from "../../../../nodes/engine/client/client.ts"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { replaceEndpoint } from "../../../../nodes/engine/docker/endpoints.ts"
import { EngineError } from "../../../../nodes/engine/docker/error.ts"
import { Networks } from "../../../../nodes/engine/docker/networks.ts"
import type { NetworkDriver } from "../../../../nodes/network/driver/driver.ts"

const endpoint = { Aliases: ["db"], IPAMConfig: { IPv4Address: "10.0.1.5" } }

/** An engine with one exited container on one bridge. It refuses the next `refusals` connects. */
class RefusingEngine extends DockerClient {
  refusals = 0
  endpoint: unknown = { ...endpoint, NetworkID: "old" }
  #bridges = [{ Id: "old", Name: "shop", IPAM: { Config: [{ Gateway: "10.0.1.2" }] } }]

  override call<A>(request: ApiRequest): Effect.Effect<A, EngineError> {
    return Effect.suspend(() =>
      request.path.endsWith("/connect") && this.refusals-- > 0
        ? Effect.fail(new EngineError({ message: "no space left on device", status: 500 }))
        : Effect.succeed(this.#respond(request) as A),
    )
  }

  #respond({ method, path, body }: ApiRequest): unknown {
    if (method === "DELETE") this.#bridges = []
    if (path.endsWith("connect")) this.endpoint = (body as { EndpointConfig?: object }).EndpointConfig
    if (path.startsWith("/networks")) return path === "/networks" ? this.#bridges : { Id: "new" }
    const container = { Id: "c1", Labels: {}, NetworkSettings: { Networks: { shop: this.endpoint } } }
    return path === "/containers/json" ? [container] : container
  }
}

const refusing = (refusals: number) => Object.assign(new RefusingEngine({ socketPath: "" }), { refusals })

test("a container keeps its old endpoint if the engine refuses the new one", async () => {
  const engine = refusing(1)
  const to = { name: "shop", endpoint: { IPAMConfig: { IPv4Address: "10.0.1.6" } } }
  const replace = replaceEndpoint(engine, { containerId: "c1", from: { name: "shop", endpoint }, to })
  await expect(Effect.runPromise(replace)).rejects.toThrow("no space left")
  expect(engine.endpoint).toEqual(endpoint)
  await Effect.runPromise(replace)
  expect(engine.endpoint).toEqual({ Aliases: ["db"], ...to.endpoint })
})

/** Uses the network after the node's address on it has changed, and returns the warnings. */
async function recreateBridge(engine: RefusingEngine): Promise<string> {
  const driver = { bridge: () => ({ address: "10.0.1.3", subnet: "10.0.1.0/24" }), connect: () => Effect.void }
  const warnings: Array<string> = []
  const networks = new Networks(engine, driver as unknown as NetworkDriver, (message) => warnings.push(message))
  const network = { id: "net1", name: "shop", spec: { Name: "shop", Driver: "overlay" }, aliases: [], addresses: [] }
  await Effect.runPromise(networks.with([network], () => Effect.void))
  return warnings.join()
}

test("an exited container moves to a recreated bridge, even if the first connect fails", async () => {
  const engine = refusing(1)
  await recreateBridge(engine)
  expect(engine.endpoint).toEqual(endpoint)
})

test("the log says how to reconnect a container that could not be moved", async () => {
  expect(await recreateBridge(refusing(2))).toContain("docker network connect shop c1")
})
