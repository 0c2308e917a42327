import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { afterEach, beforeEach, describe, expect, test } from "vitest"
import { missingDockerd, startDockerd } from "../../../support/dockerd.ts"
import { hang_ms } from "../../../support/eventually.ts"
import { reservePorts } from "../../../support/ports.ts"
import { rawRequests, sendRaw } from "../../../support/raw-requests.ts"
import { serve } from "../../api/served.ts"
import { DaemonProcess } from "../process.ts"

let folder = ""
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "drydock-raw-"))
})
const ends: Array<() => Promise<unknown>> = []
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end()
  rmSync(folder, { recursive: true, force: true })
})

const ping = ["GET /_ping HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"]

const missing = missingDockerd()
if (missing !== undefined) console.warn(`raw requests are not tried before a real engine: ${missing}`)

/** What a server is asked first on a connection, and what it says to each. */
const known: ReadonlyArray<readonly [string, ReadonlyArray<string>, RegExp]> = [
  [
    "a trailer is announced",
    ["GET /containers/json HTTP/1.1\r\nHost: x\r\nTrailer: a\r\nConnection: close\r\n\r\n"],
    /^HTTP\/1.1 200/,
  ],
  [
    "a percent sign stands for nothing",
    ["POST /networks/%zz/connect HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}"],
    /^HTTP\/1.1 400/,
  ],
  [
    "a path is written in percent signs, or with a host",
    [
      "GET /%73warm HTTP/1.1\r\nHost: localhost\r\n\r\n",
      "GET http://localhost/swarm HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
    ],
    /This node is not a swarm manager.*This node is not a swarm manager/s,
  ],
  [
    "HTTP/2 is offered with a body",
    [
      "POST /swarm/unlock HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMA\r\nContent-Type: application/json\r\nContent-Length: 3\r\n\r\n[1]",
      ...ping,
    ],
    /^HTTP\/1.1 400.*cannot unmarshal array.*200 OK.*OK$/s,
  ],
]

async function fuzzed(engine: string, namespace?: string): Promise<void> {
  const path = join(folder, "api.sock")
  const address = `127.0.0.1:${await reservePorts()}`
  const args = ["--data-dir", join(folder, "data"), "--engine", engine, "--listen-addr", address]
  const daemon = new DaemonProcess(path, args, namespace)
  ends.push(() => daemon.end("SIGKILL"))
  await daemon.start()
  for (const [what, requests, answer] of known) expect(await sendRaw({ path }, requests, hang_ms), what).toMatch(answer)
  await fc.assert(
    fc.asyncProperty(rawRequests, async (requests) => {
      await sendRaw({ path }, requests)
      expect(await sendRaw({ path }, ping, hang_ms), daemon.log.slice(-2_000)).toMatch(/^HTTP\/1.1 200/)
    }),
    { numRuns: 100 },
  )
}

describe("no request crashes a server, whatever its bytes are", () => {
  test("a daemon with a simulated engine", () => fuzzed("sim:"))

  test.skipIf(missing !== undefined)("a daemon in front of a real engine", async () => {
    const engine = await startDockerd()
    ends.push(() => engine.stop())
    await fuzzed(`unix://${engine.socketPath}`, engine.namespace)
  })

  test("a server of the simulated cluster", async () => {
    const served = await serve()
    ends.push(served.close)
    const to = { host: "127.0.0.1", port: Number(new URL(served.url).port) }
    await fc.assert(
      fc.asyncProperty(rawRequests, async (requests) => {
        await sendRaw(to, requests)
        expect(await sendRaw(to, ping, hang_ms)).toMatch(/^HTTP\/1.1 200/)
      }),
      { numRuns: 100 },
    )
  })
})
