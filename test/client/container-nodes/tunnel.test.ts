import { once } from "node:events"
import { connect, createServer } from "node:http2"
import type { AddressInfo } from "node:net"
import { text } from "node:stream/consumers"
import { describe, expect, it, onTestFinished } from "vitest"
import { Tunnel } from "../../../client/container-nodes/tunnel.ts"

async function tunnelToEcho() {
  const server = createServer().on("stream", (stream) => {
    stream.respond()
    stream.on("error", () => {}).pipe(stream)
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  onTestFinished(() => {
    session.destroy()
    server.close()
  })
  return { session, tunnel: new Tunnel("manager1", Promise.resolve(session)) }
}

describe("a tunnel to a node", () => {
  it("keeps a connection however many other clients hang up, and then ends with it", async () => {
    const { session, tunnel } = await tunnelToEcho()
    const kept = await tunnel.dial(80)
    while (!tunnel.isSpent) (await tunnel.dial(80)).destroy()

    const closed = once(session, "close")
    expect(await text(kept.end("still here"))).toBe("still here")
    await closed
  })

  it("is not used up by connections that close cleanly", async () => {
    const { tunnel } = await tunnelToEcho()
    for (let i = 0; i < 1_000; i++) await text((await tunnel.dial(80)).end("hello"))
    expect(tunnel.isSpent).toBe(false)
  })
})
