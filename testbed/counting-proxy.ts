import { once } from "node:events"
import { connect, createServer } from "node:net"

export interface CountingProxy {
  readonly socketPath: string
  /** So far, in both directions. */
  readonly bytes: () => number
  readonly close: () => void
}

/** Forwards one socket to another. It stands for the link between a laptop and a server. */
export async function startCountingProxy(socketPath: string, target: string): Promise<CountingProxy> {
  let bytes = 0
  const count = ({ length }: Buffer): void => {
    bytes += length
  }
  const proxy = createServer({ allowHalfOpen: true }, (client) => {
    const server = connect({ path: target, allowHalfOpen: true })
    client.on("data", count).on("error", () => server.destroy())
    server.on("data", count).on("error", () => client.destroy())
    client.pipe(server).pipe(client)
  })
  await once(proxy.listen(socketPath), "listening")
  return { socketPath, bytes: () => bytes, close: () => void proxy.close() }
}
