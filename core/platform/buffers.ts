import { MessageChannel, type MessagePort } from "node:worker_threads"

let closedPort: MessagePort | undefined

/**
 * Frees a large buffer at once, so that the next one reuses its memory. All views of it become empty. The caller must
 * own all of it, and no I/O may still use it.
 *
 * zlib allocates its own output, so no pool can help. Left to V8, every few dozen megabytes cost a full collection.
 */
export function freeBuffer({ buffer }: Uint8Array): void {
  // Small buffers are not freed, because they share their memory with others.
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength <= 2 * Buffer.poolSize) return

  // Node 20 lacks ArrayBuffer.transfer. A closed port also takes what is transferred to it, and drops it.
  if (closedPort === undefined) {
    closedPort = new MessageChannel().port1
    closedPort.close()
  }
  closedPort.postMessage(null, [buffer])
}
