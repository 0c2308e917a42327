import { once } from "node:events"
import { connect, createServer, type Socket } from "node:net"
import { PassThrough, Transform } from "node:stream"

/** Times are as from `Date.now()`. */
export interface SeenRequest {
  /** Its method and path. */
  readonly line: string
  readonly at: number
  /** When the last bytes of its response came. */
  answeredAt: number
}

export interface CountingProxy {
  readonly socketPath: string
  /** So far, in both directions. */
  readonly bytes: () => number
  /** So far, from the clients. */
  readonly bytesUp: () => number
  /** So far, the plain HTTP requests. */
  readonly requests: ReadonlyArray<SeenRequest>
  readonly close: () => void
}

/** A link may make up for a timer that was this late. */
const lateness_ms = 10

/** One direction of a link. Returns a function that makes a stream for each connection. They share the rate. */
function direction(mbits: number): () => Transform {
  if (mbits === 0) return () => new PassThrough()
  let busyUntil = 0
  return () =>
    new Transform({
      transform(bytes: Buffer, _, done) {
        const now = performance.now()
        busyUntil = Math.max(busyUntil, now - lateness_ms) + (8 * bytes.length) / (1_000 * mbits)
        if (busyUntil <= now) done(null, bytes)
        else setTimeout(() => done(null, bytes), busyUntil - now)
      },
    })
}

/**
 * Forwards one socket to another. It stands for the link between a laptop and a server. `mbits` is the rate of each
 * direction in Mbit/s, or 0 for no limit.
 */
export async function startCountingProxy(socketPath: string, target: string, mbits = 0): Promise<CountingProxy> {
  const bytes = { up: 0, down: 0 }
  const count =
    (way: keyof typeof bytes) =>
    ({ length }: Buffer): void => {
      bytes[way] += length
    }
  const [up, down] = [direction(mbits), direction(mbits)]
  const requests: Array<SeenRequest> = []
  const proxy = createServer({ allowHalfOpen: true }, (client) => {
    const server = connect({ path: target, allowHalfOpen: true })
    client.on("data", count("up")).on("error", () => server.destroy())
    server.on("data", count("down")).on("error", () => client.destroy())
    watchRequests(client, server, requests)
    client.pipe(up()).pipe(server).pipe(down()).pipe(client)
  })
  await once(proxy.listen(socketPath), "listening")
  const close = (): void => void proxy.close()
  return { socketPath, bytes: () => bytes.up + bytes.down, bytesUp: () => bytes.up, requests, close }
}

/** A client sends its next request only after the response, so each one begins a read. */
function watchRequests(client: Socket, server: Socket, requests: Array<SeenRequest>): void {
  let last: SeenRequest | undefined
  client.on("data", (bytes: Buffer) => {
    const line = /^[A-Z]+ \/\S*/.exec(bytes.toString("latin1", 0, 200))?.[0]
    if (line === undefined) return
    last = { line, at: Date.now(), answeredAt: Date.now() }
    requests.push(last)
  })
  server.on("data", () => {
    if (last) last.answeredAt = Date.now()
  })
}
