import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Result from "effect/Result"
import * as Scope from "effect/Scope"
import { randomBytes } from "../../core/platform/crypto.ts"
import type { SimulatedContainer } from "../../machine/engine/container.ts"
import type { EngineRequest } from "../../machine/engine/engine-request.ts"
import { publisherOf } from "../../machine/engine/local-sandbox.ts"
import { formatRequest, message_max, parseResponse } from "../../machine/http/message.ts"
import type { AppRequest, AppResponse } from "../../machine/http/request.ts"
import { respond } from "../../machine/http/stream.ts"
import type { Host } from "../cluster/host.ts"
import { type PublishedTask, publishedTasks } from "../cluster/published-tasks.ts"
import type { World } from "../cluster/world.ts"
import { localEngineOf } from "./local-engine.ts"
import type { PacedCluster } from "./paced-cluster.ts"

// A client outside a simulated cluster, at one of its published ports. It needs no real sockets, so the web page uses it too.

/** How many requests went to each service. */
const turns = new Map<string, number>()

function inTurn(tasks: ReadonlyArray<PublishedTask<Host>>): PublishedTask<Host> | undefined {
  const service = tasks[0]?.service ?? ""
  const turn = turns.get(service) ?? 0
  turns.set(service, turn + 1)
  return tasks[turn % tasks.length]
}

export type Target = Omit<PublishedTask<Host>, "service">

const hasSockets = ({ host, container, target }: Target): boolean =>
  host.engine.servers.at(container, target).open !== undefined

/** The hosts whose tasks answer at a host's ports, through the routing mesh. */
const meshOf = ({ hosts, network }: World, at: Host | undefined): ReadonlyArray<Host> =>
  hosts.filter((host) => !at || (at.running && at.role && (host === at || network.connected(at.name, host.name))))

/** The container behind a port, if it takes the bytes of a connection as they are. Without `at`, the port may be any host's. */
export function streamTarget({ cluster }: PacedCluster, port: number, at?: Host): Target | undefined {
  const hosts = meshOf(cluster.world, at)
  for (const host of at ? [at] : hosts) {
    const found = host.running && publisherOf(host.engine.containers(), port)
    if (!found) continue
    const container = host.engine.servers.published(port)
    return container && [{ host, container, target: found.target }].find(hasSockets)
  }
  return inTurn(publishedTasks(hosts, cluster.world.bestStore(), port, cluster.now).filter(hasSockets))
}

/** Opens a connection; "" ends it in one direction. All that the client does is an input of the simulation, so a replay has it too. */
export function connect(
  paced: PacedCluster,
  { host, container, target }: Target,
  hear: (data: string) => void,
): { send(data: string): void; close(): void } {
  const id = randomBytes(8).toString("hex")
  const scope = Scope.makeUnsafe()
  const tell = (request: EngineRequest) =>
    void Effect.runFork(paced.engineRequest(host, request)).pipe(Fiber.runIn(scope))

  const stop = host.engine.listen(id, ({ data }) => hear(data))
  tell({ op: "connect", id, containerId: container.Id, port: target })
  return {
    send: (data) => tell({ op: "send", id, data }),
    close() {
      stop()
      tell({ op: "disconnect", id })
      // The requests are applied by now. Only the waits for their answers end.
      void Effect.runPromise(Scope.close(scope, Exit.void))
    },
  }
}

/** One HTTP request, to whatever is behind a port. Undefined: no response came. */
export async function fetchFrom(
  paced: PacedCluster,
  port: number,
  request: AppRequest,
  at?: Host,
): Promise<AppResponse | undefined> {
  const target = streamTarget(paced, port, at)
  if (target === undefined) return Effect.runPromise(answerTo(paced, port, request, at))
  let close = () => {}
  return new Promise<AppResponse | undefined>((resolve) => {
    let received = ""
    const connection = connect(paced, target, (data) => {
      received += data
      const response = parseResponse(received, request.method, data === "")
      if (response || data === "" || received.length > message_max) resolve(response)
    })
    close = connection.close
    connection.send(formatRequest(request))
  }).finally(close)
}

const plain = { "Content-Type": "text/plain" }

/** Of a server that has no process. Undefined: nobody accepts the connection. */
export const answerTo = Effect.fnUntraced(function* (
  paced: PacedCluster,
  port: number,
  request: AppRequest,
  at?: Host,
) {
  const { cluster } = paced
  const hosts = meshOf(cluster.world, at)
  for (const host of at ? [at] : hosts) {
    const found = host.running && publisherOf(host.engine.containers(), port)
    if (!found) continue
    const connection = host.engine.servers.sandbox(found.container)?.connect("127.0.0.1", found.target)
    const server = host.engine.servers.published(port)
    if (server === undefined || connection?.state !== "open" || connection.server?.open) return undefined
    if (host.engine.servers.answering(server).answer) return yield* visit(paced, host, server, request)
    return respond(connection.server, request)
  }
  const server = inTurn(publishedTasks(hosts, cluster.world.bestStore(), port, cluster.now))
  if (server === undefined || hasSockets(server)) return undefined
  const { service, host, container } = server
  if (host.engine.servers.answering(container).answer) return yield* visit(paced, host, container, request)
  return { status: 200, headers: plain, body: `Service: ${service}\nTask: ${container.Name}\nNode: ${host.name}\n` }
})

/** Lets a client ask an application, which may change what is in its container: so it is an input of the simulation. */
const visit = (
  paced: PacedCluster,
  host: Host,
  { Id: containerId }: SimulatedContainer,
  { headers: _, ...request }: AppRequest,
) =>
  Effect.map(
    localEngineOf(paced, host).request({ op: "visit", containerId, request }),
    (answer) => Result.getOrUndefined(answer)?.response,
  )
