import type { ClientRequest, IncomingMessage } from "node:http"
import { Writable } from "node:stream"
import { MessageChannel } from "node:worker_threads"

/** A closed message port, used to free buffers: transferring one to it frees the buffer at once. */
const { port1: closedPort } = new MessageChannel()
closedPort.close()

/**
 * Streams a request's body to the engine. Node allocates each chunk outside the heap, and a large upload would cause
 * one full garbage collection after the other. So each chunk is freed as soon as it is sent: nothing else may read the
 * body.
 */
export function upload(request: IncomingMessage, upstream: ClientRequest): void {
  const sink = new Writable({
    write(chunk: Buffer, _encoding, done) {
      // `upstream` reports its errors itself.
      upstream.write(chunk, (error) => {
        const { buffer } = chunk
        if (!error && buffer instanceof ArrayBuffer && buffer.byteLength === chunk.length)
          closedPort.postMessage(undefined, [buffer])
        done()
      })
    },
    final(done) {
      upstream.end()
      done()
    },
  })
  request.pipe(sink)
}
