// Gives each node its own view of `process`, `node:os` and `node:net`. Outside a node they behave as before.
import dns from "node:dns"
import { syncBuiltinESMExports } from "node:module"
import net from "node:net"
import os from "node:os"
import { socketError } from "../../async/errors.ts"
import { refuse } from "../../async/sockets.ts"
import { type Call, currentNode, type NodeProcess, wrapInNodes } from "./process.ts"
import { guardRealClients } from "./real-clients.ts"
import { guardPostgresJs } from "./real-postgres-js.ts"
import { guardRealSockets, noteOwner } from "./real-sockets.ts"
import { attachSocket, keepsProcessAlive, setIdleTimeout, storeAddress } from "./socket.ts"

/** Listeners for these would outlive their node, and a signal's would keep the test from being interrupted. */
const ownEvents = /^(SIG\w+|exit|beforeExit|uncaughtException(Monitor)?|unhandledRejection)$/

function wrapProperty<Name extends "pid" | "env">(
  name: Name,
  inNode: (node: NodeProcess, real: NodeJS.Process[Name]) => unknown,
): void {
  let real = process[name]
  Object.defineProperty(process, name, {
    configurable: true,
    get() {
      const node = currentNode()
      return node ? inNode(node, real) : real
    },
    set(value) {
      real = value
    },
  })
}

function wrapProcess(): void {
  const realPid = process.pid
  wrapInNodes(os, "hostname", ({ node }) => node.id)
  wrapProperty("pid", (node) => node.pid)
  wrapProperty(
    "env",
    (node, env) =>
      new Proxy(env, {
        get: (_, name) => (name === "HOSTNAME" ? node.id : Reflect.get(env, name)),
        set: (_, name, value) => Reflect.set(env, name, value),
      }),
  )

  for (const name of [
    "on",
    "once",
    "addListener",
    "prependListener",
    "prependOnceListener",
    "off",
    "removeListener",
    "removeAllListeners",
    "listeners",
    "rawListeners",
    "listenerCount",
  ] as const) {
    wrapInNodes(process, name, ({ node, self, original }, event: string, listener: () => void) => {
      if (!ownEvents.test(String(event))) return original()
      const result = node.events[name](event, listener)
      return result === node.events ? self : result
    })
  }
  wrapInNodes(process, "emit", ({ node, original }, event: string, ...args: Array<unknown>) =>
    Object.hasOwn(os.constants.signals, event) ? node.emit(event, ...args) : original(),
  )
  wrapInNodes(process, "abort", ({ node }) => node.exit("aborts"))
  wrapInNodes(process, "kill", ({ node }, pid: number, signal: string | number = "SIGTERM") => {
    // A module may have read the real ID when it was imported.
    if (pid !== node.pid && pid !== realPid) throw socketError("kill", "ESRCH")
    if (signal === 0) return true

    const name = Object.entries(os.constants.signals).find(([, number]) => number === signal)?.[0] ?? String(signal)
    if (node.events.listenerCount(name) === 0) node.exit(`kills itself with ${name}`)
    node.enter(() => node.emit(name, name))
    return true
  })
}

function connect({ node, self }: Call, ...given: Array<unknown>): net.Socket {
  const socket = self as net.Socket
  const { store } = node.world
  // One that is connected to a real server stays that server's.
  if (socket.pending && !socket.connecting) noteOwner(socket)
  if (store === undefined) {
    node.report(
      "outside",
      'opened a socket, which needs store: "redis" or "postgres". Other nodes are reached with send() and request()',
    )
    return refuse(socket, socketError("connect", "ENETUNREACH"))
  }
  if ("encrypted" in socket) {
    // The run ends here. Closing this socket would take a turn of the real event loop.
    node.world.notSimulated("TLS")
    return Object.assign(socket, { connecting: true })
  }

  // `net.connect` passes its arguments as one array.
  const args = given.flat()
  const [first, second] = args
  const { host, port, path } =
    typeof first === "object" ? Object(first) : { port: first, host: second, path: undefined }
  const listener = args.at(-1)
  if (typeof listener === "function") socket.once("connect", () => listener.call(socket))

  const name: string = path || (typeof host === "string" && host) || "localhost"
  const number = Number(port) || 0
  if (/^n\d+$/.test(name)) node.world.notSimulated("sockets between nodes (use send() or request())")
  const transmit = store.connect(node, name, number, (segment) => receive(segment))
  const receive = attachSocket(socket, number, transmit)
  node.keepAlive(() => keepsProcessAlive(socket))
  return socket
}

function wrapNetwork(): void {
  wrapInNodes(net.Socket.prototype, "connect", connect)
  wrapInNodes(net.Socket.prototype, "setTimeout", ({ self }, timeout: number, listener?: () => void) =>
    setIdleTimeout(self as net.Socket, timeout, listener),
  )

  // node-redis looks up its server's name during its handshake.
  const found = { address: storeAddress, family: 4 }
  wrapInNodes(dns.promises, "lookup", ({ node, original }, _: string, options?: dns.LookupOptions) => {
    if (node.world.store === undefined) return original()
    return Promise.resolve(options?.all ? [found] : found)
  })
  wrapInNodes(dns, "lookup", ({ node, original }, _: string, ...rest: Array<unknown>) => {
    const callback = rest.at(-1)
    if (node.world.store === undefined || typeof callback !== "function") return original()
    const answer = Object(rest[0]).all ? [[found]] : [found.address, found.family]
    return process.nextTick(callback, null, ...answer)
  })
}

let isInstalled = false
let ownExit: unknown

export function isolateNodes(): void {
  guardRealClients()
  if (process.exit === ownExit) return
  // vitest replaces it before each test file.
  wrapInNodes(process, "exit", ({ node }, code: unknown = 0) => node.exit(`exits with code ${code}`))
  ownExit = process.exit

  if (!isInstalled) {
    isInstalled = true
    wrapProcess()
    wrapNetwork()
    guardRealSockets()
    guardPostgresJs()
  }
  syncBuiltinESMExports()
}
