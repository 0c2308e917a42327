import dgram from "node:dgram"
import { once } from "node:events"
import http from "node:http"
import http2 from "node:http2"
import https from "node:https"
import net from "node:net"
import os from "node:os"
import tls from "node:tls"
import fc from "fast-check"
import { Redis } from "ioredis"
import { describe, expect, it, onTestFinished } from "vitest"
import { WebSocket, WebSocketServer } from "ws"
import { runElection } from "../../../../sim/chaos/election/run.ts"
import type { ElectionNode, ElectionSpec, ElectionStep } from "../../../../sim/chaos/index.ts"

type Main = (note: (what: unknown) => void, node: ElectionNode) => unknown

/** Runs n1 and n2, and returns what they have noted. */
async function play(n1: Main, n2: Main, steps: Array<ElectionStep> = [], more: Partial<ElectionSpec> = {}, seed = 1) {
  const notes: Array<string> = []
  const times: Array<number> = []
  const note = (what: unknown): void => void [notes.push(String(what)), times.push(performance.now())]
  const start: ElectionSpec["start"] = (node) => {
    const main = node.id === "n1" ? n1 : n2
    main(note, node)
    return () => ({ leads: node.id === "n1" })
  }
  const schedule = { seed, size: 2, latency_ms: 2, drift: 0, steps }
  const { failure, log } = await runElection({ timeout_ms: 200, checks: ["recovery"], start, ...more }, schedule, {
    trace: true,
  })
  expect(failure).toBeUndefined()
  return { notes, times, log }
}

/** At 50, 150, 250 and 350 ms. */
function count(send: (digit: string) => void): void {
  for (const digit of [0, 1, 2, 3]) setTimeout(() => send(String(digit)), 50 + 100 * digit)
}

const hit = (name: ElectionStep["do"], at_ms = 100): ElectionStep => ({ do: name, host: "n1", at_ms, for_ms: 200 })
const onAll = (name: ElectionStep["do"], share: number): ElectionStep => ({ do: name, share, at_ms: 0, for_ms: 300 })

const tcpServer: Main = (note) => net.createServer((socket) => socket.on("data", note)).listen(7000)
const tcpClient: Main = (note, { addresses }) => {
  const socket = net.connect(7000, addresses.n1)
  socket.on("end", () => note("end")).on("error", (error) => note(Object(error).code))
  count((digit) => socket.writable && socket.write(digit))
}

describe.each(["datagram", "stream"] as const)("sockets between nodes, beside the transport %s", (transport) => {
  it.each<[string, Array<ElectionStep>, Array<string>]>([
    ["delivers each write", [], ["0", "1", "2", "3"]],
    ["gives a process that wakes up one chunk", [hit("freeze")], ["0", "12", "3"]],
    ["ends the connections of a dead process", [hit("crash")], ["0", "end"]],
    ["resets them if it had unread data", [hit("freeze"), hit("crash", 200)], ["0", "ECONNRESET"]],
    ["refuses connections while the process is down", [hit("crash", 0)], ["ECONNREFUSED"]],
  ])("TCP %s", async (_, steps, expected) => {
    expect((await play(tcpServer, tcpClient, steps, { transport })).notes).toEqual(expected)
  })

  it("TCP holds data and the news of a crash until a partition ends", async () => {
    for (const steps of [[hit("isolate")], [hit("isolate"), hit("crash", 110)]]) {
      expect((await play(tcpServer, tcpClient, steps, { transport })).times[1]).toBeGreaterThan(300)
    }
  })

  it.each<[string, ElectionStep, string]>([
    ["loses datagrams in a partition", hit("isolate"), "03"],
    ["loses them while the process is down", hit("crash"), "03"],
    ["keeps them for a frozen process", hit("freeze"), "0123"],
    ["drops them", onAll("drop", 1), "3"],
    ["duplicates them", onAll("duplicate", 1), "0011223"],
  ])("UDP %s", async (_, step, expected) => {
    const server: Main = (note) => dgram.createSocket("udp4", note).bind(7000)
    const client: Main = () => count((digit) => dgram.createSocket("udp4").send(digit, 7000, "n1"))
    expect((await play(server, client, [step], { transport })).notes.join("")).toBe(expected)
  })
})

it("TCP delivers all data once and in order on faulty links, and the run replays", async () => {
  const steps = [onAll("drop", 0.5), onAll("duplicate", 0.5), onAll("delay", 0.5), hit("mute")]
  const property = fc.asyncProperty(fc.nat(), async (seed) => {
    const first = await play(tcpServer, tcpClient, steps, {}, seed)
    expect(first.notes.join("")).toBe("0123")
    expect(await play(tcpServer, tcpClient, steps, {}, seed)).toEqual(first)
  })
  await fc.assert(property, { numRuns: 20 })
})

