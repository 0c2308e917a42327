import { createServer, type IncomingMessage, type Server } from "node:http"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type * as Scope from "effect/Scope"
import { limits } from "../../core/limits.ts"
import type { Host } from "../cluster/host.ts"
import { publishedTasks } from "../cluster/published-tasks.ts"
import { isUp, type SimulatedContainer } from "../machine/engine/container.ts"
import { publisherOf } from "../machine/engine/local-sandbox.ts"
import { pageOf } from "../machine/engine/network-tools.ts"
import { localEngineOf } from "./local-engine.ts"
import type { PacedCluster } from "./paced-cluster.ts"

/** How often the published ports are compared with those that are open; containers that start open theirs at once. */
const look_ms = 250

/**
 * Opens the published ports of a simulated cluster on this machine's loopback, so that `curl localhost:8080` and a browser reach its containers. A
 * port of a service leads to its tasks in turn, as through the routing mesh. `onUnavailable` is called once for each port that cannot be opened.
 */
export const servePublishedPorts = (
  paced: PacedCluster,
  onUnavailable: (port: number, reason: string) => void,
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.gen(function* () {
    const open = new Map<number, Server>()
    const close = (port: number): void => {
      const server = open.get(port)
      open.delete(port)
      server?.close()
      server?.closeAllConnections()
    }
    yield* Effect.addFinalizer(() => Effect.sync(() => [...open.keys()].forEach(close)))
    const look = () => {
      const published = publishedPorts(paced)
      for (const port of open.keys()) if (!published.has(port)) close(port)
      for (const port of published) {
        if (open.has(port)) continue
        const server = createServer((request, response) => {
          const failed = () => request.socket.destroy()
          Effect.runFork(
            Effect.matchCauseEffect(answerTo(paced, port, request), {
              onFailure: () => Effect.sync(failed),
              onSuccess: (page) =>
                Effect.sync(() => {
                  if (page === undefined) failed()
                  else response.writeHead(page.status, page.headers).end(page.body, "latin1")
                }),
            }),
          )
        })
        // A port that is taken is not tried again as long as it is published.
        server.on("error", (error) => onUnavailable(port, error.message))
        open.set(port, server.listen(port, "127.0.0.1"))
      }
    }
    const deaf = paced.cluster.world.listen((_, { Type, Action }) => {
      if (Type === "container" && Action === "start") queueMicrotask(look)
    })
    yield* Effect.addFinalizer(() => Effect.sync(deaf))
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.sync(look), Effect.sleep(look_ms))))
  })

function publishedPorts({ cluster }: PacedCluster): ReadonlySet<number> {
  const ports = new Set<number>()
  for (const { Endpoint } of cluster.world.bestStore()?.all("services") ?? [])
    for (const { PublishedPort, Protocol } of Endpoint?.Ports ?? [])
      if (PublishedPort && Protocol !== "udp") ports.add(PublishedPort)
  for (const { engine, running } of cluster.world.hosts)
    for (const { State, Request } of running ? engine.containers() : [])
      for (const { PublishedPort, Protocol } of isUp(State) ? (State.Ports ?? Request.ports ?? []) : [])
        if (PublishedPort && Protocol !== "udp") ports.add(PublishedPort)
  return ports
}

/** How many requests went to each service. */
const turns = new Map<string, number>()

const plain = { "Content-Type": "text/plain" }

/** Undefined: nobody accepts the connection. */
const answerTo = Effect.fnUntraced(function* (paced: PacedCluster, port: number, request: IncomingMessage) {
  const { cluster } = paced
  const { hosts } = cluster.world
  const path = request.url ?? "/"
  for (const host of hosts) {
    const found = host.running && publisherOf(host.engine.containers(), port)
    if (!found) continue
    const connection = host.engine.servers.sandbox(found.container)?.connect("127.0.0.1", found.target)
    if (connection?.state !== "open") return undefined
    const server = host.engine.servers.published(port)
    if (server && connection.server?.answer) return yield* visit(paced, host, server, request)
    const body = pageOf(connection, path)
    if (body === undefined) return { status: 404, headers: plain, body: "404 Not Found\n" }
    return { status: 200, headers: { "Content-Type": /^\s*</.test(body) ? "text/html" : "text/plain" }, body }
  }
  const servers = publishedTasks(hosts, cluster.world.bestStore(), port, cluster.now)
  const turn = turns.get(servers[0]?.service ?? "") ?? 0
  const server = servers[turn % servers.length]
  if (server === undefined) return undefined
  const { service, host, container } = server
  turns.set(service, turn + 1)
  if (host.engine.servers.answering(container).answer) return yield* visit(paced, host, container, request)
  return { status: 200, headers: plain, body: `Service: ${service}\nTask: ${container.Name}\nNode: ${host.name}\n` }
})

/** Lets a client ask an application, which may change what is in its container: so it is an input of the simulation. */
const visit = Effect.fnUntraced(function* (
  paced: PacedCluster,
  host: Host,
  { Id: containerId }: SimulatedContainer,
  request: IncomingMessage,
) {
  const body = yield* Effect.tryPromise(() => bodyOf(request))
  const { method = "GET", url: path = "/", headers } = request
  const { cookie, authorization } = headers
  const asked = { method, path, body, ...(cookie && { cookie }), ...(authorization && { authorization }) }
  const answer = yield* localEngineOf(paced, host).request({ op: "visit", containerId, request: asked })
  return Result.getOrUndefined(answer)?.response
})

async function bodyOf(request: IncomingMessage): Promise<string> {
  const parts: Array<string> = []
  let length = 0
  for await (const part of request.setEncoding("latin1")) {
    length += part.length
    if (length > limits.uploadBytes) throw new Error("too large")
    parts.push(part)
  }
  return parts.join("")
}
