import { mkdtempSync, rmSync } from "node:fs"
import { createServer } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { describe, expect, test } from "vitest"
import type { Network } from "../../../../../core/model/network.ts"
import type { Gateway, LocalView } from "../../../../../nodes/api/backend.ts"
import { type AttachOptions, withEngineNames } from "../../../../../nodes/daemon/api/merged/attach.ts"

const network: Network = {
  ID: "n1",
  Version: { Index: 1 },
  CreatedAt: "",
  UpdatedAt: "",
  Spec: { Name: "over", Driver: "overlay", Attachable: true },
}

type Answers = (method: string, url: string) => object | undefined

/** The change, before an engine that answers so. */
async function changing(
  answers: Answers,
  request: { readonly url: string; readonly body: unknown },
  attach?: AttachOptions["attach"],
) {
  const folder = mkdtempSync(join(tmpdir(), "drydock-attach-"))
  const socketPath = join(folder, "engine.sock")
  const asked: Array<string> = []
  const engine = createServer(({ method = "", url = "" }, response) => {
    asked.push(`${method} ${url}`)
    const answer = answers(method, url)
    response.writeHead(answer ? 200 : 404, { "Content-Type": "application/json" }).end(JSON.stringify(answer ?? {}))
  })
  await new Promise<void>((resolve) => engine.listen(socketPath, resolve))
  const local = () => ({ manager: true, swarm: "active" }) as LocalView
  const gateway = { local, request: () => Effect.succeed({ Id: "n1" }) } as Partial<Gateway> as Gateway
  let held = 0
  const change = withEngineNames({
    engine: { socketPath },
    gateway,
    ...(attach && { attach }),
    known: () => [network],
    hold: () =>
      Effect.sync(() => {
        held++
        return { name: "bridge-n1", release: () => void held-- }
      }),
  })
  const changed = await Effect.runPromise(Effect.result(change(request)))
  engine.close()
  rmSync(folder, { recursive: true, force: true })
  return { changed, asked, held }
}

test("networks of the cluster are found in a container's body under names in any case", async () => {
  const body = {
    image: "busybox",
    hostConfig: { networkMODE: "over", privileged: true },
    networkingconfig: { endpointsconfig: { over: { Aliases: ["a"] } } },
  }
  const { changed } = await changing(() => undefined, { url: "/containers/create", body })
  expect(Result.getOrThrow(changed).body).toEqual({
    image: "busybox",
    HostConfig: { NetworkMode: "bridge-n1", privileged: true },
    NetworkingConfig: { EndpointsConfig: { "bridge-n1": { Aliases: ["a"] } } },
  })
})

describe("a container that is connected to a network it is on", () => {
  const body = { container: "c", EndpointConfig: { Aliases: ["a"] } }
  const container =
    (Running: boolean): Answers =>
    (method, url) => {
      if (method === "POST") return {}
      return url.startsWith("/containers/c/")
        ? { State: { Running }, NetworkSettings: { Networks: { "bridge-n1": {} } } }
        : undefined
    }

  test("is reconnected with the new settings if it is not running yet", async () => {
    const { changed, asked } = await changing(container(false), { url: "/networks/over/connect", body })
    expect(asked).toContain("POST /networks/bridge-n1/disconnect")
    expect(Result.getOrThrow(changed)).toMatchObject({ url: "/networks/bridge-n1/connect", body })
  })

  test("is refused if it runs, and holds no network any longer", async () => {
    const { changed, held } = await changing(container(true), { url: "/networks/over/connect", body })
    expect(changed).toMatchObject({ failure: { status: 409, message: "c is already attached to network over" } })
    expect(held).toBe(0)
  })
})

describe("a container that the cluster gives an address", () => {
  const attach: AttachOptions["attach"] = ({ network, names, address = "10.0.1.7" }) =>
    Effect.succeed({
      name: "bridge-n1",
      release: () => undefined,
      endpoint: { IPAMConfig: { IPv4Address: address }, asked: [network, ...names] },
      names: { server: "10.0.1.1", hostOptions: ["ndots:2"] },
    })

  test("is created with that address, and with the cluster's name server first", async () => {
    const body = { HostConfig: { NetworkMode: "over", dns: ["9.9.9.9"] } }
    const { changed } = await changing(() => undefined, { url: "/v1.40/containers/create?name=c", body }, attach)
    expect(Result.getOrThrow(changed).body).toEqual({
      HostConfig: { NetworkMode: "bridge-n1", Dns: ["10.0.1.1", "9.9.9.9"], DnsOptions: ["attempts:2"] },
      NetworkingConfig: {
        EndpointsConfig: {
          "bridge-n1": {
            IPAMConfig: { IPv4Address: "10.0.1.7" },
            asked: ["n1", "c"],
            DriverOpts: { "drydock.address": "any" },
          },
        },
      },
    })
  })

  test("can request a specific address and aliases, at create or connect", async () => {
    const endpoint = { aliases: ["a"], ipamConfig: { IPv4Address: "10.0.1.99" } }
    const merged = { Aliases: ["a"], IPAMConfig: { IPv4Address: "10.0.1.99" } }
    const making = {
      url: "/containers/create",
      body: { NetworkingConfig: { EndpointsConfig: { over: endpoint } } },
    }
    const made = Result.getOrThrow((await changing(() => undefined, making, attach)).changed)
    expect(made.body).toMatchObject({ NetworkingConfig: { EndpointsConfig: { "bridge-n1": merged } } })
    const connecting = { url: "/networks/over/connect", body: { Container: "c", EndpointConfig: endpoint } }
    const connected = Result.getOrThrow((await changing(() => undefined, connecting, attach)).changed)
    expect(connected).toMatchObject({
      url: "/networks/bridge-n1/connect",
      body: { Container: "c", EndpointConfig: { ...merged, asked: ["n1", "a"] } },
    })
  })
})
