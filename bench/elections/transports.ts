// Three ways to carry the JSON messages of an election.
import dgram from "node:dgram"
import net from "node:net"
import type { ElectionNode } from "../../sim/chaos/index.ts"

/** Starts to listen, and returns a function that sends. */
export type Transport = <Message>(
  node: ElectionNode,
  receive: (from: string, message: Message) => void,
) => (to: string, message: Message) => void

const port = 4_000

export const overSend: Transport = <Message>(node: ElectionNode, receive: (from: string, message: Message) => void) => {
  node.onMessage((from, message) => receive(from, message as Message))
  return node.send
}

export const overUdp: Transport = ({ id, addresses }, receive) => {
  const socket = dgram.createSocket("udp4", (data) => {
    const { from, message } = JSON.parse(String(data))
    receive(from, message)
  })
  socket.bind(port)
  return (to, message) => socket.send(JSON.stringify({ from: id, message }), port, addresses[to])
}

export function readLines(socket: net.Socket, onLine: (line: string) => void): void {
  let buffered = ""
  socket.setEncoding("utf8").on("data", (text: string) => {
    buffered += text
    for (let end = buffered.indexOf("\n"); end >= 0; end = buffered.indexOf("\n")) {
      const line = buffered.slice(0, end)
      buffered = buffered.slice(end + 1)
      onLine(line)
    }
  })
}

/** A node connects when it has something to send, and only writes to its own connections. */
export const overTcp: Transport = ({ id, addresses }, receive) => {
  const server = net.createServer((socket) => {
    socket.on("error", () => {})
    readLines(socket, (line) => {
      const { from, message } = JSON.parse(line)
      receive(from, message)
    })
  })
  server.listen(port)

  const sockets = new Map<string, net.Socket>()
  function connect(to: string): net.Socket {
    const socket = net.connect(port, addresses[to]).resume()
    sockets.set(to, socket)
    return socket.on("error", () => {}).on("close", () => sockets.delete(to))
  }
  return (to, message) => void (sockets.get(to) ?? connect(to)).write(`${JSON.stringify({ from: id, message })}\n`)
}
