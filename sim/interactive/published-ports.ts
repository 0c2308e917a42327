import { createServer, type Server, type Socket } from "node:net"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import { limits } from "../../core/limits.ts"
import type { Applied } from "../../core/store/change.ts"
import { isUp } from "../docker/engine/containers/container.ts"
import { substituteFor } from "./moved-ports.ts"
import type { PacedCluster } from "./paced-cluster.ts"
import { connectPaced } from "./paced-ports.ts"

/** How often the published ports are compared with those that are open; containers that start open theirs at once. */
const look_ms = 250

export interface PortOptions {
  /** Called when a port needs root, and another one has been opened in its place. */
  readonly onMoved?: (port: number, local: number) => void
  /** Starts a server on a port of this machine. */
  readonly listen?: (server: Server, port: number) => void
}

const listenOnLoopback = (server: Server, port: number): void => void server.listen(port, "127.0.0.1")

/**
 * Opens the published ports of a simulated cluster on this machine's loopback, so that `curl localhost:8080` and a browser reach its containers. A
 * port of a service leads to its tasks in turn, through the routing mesh. `onUnavailable` is called once for each port that cannot be opened.
 */
export const servePublishedPorts = (
  paced: PacedCluster,
  onUnavailable: (port: number, reason: string) => void,
  { onMoved = () => {}, listen = listenOnLoopback }: PortOptions = {},
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.gen(function* () {
    const { world } = paced.cluster
    const { closedPorts, movedPorts } = world
    const open = new Map<number, () => void>()
    const close = (port: number): void => {
      open.get(port)?.()
      open.delete(port)
      movedPorts.delete(port)
    }
    yield* Effect.addFinalizer(() => Effect.sync(() => [...open.keys()].forEach(close)))
    world.tryPort = async (port) =>
      open.has(port) && !movedPorts.has(port) ? closedPorts.get(port) : tryListening(port)
    const look = () => {
      const published = publishedPorts(paced)
      for (const port of open.keys()) if (!published.has(port)) close(port)
      // A port that is published takes its number back from a substitute.
      for (const [port, local] of movedPorts) if (published.has(local)) close(port)
      for (const port of closedPorts.keys()) if (!published.has(port)) closedPorts.delete(port)
      for (const port of published) {
        if (open.has(port)) continue
        const sockets = new Set<Socket>()
        const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
          sockets.add(socket.on("close", () => sockets.delete(socket)))
          relay(paced, port, socket)
        })
        let substitutes: Array<number> | undefined
        server.on("error", ({ message, code }: NodeJS.ErrnoException) => {
          // 0 asks for any free port.
          if (code === "EACCES") substitutes ??= [substituteFor(port), 0].filter((other) => !published.has(other))
          const next = substitutes?.shift()
          if (next !== undefined) return listen(server, next)
          if (!closedPorts.has(port)) onUnavailable(port, message)
          closedPorts.set(port, message)
          // The next periodic look at the published ports tries this one again.
          close(port)
        })
        server.on("listening", () => {
          closedPorts.delete(port)
          const address = server.address()
          if (substitutes === undefined || typeof address !== "object" || address === null) return
          movedPorts.set(port, address.port)
          onMoved(port, address.port)
        })
        listen(server, port)
        open.set(port, () => {
          server.close()
          for (const socket of sockets) socket.destroy()
        })
      }
    }
    const deaf = world.listen((_, { Type, Action }) => {
      if (Type === "container" && Action === "start") queueMicrotask(look)
    })
    yield* Effect.addFinalizer(() => Effect.sync(deaf))
    // Ports open as soon as a service publishes them, because a detached deploy asks about them before any container
    // starts.
    const stopObserving = world.observe((_, output) => {
      if (output.type === "applied" && output.changes.some(publishesPorts)) queueMicrotask(look)
    })
    yield* Effect.addFinalizer(() => Effect.sync(stopObserving))
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.sync(look), Effect.sleep(look_ms))))
  })

const tryListening = (port: number): Promise<string | undefined> =>
  new Promise((resolve) => {
    const server = createServer().on("error", ({ message }) => resolve(message))
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(undefined)))
  })

const publishesPorts = (change: Applied): boolean =>
  change.table === "services" && Boolean(change.after?.Endpoint?.Ports?.length)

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

/** Joins a real connection with a simulated one. */
function relay(paced: PacedCluster, port: number, socket: Socket): void {
  const receive = (data: string): void => {
    if (data === "") socket.end()
    else if (socket.writableLength > limits.uploadBytes) socket.destroy()
    else socket.write(data, "latin1")
  }
  const connection = connectPaced(paced, { port }, { data: receive, failed: () => socket.destroy() })
  socket.on("data", (data) => {
    if (socket.bytesRead > limits.uploadBytes) socket.destroy()
    else connection.send(data.toString("latin1"))
  })
  socket.on("end", () => connection.send(""))
  socket.on("error", () => {})
  socket.on("close", connection.close)
}
