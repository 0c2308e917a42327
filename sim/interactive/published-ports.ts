import { createServer, type IncomingMessage, type Server } from "node:http"
import { createServer as createTcpServer, type Socket } from "node:net"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type * as Scope from "effect/Scope"
import { limits } from "../../core/limits.ts"
import { randomBytes } from "../../core/platform/crypto.ts"
import type { Host } from "../cluster/host.ts"
import { type PublishedTask, publishedTasks } from "../cluster/published-tasks.ts"
import { isUp, type SimulatedContainer } from "../machine/engine/container.ts"
import type { EngineRequest } from "../machine/engine/engine-request.ts"
import { publisherOf } from "../machine/engine/local-sandbox.ts"
import { respond } from "../machine/protocols/stream.ts"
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
    const open = new Map<number, () => void>()
    const close = (port: number): void => {
      open.get(port)?.()
      open.delete(port)
    }
    yield* Effect.addFinalizer(() => Effect.sync(() => [...open.keys()].forEach(close)))
    const look = () => {
      const published = publishedPorts(paced)
      for (const port of open.keys()) if (!published.has(port)) close(port)
      for (const port of published) {
        if (open.has(port)) continue
        const sockets = new Set<Socket>()
        const pages = pageServer(paced, port)
        const server = createTcpServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
          sockets.add(socket.on("close", () => sockets.delete(socket)))
          const target = streamTarget(paced, port)
          if (target) relay(paced, target, socket)
          else pages.emit("connection", socket)
        })
        // A port that is taken is not tried again as long as it is published.
        server.on("error", (error) => onUnavailable(port, error.message))
        server.listen(port, "127.0.0.1")
        open.set(port, () => {
          server.close()
          for (const socket of sockets) socket.destroy()
        })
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

function inTurn(tasks: ReadonlyArray<PublishedTask<Host>>): PublishedTask<Host> | undefined {
  const service = tasks[0]?.service ?? ""
  const turn = turns.get(service) ?? 0
  turns.set(service, turn + 1)
  return tasks[turn % tasks.length]
}

type Target = Omit<PublishedTask<Host>, "service">

const hasSockets = ({ host, container, target }: Target): boolean =>
  host.engine.servers.at(container, target).open !== undefined

/** The container behind a port, if it takes the bytes of a connection as they are. */
function streamTarget({ cluster }: PacedCluster, port: number): Target | undefined {
  const { hosts } = cluster.world
  for (const host of hosts) {
    const found = host.running && publisherOf(host.engine.containers(), port)
    if (!found) continue
    const container = host.engine.servers.published(port)
    return container && [{ host, container, target: found.target }].find(hasSockets)
  }
  return inTurn(publishedTasks(hosts, cluster.world.bestStore(), port, cluster.now).filter(hasSockets))
}

/** Joins a real connection with a simulated one. All that the client does is an input of the simulation, so a replay has it too. */
function relay(paced: PacedCluster, { host, container, target }: Target, socket: Socket): void {
  const id = randomBytes(8).toString("hex")
  const tell = (request: EngineRequest) => Effect.runFork(paced.engineRequest(host, request))
  const stop = host.engine.listen(id, ({ data }) => {
    if (data === "") socket.end()
    else if (socket.writableLength > limits.uploadBytes) socket.destroy()
    else socket.write(data, "latin1")
  })
  tell({ op: "connect", id, containerId: container.Id, port: target })
  socket.on("data", (data) => {
    if (socket.bytesRead > limits.uploadBytes) socket.destroy()
    else tell({ op: "send", id, data: data.toString("latin1") })
  })
  socket.on("end", () => tell({ op: "send", id, data: "" }))
  socket.on("error", () => {})
  socket.on("close", () => {
    stop()
    tell({ op: "disconnect", id })
  })
}

/** HTTP for servers that have no process. */
const pageServer = (paced: PacedCluster, port: number): Server =>
  createServer((request, response) => {
    Effect.runCallback(answerTo(paced, port, request), {
      onExit: (exit) => {
        const page = exit._tag === "Success" ? exit.value : undefined
        if (page === undefined) request.socket.destroy()
        else response.writeHead(page.status, page.headers).end(page.body, "latin1")
      },
    })
  })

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
    const server = host.engine.servers.published(port)
    if (server === undefined || connection?.state !== "open" || connection.server?.open) return undefined
    if (connection.server?.answer) return yield* visit(paced, host, server, request)
    return respond(connection.server, { method: "GET", path })
  }
  const server = inTurn(publishedTasks(hosts, cluster.world.bestStore(), port, cluster.now))
  if (server === undefined || hasSockets(server)) return undefined
  const { service, host, container } = server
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
