// One end of a volume's copy. It is a process of its own, because it hashes and blocks on the disk for minutes.

import { Socket } from "node:net"
import { Duplex, PassThrough } from "node:stream"
import { Channel, ConnectionLost } from "./channel.ts"
import { PermanentError } from "./permanent-error.ts"
import { type CopierReply, type CopierRequest, streamDescriptor } from "./protocol.ts"
import { Receiver } from "./receiver.ts"
import { Sender } from "./sender.ts"

const progress_ms = 250

const channel = new Channel(new Socket({ fd: streamDescriptor, allowHalfOpen: true }))
/** The senders, by the folder that they fill. The one that sends to the other node has the key "". */
const senders = new Map<string, Sender>()

const reply = (message: CopierReply): void => void process.send?.(message)

function localSender(from: string, to: string): Sender {
  const [forth, back] = [new PassThrough(), new PassThrough()]
  const near = Duplex.from({ writable: forth, readable: back })
  const far = Duplex.from({ writable: back, readable: forth })
  new Receiver(new Channel(far), { folder: to, id: "local", engine: "target", isTemporary: true }).serve().catch(fail)
  return new Sender(new Channel(near), { folder: from, labels: {}, engine: "source" })
}

function fail(error: unknown): void {
  reply({
    type: "failed",
    error: error instanceof Error ? error.message : String(error),
    isLost: error instanceof ConnectionLost,
    isPermanent: error instanceof PermanentError,
  })
}

async function execute(request: CopierRequest): Promise<void> {
  if (request.type === "receive")
    return reply({ type: "sealed", digest: await new Receiver(channel, request.options).serve() })
  const key = request.type === "pass" ? "" : request.to
  const sender =
    senders.get(key) ??
    (request.type === "pass" ? new Sender(channel, request.options) : localSender(request.from, request.to))
  senders.set(key, sender)
  let reportedAt = Number.NEGATIVE_INFINITY
  const result = await sender.pass(request.pass, (progress) => {
    if (performance.now() - reportedAt < progress_ms) return
    reportedAt = performance.now()
    reply({ type: "progress", progress })
  })
  reply({ type: "passed", ...result })
}

process.on("message", (request: CopierRequest) =>
  execute(request).catch((error: unknown) => {
    fail(error)
    return request.type === "receive" ? channel.drain() : undefined
  }),
)
process.on("disconnect", () => process.exit(0))
