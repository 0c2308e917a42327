// On Node 20, resetting a stream that has unsent data can freeze the process. So no test here may see a reset.
import { once } from "node:events"
import { type ClientHttp2Session, connect, performServerHandshake } from "node:http2"
import { createServer, connect as dial, type Socket } from "node:net"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { expect, it, onTestFinished } from "vitest"
import { GrpcClient, type Method, serveGrpc } from "../../../../../sim/docker/api/buildkit/grpc.ts"
import { eventually } from "../../../../support/eventually.ts"

const emptyMessage = Buffer.alloc(5)

/** Both ends of a connection. Like that of an HTTP server, the server's may stay half open. */
async function socketPair(): Promise<{ client: Socket; server: Socket }> {
  const listener = createServer({ allowHalfOpen: true }).listen(0, "127.0.0.1")
  await once(listener, "listening")
  const client = dial((listener.address() as { port: number }).port, "127.0.0.1")
  const [server] = await once(listener, "connection")
  listener.close()
  for (const socket of [client, server]) onTestFinished(() => void socket.on("error", () => {}).destroy())
  return { client, server }
}

async function serving(method: Method): Promise<{ session: ClientHttp2Session; socket: Socket }> {
  const { client, server } = await socketPair()
  serveGrpc(server, { "/method": method })
  return {
    session: connect("http://localhost", { createConnection: () => client }).on("error", () => {}),
    socket: client,
  }
}

const open = (session: ClientHttp2Session) =>
  session
    .request({ ":method": "POST", ":path": "/method" })
    .on("error", () => {})
    .resume()

async function statusOf(session: ClientHttp2Session, request?: Buffer): Promise<unknown> {
  const stream = open(session).end(request)
  let status: unknown
  stream.on("trailers", (trailers) => (status = trailers["grpc-status"]))
  await new Promise((resolve) => stream.on("close", resolve))
  return status
}

it("a message after the end of its call is dropped, and the call keeps its status", async () => {
  const { session } = await serving(({ send }) =>
    Effect.sync(() => {
      queueMicrotask(() => send(Buffer.from("late")))
      return Buffer.from("last")
    }),
  )
  expect(await statusOf(session, emptyMessage)).toBe("0")
})

it("a call that is closed without a request fails at once", async () => {
  const { session } = await serving(() => Effect.never)
  expect(await statusOf(session)).toBe("13")
})

it.each<[string, (call: ReturnType<typeof open>, socket: Socket) => unknown]>([
  ["cancels it", (call) => call.close(8)],
  ["closes its half of the connection", (_, socket) => socket.end()],
  ["sends what is no message", (call) => call.write(Buffer.alloc(9, 7))],
])("a call is interrupted when its client %s", async (_, leave) => {
  let state = "new"
  const { session, socket } = await serving(() => {
    state = "running"
    return Effect.onInterrupt(Effect.never, () => Effect.sync(() => (state = "interrupted")))
  })
  const call = open(session)
  call.write(emptyMessage)
  await eventually("the call runs", () => state === "running")
  leave(call, socket)
  await eventually("the call is interrupted", () => state === "interrupted")
})

it("an interrupted call to a client stops sending, and ends without a reset", async () => {
  const { client, server } = await socketPair()
  const peer = performServerHandshake(client).on("error", () => {})
  function* endless(): Generator<Uint8Array> {
    for (;;) yield Buffer.alloc(30_000)
  }
  const sending = new GrpcClient(server).stream(
    "/method",
    {},
    () => {},
    (call) => call.sendAll(endless()),
  )
  const fiber = Effect.runFork(sending)
  const [stream] = await once(peer, "stream")
  await Effect.runPromise(Fiber.interrupt(fiber))
  await once(stream.resume(), "end")
  expect(stream.closed).toBe(false)
})
