import type { IncomingMessage } from "node:http"
import type { Duplex } from "node:stream"
import type { LocalEngine } from "../local-engine.ts"
import { buildsOf } from "./builds.ts"
import { controlMethods } from "./control.ts"
import { GrpcClient, serveGrpc } from "./grpc.ts"

/**
 * Matches the requests with which clients upgrade to BuildKit: /grpc to call it, and /session to offer it their files.
 */
export const buildKitTarget = /^\/(grpc|session)(?:\?|$)/

/** Serves BuildKit's API for an engine, on upgraded connections. */
export function buildKitOf(engine: LocalEngine): (request: IncomingMessage, socket: Duplex, head: Buffer) => void {
  const builds = buildsOf(engine)
  const methods = controlMethods(builds)
  return ({ url = "", headers }, socket, head) => {
    socket.on("error", () => socket.destroy())
    socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n")
    if (head.length > 0) socket.unshift(head)
    if (/\/session(\?|$)/.test(url))
      builds.join(String(headers["x-docker-expose-session-uuid"]), new GrpcClient(socket))
    else serveGrpc(socket, methods)
  }
}
