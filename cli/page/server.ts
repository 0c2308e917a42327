import { randomBytes, timingSafeEqual } from "node:crypto"
import { once } from "node:events"
import { createServer, type IncomingMessage, request as plain, type Server, type ServerResponse } from "node:http"
import { request as secure } from "node:https"
import type { AddressInfo } from "node:net"
import { pipeline } from "node:stream"
import { messageOf } from "../../core/thrown.ts"
import { type Address, connection } from "../../nodes/engine/client/client.ts"
import type { Run } from "../../sim/session/run.ts"
import { serveFile } from "./files.ts"

export interface PageServer {
  /** The page's address, with the token that its requests need. */
  readonly url: string
  readonly close: () => void
}

/** A cluster with several managers, of which any one that answers is used. */
export interface ClusterSource {
  /** The address of the manager in use. */
  address(): Promise<Address>
  /** Rejects if no manager answers. */
  status(): Promise<unknown>
}

const wrongToken =
  "the token in this address is wrong or outdated. Open the address that drydock watch --web has printed"

/**
 * Serves the page on loopback, and the engine's API under /api/. The API needs the token, which other pages in this
 * machine's browser do not have. So does a recording, which the page then shows in place of the cluster.
 *  @example const { url } = await serveCluster("dist/web", { socketPath: "/var/run/docker.sock" }, 0)
 */
export async function serveCluster(
  folder: string,
  cluster: Address | ClusterSource,
  port: number,
  recording?: Run,
): Promise<PageServer> {
  const token = randomBytes(16).toString("hex")
  const answer = "status" in cluster ? answerFrom(cluster) : passOn.bind(undefined, cluster)
  const server = createServer((request, response) => {
    if (serveFile(folder, request, response)) return
    if (!request.url?.startsWith("/api/")) response.writeHead(404).end()
    else if (!isSame(String(request.headers["x-drydock-token"] ?? ""), token)) fail(response, wrongToken, 403)
    else if (recording && request.url === "/api/recording") sendJson(response, recording)
    else answer(request, response)
  })
  const close = () => {
    server.close()
    // The event stream never ends, so the page would keep this process alive.
    server.closeAllConnections()
  }
  return { url: `http://127.0.0.1:${await listen(server, port)}/#${recording ? "recording" : "live"}=${token}`, close }
}

/** Answers with any manager. It keeps the last status, for a page that is loaded while all managers are down. */
function answerFrom(cluster: ClusterSource): (request: IncomingMessage, response: ServerResponse) => void {
  let last: unknown
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const path = request.method === "GET" ? request.url?.split("?")[0] : undefined
    if (path === "/api/last-status") return last ? sendJson(response, last) : fail(response, "there is none", 404)
    if (path !== "/api/drydock/status") return passOn(await cluster.address(), request, response)
    last = await cluster.status()
    sendJson(response, last)
  }
  return (request, response) => void answer(request, response).catch((error: unknown) => fail(response, error))
}

function sendJson(response: ServerResponse, json: unknown, status = 200): void {
  const body = JSON.stringify(json)
  response.writeHead(status, { "Content-Type": "application/json" }).end(body)
}

function fail(response: ServerResponse, error: unknown, status = 502): void {
  if (response.headersSent) response.destroy()
  else sendJson(response, { message: messageOf(error) }, status)
}

async function listen(server: Server, port: number): Promise<number> {
  server.listen(port, "127.0.0.1")
  await once(server, "listening")
  return (server.address() as AddressInfo).port
}

const isSame = (a: string, b: string): boolean =>
  a.length === b.length && timingSafeEqual(Buffer.from(a, "latin1"), Buffer.from(b, "latin1"))

/**
 * The headers that are not forwarded: those about the connection, and those that reveal a browser, since the API serves
 * no web pages.
 */
const own = /^(host|origin|referer|cookie|connection|x-drydock-token|sec-.*|accept-encoding)$/

function passOn(address: Address, request: IncomingMessage, response: ServerResponse): void {
  const headers = Object.fromEntries(Object.entries(request.headers).filter(([name]) => !own.test(name)))
  const prefix = "prefix" in address ? (address.prefix ?? "") : ""
  const start = "tls" in address ? secure : plain
  const outgoing = start({
    ...connection(address),
    method: request.method,
    path: prefix + (request.url ?? "").slice("/api".length),
    headers: { ...headers, ...("socketPath" in address && { Host: "localhost" }) },
  })
  outgoing.on("response", (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers)
    // `pipeline` closes the response if the engine's answer breaks off, so that it does not seem to be still arriving.
    pipeline(answer, response, () => {})
  })
  outgoing.on("error", (error) => fail(response, error))
  response.on("close", () => outgoing.destroy())
  request.pipe(outgoing)
}
