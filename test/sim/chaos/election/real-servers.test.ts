// Nodes use what the test has connected to real servers on loopback. Each test is judged by what its server received.
import dgram from "node:dgram"
import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import http from "node:http"
import http2 from "node:http2"
import net, { type AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { PassThrough, Readable, Writable } from "node:stream"
import { pipeline } from "node:stream/promises"
import tls from "node:tls"
import { createClient } from "@redis/client"
import fc from "fast-check"
import { Redis } from "ioredis"
import { describe, expect, it, onTestFinished } from "vitest"
import { assertElection, type ElectionSpec, sometimes } from "../../../../sim/chaos/index.ts"
import { pg, postgresJs, tryLater } from "../../../../testbed/elections.ts"
import { eventually } from "../../../support/eventually.ts"

const host = "127.0.0.1"
const refusal = /^not simulated: .* that no node .*\n\(n1 sent nothing\. Create the client in start/

/** One node, which leads, runs `main` and swallows its errors. */
function play(main: () => unknown, more: Partial<ElectionSpec> = {}) {
  const start: ElectionSpec["start"] = () => {
    ;(async () => main())().catch(tryLater)
    return () => ({ leads: true })
  }
  const schedule = { seed: 1, size: 1, latency_ms: 1, drift: 0, steps: [] }
  return assertElection(fc, { timeout_ms: 1_000, store: "redis", checks: ["recovery"], start, ...more }, { schedule })
}

async function listen(server: net.Server): Promise<number> {
  await once(server.listen(0, host), "listening")
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** Keeps all that a server receives. `answer` gives its reply to each piece. */
function record(server: net.Server, answer = (_: string): string => "", event = "connection") {
  let received = ""
  server.on(event, (socket: net.Socket) => {
    onTestFinished(() => void socket.destroy())
    socket.setEncoding("latin1").on("error", tryLater)
    socket.on("data", (data: string) => {
      received += data
      socket.write(answer(data), "latin1")
    })
  })
  return () => received
}

async function expectOnlyOutsideWrite(socket: net.Socket, received: () => string): Promise<void> {
  socket.end("outside")
  await once(socket.resume(), "close")
  expect(received()).toBe("outside")
}

describe("a node that writes to a socket of the test ends the test, and sends nothing", () => {
  async function connecting() {
    const server = net.createServer()
    const received = record(server)
    return { socket: net.connect(await listen(server), host).on("error", tryLater), received }
  }

  /** Each runs outside the node, and returns what the node does. */
  it.each<[string, (socket: net.Socket) => () => unknown]>([
    ["write", (socket) => () => socket.write("node")],
    ["end", (socket) => () => socket.end("node")],
    ["a timer", (socket) => () => setTimeout(() => socket.write("node"), 500)],
    ["a corked socket", (socket) => () => [socket.cork(), socket.write("node")]],
    ["a pipeline", (socket) => () => pipeline(Readable.from(["node"]), socket)],
    ["a write that was bound early", (socket) => () => Writable.prototype.write.call(socket, "node", "utf8")],
    ["a TLS handshake", (socket) => () => tls.connect({ socket })],
    [
      "a corked stream that is piped into it",
      (socket) => {
        const stream = new PassThrough()
        stream.cork()
        stream.pipe(socket)
        return () => stream.write("node")
      },
    ],
  ])("with %s", async (_, prepare) => {
    const { socket, received } = await connecting()
    await once(socket, "connect")
    await expect(play(prepare(socket))).rejects.toThrow(refusal)
    await expectOnlyOutsideWrite(socket, received)
  })

  it("if the socket is still connecting", async () => {
    const server = net.createServer()
    const received = record(server)
    let resolve = (): void => {}
    const lookup: net.LookupFunction = (_, __, found) => {
      resolve = () => found(null, host, 4)
    }
    const socket = net.connect({ port: await listen(server), host: "slow.invalid", family: 4, lookup })
    await expect(play(() => socket.write("node"))).rejects.toThrow("no node opened (still connecting)")
    resolve()
    await expectOnlyOutsideWrite(socket, received)
  })

  it("over a Unix socket, in a search without a store", async () => {
    const folder = mkdtempSync(join(tmpdir(), "drydock-socket-"))
    const server = net.createServer().listen(join(folder, "socket"))
    onTestFinished(() => void server.close(() => rmSync(folder, { recursive: true })))
    const received = record(server)
    const socket = net.connect(join(folder, "socket"))
    const start: ElectionSpec["start"] = ({ id }) => {
      socket.write(id)
      return () => ({ leads: true })
    }
    const search = assertElection(fc, { timeout_ms: 100, checks: ["overlap"], allow: ["outside"], start })
    await expect(search).rejects.toThrow(refusal)
    await expectOnlyOutsideWrite(socket, received)
  })

  it("over TLS", async () => {
    const psk = Buffer.alloc(32, 1)
    const server = tls.createServer({ pskCallback: () => psk })
    const received = record(server, undefined, "secureConnection")
    const pskCallback = () => ({ psk, identity: "test" })
    const socket = tls.connect({ host, port: await listen(server), pskCallback, checkServerIdentity: () => undefined })
    await once(socket, "secureConnect")
    await expect(play(() => socket.write("node"))).rejects.toThrow(refusal)
    await expectOnlyOutsideWrite(socket, received)
  })

  it("over HTTP/2", async () => {
    const paths: Array<string> = []
    const server = http2.createServer(({ url }, response) => response.end(String(paths.push(url))))
    const session = http2.connect(`http://${host}:${await listen(server)}`)
    onTestFinished(() => session.destroy())
    await expect(play(() => session.request({ ":path": "/node" }))).rejects.toThrow(refusal)
    const request = session.request({ ":path": "/outside", ":method": "POST" })
    await expect(play(() => request.write("node"))).rejects.toThrow(refusal)
    await once(request.end().resume(), "close")
    expect(paths).toEqual(["/outside"])
  })

  it("over an agent's idle connection", async () => {
    const paths: Array<unknown> = []
    const port = await listen(http.createServer(({ url }, response) => response.end(String(paths.push(url)))))
    const agent = new http.Agent({ keepAlive: true })
    onTestFinished(() => agent.destroy())
    const get = (path: string) =>
      once(
        http.get({ host, port, path, agent }, (response) => response.resume()),
        "close",
      )
    await get("/before")
    await expect(play(() => get("/node"))).rejects.toThrow("made an HTTP request")
    await get("/after")
    expect(paths).toEqual(["/before", "/after"])
  })

  it("over UDP, also from a socket of its own", async () => {
    const received: Array<string> = []
    const socket = dgram.createSocket("udp4", (data) => received.push(String(data)))
    onTestFinished(() => void socket.close())
    await once(socket.bind(0, host), "listening")
    const { port } = socket.address()
    await expect(play(() => socket.send("node", port, host))).rejects.toThrow(refusal)
    const own = () => dgram.createSocket({ type: "udp4", lookup: (_, __, found) => found(null, host, 4) }).unref()
    await expect(play(() => own().send("own", port, host))).rejects.toThrow("opened a UDP socket")
    socket.send("outside", port, host)
    await eventually("a datagram arrives", () => received.length > 0)
    expect(received).toEqual(["outside"])
  })
})

describe("a node that uses a client of the test ends the test, and the client still works", () => {
  interface Client {
    connect(): Promise<unknown>
    send(text: string): Promise<unknown>
    close(): unknown
  }

  const answerRedis = (data: string): string => "+OK\r\n".repeat(data.match(/^\*\d+\r$/gm)?.length ?? 0)
  /** A query gets ReadyForQuery, and a login gets AuthenticationOk before that. */
  const answerPostgres = (data: string): string => `${data[0] === "\0" ? "R\0\0\0\b\0\0\0\0" : ""}Z\0\0\0\x05I`

  function ioredis(port: number, enableAutoPipelining = false): Client {
    const redis = new Redis({ host, port, lazyConnect: true, enableReadyCheck: false, enableAutoPipelining }).on(
      "error",
      tryLater,
    )
    return { connect: () => redis.connect(), send: (text) => redis.set(text, 1), close: () => redis.disconnect() }
  }
  function nodeRedis(port: number): Client {
    const redis = createClient({ socket: { host, port }, RESP: 2 }).on("error", tryLater)
    return { connect: () => redis.connect(), send: (text) => redis.set(text, 1), close: () => redis.destroy() }
  }
  function postgres(kind: "Client" | "Pool", port: number): Client {
    const db = new pg[kind]({ host, port, user: "app" }).on("error", tryLater)
    const connect = () => (kind === "Pool" ? db.query("first") : db.connect())
    return { connect, send: (text) => db.query(text), close: () => void db.end() }
  }

  describe.each([
    ["ioredis", ioredis, answerRedis],
    ["ioredis with automatic pipelines", (port: number) => ioredis(port, true), answerRedis],
    ["node-redis", nodeRedis, answerRedis],
    ["pg's client", (port: number) => postgres("Client", port), answerPostgres],
    ["pg's pool", (port: number) => postgres("Pool", port), answerPostgres],
  ])("%s", (name, create, answer) => {
    const states = [
      "is connected",
      "waits for its handshake",
      ...(name === "pg's pool" ? [] : ["has not connected yet"]),
    ]
    it.each(states)("that %s", async (state) => {
      const server = net.createServer({ pauseOnConnect: state === "waits for its handshake" })
      const accepted = once(server, "connection")
      const received = record(server, answer)
      const client = create(await listen(server))
      const isLazy = state === "has not connected yet"
      const connected = isLazy ? undefined : client.connect()
      if (state === "is connected") await connected

      await expect(play(() => Promise.all([isLazy && client.connect(), client.send("by a node")]))).rejects.toThrow(
        refusal,
      )
      void accepted.then(([socket]) => socket.resume())
      await (connected ?? client.connect())
      await client.send("by the test")
      client.close()
      expect(received()).toContain("by the test")
      expect(received()).not.toContain("by a node")
    })
  })

  describe.each([3, 4] as const)("postgres.js %d", (version) => {
    async function create(isPaused: boolean) {
      const server = net.createServer({ pauseOnConnect: isPaused })
      const accepted = once(server, "connection")
      const received = record(server, answerPostgres)
      const sql = postgresJs[version]({ host, port: await listen(server), user: "app", max: 1, fetch_types: false })
      onTestFinished(() => sql.end({ timeout: 0 }))
      return { sql, received, resume: () => void accepted.then(([socket]) => socket.resume()) }
    }

    it.each(["is connected", "is busy", "waits for its handshake", "has not connected yet"])(
      "that %s",
      async (state) => {
        const { sql, received, resume } = await create(state === "waits for its handshake")
        const first = state === "has not connected yet" ? undefined : sql.unsafe("first").execute()
        if (state === "is connected" || state === "is busy") await first
        const reserved = state === "is busy" ? await sql.reserve() : undefined

        await expect(play(() => sql.unsafe("by a node"), { store: "postgres" })).rejects.toThrow(refusal)
        resume()
        reserved?.release()
        await first
        await sql.unsafe("by the test")
        expect(received()).toContain("by the test")
        expect(received()).not.toContain("by a node")
      },
    )

    it.each(["begin", "reserve"])("that gets a node's %s while it waits for its handshake", async (how) => {
      const { sql, received, resume } = await create(true)
      const first = sql.unsafe("first").execute()
      let hasConnection = false
      const main = async () => {
        if (how === "begin") return sql.begin((inside) => inside.unsafe("by a node"))
        const reserved = await sql.reserve()
        hasConnection = true
        return reserved.unsafe("by a node")
      }
      await play(main, { store: "postgres" }).catch(tryLater)
      resume()
      await first
      if (how === "reserve") await eventually("the node gets its connection", () => hasConnection)
      await sql.end({ timeout: 0.05 })
      expect(received()).not.toMatch(/begin|by a node/)
    })
  })

  it("a query that a node has left waiting in a pool gets no connection of the test", async () => {
    const server = net.createServer()
    const received = record(server, answerPostgres)
    const pool = new pg.Pool({ host, port: await listen(server), user: "app", max: 1 }).on("error", tryLater)
    let taken: unknown
    const main = async () => {
      taken = await pool.connect()
      await pool.query("by a node")
    }
    await play(main, { store: "postgres" })

    Object(taken).release(true)
    await pool.query("by the test")
    void pool.end()
    expect(received()).toContain("by the test")
    expect(received()).not.toContain("by a node")
  })
})

describe("what keeps working", () => {
  it("is a socket of the test while nodes run", async () => {
    const server = net.createServer()
    const received = record(server)
    const socket = net.connect(await listen(server), host)
    await play(() => setTimeout(tryLater, 10), {
      checks: ["recovery", sometimes("writes", () => socket.bytesWritten > 0 || socket.write("during, "))],
    })
    await once(socket.end("after").resume(), "close")
    expect(received()).toBe("during, after")
  })

  it("is a pool of the test in which nodes open all connections", async () => {
    const server = net.createServer()
    const received = record(server)
    const pool = new pg.Pool({ host, port: await listen(server), user: "app" }).on("error", tryLater)
    const rows: Array<unknown> = []
    await play(async () => rows.push(...(await pool.query("select 1 as one")).rows), { store: "postgres" })
    expect(rows).toEqual([{ one: 1 }])
    expect(received()).toBe("")
  })

  it("is a socket that the test created and a node connects", async () => {
    const socket = new net.Socket()
    const replies: Array<string> = []
    socket.on("data", (data) => replies.push(String(data)))
    await play(() => socket.connect(6379, "store.invalid").write("PING\r\n"))
    expect(replies).toEqual(["+PONG\r\n"])
  })
})
