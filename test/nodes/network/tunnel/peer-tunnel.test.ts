import { createSocket } from "node:dgram"
import { Duplex } from "node:stream"
import { afterEach, beforeEach, expect, it } from "vitest"
import { Frames } from "../../../../nodes/network/ingress/datagram-frames.ts"
import { PeerTunnel } from "../../../../nodes/network/tunnel/peer-tunnel.ts"
import { until } from "../../../support/eventually.ts"
import { reservePorts } from "../../../support/ports.ts"

const address = "127.0.0.1"
/** Another one for each test: a process that is being started by another test may still hold the socket of the one before. */
let port = 0
beforeEach(async () => {
  port = await reservePorts()
})

/** A stream that says what was written; with `stuck`, it takes nothing after the first write. */
class Line extends Duplex {
  readonly written: Array<Buffer> = []
  readonly #stuck: boolean

  constructor(stuck = false) {
    super()
    this.#stuck = stuck
  }

  override _read(): void {}

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    this.written.push(chunk)
    if (!this.#stuck) done()
  }
}

const kernel = createSocket("udp4")
let tunnel: PeerTunnel | undefined
afterEach(() => tunnel?.close())

const failed = ({ message }: Error): never => expect.unreachable(message)

const send = (datagram: Buffer): Promise<void> =>
  new Promise((resolve) => kernel.send(datagram, port, address, () => resolve()))

it("datagrams arrive whole and in order, however they were joined", async () => {
  const line = new Line()
  tunnel = new PeerTunnel({ address, port, open: () => line, failed })
  const sizes = [60, 8_950, 1, 1_450, 60]
  await until(async () => {
    await send(Buffer.alloc(1, 255))
    return line.written.length > 0
  })
  line.written.length = 0
  for (const [index, size] of sizes.entries()) await send(Buffer.alloc(size, index))
  const arrived = () => new Frames().take(Buffer.concat(line.written)).filter(([first]) => first !== 255)
  await until(() => arrived().length === sizes.length)
  expect(arrived().map((one) => [one[0], one.length])).toEqual(sizes.map((size, index) => [index, size]))
})

it("datagrams for a slow peer are dropped once 2 MiB are queued", async () => {
  const line = new Line(true)
  tunnel = new PeerTunnel({ address, port, open: () => line, failed })
  const sendMany = async () => {
    for (let i = 0; i < 10; i++) await send(Buffer.alloc(64_950))
  }
  await until(async () => {
    await sendMany()
    return line.writableLength > 1_900_000
  })
  for (let i = 0; i < 10; i++) await sendMany()
  expect(line.writableLength).toBeLessThanOrEqual(2 * 1024 * 1024)
})

it("a stream that ended is opened again", async () => {
  const lines: Array<Line> = []
  const open = () => {
    const line = new Line()
    lines.push(line)
    return line
  }
  tunnel = new PeerTunnel({ address, port, open, failed })
  lines[0]?.destroy(new Error("the link was lost"))
  await until(() => lines.length === 2)
  await until(async () => {
    await send(Buffer.alloc(60))
    return (lines[1]?.written.length ?? 0) > 0
  })
})

it("a port that is in use is bound once it is free", async () => {
  const other = createSocket("udp4")
  await new Promise<void>((resolve) => other.bind(port, address, resolve))
  const line = new Line()
  const errors: Array<Error> = []
  tunnel = new PeerTunnel({ address, port, open: () => line, failed: (error) => errors.push(error) })
  await until(() => errors.length > 0)
  other.close()
  await until(async () => {
    await send(Buffer.alloc(60))
    return line.written.length > 0
  })
})
