import type { Duplex } from "node:stream"
import type { ApiError } from "../../../core/errors.ts"

/** Responds to a request for an upgrade with an error, and closes the connection. */
export function refuseUpgrade(socket: Duplex, { status, message }: ApiError): void {
  const body = `${JSON.stringify({ message })}\n`
  const lines = [
    `HTTP/1.1 ${status} Error`,
    "Content-Type: application/json",
    `Content-Length: ${Buffer.byteLength(body)}`,
  ]
  socket.on("error", () => socket.destroy())
  socket.end(`${lines.join("\r\n")}\r\nConnection: close\r\n\r\n${body}`)
}
