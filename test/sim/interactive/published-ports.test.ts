import { once } from "node:events"
import { createServer, type Server } from "node:net"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Scope from "effect/Scope"
import { expect, test } from "vitest"
import { file } from "../../../core/files/entry.ts"
import { pack } from "../../../core/tar/tar.ts"
import { Cluster } from "../../../sim/cluster/cluster.ts"
import { fetchPaced } from "../../../sim/interactive/paced-ports.ts"
import { servePublishedPorts } from "../../../sim/interactive/published-ports.ts"
import { digestOf } from "../../../sim/session/digest.ts"
import { Replay } from "../../../sim/session/replay.ts"
import { Session } from "../../../sim/session/session.ts"
import { http } from "../../nodes/api/http.ts"
import { until } from "../../support/eventually.ts"
import { reservePorts } from "../../support/ports.ts"
import { serveSimulation } from "../../support/served-simulation.ts"

test("a container's port answers once it has started, though no manager is up", async () => {
  const simulation = await serveSimulation("published ports")
  try {
    const { cluster, hosts, paced, scope } = simulation
    await Effect.runPromise(
      servePublishedPorts(paced, (_, reason) => expect.unreachable(reason)).pipe(Scope.provide(scope)),
    )
    cluster.act({ do: "crash", host: "manager1" })
    const port = await reservePorts()
    const ask = (path: string, body?: unknown) =>
      http(hosts.get("worker1")?.replace("tcp:", "http:") ?? "", "POST", path, { body })
    expect(await ask("/images/create?fromImage=nginx&tag=alpine")).toMatchObject({ status: 200 })
    const HostConfig = { PortBindings: { "80/tcp": [{ HostPort: `${port}` }] } }
    expect(await ask("/containers/create?name=web", { Image: "nginx:alpine", HostConfig })).toMatchObject({
      status: 201,
    })
    expect(await ask("/containers/web/start")).toMatchObject({ status: 204 })
    expect(await (await fetch(`http://127.0.0.1:${port}`)).text()).toContain("Welcome to nginx!")
  } finally {
    await simulation.close()
  }
})

test("whoami tells a client at its published port of the request", async () => {
  const { hosts, paced, close } = await serveSimulation("whoami")
  try {
    const api = hosts.get("worker1")?.replace("tcp:", "http:") ?? ""
    const HostConfig = { PortBindings: { "80/tcp": [{ HostPort: "8080" }] } }
    await http(api, "POST", "/images/create?fromImage=traefik/whoami")
    await http(api, "POST", "/containers/create?name=who", { body: { Image: "traefik/whoami", HostConfig } })
    await http(api, "POST", "/containers/who/start")
    paced.step(10_000)
    expect(Result.getOrThrow(await fetchPaced(paced, { port: 8080 }, { method: "PUT", path: "/a" })).body).toMatch(
      /\nName: who\nPUT \/a HTTP/,
    )
  } finally {
    await close()
  }
})

test("a program that was built with a large layer answers at its port, and a replay gives the same answer", async () => {
  const { cluster, hosts, paced, scope, close } = await serveSimulation("own program", 1)
  try {
    await Effect.runPromise(
      servePublishedPorts(paced, (_, reason) => expect.unreachable(reason)).pipe(Scope.provide(scope)),
    )
    const api = hosts.get("worker1")?.replace("tcp:", "http:") ?? ""
    const context = {
      Dockerfile: 'FROM node\nCOPY . .\nCMD ["node", "server.js"]',
      large: "x".repeat(2_500_001),
      "server.js": `require("http").createServer(({ url }, response) => {
        const text = [url, require("fs").statSync("large").size, Math.random(), Date.now()].join(" ")
        console.log(text), response.end(text)
      }).listen(80, () => console.log("up"))`,
    }
    const body = new Uint8Array(pack(Object.entries(context).map(([name, text]) => [name, file(text)])))
    expect(await (await fetch(`${api}/build?t=own`, { method: "POST", body })).text()).toContain("Successfully")
    const port = await reservePorts()
    const HostConfig = { PortBindings: { "80/tcp": [{ HostPort: `${port}` }] } }
    await http(api, "POST", "/containers/create?name=own", { body: { Image: "own", HostConfig } })
    await http(api, "POST", "/containers/own/start")
    const printed = ({ world }: Pick<Cluster, "world">) =>
      world.hosts.flatMap(({ engine }) =>
        engine.containers().flatMap(({ Id }) => engine.logs(Id, {}).map(({ data }) => data)),
      )
    await until(() => printed(cluster).length > 0)
    const answer = await (await fetch(`http://127.0.0.1:${port}/path`)).text()
    expect(answer).toMatch(/^\/path 2500001 0\.\d+ \d+$/)
    const { options, log, moment } = paced.session
    const again = new Session(options)
    new Replay(again, log.entries).advance(moment)
    expect(printed(again)).toEqual(["up\n", `${answer}\n`])
    expect(digestOf(again)).toBe(digestOf(cluster))
  } finally {
    await close()
  }
})