it("a run over ws has the same trace each time", async () => {
  const server: Main = () => new WebSocketServer({ port: 7000 })
  const client: Main = (note) => new WebSocket("ws://n1:7000").on("open", () => note("open"))
  expect(await play(server, client)).toEqual({ ...(await play(server, client)), notes: ["open"] })
})

it("the kernel of a frozen process accepts connections", async () => {
  const client: Main = (note) => setTimeout(() => net.connect(7000, "n1", () => note("connected")), 150)
  expect((await play(tcpServer, client, [hit("freeze")])).times[0]).toBeLessThan(160)
})

it("a server on localhost is not reachable from other nodes", async () => {
  expect((await play(() => net.createServer().listen(7000, "localhost"), tcpClient)).notes).toEqual(["ECONNREFUSED"])
})

it("a broadcast reaches every node, and a multicast the members of its group", async () => {
  const main: Main = (note, { id }) => {
    const socket = dgram.createSocket("udp4", (data) => note(`${id} ${data}`))
    socket.bind(7000, () => {
      if (id === "n1") return socket.addMembership("239.1.1.1")
      socket.setBroadcast(true)
      socket.send("all", 7000, "255.255.255.255")
      socket.send("group", 7000, "239.1.1.1")
    })
  }
  expect((await play(main, main)).notes.sort()).toEqual(["n1 all", "n1 group", "n2 all"])
})

it("nodes use HTTP beside Redis, with their own addresses and clocks", async () => {
  const server: Main = () => http.createServer(({ socket }, response) => response.end(socket.remoteAddress)).listen(80)
  const client: Main = async (note) => {
    const response = await fetch("http://n1/")
    note(await response.text())
    note(os.networkInterfaces().eth0?.[0]?.address)
    note(response.headers.get("date"))
    note(await new Redis().ping())
  }
  const { notes } = await play(server, client, [], { store: "redis" })
  expect(notes).toEqual(["::ffff:192.0.2.12", "192.0.2.12", "Tue, 01 Jan 2030 00:00:00 GMT", "PONG"])
})

it("a run leaves no connection in Node's global agent", async () => {
  const before = Object.keys(http.globalAgent.sockets)
  await play(tcpServer, () => http.get("http://n1:7000"))
  expect(Object.keys(http.globalAgent.sockets)).toEqual(before)
})

it.each<[string, () => unknown]>([
  ["TLS", () => https.createServer().listen(0, "127.0.0.1")],
  ["TLS", () => https.get("https://n1:7000")],
  ["TLS", () => tls.connect({ socket: net.connect(7000, "n1") })],
  ["HTTP/2", () => http2.connect("http://n1:7000")],
  ["HTTP/2", () => http2.createServer().listen(0, "127.0.0.1")],
  ["UDP over IPv6", () => dgram.createSocket("udp6")],
  ["listening on a Unix socket", () => net.createServer().listen("missing/socket")],
])("the test ends at %s", async (what, main) => {
  await expect(play(tcpServer, main)).rejects.toThrow(`not simulated: ${what}`)
})

describe('with allow: ["outside"]', () => {
  const allow = ["outside"] as const
  const idle: Main = () => {}

  it("listeners, UDP sockets and interfaces are real", async () => {
    const metrics = dgram.createSocket("udp4")
    onTestFinished(() => void metrics.close())
    await once(metrics.bind(0, "127.0.0.1"), "listening")
    const received = once(metrics, "message")
    let port = 0
    const main: Main = (note) => {
      const socket = dgram.createSocket("udp4")
      const server: net.Server = net.createServer().listen(0, "127.0.0.1", () => {
        port = Object(server.address()).port
      })
      onTestFinished(() => void [socket.close(), server.close()])
      socket.send("up", metrics.address().port, "127.0.0.1")
      note(os.networkInterfaces().eth0?.[0]?.address)
    }
    expect((await play(main, idle, [], { allow })).notes).not.toContain("192.0.2.11")
    expect(String((await received)[0])).toBe("up")
    await once(net.connect(port, "127.0.0.1").end(), "connect")
  })

  it("a real socket sends nothing to a node's name", async () => {
    const main: Main = () => dgram.createSocket({ type: "udp4", lookup() {} }).send("x", 7000, "n2")
    await expect(play(main, idle, [], { allow })).rejects.toThrow("Set simulateSockets")
  })

  it("simulateSockets lets nodes reach each other", async () => {
    expect((await play(tcpServer, tcpClient, [], { allow, simulateSockets: true })).notes.join("")).toBe("0123")
  })
})
