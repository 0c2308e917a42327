import { once } from "node:events"
import { existsSync, readFileSync } from "node:fs"
import { connect } from "node:net"
import type { Duplex } from "node:stream"
import { describe, expect, it, onTestFinished } from "vitest"
import { closeWhenAbandoned } from "../../../../nodes/api/http/connections.ts"
import { eventually } from "../../../support/eventually.ts"
import { proxied, Wire } from "../proxied.ts"

describe("a client of the API", () => {
  it.skipIf(!existsSync("/proc/net/tcp"))("is watched by TCP keep-alive (needs Linux)", async () => {
    const { tcpPort, close } = await proxied({})
    onTestFinished(close)
    const client = connect(tcpPort, "127.0.0.1").on("error", () => {})
    await once(client, "connect")
    const port = tcpPort.toString(16).toUpperCase().padStart(4, "0")
    // State 01 is "established", and timer 02 is that of keep-alive.
    const row = new RegExp(`: 0100007F:${port} \\S+ 01 \\S+ 02:`)
    await eventually("the timer runs", async () => row.test(readFileSync("/proc/net/tcp", "utf8")))
  })

  it("loses its attach when it is gone, but not when it has only closed its stdin", async () => {
    const attached: Array<Duplex> = []
    const { socketPath, close } = await proxied({
      upgrade: (_, socket) => {
        attached.push(socket)
        // As Docker's engine does, this one notices when the daemon closes the connection.
        closeWhenAbandoned(socket.on("error", () => {}).resume())
        socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
      },
    })
    onTestFinished(() => {
      for (const socket of attached) socket.destroy()
      return close()
    })
    const attach = async (): Promise<Wire> => {
      const headers = ["Host: localhost", "Connection: Upgrade", "Upgrade: tcp"]
      const wire = new Wire(socketPath).say("POST /containers/c/attach HTTP/1.1", ...headers, "", "")
      await wire.until(/101/)
      return wire
    }
    const reading = await attach()
    const gone = await attach()
    reading.socket.end()
    gone.socket.destroy()
    await eventually("the engine's connection is closed", async () => attached[1]?.destroyed === true)
    attached[0]?.write("late output")
    expect(await reading.until(/late output/)).toMatch(/\r\n\r\nlate output$/)
  })
})