test("a service's port forwards to its tasks, although one manager does not know of the service", () => {
  const cluster = new Cluster({ seed: "cut off", managers: 3 })
  cluster.converge()
  cluster.isolate("manager1")
  const ContainerSpec = { Image: "registry:2" }
  const EndpointSpec = { Ports: [{ TargetPort: 5000, PublishedPort: 5000 }] }
  cluster.createService({ Name: "registry", TaskTemplate: { ContainerSpec }, EndpointSpec })
  cluster.converge()
  const asked = cluster.world.host("manager2")?.engine.pullError("localhost:5000/app:1")
  expect(asked).toBe("manifest for localhost:5000/app:1 not found: manifest unknown: manifest unknown")
})

test("a port that another program holds is reported once, and opens when it is free", async () => {
  const { cluster, hosts, paced, scope, close } = await serveSimulation("taken port")
  const port = await reservePorts()
  const other = createServer().listen(port, "127.0.0.1")
  try {
    await once(other, "listening")
    const reported: Array<number> = []
    await Effect.runPromise(servePublishedPorts(paced, (taken) => reported.push(taken)).pipe(Scope.provide(scope)))
    const api = hosts.get("worker1")?.replace("tcp:", "http:") ?? ""
    const HostConfig = { PortBindings: { "80/tcp": [{ HostPort: `${port}` }] } }
    await http(api, "POST", "/images/create?fromImage=nginx&tag=alpine")
    const create = (name: string) =>
      http(api, "POST", `/containers/create?name=${name}`, { body: { Image: "nginx:alpine", HostConfig } })
    expect((await create("web")).text).toContain(`"Warnings":["port ${port} is in use by another program`)
    await http(api, "POST", "/containers/web/start")
    await until(() => cluster.world.closedPorts.has(port))

    other.close()
    await until(() => !cluster.world.closedPorts.has(port))
    expect(await (await fetch(`http://127.0.0.1:${port}`)).text()).toContain("Welcome to nginx!")
    expect(reported).toEqual([port])
    // The simulation itself is not another program.
    expect((await create("next")).text).toContain('"Warnings":[]')
  } finally {
    other.close()
    await close()
  }
})

test("a port that needs root is opened under another number, which why names without a problem", async () => {
  const { cluster, hosts, paced, scope, close } = await serveSimulation("needs root")
  try {
    let local = 0
    // As for a user without root, on a machine where another program has port 8080.
    const listen = (server: Server, port: number): void => {
      if (port === 0) server.listen(0, "127.0.0.1")
      else
        queueMicrotask(() => server.emit("error", { message: "refused", code: port < 1024 ? "EACCES" : "EADDRINUSE" }))
    }
    const onMoved = (_: number, opened: number): void => {
      local = opened
    }
    const serving = servePublishedPorts(paced, (_, reason) => expect.unreachable(reason), { listen, onMoved })
    await Effect.runPromise(serving.pipe(Scope.provide(scope)))
    const api = hosts.get("manager1")?.replace("tcp:", "http:") ?? ""
    const EndpointSpec = { Ports: [{ PublishedPort: 80, TargetPort: 80 }] }
    const body = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx:alpine" } }, EndpointSpec }
    await http(api, "POST", "/services/create", { body })
    await until(() => local > 0 && cluster.running("web").length === 1)

    await expect
      .poll(async () => (await fetch(`http://127.0.0.1:${local}`)).text(), { timeout: 100_000 })
      .toContain("Service: web")
    const why = JSON.parse((await http(api, "GET", "/drydock/why/web")).text)
    expect(why.Problems).toEqual([])
    expect(why.Statements).toContainEqual(expect.objectContaining({ MovedPort: { Published: 80, Local: local } }))
  } finally {
    await close()
  }
})
