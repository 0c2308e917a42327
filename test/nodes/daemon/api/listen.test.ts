import { once } from "node:events"
import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs"
import { createServer, type RequestListener } from "node:http"
import { get } from "node:https"
import { connect, createServer as createSocketServer } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { Duplex } from "node:stream"
import { connect as connectTls } from "node:tls"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest"
import { startRelay } from "../../../../client/connection/relay.ts"
import { makeApiHandlers } from "../../../../nodes/daemon/api/handlers.ts"
import { type ApiHost, type ApiTls, listen } from "../../../../nodes/daemon/api/listen.ts"
import { holdDataDir } from "../../../../nodes/daemon/files/data-dir.ts"
import { createRoot, issue } from "../../../../nodes/transport/ca/issue.ts"
import { createRequest } from "../../../../nodes/transport/ca/x509.ts"
import { Wire } from "../proxied.ts"

let folder = ""
let scope: Scope.Closeable
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "drydock-listen-"))
  scope = Scope.makeUnsafe()
})
afterEach(async () => {
  await Effect.runPromise(Scope.close(scope, Exit.void))
  rmSync(folder, { recursive: true, force: true })
})

const own: RequestListener = (_, response) => response.end("own")
const at = (host: ApiHost, tls?: ApiTls, within = scope): Promise<string> => {
  const front = makeApiHandlers({
    engine: { socketPath: join(folder, "none") },
    own,
    routes: [{ path: "/_ping" }],
    hosts: [],
  })
  return Effect.runPromise(Scope.provide(listen(host, front, tls), within))
}
const ping = ["GET /_ping HTTP/1.1", "Host: localhost", "", ""]

describe("where the API listens", () => {
  it("is a socket that its owner and a group may open, and nobody else", async () => {
    const path = join(folder, "api.sock")
    expect(await at({ type: "unix", path })).toBe(`unix://${path}`)
    expect((statSync(path).mode & 0o777).toString(8)).toBe("660")
    const wire = new Wire(path).say(...ping)
    await wire.until(/own/)
    wire.socket.destroy()
  })

  it("replaces a stale socket, but not one that is in use", async () => {
    const path = join(folder, "api.sock")
    const first = Scope.makeUnsafe()
    await at({ type: "unix", path }, undefined, first)
    await expect(at({ type: "unix", path })).rejects.toThrow(`cannot listen on unix://${path}: address already in use`)
    expect(existsSync(path)).toBe(true)
    await Effect.runPromise(Scope.close(first, Exit.void))
    expect(existsSync(path)).toBe(false)
    // What a process leaves that was killed: its file, and nobody behind it.
    await leftBehind(path)
    expect(existsSync(path)).toBe(true)
    await at({ type: "unix", path })
  })

  it("does not remove a file that is not a socket", async () => {
    const path = join(folder, "precious")
    writeFileSync(path, "precious")
    await expect(at({ type: "unix", path })).rejects.toThrow(`${path} exists and is not a socket`)
  })

  it("reports a port that is already in use", async () => {
    const server = createServer()
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))
    const address = server.address()
    const port = typeof address === "object" && address !== null ? address.port : 0
    await expect(at({ type: "tcp", host: "127.0.0.1", port })).rejects.toThrow("address already in use")
    server.close()
  })

  it("accepts only TLS clients with a certificate from its CA", async () => {
    const ours = await Effect.runPromise(createRoot(Date.now()))
    const others = await Effect.runPromise(createRoot(Date.now()))
    const server = await certified(ours)
    const host = await at({ type: "tcp", host: "127.0.0.1", port: 0 }, { ...server, ca: ours.CACert })
    const ask = (client: Partial<Pick<ApiTls, "cert" | "key">>) =>
      new Promise<string>((resolve, reject) => {
        const url = `https://127.0.0.1:${new URL(host).port}/_ping`
        const asked = get(url, { ca: ours.CACert, ...client, checkServerIdentity: () => undefined }, (response) => {
          response.setEncoding("utf8").on("data", resolve)
        })
        asked.on("error", reject)
      })
    expect(await ask(await certified(ours))).toBe("own")
    await expect(ask(await certified(others))).rejects.toThrow()
    await expect(ask({})).rejects.toThrow()
  })
})

