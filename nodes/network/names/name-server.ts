import type { Socket as DatagramSocket } from "node:dgram"
import type { Server, Socket } from "node:net"
import { reportUnless } from "../../../core/unexpected.ts"
import { reportConnectionError } from "../connection-errors.ts"
import { ClientLimits } from "./client-limits.ts"
import {
  type Answer,
  answerLength_max,
  message_bytes_max,
  type Query,
  readQuery,
  responseCode,
  writeAnswer,
  writeFailure,
} from "./message.ts"

/** The sockets of a name server. */
export interface NameSockets {
  readonly udp: DatagramSocket
  /** The TCP server. It must be created with `allowHalfOpen`. */
  readonly tcp: Server
}

export interface Asked {
  readonly query: Query
  /** The query as it was received. */
  readonly message: Buffer
  /** The client's address. */
  readonly from: string
  readonly isStream: boolean
}

/** Answers a query, or passes on what another server answered. */
export type Answerer = (asked: Asked) => Promise<Answer | Buffer>

/** The limits on open queries. A client may have as many as an engine passes on for one container. */
const questions = { client_max: 1_024, total_max: 4_096, share: 16 }
const connections = { client_max: 64, total_max: 1_024, share: 4 }
/** The size of the receive buffer, because many clients may ask at once. The host's net.core.rmem_max may limit it. */
const received_bytes_max = 4 * 1024 ** 2
const idle_ms = 10_000
/** The most bytes of answers that a TCP client may leave unread before it is disconnected. */
const unread_bytes_max = 1024 ** 2

/** A DNS server on these sockets, for as long as they are open. */
export function serveNames({ udp, tcp }: NameSockets, answerer: Answerer): void {
  const limits = new ClientLimits(questions)
  const answer = async (message: Buffer, from: string, isStream: boolean): Promise<Buffer | undefined> => {
    const query = readQuery(message)
    if (query === undefined) return undefined
    if (typeof query === "number") return writeFailure(message, query)
    const write = (reply: Answer): Buffer => writeAnswer(query, reply, answerLength_max(query, isStream))
    if (!limits.open(from)) return write({ code: responseCode.refused, records: [] })
    try {
      const found = await answerer({ query, message, from, isStream })
      return Buffer.isBuffer(found) ? found : write(found)
    } catch (error) {
      reportUnless("cannot answer a DNS query", error)
      return write({ code: responseCode.serverFailure, records: [] })
    } finally {
      limits.close(from)
    }
  }
  udp.on("error", reportConnectionError)
  udp.setRecvBufferSize(received_bytes_max)
  udp.on("message", async (message, { address, port }) => {
    const reply = await answer(message, address, false)
    try {
      if (reply) udp.send(reply, port, address)
    } catch (error) {
      // The socket may have been closed while the answer was prepared.
      reportUnless("cannot send a DNS answer", error, "ERR_SOCKET")
    }
  })
  serveStreams(tcp, answer)
}

function serveStreams(
  tcp: Server,
  answer: (message: Buffer, from: string, isStream: boolean) => Promise<Buffer | undefined>,
): void {
  const limits = new ClientLimits(connections)
  tcp.on("error", reportConnectionError)
  tcp.on("connection", (socket: Socket) => {
    const from = socket.remoteAddress ?? ""
    socket.on("error", reportConnectionError)
    if (!limits.open(from)) {
      socket.destroy()
      return
    }
    socket.on("close", () => limits.close(from))
    socket.setTimeout(idle_ms, () => socket.destroy())
    let rest: Buffer = Buffer.alloc(0)
    let unanswered = 0
    // A client may half-close at once, and still wait for its answers.
    const endIfOver = (): void => {
      if (socket.readableEnded && unanswered === 0) socket.end()
    }
    socket.on("end", endIfOver)
    socket.on("data", (chunk) => {
      rest = Buffer.concat([rest, chunk])
      for (let size = sizeOf(rest); rest.length >= size + 2; size = sizeOf(rest)) {
        const message = rest.subarray(2, size + 2)
        rest = rest.subarray(size + 2)
        unanswered++
        void answer(message, from, true).then((reply) => {
          unanswered--
          if (socket.destroyed) return
          if (reply) socket.write(Buffer.concat([lengthOf(reply), reply]))
          if (socket.writableLength > unread_bytes_max) socket.destroy()
          else endIfOver()
        })
      }
    })
  })
}

const sizeOf = (bytes: Buffer): number => (bytes.length < 2 ? message_bytes_max : bytes.readUInt16BE(0))

const lengthOf = (message: Buffer): Buffer => Buffer.of(message.length >> 8, message.length & 255)
