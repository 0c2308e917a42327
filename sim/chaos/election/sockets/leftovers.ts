import http from "node:http"
import type { Socket } from "node:net"

/**
 * Drops Node's references to these sockets. Node holds on to open HTTP connections, and through them to their whole
 * run. Destroying the sockets would run the listeners of dead nodes.
 */
export function forgetSockets(sockets: ReadonlySet<Socket>): void {
  for (const socket of sockets) {
    const parser: { remove?(): void; close?(): void } | undefined = Reflect.get(socket, "parser")
    Reflect.set(socket, "parser", null)
    parser?.remove?.()
    parser?.close?.()
  }

  // Each process has pools of its own.
  for (const pools of [http.globalAgent.sockets, http.globalAgent.freeSockets]) {
    for (const [name, pool] of Object.entries(pools ?? {})) {
      if (pool?.some((socket) => sockets.has(socket))) Reflect.deleteProperty(pools, name)
    }
  }
}