describe.each([
  ["a request", ["POST /_ping HTTP/1.1", "Content-Length: 0"]],
  ["a request for the engine", ["POST /containers/c/stop HTTP/1.1", "Content-Length: 0"]],
  ["a WebSocket", ["GET /containers/c/attach/ws HTTP/1.1", "Connection: Upgrade", "Upgrade: websocket"]],
])("%s with an Origin", (_, head) => {
  async function isRefused(socket: Duplex, site?: string): Promise<boolean> {
    const headers = ["Host: localhost", "Origin: https://dashboard.test", ...(site ? [`Sec-Fetch-Site: ${site}`] : [])]
    socket.write([...head, ...headers, "", ""].join("\r\n"))
    const [response] = await once(socket, "data")
    socket.destroy()
    return String(response).startsWith("HTTP/1.1 403")
  }

  it("is accepted from tasks, unless it comes from another site", async () => {
    const path = join(folder, "api.sock")
    await at({ type: "unix", path, isForTasks: true })
    for (const site of [undefined, "same-origin", "same-site", "none", "cross-site"])
      expect(await isRefused(connect(path), site), site).toBe(site === "cross-site")
  })

  it("is refused on the operator's socket, also through a relay", async () => {
    const path = join(folder, "api.sock")
    await at({ type: "unix", path })
    const relay = (await startRelay(() => connect(path))) ?? expect.unreachable()
    onTestFinished(() => relay.close())
    for (const socket of [path, relay.host.replace("unix://", "")])
      expect(await isRefused(connect(socket), "same-origin")).toBe(true)
  })

  it("is refused on TCP, also with TLS and a client certificate", async () => {
    const root = await Effect.runPromise(createRoot(Date.now()))
    const keys = await certified(root)
    const verified = { ...keys, ca: root.CACert }
    for (const tls of [undefined, keys, verified]) {
      const host = "127.0.0.1"
      const port = Number(new URL(await at({ type: "tcp", host, port: 0 }, tls)).port)
      const socket = tls
        ? connectTls({ host, port, ...verified, checkServerIdentity: () => undefined })
        : connect(port, host)
      expect(await isRefused(socket, "same-origin")).toBe(true)
    }
  })
})

describe("the data folder", () => {
  it.each([
    ["a/b", "as usual"],
    ["x".repeat(60).concat("/", "y".repeat(60)), "further down than the address of a socket reaches"],
  ])("%s is made for its owner alone, and belongs to one daemon at a time: %s", async (name) => {
    const hold = (within = scope) => Effect.runPromise(Scope.provide(holdDataDir(join(folder, name)), within))
    const first = Scope.makeUnsafe()
    await hold(first)
    expect((statSync(join(folder, name)).mode & 0o777).toString(8)).toBe("700")
    await expect(hold()).rejects.toThrow(/another drydock daemon is using the data directory/)
    await Effect.runPromise(Scope.close(first, Exit.void))
    await hold()
  })

  it("fails with an error if it cannot be created", async () => {
    const impossible = Effect.runPromise(Scope.provide(holdDataDir("/proc/nosuch/folder"), scope))
    await expect(impossible).rejects.toThrow(/cannot create the data directory/)
  })
})

async function certified(root: { readonly CACert: string; readonly CAKey: string }) {
  const { csr, key } = await Effect.runPromise(createRequest)
  const identity = { nodeId: "n", role: "manager", clusterId: "c", expiry_ms: 3_600_000, now: Date.now() } as const
  return { key, cert: await Effect.runPromise(issue({ root, csr, ...identity })) }
}

/** Node removes a socket's file when its server closes, so this one's is renamed meanwhile. */
async function leftBehind(path: string): Promise<void> {
  const { renameSync } = await import("node:fs")
  const server = createSocketServer()
  await new Promise<void>((resolve) => server.listen(`${path}.real`, resolve))
  renameSync(`${path}.real`, path)
  await new Promise((resolve) => server.close(resolve))
}
