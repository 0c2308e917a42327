// Each case runs on real sockets on loopback, and on those of a simulated node, and must give the same result.
import dgram from "node:dgram"
import { type EventEmitter, once } from "node:events"
import http from "node:http"
import net, { type AddressInfo } from "node:net"
import { buffer, text } from "node:stream/consumers"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { WebSocket, WebSocketServer } from "ws"
import { assertElection, type ElectionSpec } from "../../../../sim/chaos/index.ts"
import { reservePorts } from "../../../support/ports.ts"

type Case = (host: string) => Promise<unknown>

const freePort = await reservePorts()
const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i))
const errorOf = async (emitter: EventEmitter): Promise<string> => (await once(emitter, "error"))[0].code

async function listen(server: net.Server, host: string): Promise<number> {
  await once(server.listen(0, host), "listening")
  return (server.address() as AddressInfo).port
}

async function pair(host: string, allowHalfOpen = false) {
  const server = net.createServer({ allowHalfOpen })
  const client = net.connect({ port: await listen(server, host), host, allowHalfOpen })
  const [[accepted]] = await Promise.all([once(server, "connection"), once(client, "connect")])
  return { client, accepted: accepted as net.Socket, server: server.close() }
}

async function bound(host: string) {
  const socket = dgram.createSocket("udp4")
  await new Promise<void>((resolve) => socket.bind(0, host, resolve))
  return { socket, port: socket.address().port }
}

const cases: Array<[string, unknown, Case]> = [
  [
    "carry every byte in order",
    bytes,
    async (host) => {
      const { client, accepted } = await pair(host)
      accepted.pipe(accepted)
      for (const byte of bytes) client.write(Buffer.of(byte))
      return buffer(client.end())
    },
  ],
  [
    "agree on their addresses",
    [true, true, "IPv4"],
    async (host) => {
      const { client, accepted } = await pair(host)
      client.end()
      return [client.localPort === accepted.remotePort, accepted.remoteAddress === host, client.remoteFamily]
    },
  ],
  [
    "answer on a half-open connection",
    ["late", 4, 3],
    async (host) => {
      const { client, accepted } = await pair(host, true)
      accepted.resume().on("end", () => accepted.end("late"))
      return [await text(client.end("ask")), client.bytesRead, client.bytesWritten]
    },
  ],
  [
    "end when the peer is destroyed",
    ["end", "finish", "close"],
    async (host) => {
      const { client, accepted } = await pair(host)
      const events: Array<string> = []
      for (const name of ["end", "finish", "close"]) client.on(name, () => events.push(name))
      accepted.destroy()
      await once(client, "close")
      return events
    },
  ],
  [
    "report a reset",
    "ECONNRESET",
    async (host) => {
      const { client, accepted } = await pair(host)
      accepted.resetAndDestroy()
      return errorOf(client)
    },
  ],
  [
    "fail writes to a closed peer",
    "EPIPE",
    async (host) => {
      const { client, accepted } = await pair(host, true)
      accepted.destroy()
      await once(client, "end")
      const timer = setInterval(() => client.write("x"), 5)
      return errorOf(client).finally(() => clearInterval(timer))
    },
  ],
  ["are refused at a closed port", "ECONNREFUSED", (host) => errorOf(net.connect(freePort, host))],
  [
    "fail a write that waits for a refused connection",
    true,
    (host) =>
      new Promise((resolve) =>
        net
          .connect(freePort, host)
          .on("error", () => {})
          .write("x", (error) => resolve(Boolean(error))),
      ),
  ],
  [
    "cannot listen twice at a port",
    "EADDRINUSE",
    async (host) => {
      const first = net.createServer()
      return errorOf(net.createServer().listen(await listen(first, host), host)).finally(() => first.close())
    },
  ],
  [
    "keep a closed server until an idle connection times out",
    true,
    async (host) => {
      const { client, accepted, server } = await pair(host)
      client.setTimeout(20, () => client.end())
      await once(server, "close")
      return accepted.destroyed
    },
  ],
  [
    "serve fetch",
    ["vote", true],
    async (host) => {
      const server = http.createServer((request, response) => request.pipe(response))
      const response = await fetch(`http://${host}:${await listen(server, host)}`, { method: "POST", body: "vote" })
      const result = [await response.text(), response.headers.has("date")]
      server.close().closeAllConnections()
      await once(server, "close")
      return result
    },
  ],
  [
    "reuse an HTTP connection",
    1,
    async (host) => {
      const server = http.createServer(({ socket }, response) => response.end(String(socket.remotePort)))
      const options = {
        host,
        port: await listen(server, host),
        agent: new http.Agent({ keepAlive: true, maxSockets: 1 }),
      }
      const get = async () => text((await once(http.get(options), "response"))[0])
      const ports = new Set([await get(), await get()])
      await once(server.close(), "close")
      return ports.size
    },
  ],
  [
    "carry WebSockets",
    "4000,hello",
    async (host) => {
      const server = http.createServer()
      new WebSocketServer({ server }).on("connection", (peer) =>
        peer.on("message", (data) => peer.close(4000, String(data))),
      )
      const client = new WebSocket(`ws://${host}:${await listen(server, host)}`)
      client.on("open", () => client.send("hello"))
      return String(await once(client, "close").finally(() => server.close()))
    },
  ],
  [
    "answer the sender of a datagram",
    ["bc", 2, true],
    async (host) => {
      const [a, b] = [await bound(host), await bound(host)]
      b.socket.on("message", (data, from) => b.socket.send(data, 1, 2, from.port, from.address))
      a.socket.connect(b.port, host, () => a.socket.send(["a", "bcd"]))
      const [data, from] = await once(a.socket, "message")
      for (const { socket } of [a, b]) await once(socket.close(), "close")
      return [String(data), from.size, from.port === b.port]
    },
  ],
  [
    "refuse a datagram that is too long",
    "EMSGSIZE",
    async (host) => {
      const { socket, port } = await bound(host)
      const error = await new Promise((resolve) => socket.send(Buffer.alloc(65_508), port, host, resolve))
      socket.close()
      return Object(error).code
    },
  ],
  [
    "cannot bind a UDP port twice",
    "EADDRINUSE",
    async (host) => {
      const { socket, port } = await bound(host)
      const second = dgram.createSocket("udp4")
      const code = errorOf(second)
      second.bind(port, host)
      return code.finally(() => [socket.close(), second.close()])
    },
  ],
]

async function inNode(act: Case): Promise<unknown> {
  let result: unknown
  const start: ElectionSpec["start"] = async ({ address }) => {
    result = await act(address)
    return () => ({ leads: true })
  }
  const schedule = { seed: 1, size: 1, latency_ms: 2, drift: 0, steps: [] }
  await assertElection(fc, { timeout_ms: 100, checks: ["recovery"], start }, { schedule })
  return result
}

describe.each([
  ["simulated", inNode],
  ["real", (act: Case) => act("127.0.0.1")],
])("%s sockets", (_, run) => {
  it.each(cases)("%s", async (_, expected, act) => {
    expect(await run(act)).toEqual(expected)
  })
})
