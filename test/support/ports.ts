// Ports and addresses that no other test uses, in this process or another. A port that was opened with 0 and closed
// again is not one of them: the system may give it to anybody.
import { randomInt } from "node:crypto"
import { once } from "node:events"
import { connect, createServer } from "node:net"

/** Below the ports that a swarm publishes (30000) and those that the system hands out (32768). */
const port_min = 10_000
const blocks = 1_250
const portsPerBlock = 16

/**
 * The first of fifteen free ports, for TCP and UDP on any loopback address. They stay reserved until this thread exits,
 * because it listens on the port before them.
 */
export async function reservePorts(): Promise<number> {
  for (let attempt = 0; attempt < blocks; attempt++) {
    const lock = port_min + portsPerBlock * randomInt(blocks)
    const server = createServer((socket) => socket.destroy()).unref()
    const isLocked = await once(server.listen(lock, "127.0.0.1"), "listening").catch(() => false)
    if (!isLocked) continue

    // A program that is no test may have one.
    const ports = Array.from({ length: portsPerBlock - 1 }, (_, at) => lock + 1 + at)
    if ((await Promise.all(ports.map((port) => isPortFree(port)))).every(Boolean)) return lock + 1
  }
  throw new Error(`no block of free ports from ${port_min} on`)
}

/** The first three numbers of 254 loopback addresses, such as "127.251.7". `drydock up` takes none beyond 127.250. */
export async function reserveNetwork(): Promise<string> {
  const block = Math.floor(((await reservePorts()) - port_min) / portsPerBlock)
  return `127.${251 + Math.floor(block / 256)}.${block % 256}`
}

/**
 * Whether nobody listens on a port. To listen there and close would not leave it free: a child that another test's thread is starting holds all
 * sockets of the process between its fork and its exec.
 */
export async function isPortFree(port: number, host = "127.0.0.1"): Promise<boolean> {
  const socket = connect(port, host)
  try {
    await once(socket, "connect")
    return false
  } catch {
    return true
  } finally {
    socket.destroy()
  }
}
