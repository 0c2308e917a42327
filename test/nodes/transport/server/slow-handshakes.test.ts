import { once } from "node:events"
import { type AddressInfo, createServer, type Socket } from "node:net"
import { setImmediate } from "node:timers/promises"
import { TLSSocket } from "node:tls"
import * as Effect from "effect/Effect"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import { exchange } from "../../../../nodes/transport/join/exchange.ts"
import { ConnectionLimiter } from "../../../../nodes/transport/server/connection-limiter.ts"
import { credentials, newRoot } from "../authority.ts"

/** Sends a request to a manager whose kernel has accepted the connection. The test moves the clock. */
async function askBusyManager() {
  const { certificate: cert, key } = await credentials(await newRoot(), "m1")
  const server = createServer().listen(0, "127.0.0.1")
  await once(server, "listening")
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
  onTestFinished(() => {
    vi.useRealTimers()
    server.close()
  })

  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const outcome = exchange({ address, method: "GET", path: "/ca" }).pipe(
    Effect.match({ onSuccess: ({ status }) => status, onFailure: ({ message }) => message }),
    Effect.runPromise,
  )
  const socket = await new Promise<Socket>((resolve) => server.once("connection", resolve))
  onTestFinished(() => void socket.destroy())
  // The client's first bytes show that it has seen the connection too.
  while (socket.readableLength === 0) await setImmediate()

  const readRequest = async (): Promise<TLSSocket> => {
    const tls = new TLSSocket(socket, { isServer: true, cert, key }).on("error", () => {})
    await once(tls, "data")
    return tls
  }
  return { socket: socket.on("error", () => {}), outcome, readRequest }
}

describe("a request for a certificate", () => {
  it("succeeds although the handshake takes 29 s, and the answer another 45 s", async () => {
    const { outcome, readRequest } = await askBusyManager()
    vi.advanceTimersByTime(seconds(29))
    const tls = await readRequest()
    vi.advanceTimersByTime(seconds(45))
    tls.end("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")
    expect(await outcome).toBe(200)
  })

  it("fails after 30 s without a handshake", async () => {
    const { outcome } = await askBusyManager()
    vi.advanceTimersByTime(seconds(30))
    expect(await outcome).toContain("the TLS handshake timed out")
  })

  it("fails if the manager falls silent after the handshake", async () => {
    const { outcome, readRequest } = await askBusyManager()
    await readRequest()
    vi.advanceTimersByTime(seconds(80))
    expect(await outcome).toContain("the request timed out")
  })
})

it("a manager gives an unauthenticated client 30 s for its handshake, and no more", async () => {
  const { socket } = await askBusyManager()
  new ConnectionLimiter().accept(socket)
  vi.advanceTimersByTime(seconds(29))
  expect(socket.destroyed).toBe(false)
  vi.advanceTimersByTime(seconds(1))
  expect(socket.destroyed).toBe(true)
})
