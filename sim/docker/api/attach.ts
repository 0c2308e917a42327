import type { IncomingMessage, Server } from "node:http"
import type { Duplex } from "node:stream"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import { createWebSocketStream, WebSocketServer } from "ws"
import { atLeast } from "../../../core/api-version.ts"
import type { ApiError } from "../../../core/errors.ts"
import { isTaskExec } from "../../../nodes/api/drydock/task-exec.ts"
import { onUpgrade } from "../../../nodes/api/http/connections.ts"
import { type Json, objectAt } from "../../../nodes/api/http/json.ts"
import { apiVersion, splitVersion } from "../../../nodes/api/http/protocol-version.ts"
import { refuseUpgrade } from "../../../nodes/api/http/refuse-upgrade.ts"
import { containerAttachment, converse, execAttachment } from "./attachment.ts"
import { named } from "./body.ts"
import { buildKitOf, buildKitTarget } from "./buildkit/serve.ts"
import type { LocalEngine, SimulatedGateway } from "./local-engine.ts"
import { serveTaskExec } from "./task-exec.ts"

/** Matches the requests that hijack their connection for a process's standard streams. */
const target = /^\/(containers|exec)\/([^/?]+)\/(attach|attach\/ws|start)(?:\?(.*))?$/

/**
 * The pause between the head of the response and the first output. Clients such as docker-py lose what arrives with the
 * head, and rely on the time that a real process takes to start. Those written in Go do not.
 */
const pause_ms = 50

const webSockets = new WebSocketServer({ noServer: true, clientTracking: false, maxPayload: 2 ** 20 })

/**
 * Serves HTTP upgrades for `docker attach`, `docker exec` and builds. `refused` applies the server's access checks.
 * `context` has the server's clock and scheduler, if they are not Effect's own.
 */
export function serveUpgrades(
  server: Server,
  gateway: SimulatedGateway,
  refused: (request: IncomingMessage) => ApiError | undefined,
  context: Context.Context<never> = Context.empty(),
  /** The gateway through which the tasks of other nodes are reached. */
  manager: () => SimulatedGateway = () => gateway,
): void {
  const { engine } = gateway
  const openBuildKit = buildKitOf(engine)
  const urlOf = ({ url = "" }: IncomingMessage): string => splitVersion(url).url
  onUpgrade(
    server,
    (request) => buildKitTarget.test(urlOf(request)) || target.test(urlOf(request)) || isTaskExec(request),
    (request, socket, head) => {
      const error = refused(request)
      if (error) refuseUpgrade(socket, error)
      else if (buildKitTarget.test(urlOf(request))) openBuildKit(request, socket, head)
      else {
        const gone = new AbortController()
        socket.once("close", () => gone.abort())
        const session = isTaskExec(request)
          ? serveTaskExec(manager(), request, socket, head)
          : open(engine, request, socket, head)
        Effect.runForkWith(context)(session, { signal: gone.signal })
      }
    },
  )
}

const open = (engine: LocalEngine, request: IncomingMessage, socket: Duplex, head: Buffer): Effect.Effect<void> =>
  Effect.gen(function* () {
    const { version = apiVersion, url } = splitVersion(request.url ?? "")
    const [, kind, name = "", action, search] = target.exec(url) ?? []
    const query = new URLSearchParams(search)
    socket.on("error", () => socket.destroy())
    const length = Math.min(Number(request.headers["content-length"] ?? 0), 65_536)
    const body = parsed(yield* readBody(socket, head, length))
    const attachment = yield* kind === "exec"
      ? execAttachment(engine, name, body)
      : containerAttachment(engine, decodeURIComponent(name), (key) => query.get(key) ?? undefined)
    if (action === "attach/ws") {
      const stream = yield* Effect.callback<Duplex>((resume) =>
        webSockets.handleUpgrade(request, socket, Buffer.of(), (one) =>
          resume(Effect.succeed(createWebSocketStream(one))),
        ),
      )
      socket.resume()
      return yield* converse(engine, { ...attachment, isRaw: true }, stream)
    }
    const type = !attachment.isRaw && atLeast(version, "1.42") ? "multiplexed" : "raw"
    socket.write(
      `HTTP/1.1 101 UPGRADED\r\nContent-Type: application/vnd.docker.${type}-stream\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n`,
    )
    yield* converse(
      engine,
      attachment,
      socket,
      attachment.awaitsStart || /^(Docker-Client|compose|Go-)/.test(request.headers["user-agent"] ?? "") ? 0 : pause_ms,
    )
  }).pipe(Effect.catch((error) => Effect.sync(() => refuseUpgrade(socket, error))))

function parsed(text: string): Json {
  try {
    return objectAt(named(JSON.parse(text)))
  } catch {
    return {}
  }
}

/** Reads the body of an upgrade request, and leaves what follows it on the paused socket. */
const readBody = (socket: Duplex, head: Buffer, length: number): Effect.Effect<string> =>
  Effect.callback((resume) => {
    let received: Buffer = Buffer.alloc(0)
    const take = (data: Buffer): void => {
      received = Buffer.concat([received, data])
      if (received.length < length) return
      // Pause the socket before `resume`, because the caller may continue at once and read the rest.
      socket.off("data", take).pause()
      if (received.length > length) socket.unshift(received.subarray(length))
      resume(Effect.succeed(received.toString("utf8", 0, length)))
    }
    socket.on("data", take)
    take(head)
  })
