import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { expect, it } from "vitest"
import { open } from "../../../nodes/engine/client/client.ts"

it("a request that is aborted just as its response ends raises no unhandled error", async () => {
  const server = createServer((_, response) => response.end('{"StatusCode":0}\n')).listen(0, "127.0.0.1")
  await once(server, "listening")
  try {
    const left = new AbortController()
    const address = { hostname: "127.0.0.1", port: (server.address() as AddressInfo).port }
    const response = await open(address, { method: "POST", path: "/wait", signal: left.signal })
    const { socket } = response
    await response[Symbol.asyncIterator]().next()
    const closed = new Promise((resolve) => socket.on("close", resolve))
    // The run fails if that throws later.
    left.abort()
    await closed
    expect(socket.destroyed).toBe(true)
  } finally {
    server.close()
  }
})
