import { mkdtempSync, rmSync } from "node:fs"
import { createServer } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { fromAnswer } from "../../../../../nodes/api/http/route.ts"
import { serveApi } from "../../../../../nodes/daemon/api/server.ts"
import { EngineState } from "../../../../../nodes/daemon/engine/engine-state.ts"
import { EventLog } from "../../../../../nodes/engine/event-log.ts"
import { http } from "../../../api/http.ts"
import { localView, noSwarm } from "../../../api/served.ts"
import { World } from "../../../manager/controlapi/world.ts"

/** The engine's bridge that stands for a network of the swarm, which has another ID. */
const bridge = { Id: "bridge1", Labels: { "com.docker.swarm.network.id": "net1" } }
const on = (Networks: object) => ({ NetworkSettings: { Networks } })

const containers = [
  { Id: "c1", Labels: { "com.docker.swarm.task.id": "t1" } },
  { Id: "c2", Labels: {}, ...on({ "own.net1": { NetworkID: "bridge1" }, mine: { NetworkID: "x" } }) },
  { Id: "c3", Labels: { "com.docker.swarm.task.id": "t2" } },
  { Id: "c4", Labels: null },
]

describe("engine requests that the daemon adapts to the swarm", () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-wide-"))
  const socketPath = join(folder, "engine.sock")
  const scope = Scope.makeUnsafe()
  const asked: string[] = []
  const engine = createServer((request, response) => {
    const url = decodeURIComponent(request.url ?? "")
    asked.push(`${request.method} ${url}`)
    response.setHeader("Content-Type", "application/json")
    response.setHeader("Api-Version", "1.58")
    const answers: ReadonlyArray<readonly [RegExp, unknown]> = [
      [/^\/networks\/prune/, { NetworksDeleted: ["br"] }],
      [/^\/networks\/create/, { Id: "made" }],
      [/^GET \/networks\/made/, { Id: "made", Scope: "global" }],
      [/^\/networks\?/, [bridge]],
      [/\/containers\/json/, containers],
      [/\/containers\/c2\/json/, containers[1]],
    ]
    response.end(JSON.stringify(answers.find(([path]) => path.test(url) || path.test(asked.at(-1) ?? ""))?.[1] ?? {}))
  })
  const state = new EngineState({ socketPath })
  const world = new World()
  let url = ""

  beforeAll(async () => {
    await new Promise<void>((resolve) => engine.listen(socketPath, resolve))
    world.addNode("m1", "manager")
    const gateway = {
      request: (request: Parameters<World["ask"]>[0]) => Effect.suspend(() => fromAnswer(world.ask(request))),
      local: () => ({ ...localView(world), apiVersion: state.info.apiVersion }),
      events: new EventLog(),
      logs: () => Stream.empty,
      swarm: noSwarm,
    }
    const served = serveApi({
      gateway,
      engine: state,
      listenOn: [{ type: "tcp", host: "127.0.0.1", port: 0 }],
      hosts: [],
    })
    const [address = ""] = await Effect.runPromise(Scope.provide(served, scope))
    url = address.replace("tcp", "http")
  })
  afterAll(async () => {
    await Effect.runPromise(Scope.close(scope, Exit.void))
    engine.close()
    rmSync(folder, { recursive: true })
  })

  const filtered = (filters: object) => `filters=${encodeURIComponent(JSON.stringify(filters))}`

  it.each([
    [{ "is-task": ["true"] }, "", ["c1", "c3"]],
    [{ "is-task": { true: true } }, "&limit=1", ["c1"]],
    [{ "is-task": ["false"] }, "", ["c2", "c4"]],
    [{ name: ["x"] }, "", ["c1", "c2", "c3", "c4"]],
  ])("containers with %j%s", async (filters, more, ids) => {
    const { body } = await http(url, "GET", `/v1.41/containers/json?${filtered(filters)}${more}`)
    expect(Array.isArray(body) ? body.map(({ Id }) => Id) : body).toEqual(ids)
  })

  it("containers show the names and IDs of the swarm's networks, not of their local bridges", async () => {
    const shown = on({ own: { NetworkID: "net1" }, mine: { NetworkID: "x" } })
    expect((await http(url, "GET", "/containers/c2/json")).body).toMatchObject(shown)
    asked.length = 0
    const { body } = await http(url, "GET", `/v1.40/containers/json?${filtered({ network: ["net1"] })}`)
    expect(Array.isArray(body) && body[1]).toMatchObject(shown)
    expect(asked.at(-1)).toMatch(/^GET \/v1\.40\/containers\/json\?.*"network":\["net1","bridge1"\]/)
    await http(url, "GET", `/containers/json?${filtered({ network: ["own"] })}`)
    expect(asked.at(-1)).toContain('"network":["own","own.net1"]')
  })

  it("a newer engine is served up to API 1.57, and gets the filter that 1.56 has added", async () => {
    await http(url, "GET", "/_ping")
    await http(url, "GET", `/v1.57/containers/json?${filtered({ annotation: ["a=b"] })}`)
    expect(asked.at(-1)).toMatch(/^GET \/v1\.57\/containers\/json\?.*"annotation":\["a=b"\]/)
    expect(await http(url, "GET", "/v1.58/containers/json")).toMatchObject({ status: 400 })
  })

  it("an is-task filter that is not a boolean is refused", async () => {
    expect(await http(url, "GET", `/containers/json?${filtered({ "is-task": ["x"] })}`)).toMatchObject({ status: 400 })
  })

  it("a prune removes the swarm's unused networks, and spares the local bridges of swarm networks", async () => {
    for (const [Name, Labels] of [
      ["unused", {}],
      ["kept", { keep: "1" }],
    ] as const) {
      await http(url, "POST", "/networks/create", { body: { Name, Driver: "overlay", Labels } })
    }
    asked.length = 0
    const { body } = await http(url, "POST", `/networks/prune?${filtered({ "label!": ["keep"] })}`)
    expect(body).toEqual({ NetworksDeleted: ["unused", "br"] })
    expect(asked).toEqual(['POST /networks/prune?filters={"label!":["keep","com.docker.swarm.network.id"]}'])
  })

  it("a network of a legacy multi-host plugin is refused in a swarm", async () => {
    asked.length = 0
    const { status, body } = await http(url, "POST", "/networks/create", { body: { Name: "wide", Driver: "old" } })
    const message = "legacy plugin old of type NetworkDriver is not supported in swarm mode"
    expect({ status, body }).toEqual({ status: 400, body: { message } })
    expect(asked.at(-1)).toBe("DELETE /networks/made")
  })
})
