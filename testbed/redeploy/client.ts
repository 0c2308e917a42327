import { randomBytes } from "node:crypto"
import { Resolver } from "node:dns/promises"
import { connect, isIP, type Socket } from "node:net"
import { setTimeout as pause } from "node:timers/promises"
import { request_bytes } from "./server.ts"

/*
 * Asks services again and again, each on new connections and on one that is kept open. It runs in the network namespace
 * of a container or a machine, and prints a line of JSON for each failed request, and one for what went well every second.
 */

export interface Target {
  readonly service: string
  /** An address, or a name that the container's name server knows. */
  readonly host: string
  readonly port: number
}

export interface ClientOptions {
  readonly targets: ReadonlyArray<Target>
  /** Between two requests, about. */
  readonly pause_ms: number
}

export interface FailedRequest extends Target {
  readonly isKept: boolean
  /** Since 1970, in milliseconds. */
  readonly began: number
  readonly took_ms: number
  readonly reason: string
  /** The client's; absent when there was no connection to begin with. */
  readonly localPort?: number
}

export interface Requests {
  readonly requests: number
  readonly slowest_ms: number
}

/** A request without an answer by then has failed. No demand on speed: the machine may be busy. */
const answer_ms = 30_000
/** Where an engine answers its containers' questions for names. */
const nameServer = "127.0.0.11"

/** Sends a request and checks its copy. Returns the word that follows the copy. */
function exchange(socket: Socket): Promise<string> {
  return new Promise((resolve, reject) => {
    const settle = (act: () => void) => {
      socket.removeAllListeners()
      socket.on("error", () => undefined)
      socket.setTimeout(0)
      act()
    }
    const sent = randomBytes(request_bytes)
    let answer = Buffer.alloc(0)
    socket.on("data", (chunk) => {
      answer = Buffer.concat([answer, chunk])
      if (answer.length < request_bytes + "here".length) return
      const isWhole = sent.equals(answer.subarray(0, request_bytes))
      settle(() => (isWhole ? resolve(String(answer.subarray(request_bytes))) : reject(new Error("a damaged answer"))))
    })
    socket.on("error", (error) => settle(() => reject(error)))
    socket.on("close", () => settle(() => reject(new Error("closed without an answer"))))
    socket.setTimeout(answer_ms, () => settle(() => reject(new Error("no answer"))))
    socket.write(sent)
  })
}

/** Chosen here: a socket that is closed does not tell its port any more. */
let port = 0
const nextPort = (): number => 10_000 + (port++ % 20_000)

const say = (what: FailedRequest | Requests) => process.stdout.write(`${JSON.stringify(what)}\n`)

// Nobody listens any more.
process.stdout.on("error", () => process.exit())
const { targets, pause_ms }: ClientOptions = JSON.parse(process.argv[2] ?? "")
const resolver = new Resolver()
resolver.setServers([nameServer])
let requests = 0
let slowest_ms = 0

async function keepAsking(target: Target, isKept: boolean): Promise<void> {
  let socket: Socket | undefined
  let localPort: number | undefined
  for (;;) {
    await pause(pause_ms * (0.5 + Math.random()))
    const began = Date.now()
    try {
      if (socket === undefined) {
        const host = isIP(target.host) ? target.host : ((await resolver.resolve4(target.host))[0] ?? "")
        localPort = nextPort()
        socket = connect({ host, port: target.port, localPort, noDelay: true })
      }
      const answer = await exchange(socket)
      requests++
      slowest_ms = Math.max(slowest_ms, Date.now() - began)
      // A server that is about to end says so with its last answer.
      if (isKept && answer !== "gone") continue
      socket.end()
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error)
      const took_ms = Date.now() - began
      say({ ...target, isKept, began, took_ms, reason, ...(localPort !== undefined && { localPort }) })
      socket?.destroy()
    }
    socket = undefined
  }
}

for (const target of targets) for (const isKept of [false, true]) void keepAsking(target, isKept)
setInterval(() => {
  say({ requests, slowest_ms })
  requests = 0
  slowest_ms = 0
}, 1_000)
