import { randomInt } from "node:crypto"
import { createSocket } from "node:dgram"
import { connect, isIPv6 } from "node:net"
import { reportConnectionError } from "../connection-errors.ts"
import { responseCode } from "./message.ts"

/** A query for name servers outside the cluster, as it was received. */
export interface OutsideQuestion {
  readonly message: Buffer
  /** Whether the query came over TCP, so that the answer may not fit in a datagram. */
  readonly isStream: boolean
}

export interface OutsideServer {
  readonly host: string
  readonly port: number
}

/** A server's answer, "failed" if it failed or refused, or "silent" if it did not respond. */
export type Reply = Buffer | "failed" | "silent"

/** Asks one name server. */
export const exchange = (server: OutsideServer, question: OutsideQuestion, wait_ms: number): Promise<Reply> =>
  new Promise((resolve) => {
    const { message, isStream } = question
    // A random ID and source port guard against forged answers.
    const own = Buffer.from(message)
    own.writeUInt16BE(randomInt(65_536), 0)
    let close = (): void => undefined
    const end = (reply: Reply): void => {
      clearTimeout(late)
      close()
      resolve(reply)
    }
    const late = setTimeout(() => end("silent"), wait_ms)
    const hear = (reply: Buffer): void => {
      if (reply.length < 12 || reply.readUInt16BE(0) !== own.readUInt16BE(0)) return
      const code = reply.readUInt16BE(2) & 15
      const isFailure = code === responseCode.serverFailure || code === responseCode.refused
      end(isFailure ? "failed" : Buffer.concat([message.subarray(0, 2), reply.subarray(2)]))
    }
    close = (isStream ? askStream : askDatagram)(server, own, hear, () => end("failed"))
  })

type Ask = (server: OutsideServer, message: Buffer, hear: (reply: Buffer) => void, failed: () => void) => () => void

const askDatagram: Ask = ({ host, port }, message, hear, failed) => {
  const socket = createSocket(isIPv6(host) ? "udp6" : "udp4")
  let isClosed = false
  // A connected UDP socket gets an error if the port is closed.
  socket.on("error", failed)
  socket.on("message", hear)
  socket.on("connect", () => socket.send(message, (error) => error && failed()))
  socket.connect(port, host)
  return () => {
    if (isClosed) return
    isClosed = true
    socket.removeAllListeners().on("error", reportConnectionError)
    socket.close()
  }
}

const askStream: Ask = ({ host, port }, message, hear, failed) => {
  const socket = connect({ host, port })
  let rest = Buffer.alloc(0)
  socket.on("error", failed)
  socket.on("close", failed)
  socket.on("connect", () =>
    socket.write(Buffer.concat([Buffer.of(message.length >> 8, message.length & 255), message])),
  )
  socket.on("data", (chunk) => {
    rest = Buffer.concat([rest, chunk])
    if (rest.length >= 2 && rest.length >= 2 + rest.readUInt16BE(0)) hear(rest.subarray(2, 2 + rest.readUInt16BE(0)))
  })
  return () => {
    socket.removeAllListeners("close").removeAllListeners("error").on("error", reportConnectionError)
    socket.destroy()
  }
}

const status_ms = 2_000

/** Whether a DNS server responds at this address. The response codes REFUSED and SERVFAIL count as no response. */
export const isNameServer = async (host: string, port = 53): Promise<boolean> => {
  // A request for its status (RFC 1035, 4.1.1), which has no question. Servers respond that they do not support it.
  const message = Buffer.alloc(12)
  message.writeUInt16BE(0x1000, 2)
  return Buffer.isBuffer(await exchange({ host, port }, { message, isStream: false }, status_ms))
}
