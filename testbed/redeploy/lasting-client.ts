import { createSocket } from "node:dgram"
import { Resolver } from "node:dns/promises"
import { isIP } from "node:net"
import { setTimeout as pause } from "node:timers/promises"
import { WebSocket } from "ws"
import { message_bytes } from "./server.ts"

/*
 * Clients that keep their socket. The program runs in the network namespace of a container or a machine, and prints a
 * line of JSON for each answer and for each WebSocket that broke.
 */

export interface LastingTarget {
  readonly protocol: "udp" | "websocket"
  /** An address, or a name that the container's name server knows. */
  readonly host: string
  readonly port: number
}

/** `target`: its index. */
export type LastingReport = { readonly target: number } & ({ readonly answer: string } | { readonly failure: string })

const pause_ms = 300
/** No demand on speed: the machine may be busy. */
const answer_ms = 30_000
/** The code with which a server that is about to exit closes a WebSocket. */
const goingAway = 1001

const resolver = new Resolver()
resolver.setServers(["127.0.0.11"])

const report = (what: LastingReport) => process.stdout.write(`${JSON.stringify(what)}\n`)

async function resolve(host: string): Promise<string> {
  if (isIP(host)) return host
  for (;;) {
    const [address] = await resolver.resolve4(host).catch(() => [])
    if (address !== undefined) return address
    await pause(pause_ms)
  }
}

/** Datagrams may be lost, so nothing counts as a failure: it has to get answers again. */
async function sendDatagrams({ host, port }: LastingTarget, target: number): Promise<void> {
  const address = await resolve(host)
  const socket = createSocket("udp4")
  socket.on("error", () => undefined)
  socket.on("message", (answer) => report({ target, answer: String(answer) }))
  setInterval(() => socket.send("?", port, address, () => undefined), pause_ms)
}

/** Resolves when the WebSocket is closed. */
const useWebSocket = (url: string, target: number): Promise<void> =>
  new Promise((done) => {
    const socket = new WebSocket(url)
    let reason = ""
    const late = setTimeout(() => {
      reason = "no answer"
      socket.terminate()
    }, answer_ms)
    const send = (): void => {
      if (socket.readyState === WebSocket.OPEN) socket.send(Buffer.alloc(message_bytes))
    }
    socket.on("open", send)
    socket.on("message", () => {
      late.refresh()
      report({ target, answer: "message" })
      setTimeout(send, pause_ms)
    })
    socket.on("error", ({ message }) => {
      reason ||= message
    })
    socket.on("close", (code) => {
      clearTimeout(late)
      if (code !== goingAway) report({ target, failure: reason || `closed with ${code}` })
      done()
    })
  })

async function keepWebSocket({ host, port }: LastingTarget, target: number): Promise<void> {
  for (;;) {
    await useWebSocket(`ws://${await resolve(host)}:${port}`, target)
    await pause(pause_ms)
  }
}

// The test has ended.
process.stdout.on("error", () => process.exit())
process.stdin.on("end", () => process.exit()).resume()
const targets: ReadonlyArray<LastingTarget> = JSON.parse(process.argv[2] ?? "")
for (const [index, one] of targets.entries()) void (one.protocol === "udp" ? sendDatagrams : keepWebSocket)(one, index)
