import http from "node:http"
import net from "node:net"
import { socketError } from "./errors.ts"
import { currentZone, type Destination, wrap } from "./zone.ts"

/** The domain of simulated hosts. `.invalid` never resolves, so a request that misses the simulation reaches nobody. */
export const domain = ".drydock.invalid"

/** Marks a request's options with its zone: an agent also asks for a pool's name later, from anywhere. */
const zoneKey = Symbol("zone")

/** Connects every `http.Agent` to the simulated hosts inside a zone, and refuses all other connections there. */
export function wrapSockets(): void {
  const agent = http.Agent.prototype
  const createConnection = Reflect.get(agent, "createConnection") as (...args: Array<unknown>) => unknown
  const getName: (options: object) => string = Reflect.get(agent, "getName")

  Reflect.set(agent, "createConnection", function (this: http.Agent, to: Destination, ...rest: Array<unknown>) {
    const zone = currentZone()
    return zone ? zone.connect(to) : createConnection.call(this, to, ...rest)
  })

  // Pools are named by address, and two clusters have the same addresses.
  Reflect.set(agent, "getName", function (this: http.Agent, options: Destination & { [zoneKey]?: number } = {}) {
    const id = options[zoneKey] ?? currentZone()?.id
    if (id === undefined) return getName.call(this, options)
    options[zoneKey] = id
    return `${getName.call(this, options)}:zone${id}`
  })

  const connect = net.Socket.prototype.connect as (...args: Array<unknown>) => unknown
  Reflect.set(net.Socket.prototype, "connect", function (this: net.Socket, ...args: Array<unknown>) {
    // `net.connect` passes its arguments as one array.
    const host: unknown = Object(args.flat()[0]).host
    if (typeof host !== "string" || !host.endsWith(domain)) return connect.apply(this, args)
    return refuse(
      this,
      new Error(`${host} is a simulated host: make the request inside cluster.call() or cluster.launch()`),
    )
  })
  wrap(net.Socket.prototype, "connect", ({ zone, self }) => {
    zone.clock.report("outside", "opened a socket of its own, but only node:http and fetch reach the simulated hosts")
    return refuse(self as net.Socket, socketError("connect", "ENETUNREACH"))
  })
}

/** Fails a socket as a connection attempt does: later, so that its owner can listen for the error. */
export function refuse(socket: net.Socket, error: Error): net.Socket {
  Reflect.set(socket, "connecting", true)
  process.nextTick(() => process.nextTick(() => socket.destroy(error)))
  return socket
}
