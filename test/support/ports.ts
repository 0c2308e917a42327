import { once } from "node:events"
import { connect } from "node:net"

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
