import type { IncomingMessage, Server } from "node:http"
import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import { atLeast } from "../../../core/api-version.ts"
import type { ApiError } from "../../../core/errors.ts"
import { onUpgrade } from "../../../nodes/api/connections.ts"
import { objectAt } from "../../../nodes/api/json.ts"
import { frame } from "../../../nodes/api/log-frames.ts"
import { apiVersion, splitVersion } from "../../../nodes/api/protocol-version.ts"
import type { Print } from "../engine/program.ts"
import { buildKitOf, buildKitTarget } from "./buildkit/serve.ts"
import { beginExec, findExec } from "./exec.ts"
import { findContainer } from "./find.ts"
import type { LocalEngine } from "./local-engine.ts"

/** The requests by which the docker CLI leaves HTTP to type at a process and to see what it writes. */
const target = /^\/(containers|exec)\/([^/?]+)\/(attach|start)(?:\?(.*))?$/

/** The keys that leave a terminal and let its process run on: ctrl-P, ctrl-Q. */
const detachKeys = "\x10\x11"

/** Output that a client has not taken yet; one that takes too little is cut off. */
const unsent_max = 16 * 2 ** 20

/**
 * Lets clients of a server leave HTTP for `docker attach`, `docker exec` and builds, and for nothing else. `refused`: why one is not served, as
 * for any other request.
 */
export function serveUpgrades(
  server: Server,
  engine: LocalEngine,
  refused: (request: IncomingMessage) => ApiError | undefined,
): void {
  const openBuildKit = buildKitOf(engine)
  const urlOf = ({ url = "" }: IncomingMessage): string => splitVersion(url).url
  onUpgrade(
    server,
    (request) => buildKitTarget.test(urlOf(request)) || target.test(urlOf(request)),
    (request, socket, head) => {
      const error = refused(request)
      if (error) refuse(socket, error)
      else if (buildKitTarget.test(urlOf(request))) openBuildKit(request, socket, head)
      else {
        const gone = new AbortController()
        socket.once("close", () => gone.abort())
        Effect.runFork(open(engine, request, socket, head), { signal: gone.signal })
      }
    },
  )
}

/** What a client types at, and what becomes of it. */
interface Console {
  readonly id: string
  readonly tty: boolean
  /** Whether what it types is meant for the process. */
  readonly stdin: boolean
  readonly streams: ReadonlySet<Print["stream"]>
  /** What was written before. */
  readonly before?: ReadonlyArray<Print>
  /** Called once the output is heard. */
  readonly begin: Effect.Effect<void, ApiError>
  /** Comes when there will be no more output. */
  readonly ended: Effect.Effect<unknown>
}

const open = (engine: LocalEngine, request: IncomingMessage, socket: Duplex, head: Buffer): Effect.Effect<void> =>
  Effect.gen(function* () {
    const { version = apiVersion, url } = splitVersion(request.url ?? "")
    const input = new Input(socket, head, Number(request.headers["content-length"] ?? 0))
    const body = yield* input.body
    const found = yield* consoleOf(engine, url, body)
    const kind = !found.tty && atLeast(version, "1.42") ? "multiplexed" : "raw"
    const send = ({ stream, data }: Print): void => {
      if (socket.writableLength > unsent_max) socket.destroy()
      else if (found.streams.has(stream)) {
        const bytes = Buffer.from(data, "latin1")
        socket.write(found.tty ? bytes : frame(stream, bytes))
      }
    }
    const stop = engine.listen(found.id, send)
    socket.on("close", stop)
    const head101 = `HTTP/1.1 101 UPGRADED\r\nContent-Type: application/vnd.docker.${kind}-stream\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n`
    socket.write(head101)
    for (const print of found.before ?? []) send(print)
    yield* found.begin
    if (found.stdin) {
      const type = (data: string, ends = false) =>
        Effect.runFork(engine.request({ op: "input", id: found.id, data, ends }))
      input.read(
        found.tty,
        (data) => type(data),
        () => type("", true),
      )
    } else
      input.read(
        false,
        () => {},
        () => {},
      )
    yield* found.ended
    stop()
    socket.end()
  }).pipe(Effect.catch((error) => Effect.sync(() => refuse(socket, error))))

function refuse(socket: Duplex, { status, message }: ApiError): void {
  const body = `${JSON.stringify({ message })}\n`
  const lines = [
    `HTTP/1.1 ${status} Error`,
    "Content-Type: application/json",
    `Content-Length: ${Buffer.byteLength(body)}`,
  ]
  socket.on("error", () => socket.destroy())
  socket.end(`${lines.join("\r\n")}\r\nConnection: close\r\n\r\n${body}`)
}

function consoleOf(engine: LocalEngine, url: string, body: string): Effect.Effect<Console, ApiError> {
  const [, kind, id = "", , search = ""] = target.exec(url) ?? []
  const query = new URLSearchParams(search)
  const both = new Set(["stdout", "stderr"] as const)
  return Effect.gen(function* () {
    if (kind === "exec") {
      const { tty, stdin } = yield* findExec(engine, id)
      return { id, tty, stdin, streams: both, begin: beginExec(engine, id, parsed(body)), ended: engine.execEnded(id) }
    }
    const container = yield* findContainer(engine, decodeURIComponent(id))
    const { TTY: tty = false, OpenStdin = false } = container.Request.spec.ContainerSpec ?? {}
    const has = (name: string): boolean => ["1", "true", "True"].includes(query.get(name) ?? "")
    return {
      id: container.Id,
      tty,
      stdin: OpenStdin && has("stdin"),
      streams: new Set([...both].filter(has)),
      before: has("logs") ? engine.output(container.Id) : [],
      begin: Effect.void,
      ended: has("stream") ? engine.nextExit(container.Id) : Effect.void,
    }
  })
}

function parsed(text: string): object {
  try {
    return objectAt(JSON.parse(text))
  } catch {
    return {}
  }
}

/** What a client sends after its request's head: first a body, then what is typed. */
class Input {
  readonly #socket: Duplex
  #early: Buffer
  readonly #bodyLength: number

  constructor(socket: Duplex, head: Buffer, bodyLength: number) {
    this.#socket = socket
    this.#early = head
    this.#bodyLength = Math.min(bodyLength, 65_536)
    socket.on("error", () => socket.destroy())
  }

  readonly body: Effect.Effect<string> = Effect.callback((resume) => {
    const socket = this.#socket
    const take = (data: Buffer): void => {
      this.#early = Buffer.concat([this.#early, data])
      if (this.#early.length < this.#bodyLength) return
      // Before who waits goes on, which may be at once, and reads the rest.
      socket.off("data", take)
      socket.pause()
      const text = this.#early.toString("utf8", 0, this.#bodyLength)
      this.#early = this.#early.subarray(this.#bodyLength)
      resume(Effect.succeed(text))
    }
    socket.on("data", take)
    take(Buffer.alloc(0))
  })

  /** Tells what comes from now on. `detaches`: the client's keys may leave the terminal. */
  read(detaches: boolean, type: (data: string) => void, end: () => void): void {
    const socket = this.#socket
    let held = ""
    const take = (data: Buffer): void => {
      if (data.length === 0) return
      let text = held + data.toString("latin1")
      held = ""
      if (detaches && text.includes(detachKeys)) {
        socket.end()
        return
      }
      if (detaches && text.endsWith("\x10")) {
        held = "\x10"
        text = text.slice(0, -1)
      }
      if (text !== "") type(text)
    }
    take(this.#early)
    socket.on("data", take)
    socket.on("end", end)
    socket.resume()
  }
}
