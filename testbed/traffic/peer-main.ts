// A server and a client in one network namespace. It takes orders from its parent (peer.ts), and exits with it.
import { createHash, randomBytes } from "node:crypto"
import { createSocket } from "node:dgram"
import { writeFileSync } from "node:fs"
import { connect, createServer, isIPv6 } from "node:net"
import { buffer } from "node:stream/consumers"
import { type Exchange, type Order, serverPort } from "./peer.ts"

/** A sender of datagrams learns of a narrow path by losing one. */
const resend_ms = 30

/** A request begins with the size of its answer, which consists of the request's checksum. */
const answerTo = (request: Buffer): Buffer =>
  Buffer.alloc(request.readUInt32BE(), createHash("sha256").update(request).digest())

function serve(): void {
  createServer({ allowHalfOpen: true }, (client) => {
    const chunks: Array<Buffer> = []
    client.on("error", () => client.destroy()).on("data", (chunk) => chunks.push(chunk))
    client.on("end", () => client.end(chunks.length > 0 ? answerTo(Buffer.concat(chunks)) : ""))
  }).listen(serverPort, "0.0.0.0")
  const socket = createSocket("udp4").bind(serverPort)
  socket.on("message", (request, { address, port }) => socket.send(answerTo(request), port, address))
}

function overTcp({ host, port, timeout_ms }: Exchange, request: Buffer): Promise<Buffer> {
  const socket = connect({ host, port }).end(request)
  return buffer(socket.setTimeout(timeout_ms, () => socket.destroy(new Error("it hangs"))))
}

function overUdp({ host, port, timeout_ms }: Exchange, request: Buffer): Promise<Buffer> {
  const socket = createSocket(isIPv6(host) ? "udp6" : "udp4")
  const send = (): void => socket.send(request, port, host)
  const timers = [setInterval(send, resend_ms)]
  return new Promise<Buffer>((resolve, reject) => {
    timers.push(setTimeout(() => reject(new Error("no answer")), timeout_ms))
    socket.on("message", resolve).on("error", reject)
    send()
  }).finally(() => {
    for (const timer of timers) clearTimeout(timer)
    socket.close()
  })
}

async function perform(order: Order): Promise<void> {
  if (order.type === "serve") return serve()
  if (order.type === "forget") return writeFileSync("/proc/sys/net/ipv4/route/flush", "1")

  const request = randomBytes(order.up_bytes)
  request.writeUInt32BE(order.down_bytes)
  const answer = await (order.protocol === "tcp" ? overTcp : overUdp)(order, request)
  if (!answer.equals(answerTo(request))) throw new Error(`the answer is wrong, and has ${answer.length} bytes`)
}

process.on("disconnect", () => process.exit())
process.on("message", (order: Order) => {
  perform(order).then(
    () => process.send?.({}),
    (error: Error) => process.send?.({ error: error.message }),
  )
})
