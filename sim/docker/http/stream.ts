import type { Connection, Server } from "../engine/networks/sandbox.ts"
import { Socket } from "../kernel/socket.ts"
import { formatResponse, message_max, parseRequest } from "./message.ts"
import type { AppRequest, AppResponse } from "./request.ts"

export const serverOf = (connection: Connection): Server | undefined =>
  connection.state === "open" ? connection.server : undefined

/**
 * The response of a server that has no process, and answers at once. An undefined `server` is a host outside the
 * simulation.
 */
export function respond(server: Server | undefined, request: AppRequest): AppResponse {
  if (server === undefined) return { status: 200, body: "" }
  if (server.answer) return server.answer(request)
  const note = server.standsFor ? `${server.standsFor} is not simulated: this page stands for its answer.\n` : ""
  return {
    status: 200,
    headers: { "Content-Type": "text/plain" },
    body: server.page ?? `${note}Hostname: ${server.hostname}\nName: ${server.name}\n`,
  }
}

/** Whether data cannot become a request for a server without a process, however much follows. */
export const cannotBeRequest = (data: string): boolean => data.length > message_max || /^[^A-Z]/.test(data)

/** The client's socket of an open connection. The caller must close it: see `Process.adopt`. */
export function openStream(connection: Connection): Socket {
  const server = serverOf(connection)
  if (server?.open) return server.open()
  const [client, socket] = Socket.pair()
  let received = ""
  socket.receive((data) => {
    if (connection.route?.hasServer() === false) return socket.close()
    received += data
    const request = data === "" ? undefined : parseRequest(received)
    if (request) socket.send(formatResponse(respond(server, request), request.method))
    if (request || data === "" || cannotBeRequest(received)) socket.close()
  })
  return client.through(connection.route)
}
