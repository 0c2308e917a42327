// All nodes run in one process, so a module can hand one node the connection or the timer of another.
import { stackFrames, type Warnings } from "./warnings.ts"

/** A node's process. */
interface Process {
  readonly id: string
  readonly isAlive: boolean
  readonly world: { readonly warnings: Warnings }
}

const remedy =
  "Create each client, pool and dispatcher in start, as in undici.request(url, { dispatcher: new undici.Agent() }), or use fetch or node:http"

function describeOwner(user: Process, owner: Process): string {
  if (owner.world !== user.world) return `${owner.id} of an earlier run`
  return owner.id === user.id ? "its own earlier process" : owner.id
}

/**
 * Whether the call comes from Node's global WebSocket, which adds a warning. Any frame of Node's undici means that,
 * because the simulated `fetch` does not use undici.
 */
function isGlobalWebSocket({ id, world }: Process): boolean {
  const { inner } = stackFrames()
  if (!inner.some((frame) => frame.includes("deps/undici"))) return false
  const advice =
    "It has one timer and one pool of connections for all nodes, so a handshake that stalls may never time out. " +
    'Import { WebSocket } from "ws" instead, which has the same interface'
  world.warnings.add("websocket", `${id} used Node's global WebSocket`, advice)
  return true
}

/** Warns if a process writes to another's connection, or gives its client a command. */
export function noteConnectionUse(user: Process, owner: Process | undefined): void {
  if (owner === undefined || owner === user || !user.isAlive) return
  if (user.world.warnings.has("connection") || isGlobalWebSocket(user)) return
  const what = `${user.id} used a connection that ${describeOwner(user, owner)} opened`
  user.world.warnings.add(
    "connection",
    what,
    `Its requests meet the faults of that process, and not its own. ${remedy}`,
  )
}

/** Warns that a process has restarted or cleared another's timer. */
export function noteTimerUse(user: Process, owner: Process): void {
  if (!user.isAlive || user.world.warnings.has("timer") || isGlobalWebSocket(user)) return
  const advice =
    "That timer stops with the process that set it, so the timeouts that depend on it may never fire. Keep timers in start. " +
    "If a package has one for the whole process, as undici does, add a timeout of your own, such as AbortSignal.timeout()"
  user.world.warnings.add("timer", `${user.id} used a timer that ${describeOwner(user, owner)} set`, advice)
}
