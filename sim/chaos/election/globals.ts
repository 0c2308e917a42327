// Gives each node its own view of `process`, `node:os` and the network. Outside a node they behave as before.
import { syncBuiltinESMExports } from "node:module"
import os from "node:os"
import { socketError } from "../../async/errors.ts"
import { currentNode, type NodeProcess, wrapInNodes } from "./process.ts"
import { guardRealClients } from "./real-clients.ts"
import { guardPostgresJs } from "./real-postgres-js.ts"
import { guardRealSockets } from "./real-sockets.ts"
import { wrapClients } from "./sockets/clients.ts"
import { wrapServers } from "./sockets/servers.ts"
import { wrapDatagrams } from "./sockets/udp.ts"

/**
 * The events of `process` that each node has for itself. Real listeners would outlive their node, and a signal's would
 * keep the test from being interrupted.
 */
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

let isInstalled = false
let ownExit: unknown

export function isolateNodes(): void {
  guardRealClients()
  if (process.exit === ownExit) return
  // vitest replaces `process.exit` before each test file.
  wrapInNodes(process, "exit", ({ node }, code: unknown = 0) => node.exit(`exits with code ${code}`))
  ownExit = process.exit

  if (!isInstalled) {
    isInstalled = true
    wrapProcess()
    wrapClients()
    wrapServers()
    wrapDatagrams()
    guardRealSockets()
    guardPostgresJs()
  }
  syncBuiltinESMExports()
}
